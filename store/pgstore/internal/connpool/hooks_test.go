//go:build unix

package connpool

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAHookOnASilentConnectionHoldsUpNoCall(t *testing.T) {
	t.Parallel()
	proxy := testenv.ProxyTo(t, server(t).Addr())
	conf := configAt(t, proxy.Addr)
	var hooks atomic.Int32
	conf.BeforeAcquire = func(ctx context.Context, conn *pgx.Conn) bool { //nolint:staticcheck // programs still set it
		hooks.Add(1)
		return conn.Ping(ctx) == nil
	}
	p := open(t, conf)
	proxy.Silence()
	ended := make(chan error, 1)
	go func() { ended <- call(t.Context(), p) }()
	testenv.Eventually(t, "the hook", func() bool { return hooks.Load() > 1 })
	backendOf(t, p)
	proxy.Silence()
	p.Doubt() // it must not run the hook on the idle connection
	p.Retire()
	testenv.Eventually(t, "the first call to take a new connection", func() bool { return len(ended) > 0 })
	testenv.Check(t, <-ended)
}

func TestHooksComeInPairs(t *testing.T) {
	t.Parallel()
	conf := configAt(t, server(t).Addr())
	var prepared, released atomic.Int32
	conf.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return prepared.Add(1) > 0, nil }
	conf.AfterRelease = func(*pgx.Conn) bool { return released.Add(1) > 0 }
	conf.AfterConnect = func(_ context.Context, c *pgx.Conn) error { c.PgConn().CustomData()["connected"] = true; return nil }
	conf.BeforeClose = func(c *pgx.Conn) { c.PgConn().CustomData()["closed"] = true }
	p := open(t, conf)
	listener, err := p.Dedicated(t.Context())
	testenv.Check(t, err)
	p.CloseDedicated(t.Context(), listener)
	if !takeMark(listener, "connected") || !takeMark(listener, "closed") {
		t.Error("the connection for notifications has missed a hook")
	}
	testenv.Eventually(t, "an idle connection", func() bool { return p.own.Stat().IdleConns() > 0 })
	p.Doubt() // its ping runs neither hook
	backendOf(t, p)
	p.Close()
	if prepared.Load() != 2 || released.Load() != 2 {
		t.Errorf("two calls: %d prepared, %d released", prepared.Load(), released.Load())
	}
}

func TestAnOldConnectionServesUntilALoginSucceeds(t *testing.T) {
	t.Parallel()
	conf := configAt(t, server(t).Addr())
	conf.MaxConnLifetime = 50 * time.Millisecond
	var logins atomic.Int32
	var free atomic.Bool
	conf.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
		if logins.Add(1) > 1 && !free.Load() {
			return errors.New("no login now")
		}
		return nil
	}
	p := open(t, conf)
	old := backendOf(t, p)
	testenv.Eventually(t, "several attempts", func() bool { return backendOf(t, p) == old && logins.Load() > 3 })
	free.Store(true)
	testenv.Eventually(t, "a new connection", func() bool { return backendOf(t, p) != old })
}

func TestOnlyACrowdGetsMoreThanTheIdleConnection(t *testing.T) {
	t.Parallel()
	for _, oneConnection := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			calls := turns{oneIdle: true, oneConnection: oneConnection}
			for range crowd - 1 {
				calls.enter()
			}
			before := calls.shareOne()
			calls.enter()
			during := calls.shareOne()
			time.Sleep(2 * spareRound) // virtual time
			if !before || during != oneConnection || !calls.shareOne() {
				t.Errorf("with OneConnection %v, calls share one: %v, %v, %v", oneConnection, before, during, calls.shareOne())
			}
		})
	}
}

func TestThePingsOfAProgramRunOutsideTheQueue(t *testing.T) {
	t.Parallel()
	proxy := testenv.ProxyTo(t, server(t).Addr())
	conf := configAt(t, proxy.Addr)
	var asked atomic.Bool
	conf.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { asked.Store(true); return true }
	p := open(t, conf)
	time.Sleep(p.LastAnswer()) // a connection that has just answered gets no ping
	proxy.Cut()
	ended := make(chan error, 1)
	go func() { ended <- call(t.Context(), p) }()
	testenv.Eventually(t, "a free queue during the ping", func() bool { return asked.Load() && len(p.queue) == 0 && len(ended) == 0 })
	proxy.Heal()
	testenv.Check(t, <-ended)
}
