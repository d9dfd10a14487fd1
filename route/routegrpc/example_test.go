package routegrpc_test

import (
	"context"
	"fmt"
	"log"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/route/routegrpc"
	"github.com/tenure-go/tenure/store/memstore"
)

// A connection to "tenure:///ELECTION" leads to whoever leads.
func Example() {
	ctx, st := context.Background(), memstore.New() // clients need a store that they and the members reach
	defer st.Close()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener)
	}()
	defer func() {
		server.Stop()
		<-served
	}()
	m, err := tenure.Join(ctx, st, tenure.Options{Endpoint: listener.Addr().String()})
	if err != nil {
		log.Fatal(err)
	}
	defer m.Close()

	conn, err := grpc.NewClient("tenure:///billing",
		grpc.WithResolvers(routegrpc.Resolver(st)),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	client := grpc_health_v1.NewHealthClient(conn)
	_, err = client.Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	fmt.Println(err)

	if _, err := m.Campaign(ctx, "billing", tenure.CampaignOptions{}); err != nil {
		log.Fatal(err)
	}
	answer, err := client.Check(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.WaitForReady(true))
	fmt.Println(answer.GetStatus(), err)
	// Output:
	// rpc error: code = Unavailable desc = the election "billing" has no leader
	// SERVING <nil>
}
