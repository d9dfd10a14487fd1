//go:build unix

package run

import (
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

func TestStopCommandRunsBeforeTheCampaignAndBeforeTheHandOver(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--ttl 6m --stop-cmd long -- stubborn")
		w.pass(time.Minute)
		w.saw("0s a: long starts", "1m0s a: long exits 0", "1m0s a: stubborn starts")
		w.equal(a.last("long").env("ELECTION MEMBER STORE TOKEN"), "n a mem:")
		w.start("b", "")
		w.transfer("b")
		w.saw("1m10s a: stubborn exits 137", "1m10s a: long starts", "2m10s a: long exits 0", "2m10s b: sleep starts")
		a.never("session")
	})
}

func TestAStopCommandWithinItsTimeIsNoOverrun(t *testing.T) {
	for _, mode := range []string{"", "--slots 1", "--shards 1"} {
		simulate(t, func(w *world) {
			a := w.start("a", mode+" --ttl 6m --stop-cmd long -- stubborn")
			w.pass(2 * time.Minute)
			w.working("a")
			w.drain("a")
			w.pass(2 * time.Minute)
			w.saw("2m10s a: long starts", "3m10s a: long exits 0")
			a.never("drain time")
		})
	}
}

func TestStopCommandRunsForTheShardsOfTheFlagsAndOfTheStore(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--shard-names 'x,y'")
		b := w.start("b", "--shard-names x --stop-cmd true")
		w.equal(len(b.runs("true")), 2)
		w.equal(b.last("true").env("ELECTION SHARD SHARD_INDEX SHARDS"), "n/y y 1 2")
	})
}

func TestAMemberWhoseStopCommandCannotRunDoesNotCampaign(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "--stop-cmd true", func(h *host) { h.programs["true"] = program{err: guard.ErrLost} }).ends(125, 0).never("waits to lead")
	})
}

func TestNoTermOutlastsItsStopCommand(t *testing.T) {
	for _, mode := range []string{"", "--slots 1", "--shards 1"} {
		simulate(t, func(w *world) {
			a := w.start("a", mode+" --stop-cmd true")
			w.pass(time.Second) // a new group waits for more members
			first := a.last("sleep").env("TOKEN")
			a.crash(guard.Exit{Signal: syscall.SIGKILL, Killed: guard.ByDeadline}).says("only the --stop-timeout was left")
			w.pass(10 * time.Second)
			w.equal(a.last("sleep").env("TOKEN") != first, true)
			if mode == "" {
				w.recorded("session expired")
			}
		})
	}
}

func TestChecksAndLimitsEndWhenTheStopCommandBegins(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--ttl 1m --stop-cmd brief --check-cmd down --check-start 2s --max-hold 1s -- false")
		a.ends(1, 6*time.Second).never("handing over")
		w.recorded("command failed: exit code 1")
	})
}

func TestAnUntrustedLockDoesNotEndTheRun(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--ttl 1m --stop-cmd brief", func(h *host) { h.programs["sleep"] = program{err: guard.ErrUntrusted} })
		w.pass(4 * time.Second)
		a.set("sleep", "sleep")
		w.pass(2 * time.Second)
		w.saw("6s a: brief exits 0", "6s a: sleep starts")
	})
}

func TestACommandThatWaitsForAnEarlierStopHasNotFailed(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "--stop-cmd true", func(h *host) { h.programs["sleep"] = program{err: guard.ErrBusy} })
		w.drain("a")
		w.undrain("a")
		a.says("command not started; waiting to lead again").saysTimes(2, "elected, token").term().ends(143, 0).never("ERROR")
		w.recorded("told to stop by a signal")
	})
}
