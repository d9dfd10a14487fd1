//go:build unix

package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/suites/troubletest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
)

// worldWithoutEtcd is a world whose etcd has not been started yet.
func worldWithoutEtcd(t *testing.T) (w *world, start func()) {
	t.Helper()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 1})
	server, err := c.Leader(t.Context())
	testenv.Check(t, err)
	server.Kill()
	return newWorldOver(t, t.TempDir(), "etcd://"+hosts), func() {
		t.Helper()
		testenv.Check(t, server.Start())
	}
}

// TestMembersWaitForAStoreThatComesLater checks members that start before their store, as may
// happen at boot.
func TestMembersWaitForAStoreThatComesLater(t *testing.T) {
	t.Parallel()
	w, start := worldWithoutEtcd(t)
	m := newManager(t)
	run := w.managed(m, append([]string{"run", "n", "--id", "a", "--wait-timeout", "1h"}, forever...)...).begin()
	campaign := w.start("campaign", "other", "--id", "b", "--on-elected", "echo elected", "--on-error", `echo "error: $TENURE_REASON"`)
	observe := w.start("campaign", "other", "--observe", "--on-follower", "echo $TENURE_LEADER leads")
	for _, p := range []*proc{run, campaign, observe} {
		p.stderr.await(p, "; waiting for it\n")
	}
	campaign.stdout.await(campaign, "error: open store: ")
	m.await("STATUS=joins the members of n; store ")
	m.await("READY=1") // otherwise the boot waits for the store
	start()
	run.stdout.await(run, "works")
	campaign.stdout.await(campaign, "elected\n")
	observe.stdout.await(observe, "b leads\n")
	for _, p := range []*proc{run, campaign, observe} {
		p.signal(syscall.SIGTERM)
		p.wait()
		if told := count(p, "waiting for it"); told != 1 {
			t.Errorf("told %d times:\n%s", told, p.stderr.String())
		}
	}
	w.expectEmpty()
}

func TestAWaitForTheStoreEnds(t *testing.T) {
	t.Parallel()
	w, _ := worldWithoutEtcd(t)
	late := w.start("run", "n", "--wait-timeout", "15s", "--", "true")
	var waiting []*proc
	for range endings {
		waiting = append(waiting, w.start("run", "n", "--", "true"))
	}
	campaign := w.start("campaign", "n", "--on-elected", "true")
	campaign.stderr.await(campaign, "; waiting for it\n")
	campaign.signal(syscall.SIGTERM)
	campaign.expect(0)
	for i, p := range waiting {
		p.stderr.await(p, "; waiting for it\n")
		p.signal(endings[i])
		p.expect(128 + int(endings[i]))
	}
	late.expect(cli.ExitRunTimeout).expectSays("n: not elected", "15s", "connection refused")
}

// TestAStoreThatRefusesTheMemberIsNotWaitedFor checks that an error that waiting cannot fix ends a
// run at once, however long the run may wait.
func TestAStoreThatRefusesTheMemberIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	_, hosts := startEtcd(t, etcdtest.Options{Members: 1, Password: etcdPassword})
	w := newWorldOver(t, t.TempDir(), "etcd://root@"+hosts)
	for _, args := range [][]string{{"run", "n", "--", "true"}, {"campaign", "n", "--on-elected", "true"}} {
		code := cli.ExitFailed
		if args[0] == "run" {
			code = cli.ExitRunFailed
		}
		p := w.command(args...).setenv(stores.PasswordEnv + "=wrong").begin().expect(code)
		expectOneError(t, p, ": denied: ")
	}
}

func TestAnUntrustedEtcdIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	c, hosts := startEtcd(t, etcdtest.Options{Members: 1, ClientCerts: true})
	w := newWorldOver(t, t.TempDir(), "etcds://"+hosts)
	untrusted := w.start("run", "n", "--", "true")
	expired := w.start("run", "n", "--store", "etcds://"+hosts+"/?cacert="+c.Certs.CA+"&cert="+c.Certs.Expired+"&certkey="+c.Certs.ExpiredKey, "--", "true")
	untrusted.expect(cli.ExitRunFailed).expectSays(": invalid: ", "give the certificate of the authority")
	expired.expect(cli.ExitRunFailed).expectSays("has expired at ")
}

func TestTheFirstLineNamesTheStore(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"run", "n", "--", "true"}, {"campaign", "n", "--on-elected", "true"}} {
		w := newWorld(t)
		first := func(p *proc) string {
			p.stderr.await(p, "waits to lead")
			p.signal(syscall.SIGTERM)
			p.wait()
			line, _, _ := strings.Cut(p.stderr.String(), "\n")
			return troubletest.WithoutTimes(line)
		}
		if got := first(w.start(args...)); got != "tenure: n: uses the store "+w.store {
			t.Errorf("%s: %q", args[0], got)
		}
	}
}

func TestAMemberPassesOnWhatItsStoreWarnsOf(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "n", "--", "true").setenv("TENURE_STORE=broken:none").begin().expect(0)
	if told := count(p, " n: upgrade the servers\n"); told != 1 {
		t.Errorf("told %d times:\n%s", told, p.stderr.String())
	}
}
