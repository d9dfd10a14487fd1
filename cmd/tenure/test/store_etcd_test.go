//go:build unix

package test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

const etcdPassword = "correct horse:battery/staple@?"

func startEtcd(t *testing.T, opts etcdtest.Options) (c *etcdtest.Cluster, hosts string) {
	t.Helper()
	c = etcdtest.New(t, opts)
	return c, c.Hosts()
}

// TestEtcd runs members over a cluster that loses a server. The members stand for those of many
// hosts, but run on this one.
func TestEtcd(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 3})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/some/prefix")
	w.do("leader", "n").expect(cli.ExitNobody).says("")
	watch := w.start("watch", "n")
	watch.stdout.await(watch, "vacant\n")
	a := w.lead("a", append([]string{"n", "--endpoint", "10.0.0.1:80"}, forever...)...)
	b := w.member("b", append([]string{"n"}, forever...)...)
	w.do("leader", "n").expect(0).says("a\t10.0.0.1:80\n")
	for _, key := range w.keys() { // under the prefix
		if !strings.HasPrefix(key, "leaders/") && !strings.HasPrefix(key, "candidates/") &&
			!strings.HasPrefix(key, "sessions/") && !strings.HasPrefix(key, "members/") {
			t.Errorf("key %q", key)
		}
	}
	other := w.start("leader", "n", "--store", "etcd://"+hosts)
	other.expect(cli.ExitNobody)
	watch.stdout.await(watch, "elected a") // a watch that lags may skip a leader
	a.signal(syscall.SIGTERM)
	b.stdout.await(b, "works")
	watch.stdout.await(watch, "elected b")
	a.expect(128 + 15)
	server, err := c.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	server.Kill()
	again := w.member("a", append([]string{"n"}, forever...)...)
	b.signal(syscall.SIGKILL)
	again.stdout.await(again, "works")
	s := decode[snapshot.StatusJSON](t, w.do("status", "n", "--json").expect(0).stdout.String())
	if s.Leader == nil || s.Leader.Leader != "a" {
		t.Errorf("status: %+v", s)
	}
	watch.stdout.awaitTimes(watch, "elected a", 2)
	again.signal(syscall.SIGTERM)
	again.wait()
	watch.stdout.awaitTimes(watch, "\n", 6)
	watch.signal(syscall.SIGTERM)
	watch.expect(0)
	var events []string
	for l := range strings.Lines(watch.stdout.String()) {
		event, _, _ := strings.Cut(strings.TrimSpace(l), " token")
		events = append(events, event)
	}
	if got := strings.Join(events, ", "); got != "vacant, elected a, elected b, vacant, elected a, vacant" {
		t.Errorf("events: %s", got)
	}
	w.expectEmpty()
}

// TestEtcdWithCertificatesAndPassword checks that CMD finds the same store from any folder,
// although the URL names its certificates relative to another folder. No output may show the
// password.
func TestEtcdWithCertificatesAndPassword(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{ClientCerts: true, Password: etcdPassword})
	dir := t.TempDir()
	for name, from := range map[string]string{"ca.pem": c.Certs.CA, "cert.pem": c.Certs.Client, "key.pem": c.Certs.ClientKey} {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w := newWorldOver(t, dir, "etcds://root@"+hosts+"/p?cacert=ca.pem&cert=cert.pem&certkey=key.pem")
	w.env = append(w.env, stores.PasswordEnv+"="+etcdPassword)
	watch := w.start("watch", "n")
	watch.stdout.await(watch, "vacant\n")
	run := w.do("run", "n", "--id", "a", "--", "sh", "-c", `cd / && "$TENURE" leader n && echo "$TENURE_STORE"`)
	run.expect(0).says(fmt.Sprintf("a\netcds://root@%s/p?cacert=%s&cert=%s&certkey=%s\n", hosts,
		escaped(dir, "ca.pem"), escaped(dir, "cert.pem"), escaped(dir, "key.pem")))
	w.do("status").expect(0)
	watch.stdout.awaitTimes(watch, "vacant\n", 2)
	watch.signal(syscall.SIGTERM)
	watch.expect(0)

	// The password is in a file with a byte-order mark and a line end, as people save it.
	file := w.write("password", "\ufeff"+etcdPassword+"\r\n")
	fromFile := func(vars ...string) *proc {
		return w.command("run", "n", "--", "sh", "-c", `cd / && "$TENURE" leader n`).unsetenv(stores.PasswordEnv).setenv(vars...).begin()
	}
	fromFile(stores.PasswordFileEnv + "=" + file).expect(0)
	fromFile(stores.PasswordFileEnv + "=password").expect(0)
	expectOneError(t, fromFile(stores.PasswordFileEnv+"="+file, stores.PasswordEnv+"=x").expect(cli.ExitRunFailed), "both", stores.PasswordEnv, stores.PasswordFileEnv, "unset one")
	expectOneError(t, fromFile(stores.PasswordFileEnv+"=none").expect(cli.ExitRunFailed), stores.PasswordFileEnv, "open none: no such file")

	const wrong = "not the password"
	w.command("status").setenv(stores.PasswordEnv + "=" + wrong).begin().expect(cli.ExitFailed)
	w.command("status").setenv(stores.PasswordEnv + "=").begin().expect(cli.ExitFailed)
	w.do("status", "--store", "etcds://root:"+wrong+"@"+hosts).expect(cli.ExitFailed)
	w.do("status", "--store", "etcds://nobody@"+hosts+"/p?cacert=ca.pem&cert=cert.pem&certkey=key.pem").expect(cli.ExitFailed)
	for i, says := range []string{": denied: ", stores.PasswordEnv, stores.PasswordEnv, ": denied: "} {
		p := w.procs[len(w.procs)-4+i]
		expectOneError(t, p, says)
	}
	for _, p := range w.procs {
		for _, out := range []string{p.stdout.String(), p.stderr.String()} {
			if strings.Contains(out, etcdPassword) || strings.Contains(out, wrong) {
				t.Errorf("%q shows a password:\n%s", p.cmd.Args[1:], out)
			}
		}
	}
}

func escaped(dir, name string) string {
	return strings.ReplaceAll(filepath.Join(dir, name), "/", "%2F")
}

func TestBadEtcdStores(t *testing.T) {
	t.Parallel()
	const secret = "s3cr:e/t"
	for _, c := range []struct {
		name, url string
		says      []string
	}{
		{"no slashes", "etcd:localhost", []string{`"etcd:xxxxx"`, "want etcd://HOST"}}, // it could be USER:PASSWORD
		{"no host", "etcd:///prefix", []string{"host 1 of 1 is missing", "variable is not set", "want etcd://HOST"}},
		{"an empty host", "etcd://a,,b", []string{"host 2 of 3 is missing", "variable is not set"}},
		{"a bad port", "etcd://a:port", []string{"endpoint 1 of 1: not an endpoint"}},
		{"a password", "etcd://root:" + secret + "@localhost", []string{`"etcd://root:xxxxx@localhost"`, "has a password", "TENURE_ETCD_PASSWORD"}},
		{"a simple password", "etcds://root:s3cr@localhost", []string{`"etcds://root:xxxxx@localhost"`, "has a password", "TENURE_ETCD_PASSWORD"}},
		{"a password for another store", "zk://root:" + secret + "@localhost", []string{`"zk://root:xxxxx@localhost"`, "unknown scheme"}},
		{"a user without a password", "etcd://root@localhost", []string{`no password for user "root": set TENURE_ETCD_PASSWORD`}},
		{"an unknown parameter", "etcds://localhost/?insecure=1", []string{`unknown parameter "insecure"; want cacert, cert, certkey, proxy`}},
		{"an empty parameter", "etcds://localhost/?cacert=", []string{`parameter "cacert" wants one value`}},
		{"bad parameters", "etcds://localhost/?cacert=%zz", []string{"the parameters", "%zz"}},
		{"certificates without TLS", "etcd://localhost/?cacert=ca.pem", []string{"certificates need TLS: want etcds://"}},
		{"no such file", "etcds://localhost/?cacert=none.pem", []string{"cacert: open ", "none.pem: no such file"}},
		{"no certificate", "etcds://localhost/?cacert=/dev/null", []string{"cacert: /dev/null is empty"}},
		{"a certificate without a key", "etcds://localhost/?cert=cert.pem", []string{"only one of cert and certkey", "cert.pem"}},
		{"no such key", "etcds://localhost/?cert=none.pem&certkey=/dev/null", []string{"cert and certkey: open ", "none.pem: no such file"}},
		{"a bad prefix", "etcd://localhost/a%00b", []string{"has a NUL byte"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			commands := [][]string{{"status"}, {"unpause", "n"}, {"run", "n", "--", "echo", "works"}} // one for each way to open a store
			if c.name == "a password" {
				commands = slices.Concat(readers, writers)
			}
			w.expectRefusal(t, commands, c.url, c.says...)
			for _, p := range w.procs {
				if strings.Contains(p.stderr.String(), "s3cr") {
					t.Errorf("the password is shown: %s", p.stderr.String())
				}
			}
		})
	}
}

func TestEtcdThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	nobody := testenv.Addresses(t, 1)[0]
	w := newWorldOver(t, t.TempDir(), "etcd://"+nobody)
	expectOneError(t, w.do("status").expect(cli.ExitFailed).says(""), nobody, "no endpoint answers", "connection refused")
}

// TestReadingWithoutAMajorityOfEtcd checks that status commands show the leader while etcd has no
// leader of its own.
func TestReadingWithoutAMajorityOfEtcd(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 3})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts)
	w.lead("a", append([]string{"n", "--ttl", "1m"}, forever...)...)
	testenv.Check(t, c.Await(t.Context(), c.Members[2])) // the other two can commit without it
	c.Members[0].Kill()
	c.Members[1].Kill()
	p := w.do("leader", "n").expect(0).says("a\n")
	expectOneError(t, p, "may be old")
}

func TestOrdersOverEtcd(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	w := newWorldOver(t, t.TempDir(), "etcd://"+hosts+"/orders")
	args := append([]string{"n"}, forever...)
	a := w.lead("a", args...)
	a.stdout.await(a, "works")
	b := w.member("b", args...)
	w.do("transfer", "n", "--to", "b", "--yes").expect(0).says(fmt.Sprintf("b leads, token %d\n", w.token("n")))
	b.stdout.await(b, "works")
	w.do("depose", "n", "--yes", "--wait", patience.String()).expect(0)
	a.stdout.awaitTimes(a, "works", 2)
	w.do("drain", "a", "--yes").expect(0)
	b.stdout.awaitTimes(b, "works", 2)
	w.do("pause", "n", "--yes").expect(0)
	w.do("undrain", "a").expect(0)
	w.do("unpause", "n").expect(0)
	w.awaitState("a", "waiting")
	b.signal(syscall.SIGTERM)
	a.stdout.awaitTimes(a, "works", 3)
}

// TestAPasswordWithASlashIsNoHost checks a password with a slash. Its beginning was once taken for
// a host and a port, which errors show.
func TestAPasswordWithASlashIsNoHost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.do("status", "--store", "etcd://root:1/s3cret@127.0.0.1:2379/p").expect(cli.ExitFailed).says("")
	expectOneError(t, p, "etcd://root:xxxxx@127.0.0.1:2379/p", stores.PasswordEnv, "%40")
	if text := p.stderr.String(); strings.Contains(text, "s3cret") || strings.Contains(text, "root:1") {
		t.Errorf("the password is shown: %s", text)
	}
}
