//go:build unix

package redisstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// use opens a store, and takes a lease through its life.
func use(ctx context.Context, url string) error {
	ctx, cancel := context.WithTimeout(ctx, testenv.Patience)
	defer cancel()
	s, err := OpenURL(ctx, url)
	if err != nil {
		return err
	}
	lease, err := s.Grant(ctx, time.Minute)
	if err == nil {
		_, err = s.Renew(ctx, lease.ID)
	}
	if err == nil {
		err = s.Revoke(ctx, lease.ID)
	}
	return errors.Join(err, s.Close())
}

func wantError(t *testing.T, err, kind error, says string) {
	t.Helper()
	if !errors.Is(err, kind) || isPermanent(kind) != isPermanent(err) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v; want only %q, with %q and without a password", err, kind, says)
	}
}

func do(t *testing.T, s *redistest.Server, commands ...string) string {
	t.Helper()
	reply, err := s.Do(t.Context(), commands...)
	testenv.Check(t, err)
	return reply
}

func TestTheRightsOfAMember(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	rules := strings.Fields("~tenure &tenure " + commands)
	grant := func(rules []string) {
		do(t, s, "SELECT 1", "FLUSHDB", "ACL SETUSER app reset resetchannels on >s3cret "+strings.Join(rules, " "))
	}
	url := "redis://app:s3cret@" + s.Addr() + "/1"
	const params = "?key=tenure&accept=data-loss"
	optional := []string{"+role", "+info", "+ping", "+hgetall", "+subscribe"}
	for i, rule := range rules {
		grant(slices.Delete(slices.Clone(rules), i, i+1))
		if slices.Contains(optional, rule) {
			testenv.Check(t, use(t.Context(), url+params))
			continue
		}
		wantError(t, use(t.Context(), url+params+"&replicas=1"), store.ErrDenied, strings.Join(rules, " "))
		if left := do(t, s, "SELECT 1", "DBSIZE"); left != ":0\r\n" {
			t.Errorf("without %s, keys are left: %s", rule, left)
		}
	}

	grant(rules)
	wantError(t, use(t.Context(), url+params+"&client_name=web"), store.ErrDenied, "+client|setname")
	do(t, s, "ACL LOG RESET")
	testenv.Check(t, use(t.Context(), url+params))
	r, err := connect(t.Context(), url, Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	testenv.Check(t, r.Changed(t.Context(), "book", "")) // subscribes
	_, book, err := r.Load(t.Context(), "book")
	testenv.Check(t, err)
	_, err = r.Swap(t.Context(), "book", book, []byte("a"))
	testenv.Check(t, err)
	testenv.Eventually(t, "notifications arrive", func() bool { value, _, _ := r.Peek("book"); return string(value) == "a" })
	do(t, s, "SELECT 1", "FLUSHDB", "ACL SETUSER app -publish")
	if _, err = r.Swap(t.Context(), "later", "", []byte("a")); err != nil {
		t.Errorf("a write that has taken effect fails: %v", err)
	}

	grant(rules[:slices.Index(rules, "+eval")])
	reader, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), url, Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	for _, st := range []store.Store{reader, opened(t, url, Options{})} {
		_, err = st.List(t.Context(), store.Prefix(""))
		testenv.Check(t, err)
		_, err = st.Grant(t.Context(), time.Minute)
		wantError(t, err, store.ErrDenied, "+eval")
	}
}

func TestTheRightsAtASentinel(t *testing.T) {
	t.Parallel()
	sentinel := watchedBy(t, server(t))
	url := "redis://app:s3cret@" + sentinel.Addr() + "/?master_name=main&key=sentinel-rights"
	do(t, sentinel, "ACL SETUSER app on >s3cret")
	wantError(t, use(t.Context(), url), store.ErrDenied, sentinelCommands)
	do(t, sentinel, "ACL SETUSER app "+sentinelCommands)
	testenv.Check(t, use(t.Context(), url))
	wantError(t, use(t.Context(), "redis://"+sentinel.Addr()+"?name=a"), store.ErrInvalid, "add master_name")
	wantError(t, use(t.Context(), "redis://"+sentinel.Addr()+"?name=a&master_name=other"), store.ErrInvalid, "check master_name")
	wantError(t, use(t.Context(), address(t)+"?name=a&master_name=main"), store.ErrInvalid, "not a sentinel")
}

func TestWhatAServerHolds(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	url := "redis://" + s.Addr()
	do(t, s, "SET text x", "HSET hash name x")
	wantError(t, use(t.Context(), url+"/16?key=tenure"), store.ErrInvalid, "no such database")
	wantError(t, use(t.Context(), url+"?key=text"), store.ErrInvalid, `key "text" in database 0 is not a hash`)
	wantError(t, use(t.Context(), url+"?key=hash"), store.ErrInvalid, "another program")
	if got := do(t, s, "HLEN hash"); got != ":1\r\n" {
		t.Errorf("the hash of another program has %s fields", got)
	}

	running := opened(t, url, Options{})
	grant := func() error { _, err := running.Grant(t.Context(), time.Minute); return err }
	do(t, s, "CONFIG SET maxmemory 1")
	wantError(t, use(t.Context(), url+"?key=tenure"), store.ErrUnavailable, "raise maxmemory")
	wantError(t, grant(), store.ErrUnavailable, "raise maxmemory")
	do(t, s, "CONFIG SET maxmemory 0")

	snapshot := filepath.Join(s.Data(), "dump.rdb")
	testenv.Check(t, os.Mkdir(snapshot, 0o700))
	do(t, s, `CONFIG SET save "3600 1"`, "BGSAVE")
	testenv.Eventually(t, "the snapshot has failed", func() bool { return strings.Contains(do(t, s, "INFO persistence"), "bgsave_status:err") })
	wantError(t, grant(), store.ErrUnavailable, "check its disk")
	testenv.Check(t, os.Remove(snapshot))
	do(t, s, "SAVE")
	testenv.Check(t, grant())
}

func TestRenamedCommands(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--rename-command", "INFO", "", "--rename-command", "HELLO", "", "--requirepass", "s3cret")
	url := "redis://default:s3cret@" + s.Addr()
	testenv.Check(t, use(t.Context(), url+"?key=tenure&replicas=0"))
	if warning := openedStrictly(t, url, Options{NoReplicas: true}).Warning(); !strings.Contains(warning, "INFO") {
		t.Errorf("warning %q", warning)
	}
	wantError(t, use(t.Context(), "redis://:not-s3cret@"+s.Addr()+"?key=tenure"), store.ErrDenied, "WRONGPASS")
	wantError(t, use(t.Context(), "redis://"+redistest.New(t, "--rename-command", "EVAL", "").Addr()+"?key=tenure"), store.ErrUnsupported, "eval")
}

func TestASocketAndOtherSpellingsNameOneStore(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "redis") //nolint:usetesting // the path of t.TempDir may be too long for a socket
	testenv.Check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "redis@1.sock")
	s := redistest.New(t, "--unixsocket", socket, "--requirepass", "s3cret")
	for _, url := range []string{
		"unix://:s3cret@" + socket + "?db=2&key=jobs",
		"redis+unix://" + socket + "?db=2&key=jobs&password=s3cret",
		"VALKEY://default:s3cret@" + s.Addr() + "/2/?key=jobs&cacert=&",
	} {
		testenv.Check(t, use(t.Context(), url))
		if got := do(t, s, "AUTH s3cret", "SELECT 2", "DEL jobs"); got != ":1\r\n" {
			t.Errorf("%s names another store", url)
		}
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	strangers, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	master := testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return redistest.StartSecure(ctx, certs) })
	sentinel := testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return master.WatchSecure(ctx, certs) })
	try := func(url string) error { // a server that refuses a certificate may reset the connection before it says why
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
		defer cancel()
		return store.Await(ctx, func(ctx context.Context) error { return use(ctx, url) }, func(error) {})
	}
	client := "&cert=" + certs.Client + "&certkey=" + certs.ClientKey
	for _, url := range []string{
		fmt.Sprintf("valkeys://127.0.0.1:%d/?key=direct", master.TLSPort),
		fmt.Sprintf("rediss://localhost:%d/?key=tenure&master_name=main", sentinel.TLSPort),
	} {
		testenv.Check(t, try(url+"&cacert="+certs.CA+client))
		wantError(t, try(url+client), store.ErrDenied, "cacert=FILE")
		wantError(t, try(url+"&cacert="+certs.CA), store.ErrDenied, "certkey=FILE")
		wantError(t, try(url+"&cacert="+certs.CA+"&cert="+certs.Expired+"&certkey="+certs.ExpiredKey), store.ErrDenied, "certkey=FILE")
	}

	for _, c := range []struct {
		authority     *testenv.Certs
		first, actual string
		trusted       bool
	}{
		{certs, "localhost", "192.0.2.1", true},
		{certs, "sentinel.example", "localhost", true},
		{certs, "sentinel.example", "master.example", false},
		{strangers, "localhost", "127.0.0.1", false},
	} {
		shared, err := c.authority.TLS(true)
		testenv.Check(t, err)
		shared.ServerName = c.first
		conn, err := tls.Dial("tcp", testenv.Address(master.TLSPort), tlsFor(shared, c.actual+":6379"))
		if err == nil {
			_ = conn.Close() // only the handshake counts
		}
		if c.trusted != (err == nil) {
			t.Errorf("%s, named by %s: %v", c.actual, c.first, err)
		}
	}
}
