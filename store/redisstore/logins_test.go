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
	m, err := dial(t.Context(), conf, new(network))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	_, err = m.inCluster(t.Context())
	testenv.Check(t, err)
	expect(2, true)
	testenv.Check(t, m.withDedicatedClient(t.Context(), func(*master) error { return nil }))
	expect(2, false)
}

// announcing makes a server accept the commands for notifications of maintenance, by replacing them with a command that it knows.
type announcing struct{ recorded }

func (a announcing) Write(b []byte) (int, error) {
	before, _, found := strings.Cut(string(b), "$6\r\nclient\r\n$19\r\nmaint_notifications")
	if !found {
		return a.recorded.Write(b)
	}
	_, _ = a.writes.Write(b)
	_, err := a.Conn.Write([]byte(before[:strings.LastIndexByte(before, '*')] + "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n"))
	return len(b), err
}

func TestAServerThatAnnouncesMaintenanceIsAskedTo(t *testing.T) {
	t.Parallel()
	writes := new(testenv.Output)
	m, err := dial(t.Context(), redis.Options{Addr: server(t).Addr(), Dialer: func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return announcing{recorded{conn, writes}}, err
	}}, new(network))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	testenv.Check(t, m.Ping(t.Context()).Err())
	if !strings.Contains(writes.String(), "maint_notifications\r\n$2\r\non") {
		t.Errorf("the notifications were not switched on:\n%s", writes)
	}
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
