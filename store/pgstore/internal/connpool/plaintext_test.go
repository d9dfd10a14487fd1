//go:build unix

package connpool

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
)

// countedSocket counts its own Close.
type countedSocket struct {
	net.Conn
	closed *atomic.Int32
}

func (s countedSocket) Close() error {
	err := s.Conn.Close()
	if err == nil {
		s.closed.Add(1)
	}
	return err
}

func TestLoginAtAServerWithoutTLSDialsOnce(t *testing.T) {
	t.Parallel()
	for mode, logsIn := range map[string]bool{"prefer": true, "require": false} {
		url, _, _ := strings.Cut(server(t).URL("postgres"), "?")
		conf, err := pgxpool.ParseConfig(url + "?sslmode=" + mode)
		testenv.Check(t, err)
		var dials, closed atomic.Int32
		conf.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			dials.Add(1)
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return countedSocket{conn, &closed}, err
		}
		p, err := New(t.Context(), conf, Options{})
		testenv.Check(t, err)
		t.Cleanup(p.Close)
		conn, err := p.Dedicated(t.Context())
		if (err == nil) != logsIn || dials.Load() != 1 {
			t.Fatalf("sslmode=%s: %d dials, and the error %v", mode, dials.Load(), err)
		}
		if logsIn {
			testenv.Check(t, conn.Ping(t.Context()))
			p.CloseDedicated(t.Context(), conn)
		}
		testenv.Eventually(t, "the socket is closed", func() bool { return closed.Load() == 1 })
	}
}
