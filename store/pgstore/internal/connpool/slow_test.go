//go:build unix

package connpool

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAStallLeavesTwoLoginsAndAnAnswerCancelsThem(t *testing.T) {
	t.Parallel()
	p, proxy := behindProxy(t)
	proxy.Retarget("")
	proxy.Cut()
	testenv.Eventually(t, "five logins", func() bool {
		expire(t, p)
		return proxy.Clients() > 5
	})
	testenv.Eventually(t, "two logins", func() bool { return p.own.Stat().ConstructingConns() == 2 })
	proxy.Heal()
	backendOf(t, p)
	testenv.Eventually(t, "no login", func() bool { return p.own.Stat().ConstructingConns() == 0 })
}

func TestLoginsAtASilentAddressDoNotHoldUpTheNextOne(t *testing.T) {
	t.Parallel()
	p, proxy := behindProxy(t)
	restore := proxy.Swallow()
	testenv.Eventually(t, "three logins", func() bool {
		expire(t, p)
		return proxy.Clients() > 3
	})
	restore()
	backendOf(t, p)
}

// The earlier calls are cancelled before they are overdue, and no later one comes.
func TestALoneCallLeavesSilentConnections(t *testing.T) {
	t.Parallel()
	p := open(t, configAt(t, server(t).Addr()))
	for range Connections {
		_, release, err := p.Acquire(t.Context())
		testenv.Check(t, err)
		defer release()
	}
	backendOf(t, p)
}

func TestASlowLoginGetsMoreTime(t *testing.T) {
	t.Parallel()
	t.Run("one host", func(t *testing.T) { slowLoginGetsMoreTime(t, "", LoginTimeout) })
	t.Run("two hosts", func(t *testing.T) { slowLoginGetsMoreTime(t, ","+testenv.ProxyTo(t, "").Addr, HostTimeout) })
}

func slowLoginGetsMoreTime(t *testing.T, otherHosts string, tooShort time.Duration) {
	t.Helper()
	slow := testenv.ProxyTo(t, server(t).Addr())
	conf := configAt(t, slow.Addr+otherHosts)
	conf.ConnConfig.ValidateConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		if deadline, _ := ctx.Deadline(); time.Until(deadline) <= tooShort {
			slow.Silence()
		}
		return conn.Ping(ctx)
	}
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		p, err := New(t.Context(), conf.Copy(), Options{})
		testenv.Check(t, err)
		defer p.Close()
		if err := call(t.Context(), p); err != nil {
			return testenv.Latef("%w", err)
		}
		return nil
	}))
}

func TestAServerThatHasAnsweredLateIsSparedLogins(t *testing.T) {
	t.Parallel()
	p, proxy := afterAStall(t)
	began, clients := time.Now(), proxy.Clients()
	_, release, err := p.Acquire(t.Context())
	testenv.Check(t, err)
	defer release()
	p.Doubt()
	ended := make(chan error, 1)
	proxy.Retarget(server(t).Addr())
	go func() { ended <- call(t.Context(), p) }()
	testenv.Eventually(t, "a login", func() bool { return proxy.Clients() > clients })
	if took := time.Since(began); took < slowLogin {
		t.Errorf("the pool has logged in after %v", took)
	}
	testenv.Check(t, <-ended) // it still leaves a connection that does not answer
}

func TestAnIdleConnectionOutlastsASlowPing(t *testing.T) {
	t.Parallel()
	p, proxy := behindProxy(t)
	conn, release, err := p.Acquire(t.Context())
	testenv.Check(t, err)
	closes := p.own.Config().ShouldPing(t.Context(), pgxpool.ShouldPingParams{Conn: conn, IdleDuration: time.Hour})
	release()
	if closes {
		t.Fatal("the pool sends the ping, and closes a slow connection")
	}
	proxy.Retarget("")
	proxy.Cut()
	clients, ended := proxy.Clients(), make(chan error, 1)
	go func() { ended <- call(t.Context(), p) }()
	testenv.Eventually(t, "a login", func() bool { return proxy.Clients() > clients })
	proxy.Heal()
	testenv.Check(t, <-ended)
}

func TestASlowLoginDoesNotReplaceAConnectionThatIsAsSlow(t *testing.T) {
	t.Parallel()
	conf := configAt(t, server(t).Addr())
	var delay atomic.Int64
	conf.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
		time.Sleep(time.Duration(delay.Load())) // as in the queue of a pooler
		return nil
	}
	p := open(t, conf)
	delay.Store(int64(2 * time.Second))

	old, release, err := p.Acquire(t.Context())
	testenv.Check(t, err)
	defer release()
	p.Doubt()
	backendOf(t, p)
	if generationOf(old).ctx.Err() != nil {
		t.Error("the new connection has replaced the busy one")
	}
}

// afterAStall returns a pool whose connection has answered after a stall, and has so cancelled a slow login. New logins hang.
func afterAStall(t *testing.T) (*Pool, *testenv.Proxy) {
	t.Helper()
	p, proxy := behindProxy(t)
	proxy.Retarget("")
	proxy.Cut()
	testenv.Eventually(t, "a slow login", func() bool {
		expire(t, p)
		return p.Slow()
	})
	proxy.Heal()
	testenv.Eventually(t, "no login", func() bool { return p.own.Stat().ConstructingConns() == 0 })
	return p, proxy
}
