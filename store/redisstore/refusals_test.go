//go:build unix

package redisstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

// connections returns how many connections s has accepted.
func connections(t *testing.T, s *redistest.Server) int {
	t.Helper()
	stats, err := s.Do(t.Context(), "AUTH admin admin", "INFO stats")
	testenv.Check(t, err)
	_, rest, _ := strings.Cut(stats, "total_connections_received:")
	n, err := strconv.Atoi(strings.Fields(rest)[0])
	testenv.Check(t, err)
	return n
}

func TestRefusedRequestsDoNotEachLogIn(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, kind, cause string }{
		{"password", "server", "WRONGPASS"},
		{"password with sentinels", "sentinel", "WRONGPASS"},
		{"certificate", "server", "cacert=FILE"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			certs, err := testenv.NewCerts(t.TempDir())
			testenv.Check(t, err)
			master, url := secureMaster(t, c.kind, certs)
			do(t, master, "ACL SETUSER app on >s3cret ~* &* +@all", "ACL SETUSER admin on >admin +@all")
			if c.kind == "sentinel" {
				url += "&username=app&password=s3cret"
			} else {
				url = strings.Replace(url, "://", "://app:s3cret@", 1)
			}
			write := writer(t, url+"&cacert="+certs.CA+"&cert="+certs.Client+"&certkey="+certs.ClientKey)
			awaitWrite(t, write)

			undo := func() { do(t, master, "ACL SETUSER app >s3cret") }
			if c.cause == "WRONGPASS" {
				do(t, master, "ACL SETUSER app resetpass >other")
			} else {
				next, err := testenv.NewCerts(t.TempDir())
				testenv.Check(t, err)
				testenv.Check(t, errors.Join(os.Rename(next.Server, certs.Server), os.Rename(next.ServerKey, certs.ServerKey)))
				do(t, master, fmt.Sprintf("CONFIG SET tls-cert-file %q", certs.Server))
				undo = func() { testenv.Check(t, os.Rename(next.CA, certs.CA)) }
			}
			do(t, master, "CLIENT KILL TYPE normal")
			awaitRefusal(t, write, c.cause)

			const requests = 20
			testenv.Eventually(t, "most requests fail without a login", func() bool {
				before := connections(t, master)
				for range requests {
					awaitRefusal(t, write, c.cause)
				}
				return connections(t, master)-before < requests/2
			})
			undo()
			awaitWrite(t, write)
		})
	}
}

// serverError is an error reply.
type serverError string

func (e serverError) Error() string { return string(e) }
func (serverError) RedisError()     {}

func TestPauseAfterRefusedLogins(t *testing.T) {
	const wrongPassword = serverError("WRONGPASS")
	for _, c := range []struct {
		name    string
		refused time.Duration // how long the server has refused logins
		last    error
		want    time.Duration
	}{
		{"first refusal", 0, wrongPassword, 0},
		{"short refusal", 2 * time.Second, wrongPassword, time.Second / 2},
		{"long refusal", time.Hour, wrongPassword, time.Second},
		{"success", time.Hour, nil, 0},
		{"server is down", time.Hour, io.EOF, 0},
		{"an open connection has no login", time.Hour, serverError(noLogin), 0},
		{"an open connection lacks a right", time.Hour, serverError(noPermission), 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var l loginLimiter
				dial := l.limit(func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF })
				l.record(wrongPassword)
				time.Sleep(c.refused) // in a bubble
				l.record(wrongPassword)
				l.record(c.last)
				start := time.Now()
				for time.Since(start) < 2*maxRefusalPause {
					conn, err := dial(t.Context(), "tcp", "")
					if err != nil {
						break
					}
					_, err = conn.Write(nil)
					wantError(t, err, wrongPassword, "WRONGPASS")
					l.record(errors.Unwrap(err)) // must not extend the pause
					time.Sleep(time.Millisecond) // in a bubble
				}
				if got := time.Since(start); got != c.want {
					t.Errorf("dials paused for %v, want %v", got, c.want)
				}
			})
		})
	}
}

// dialWithoutPool returns a client of s that logs in again for each request.
func dialWithoutPool(t *testing.T, s *redistest.Server, conf redis.Options) *master {
	t.Helper()
	conf.Addr, conf.ConnMaxLifetime = s.Addr(), time.Nanosecond
	m, err := dial(t.Context(), conf, new(network))
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	return m
}

func ping(ctx context.Context, m *master) error {
	_, err := m.sender(newQuorum(Options{}, false))(ctx, invocation{args: []any{"PING"}})
	return err
}

func TestUrgentHeartbeatIgnoresLoginPause(t *testing.T) {
	t.Parallel()
	m := dialWithoutPool(t, server(t), redis.Options{})
	m.logins.err, m.logins.until = serverError("WRONGPASS"), time.Now().Add(time.Hour)
	wantError(t, ping(retry.Heartbeat(t.Context(), false), m), store.ErrDenied, "WRONGPASS")
	testenv.Check(t, ping(retry.Heartbeat(t.Context(), true), m))
}

func TestOnConnectMayTrySeveralPasswords(t *testing.T) {
	t.Parallel()
	s := redistest.New(t)
	do(t, s, "ACL SETUSER app on >current +@all", "ACL SETUSER default off")
	m := dialWithoutPool(t, s, redis.Options{OnConnect: func(ctx context.Context, c *redis.Conn) error {
		for range 50 { // long enough for the logins to overlap
			_ = c.AuthACL(ctx, "app", "next").Err()
		}
		return c.AuthACL(ctx, "app", "current").Err()
	}})
	var callers sync.WaitGroup
	for range 4 {
		callers.Go(func() {
			for range 10 {
				if err := ping(t.Context(), m); err != nil {
					t.Error(err)
				}
			}
		})
	}
	callers.Wait()
}
