package lookup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type fakeSocket struct {
	net.Conn
	address        string
	closed, hungUp atomic.Bool
}

func (s *fakeSocket) SyscallConn() (syscall.RawConn, error) { return fakeRaw{s: s}, nil }
func (s *fakeSocket) Close() error                          { s.closed.Store(true); return nil }
func (s *fakeSocket) CloseRead() error                      { s.hungUp.Store(true); return nil }
func (s *fakeSocket) CloseWrite() error                     { return nil }

type fakeRaw struct {
	syscall.RawConn
	s *fakeSocket
}

func (r fakeRaw) Control(func(uintptr)) error {
	if r.s.closed.Load() {
		return net.ErrClosed
	}
	return nil
}

func dialFake(_ context.Context, _, address string) (net.Conn, error) {
	return &fakeSocket{address: strings.TrimSuffix(address, ":1")}, nil
}

// zone returns a name's addresses, given the time since the start and the number of the lookup. No address means a failed lookup.
type zone func(age time.Duration, lookup int64) string

func (z zone) resolver(t *testing.T) (*Resolver, *atomic.Int64) {
	began, lookups := time.Now(), new(atomic.Int64)
	r := &Resolver{ask: func(context.Context, string) (found []net.IPAddr, _ error) {
		for address := range strings.FieldsSeq(z(time.Since(began), lookups.Add(1))) {
			found = append(found, net.IPAddr{IP: net.ParseIP(address)})
		}
		if found == nil {
			return nil, errors.New("no answer")
		}
		return found, nil
	}}
	t.Cleanup(r.Close)
	return r, lookups
}

const oldIP, newIP = "192.0.2.1", "192.0.2.2"

// changes returns a zone that has oldIP at first, and the given addresses after the given time.
func changes(after time.Duration, to string) zone {
	return func(age time.Duration, _ int64) string {
		if age < after {
			return oldIP
		}
		return to
	}
}

// A client keeps one connection for two hours, and dials again whenever the Resolver hangs up.
func TestRecheck(t *testing.T) {
	const never = 2 * RecheckTime
	for name, c := range map[string]struct {
		zone       zone
		recheckFor time.Duration // Recheck is called each second during this time
		hangUps    int
		settled    time.Duration // when the client is at newIP at the latest; 0 if it doesn't matter
		lookups    int64         // at most
	}{
		"the name moves":            {changes(5*time.Second, newIP), 1, 1, 7 * time.Second, 65},
		"the name moves much later": {changes(30*time.Minute, newIP), 1, 1, 40 * time.Minute, 65},
		"no loss":                   {changes(5*time.Second, newIP), 0, 0, 0, 1},
		"the name stays":            {changes(never, ""), 1, 0, 0, 65},
		"repeated calls":            {changes(never, ""), 50 * time.Second, 0, 0, 65},
		"DNS is down":               {changes(time.Second, ""), 1, 0, 0, 65},
		"a second address":          {changes(time.Second, newIP+" "+oldIP), 1, 0, 0, 65},
		"only IPv6 is answered":     {changes(time.Second, "2001:db8::1"), 1, 0, 0, 65},
		"each answer differs": {func(_ time.Duration, n int64) string {
			return fmt.Sprint("192.0.2.", n)
		}, 1, 0, 0, 65},
		"cached answers rotate": {func(age time.Duration, _ int64) string {
			return fmt.Sprint("192.0.2.", int(age/time.Minute))
		}, 1, 2, 0, 67},
		"the new connection gets the stale address": {func(_ time.Duration, n int64) string {
			if n == 1 || n == 4 {
				return oldIP
			}
			return newIP
		}, 1, 2, 7 * time.Second, 67},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, lookups := c.zone.resolver(t)
			var conn *fakeSocket
			hangUps := -1
			for age := time.Duration(0); age < never; age += time.Second {
				synctest.Wait()
				if conn == nil || conn.hungUp.Load() {
					opened, err := r.Dial(dialFake)(t.Context(), "tcp", "db:1")
					if err != nil {
						t.Fatalf("%s: %v", name, err)
					}
					conn, _ = opened.(*fakeSocket)
					hangUps++
				}
				if age < c.recheckFor {
					r.Recheck()
				}
				if age == c.settled && age > 0 && conn.address != newIP {
					t.Errorf("%s: still at %s after %v", name, conn.address, age)
				}
				time.Sleep(time.Second) // virtual
			}
			if hangUps != c.hangUps || lookups.Load() > c.lookups {
				t.Errorf("%s: %d hang-ups and %d lookups; want %d and at most %d", name, hangUps, lookups.Load(), c.hangUps, c.lookups)
			}
		})
	}
}

func TestRecheckIgnoresClosedConnectionsAndLiteralAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, lookups := changes(time.Second, newIP).resolver(t)
		for _, address := range []string{"db:1", "192.0.2.9:1"} {
			conn, err := r.Dial(dialFake)(t.Context(), "tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			if address == "db:1" {
				_ = conn.Close()
			}
		}
		r.Recheck()
		time.Sleep(time.Minute) // virtual
		began := time.Now()
		r.Close()
		if lookups.Load() != 1 || len(r.conns) > 0 || time.Since(began) > 0 {
			t.Errorf("%d lookups, %d connections, and Close took %v", lookups.Load(), len(r.conns), time.Since(began))
		}
	})
}

func TestHangUpLooksLikeTheServersClose(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	r, _ := changes(0, "127.0.0.1").resolver(t)
	conn, err := r.Dial(new(net.Dialer).DialContext)(t.Context(), "tcp", "db:"+port)
	if err != nil {
		t.Fatal(err)
	}
	c := r.conns[0]
	r.leave("db", []string{newIP})
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("Read returned %v; want EOF", err)
	}
	open := !c.closed()
	if err := conn.Close(); err != nil || !open || !c.closed() {
		t.Errorf("Close returned %v; open before: %v; closed afterwards: %v", err, open, c.closed())
	}
}
