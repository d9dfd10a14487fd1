//go:build unix

package redisstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
)

// writer opens a store, and returns a function that writes to it.
func writer(t *testing.T, url string) func() error {
	t.Helper()
	st, err := OpenURL(t.Context(), url+"&accept=data-loss")
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
		return err
	}
}

func awaitRefusal(t *testing.T, write func() error, says string) {
	t.Helper()
	testenv.Eventually(t, "a refusal with "+says, func() bool {
		err := write()
		class := errclass.Of(err)
		if class.Permanent || errors.Is(err, errGarbled) || errors.Is(err, store.ErrWentBack) {
			t.Fatalf("a wrong cause: %v", err)
		}
		return class.NeedsPerson && strings.Contains(err.Error(), says)
	})
}

func awaitWrite(t *testing.T, write func() error) {
	t.Helper()
	testenv.Eventually(t, "a write succeeds", func() bool { return write() == nil })
}

func TestAnOpenStoreNamesARefusalAndRecovers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ login, change, undo, says string }{
		"another password": {"app:s3cret@", "app resetpass >other", "app >s3cret", "WRONGPASS"},
		"a first password": {"", "default >other", "default nopass", "requires a password"},
		"a script's right": {"app:s3cret@", "app -hset", "app +hset", "+hset"},
	} {
		for _, form := range []string{nameParam, keyParam} {
			t.Run(name+"/"+form, func(t *testing.T) {
				t.Parallel()
				s := redistest.New(t, "--appendonly", "no")
				do(t, s, "ACL SETUSER app on >s3cret ~* &* +@all", "ACL SETUSER admin on >admin +@all")
				write := writer(t, "redis://"+c.login+s.Addr()+"?"+form+"=app")
				awaitWrite(t, write)
				do(t, s, "AUTH admin admin", "ACL SETUSER "+c.change, "CLIENT KILL TYPE normal")
				awaitRefusal(t, write, c.says)
				do(t, s, "AUTH admin admin", "ACL SETUSER "+c.undo)
				awaitWrite(t, write)
			})
		}
	}
}

func TestAWithdrawnWaitNeedsAPerson(t *testing.T) {
	t.Parallel()
	s := redistest.New(t, "--appendonly", "no")
	write := writer(t, "redis://"+s.Addr()+"?name=app&replicas=1")
	do(t, s, "ACL SETUSER default -wait")
	awaitRefusal(t, write, "WAIT")
	wantError(t, write(), store.ErrUnavailable, "redis") // the write has taken effect
}

func TestOneServerThatRefusesIsAnOutage(t *testing.T) {
	t.Parallel()
	locked, away := watchedBy(t, server(t)), redistest.New(t)
	do(t, locked, "ACL SETUSER default >s3cret")
	away.Kill()
	for _, params := range []string{"name=cluster", "name=app&master_name=main"} {
		url := "redis://" + locked.Addr() + "?" + params + "&addr="
		wantError(t, use(t.Context(), url+locked.Addr()), store.ErrDenied, "NOAUTH")
		wantError(t, use(t.Context(), url+away.Addr()), store.ErrUnavailable, "NOAUTH")
	}
}

func TestANewConnectionReadsTheAuthoritiesAgain(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"server", "sentinel", "cluster"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			old, err := testenv.NewCerts(t.TempDir())
			testenv.Check(t, err)
			next, err := testenv.NewCerts(t.TempDir())
			testenv.Check(t, err)
			master, url := secureMaster(t, kind, old)
			write := writer(t, url+"&cacert="+old.CA+"&cert="+old.Client+"&certkey="+old.ClientKey)
			testenv.Check(t, errors.Join(os.Rename(next.Server, old.Server), os.Rename(next.ServerKey, old.ServerKey)))
			do(t, master, fmt.Sprintf("CONFIG SET tls-cert-file %q", old.Server), "CLIENT KILL TYPE normal")
			awaitRefusal(t, write, "cacert=FILE")
			testenv.Check(t, os.Rename(next.CA, old.CA))
			awaitWrite(t, write)
		})
	}
}

// secureMaster returns a master with TLS, and the URL of a store on it.
func secureMaster(t *testing.T, kind string, certs *testenv.Certs) (*redistest.Server, string) {
	t.Helper()
	url := func(port int) string { return "rediss://" + testenv.Address(port) + "?name=app" }
	if kind == "cluster" {
		c := redistest.NewCluster(t, redistest.ClusterOptions{Certs: certs})
		return c.Master("app").Server, url(c.Nodes[0].TLSPort)
	}
	master := testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return redistest.StartSecure(ctx, certs) })
	if kind == "server" {
		return master.Server, url(master.TLSPort)
	}
	sentinel := testenv.Own(t, func(ctx context.Context) (redistest.Secure, error) { return master.WatchSecure(ctx, certs) })
	return master.Server, url(sentinel.TLSPort) + "&master_name=main"
}

func TestALostMasterDoesNotHideTheRefusalOfTheSentinels(t *testing.T) {
	t.Parallel()
	master := redistest.New(t)
	sentinel := watchedBy(t, master)
	write := writer(t, "redis://"+sentinel.Addr()+"?name=app&master_name=main")
	do(t, sentinel, "ACL SETUSER default >s3cret")
	master.Kill()
	awaitRefusal(t, write, "NOAUTH")
}
