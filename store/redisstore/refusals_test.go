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
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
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
	const wrongPassword, noPassword = serverError("WRONGPASS"), serverError("NOAUTH")
	for _, c := range []struct {
		name    string
		refused time.Duration // how long the server has refused logins
		command string        // the command that is sent last
		result  error
		want    time.Duration
	}{
		{"first refusal", 0, "auth", wrongPassword, 0},
		{"short refusal", 2 * time.Second, "auth", wrongPassword, time.Second / 2},
		{"long refusal", time.Hour, "auth", wrongPassword, time.Second},
		{"login succeeds", time.Hour, "hello", nil, 0},
		{"server is down", time.Hour, "hello", io.EOF, 0},
		{"HELLO is refused, but AUTH may work", time.Hour, "hello", noPassword, 0},
		{"an old connection is refused", time.Hour, "ping", noPassword, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				hook := new(refusalHook)
				send := func(command string, result error) {
					_ = hook.ProcessHook(func(context.Context, redis.Cmder) error { return result })(t.Context(), redis.NewCmd(t.Context(), command))
				}
				dial := hook.DialHook(func(context.Context, string, string) (net.Conn, error) { return nil, io.EOF })
				send("auth", wrongPassword)
				time.Sleep(c.refused)
				send(c.command, c.result)
				start := time.Now()
				for time.Since(start) < time.Minute {
					conn, err := dial(t.Context(), "tcp", "")
					if err != nil {
						break
					}
					_, err = conn.Write(nil)
					wantError(t, err, wrongPassword, "WRONGPASS")
					send("auth", errors.Unwrap(err)) // must not extend the pause
					time.Sleep(time.Millisecond)
				}
				if got := time.Since(start); got != c.want {
					t.Errorf("dials paused for %v, want %v", got, c.want)
				}
			})
		})
	}
}
