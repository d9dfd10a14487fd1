package natsstore

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/store"
)

// streamLeader returns the name of the server that leads the stream, or "" if it is not known now.
func streamLeader(ctx context.Context, url string) string {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := nats.Connect(url)
	if err != nil {
		return ""
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return ""
	}
	stream, err := js.Stream(ctx, "KV_tenure")
	if err != nil {
		return ""
	}
	return stream.CachedInfo().Cluster.Leader
}

// The server that leads the stream is killed while members take turns.
func TestTheStreamGetsAnotherLeader(t *testing.T) {
	t.Parallel()
	servers := natstest.New(t, 3, "")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	open := func() store.Store {
		for {
			s, err := Open(ctx, servers.URL(), Options{})
			if err == nil {
				t.Cleanup(func() { _ = s.Close() }) // a server is gone
				return s
			}
			if ctx.Err() != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond) // until the cluster has a leader
		}
	}
	turns := operatetest.Turns{Open: open, TTL: 5 * time.Second, Terms: 10, Fault: func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) { // until the stream has a leader
			leader := streamLeader(ctx, servers[0].URL())
			if i := slices.IndexFunc(servers, func(s *natstest.Server) bool { return s.Name == leader }); i >= 0 {
				servers[i].Kill()
				return
			}
		}
		t.Error("no server leads the stream")
	}}
	if err := turns.Run(ctx); err != nil {
		t.Error(err)
	}
}
