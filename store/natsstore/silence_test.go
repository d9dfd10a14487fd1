package natsstore

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A host that loses power closes no connection.
func TestASilentServerIsLeft(t *testing.T) {
	t.Parallel()
	direct := address(t)
	proxy, err := testenv.NewProxy(direct)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = proxy.Close() }() // the test is over
	r, err := connect(t.Context(), proxy.Endpoint+","+direct, Options{Name: "silence", Connect: []nats.Option{nats.DontRandomize(), nats.Timeout(time.Minute)}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }() // it cannot fail
	connected := r.conn.StatusChanged(nats.CONNECTED)
	proxy.Cut()
	select {
	case <-connected:
	case <-time.After(time.Minute):
		t.Fatal("the client stays with the silent server")
	}
	if _, _, err := r.Load(t.Context(), "x"); err != nil {
		t.Error(err)
	}
}
