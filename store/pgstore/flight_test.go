//go:build unix

package pgstore

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/storectx/flight"
	"github.com/tenure-go/tenure/internal/suites/heartbeats"
	"github.com/tenure-go/tenure/internal/testenv"
)

// countedConn counts the writes to a socket. Each costs a round trip.
type countedConn struct {
	net.Conn
	writes *atomic.Int64
}

func (c countedConn) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func openCounted(t *testing.T, url string, opts Options) (*Store, *atomic.Int64) {
	t.Helper()
	conf, err := pgxpool.ParseConfig(url)
	must(t, err)
	writes := new(atomic.Int64)
	conf.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countedConn{conn, writes}, err
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	must(t, err)
	t.Cleanup(pool.Close)
	st, err := New(t.Context(), pool, opts)
	must(t, err)
	testenv.CloseAtEnd(t, st)
	return st, writes
}

func TestAHeartbeatTakesOneRoundTrip(t *testing.T) {
	t.Parallel()
	st, writes := openCounted(t, newDatabase(t), Options{})
	must(t, heartbeats.Check(t.Context(), st, writes.Load, 1))
}

func TestAHeartbeatTakesTwoRoundTripsBehindAPooler(t *testing.T) {
	t.Parallel()
	st, writes := openCounted(t, pooled(t), Options{})
	must(t, heartbeats.Check(t.Context(), st, writes.Load, 2))
}

func TestTheReadOfAFlightFollowsTheLastAttemptOfItsWrite(t *testing.T) {
	t.Parallel()
	st := open(t, newDatabase(t), Options{})
	must(t, st.call(t.Context(), nothing, "CREATE SEQUENCE attempts"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var attempts int
	var failure error
	f := flight.Offer(ctx, func(ctx context.Context) {
		failure = st.look(ctx, firstRow(&attempts), "SELECT last_value FROM attempts")
	})
	err := st.callLeading(f.Write(ctx), nothing, "DO 'BEGIN IF nextval(''attempts'') = 1 THEN RAISE deadlock_detected; END IF; END'")
	if followed := f.Followed(err == nil); !followed || attempts != 2 {
		t.Errorf("the read has followed: %v, after %d attempts: %v", followed, attempts, errors.Join(err, failure))
	}
}
