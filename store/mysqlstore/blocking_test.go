//go:build unix

package mysqlstore

import (
	"context"
	"database/sql/driver"
	"errors"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// queueingServer records the logins in their order: "x" was broken off, "+" has succeeded, and "." waits.
type queueingServer struct {
	fakeServer
	queue []byte
}

func (s *queueingServer) Connect(ctx context.Context) (driver.Conn, error) {
	var place int
	s.with(func() { place, s.queue = len(s.queue), append(s.queue, '.') })
	conn, err := s.fakeServer.Connect(ctx)
	outcome := byte('+')
	if err != nil {
		outcome = 'x'
	}
	s.with(func() { s.queue[place] = outcome })
	return conn, err
}

func (s *queueingServer) outcomes() (text string) {
	synctest.Wait()
	s.with(func() { text = string(s.queue) })
	return text
}

func TestAStallLeavesNoLongRowOfBrokenLogins(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &queueingServer{loginTakes: 10 * time.Minute}
		p := programsPool(t, s)
		for range 120 {
			_ = writeWithin(t, p, 3*time.Second) // the server stalls
		}
		time.Sleep(10 * time.Minute) // virtual
		if got := s.outcomes(); len(got) < 100 || strings.Contains(got, strings.Repeat("x", keepEvery)) || s.open != 0 {
			t.Errorf("the logins were %s, and have left %d connections", got, s.open)
		}
	})
}

func TestKeptLoginsAreFewAndDelayNothing(t *testing.T) {
	t.Parallel()
	for _, end := range []func(*testing.T, *pool) error{
		func(t *testing.T, p *pool) error { return writeWithin(t, p, 10*time.Millisecond) },
		func(_ *testing.T, p *pool) error { return p.close() },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &queueingServer{loginTakes: time.Hour}
			p := programsPool(t, s)
			for range 300 {
				_ = writeWithin(t, p, time.Second) // the address is silent
			}
			if n := strings.Count(s.outcomes(), "."); n > mostKept+connections {
				t.Errorf("%d logins wait", n)
			}
			s.with(func() { s.loginTakes = 0 })
			began := time.Now()
			testenv.Check(t, end(t, p))
			if got := s.outcomes(); strings.Contains(got, ".") || time.Since(began) > time.Second {
				t.Errorf("after %v, the logins are %s", time.Since(began), got)
			}
		})
	}
}

func TestAnUnfinishedLoginEndsWithAReset(t *testing.T) {
	t.Parallel()
	stalled, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testenv.Check(t, err)
	defer stalled.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var far net.Conn
	conf := mysql.NewConfig()
	conf.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		defer cancel()
		near, err := new(net.Dialer).DialContext(ctx, "tcp", stalled.Addr().String())
		testenv.Check(t, err)
		far, err = stalled.Accept()
		return near, err
	}
	if _, err := connectWith(ctx, conf); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	defer far.Close()
	if _, err := far.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the server reads %v, want a reset", err)
	}
}

func TestOutagesNameTheSettingThatHelps(t *testing.T) {
	for number, setting := range map[uint16]string{errHostBlocked: "max_connect_errors", errLockTimeout: "unreachable_majority_timeout"} {
		wantError(t, new(registers).fail(&mysql.MySQLError{Number: number}), store.ErrUnavailable, setting)
	}
}
