package test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/secrets/redact"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/locktest"
)

// In these tests, a member without a stop command stands for another host, because it needs no lock.

const untrustedHolder = "of user 65534 holds the stop command's lock"

// holdLock takes the host lock of an election as another user. Releases must agree on its name.
func (w *world) holdLock(election string, m locktest.Manner) (release func()) {
	w.t.Helper()
	return locktest.Hold(w.t, fmt.Sprintf("tenure-%.16x", sha256.Sum256([]byte(redact.Identity(w.store)+"\n"+election))), locktest.Nobody, m)
}

var lockModes = map[string]struct {
	election string
	flags    []string
}{
	"leader": {"n", nil}, "slots": {"n/0", []string{"--slots", "1"}}, "shards": {"n/0", []string{"--shards", "1", "--settle", "1ms"}},
}

// lockMember starts a member whose command prints "works".
func (w *world) lockMember(id string, flags ...string) *proc {
	w.t.Helper()
	return w.start(slices.Concat([]string{"run", "n", "--id", id, "--ttl", keptTTL}, flags, []string{"--", "sh", "-c", "echo works; exec sleep 1000"})...)
}

func TestAMemberStopsLeftoversAndWaitsWhileAnotherUserHasItsLock(t *testing.T) {
	t.Parallel()
	for name, mode := range lockModes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			release := w.holdLock(mode.election, locktest.Listens)
			a := w.lockMember("a", append([]string{"-q", "--stop-cmd", "touch stopped"}, mode.flags...)...)
			a.stderr.await(a, untrustedHolder)
			w.read("stopped")
			b := w.lockMember("b", mode.flags...)
			b.stdout.await(b, "works")
			testenv.Eventually(t, "the holder in the status", func() bool { return strings.Contains(w.refuse("status").stdout.String(), untrustedHolder) })
			release()
			b.signal(syscall.SIGTERM)
			a.stdout.await(a, "works")
			testenv.Eventually(t, "the end of the report", func() bool { return !strings.Contains(w.refuse("status").stdout.String(), untrustedHolder) })
		})
	}
}

func TestAStandbyPassesTheWorkOnIfAnotherUserHasItsLock(t *testing.T) {
	t.Parallel()
	for name, mode := range lockModes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			a := w.lockMember("a", mode.flags...)
			a.stdout.await(a, "works")
			b := w.lockMember("b", append([]string{"--stop-cmd", "true"}, mode.flags...)...)
			b.stderr.await(b, "member b waits")
			w.holdLock(mode.election, locktest.Binds)
			a.signal(syscall.SIGTERM)
			b.stderr.await(b, untrustedHolder)
			c := w.lockMember("c", mode.flags...)
			c.stdout.await(c, "works")
		})
	}
}

func TestAJobRunsElsewhereIfAnotherUserHasItsLock(t *testing.T) {
	t.Parallel()
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.holdLock("n", locktest.Full)
		a := w.once("echo works", "-q", "--host", "a", "--stop-cmd", "true").expect(cli.ExitRunFailed)
		a.printed(&a.stderr, untrustedHolder)
		b := w.once("echo works", "--host", "b").expect(0)
		b.printed(&b.stdout, "works")
	})
	t.Run("cron", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.holdLock("shop/n", locktest.Listens)
		w.crontab("# tenure: n", "@every 1s echo works")
		a := w.cron("-q", "--host", "a", "--stop-cmd", "touch stopped")
		a.stderr.awaitTimes(a, untrustedHolder, 2) // at the start, and for a run
		w.read("stopped")
		b := w.cron("--host", "b")
		b.stdout.await(b, "works")
		if strings.Contains(a.stdout.String(), "works") {
			t.Error("the job has run without its lock")
		}
	})
}
