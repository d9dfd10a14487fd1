//go:build unix

package redisstore

import (
	"bytes"
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// rewriting is a connection that replaces a word in each request.
type rewriting struct {
	net.Conn
	from, to string // of the same length
}

func (c rewriting) Write(p []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(p, []byte(c.from), []byte(c.to)))
}

// openRewriting opens a store whose requests pass through rewriting.
func openRewriting(t *testing.T, s *redistest.Server, opts Options, from, to string) *Store {
	t.Helper()
	st, err := New(t.Context(), &redis.Options{Addr: s.Addr(), Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return rewriting{conn, from, to}, nil
	}}, opts)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return st
}

func TestHiddenFailoversAreReported(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no", "--rename-command", "INFO", "FACT")
	for _, opts := range bothForms {
		opts.AcceptDataLoss = true
		st := openRewriting(t, s, opts, "\r\ninfo\r\n", "\r\nfact\r\n") // scripts still call INFO
		mustCommit(t, st, putting("k", "v"))
		check := func(when string, v bool, risk string) {
			t.Helper()
			if !v || !strings.Contains(risk, "cannot notice a failover") {
				t.Errorf("%+v, %s: Forgetful is %v, and the risk %q", opts, when, v, risk)
			}
		}
		check("at the start", st.Capabilities().Forgetful, st.settings.Risk())

		do(t, s, "ACL SETUSER default -eval", "CONFIG SET maxmemory 1gb", "CONFIG SET maxmemory-policy allkeys-lru")
		st.settings.Expire()
		testenv.Eventually(t, "the next check has ended", func() bool { return st.Warning() == "" && strings.Contains(st.settings.Risk(), "may evict") })
		check("after a refused script", st.Capabilities().Forgetful, st.settings.Risk())
		do(t, s, "ACL SETUSER default +eval", "CONFIG SET maxmemory 0")
	}
}

func TestAReaderWithoutScriptsGetsNoWarning(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	rules, _, _ := strings.Cut(commands, " +eval")
	do(t, s, "ACL SETUSER app on >s3cret ~tenure &tenure +hello +client "+rules)
	url := "redis://app:s3cret@" + s.Addr() + "?key=tenure"
	reader, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), url, Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	if denied := clientOf(t, s).Do(t.Context(), "ACL", "LOG").String(); strings.Contains(denied, "eval") {
		t.Errorf("a reader has sent a script: %s", denied)
	}
	for _, st := range []store.Store{reader, opened(t, "redis://app:s3cret@"+s.Addr(), Options{Key: "tenure"})} {
		if warning := store.Warning(st); warning != "" || st.Capabilities().Forgetful {
			t.Errorf("Forgetful is %v, and the warning %q", st.Capabilities().Forgetful, warning)
		}
	}
}

func TestEvictionPolicies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		policy, limit string
		evicts        bool
	}{
		{"noeviction", "1", false},
		{"volatile-ttl", "1", false},
		{"", "", false},
		{"allkeys-lru", "0", false},
		{"allkeys-lru", "1", true},
		{"allkeys-lfu", "", true},
		{"optimistic-volatile", "1", true},
		{"eviction", "1", true},
	} {
		if risk := eviction(c.policy, c.limit); (risk != "") != c.evicts {
			t.Errorf("%+v: got %q", c, risk)
		}
	}
}

// Some services bill each command of a script.
func TestARenewalSendsFewCommands(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	client, st := clientOf(t, s), opened(t, "redis://"+s.Addr(), Options{Name: "app"})
	lease, err := st.Grant(t.Context(), time.Hour)
	testenv.Check(t, err)
	do(t, s, "CONFIG RESETSTAT")
	_, err = st.Renew(t.Context(), lease.ID)
	testenv.Check(t, err)
	if stats := client.Info(t.Context(), "commandstats").Val(); !strings.Contains(stats, "cmdstat_hdel:calls=1,") {
		t.Errorf("want one HDEL:\n%s", stats)
	}

	before := contents(t, client, "app")
	do(t, s, "ACL SETUSER default -hset")
	_, err = st.Grant(t.Context(), time.Hour)
	wantError(t, err, store.ErrDenied, "+hset")
	wantError(t, st.Revoke(t.Context(), lease.ID), store.ErrDenied, "+hset")
	if after := contents(t, client, "app"); after != before {
		t.Errorf("the store has changed from %q to %q", before, after)
	}
}
