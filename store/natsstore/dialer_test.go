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
	server := hostOf(address(t))
	const unknown = "store.test:4222"
	t.Run("Open", func(t *testing.T) {
		withSilentNameServers(t, func(asked context.Context) {
			if _, err := connect(asked, unknown, Options{}); err == nil {
				t.Error("a store without a server has opened")
			}
		})
	})
	t.Run("Close", func(t *testing.T) {
		withSilentNameServers(t, func(asked context.Context) {
			gateway := testenv.ProxyTo(t, server) // it reads the resolver, so it must begin after the replacement, and end first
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
	})
}

// withSilentNameServers calls a function, and expects it to return although its lookup never does. asked ends when that lookup begins.
// The resolver of the process stays replaced until the test has cleaned up.
func withSilentNameServers(t *testing.T, call func(asked context.Context)) {
	t.Helper()
	asked, ask := context.WithCancel(t.Context())
	defer ask()
	released := make(chan struct{})
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		ask()
		<-released
		return nil, net.ErrClosed
	}}
	// A lookup ends by itself after 30 s.
	limit := time.AfterFunc(min(testenv.Patience, 20*time.Second), func() { close(released) })
	call(asked)
	if !limit.Stop() {
		t.Fatal("the call waits for the name servers")
	}
	close(released)
}
