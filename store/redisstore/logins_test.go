//go:build unix

package redisstore

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// recorded notes each write to a socket as one line. Each costs a round trip.
type recorded struct {
	net.Conn
	writes *testenv.Output
}

func (r recorded) Write(b []byte) (int, error) {
	_, _ = r.writes.Write([]byte(strings.NewReplacer("\r\n", " ", "\n", " ").Replace(string(b)) + "\n"))
	return r.Conn.Write(b)
}

func TestALoginTakesFewRoundTrips(t *testing.T) {
	t.Parallel()
	var writes *testenv.Output
	conf := redis.Options{Addr: server(t).Addr(), Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		writes = new(testenv.Output)
		return recorded{conn, writes}, err
	}}
	expect := func(trips int, maintenance bool) {
		t.Helper()
		if sent := writes.String(); strings.Count(sent, "\n") != trips || strings.Contains(sent, "maint_notifications") != maintenance {
			t.Errorf("want %d round trips, and notifications of maintenance: %v; got\n%s", trips, maintenance, sent)
		}
	}
	m, err := dial(t.Context(), conf, nil)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	_, err = m.inCluster(t.Context())
	testenv.Check(t, err)
	expect(3, true)
	testenv.Check(t, m.withDedicatedClient(t.Context(), func(*master) error { return nil }))
	expect(2, false)
}

func TestOpenPipelinesItsChecksWithRole(t *testing.T) {
	t.Parallel()
	opts := Options{Name: "pipelined", AcceptDataLoss: true}
	opened(t, address(t), opts) // loads the script
	writes := new(testenv.Output)
	conf := &redis.Options{Addr: server(t).Addr(), Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return recorded{conn, writes}, err
	}}
	s, err := target{server: conf}.open(t.Context(), opts, mustWrite)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	for _, check := range []string{" info ", " head ", " check "} {
		if !strings.Contains(writes.String(), check) {
			t.Errorf("Open did not send %q:\n%s", check, writes)
		}
	}
	for sent := range strings.Lines(writes.String()) { // a slow login may be repeated, so the number of lines varies
		if strings.Contains(sent, " info ") != strings.Contains(sent, " head ") || strings.Contains(sent, " head ") != strings.Contains(sent, " check ") {
			t.Errorf("a check took a round trip of its own: %s", sent)
		}
	}
	s.full.raw.conn.current().prefetched.replies.Range(func(name, _ any) bool {
		t.Errorf("the reply to %v is left for a later call", name)
		return true
	})
}

func TestWatchesInARowShareOneLogin(t *testing.T) {
	t.Parallel()
	s := opened(t, address(t), Options{Name: "in-a-row"})
	written, err := s.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	testenv.Check(t, err)
	watch := func() *reader {
		for _, err := range s.Watch(t.Context(), "", written.Revision) {
			testenv.Check(t, err)
			return s.full.raw.feed.Reader()
		}
		return nil
	}
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		if first, second := watch(), watch(); first == nil || first != second {
			return testenv.Latef("the second watch has got a new connection")
		}
		return nil
	}))
	testenv.Eventually(t, "the end of the idle reader", func() bool { return s.full.raw.feed.Reader() == nil })
}
