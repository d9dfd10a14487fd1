package natsstore

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/regstore"
)

// The test is not parallel, because it replaces the resolver of the process.
func TestSilentNameServersDelayNeitherOpenNorClose(t *testing.T) {
	gateway := testenv.ProxyTo(t, hostOf(address(t)))
	const unknown = "store.test:4222"
	// silently calls a function, and expects it to return although its lookup never does. asked ends when that lookup begins.
	silently := func(what string, call func(asked context.Context)) {
		asked, ask := context.WithCancel(t.Context())
		defer ask()
		released, returned := make(chan struct{}), make(chan struct{})
		defer func(r *net.Resolver) { net.DefaultResolver = r }(net.DefaultResolver)
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			ask()
			<-released
			return nil, net.ErrClosed
		}}
		go func() { defer close(returned); call(asked) }()
		select {
		case <-returned:
		case <-time.After(min(testenv.Patience, 20*time.Second)): // a lookup ends by itself after 30 s
			t.Errorf("%s waits for the name servers", what)
		}
		close(released)
		<-returned
	}
	silently("Open", func(asked context.Context) {
		if _, err := connect(asked, unknown, Options{}); err == nil {
			t.Error("a store without a server has opened")
		}
	})
	silently("Close", func(asked context.Context) {
		r, err := connect(t.Context(), gateway.Addr+","+unknown, Options{Name: "no-names", Connect: []nats.Option{nats.DontRandomize()}})
		if err != nil {
			t.Error(err)
			return
		}
		gateway.Retarget("")
		gateway.Break()
		<-asked.Done()
		_ = r.Changed(asked, regstore.Book, "") // it starts the mirror, which waits for the client's lock
		time.Sleep(20 * time.Millisecond)       // a mirror that starts later only makes the test weaker
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
}
