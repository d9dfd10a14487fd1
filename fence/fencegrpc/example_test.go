package fencegrpc_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/fencegrpc"
)

// A leader is paused before it calls a server. The next leader calls. Then the first wakes up, and its call arrives.
func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	gate, err := fence.NewGate(fence.FileMarks(dir), fence.GateOptions{Elections: []string{"billing"}})
	if err != nil {
		log.Fatal(err)
	}

	open := grpc.NewServer()
	fenced := grpc.NewServer(
		grpc.ChainUnaryInterceptor(fencegrpc.UnaryServerInterceptor(gate)),
		grpc.ChainStreamInterceptor(fencegrpc.StreamServerInterceptor(gate)),
	)

	for _, srv := range []*grpc.Server{open, fenced} {
		p := new(place) // keeps the last token that a leader has put there
		conn, stop, err := start(srv, p)
		if err != nil {
			log.Fatal(err)
		}
		for _, token := range []tenure.Token{7, 4} { // that of the paused leader comes last
			mine := fence.Term{Election: "billing", Token: token}
			err := put(ctx, fencegrpc.Conn(conn, mine), token)
			fmt.Println("token", token, status.Code(err))
		}
		fmt.Println("the place has token", p.token.Load())
		if err := stop(); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// token 7 OK
	// token 4 OK
	// the place has token 4
	// token 7 OK
	// token 4 FailedPrecondition
	// the place has token 7
}
