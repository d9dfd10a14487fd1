//go:build unix

package run

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

func TestRunTellsWhatHappens(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "-- true").ends(0, 0)
		w.equal(&a.log, " 0s INFO store: uses the store mem:\n 0s INFO waiting: member a waits to lead\n"+
			" 0s INFO elected: elected, token "+a.last("true").env("TOKEN")+"\n")
	})
}

func TestMembersSayWhatTheyWaitFor(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		w.start("b", "").says("member b waits to lead; a leads\n").signal(syscall.SIGINT).ends(130, 0).says("stopped by a signal; no longer waits to lead\n")
		a.signal(syscall.SIGINT).ends(130, 0).says("stopped by a signal; gave up the leadership\n")
	})
}

func TestOnlyALeaderThatStaysSaysThatItWaits(t *testing.T) {
	simulate(t, func(w *world) {
		a, b := w.start("a", ""), w.start("b", "--restart always")
		w.transfer("b")
		w.pass(time.Minute)
		a.saysTimes(1, "member a waits to lead; b leads")
		b.crash(guard.Exit{})
		w.pass(time.Minute)
		b.saysTimes(2, "member b waits to lead; a leads")
		a.crash(guard.Exit{}).exits(0).saysTimes(1, "member a waits to lead; b leads")
	})
}

func TestTheLogHasTheEndOfAProcess(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "").crash(guard.Exit{Code: 7}).exits(7).says("command ended with exit code 7; the term is over")
		w.recorded("command failed: exit code 7")
		w.start("b", "").crash(guard.Exit{Signal: syscall.SIGKILL}).exits(137).says("command killed by SIGKILL, exit code 137")
		w.start("c", "").crash(guard.Exit{Signal: syscall.SIGKILL, Killed: guard.ByLoss}).exits(137).says("ERROR error: command killed: guard process lost")
		w.start("d", "-q -- false").exits(1).never("\n")
	})
}

// Most programs use the first of two variables with the same name.
func TestCommandIsToldOnce(t *testing.T) {
	simulate(t, func(w *world) {
		const names = "ELECTION MEMBER STORE ENDPOINT GROUP TOKEN"
		for name := range strings.FieldsSeq(names) {
			w.Setenv("TENURE_"+name, "outer")
		}
		a, b := w.start("a", "--endpoint 10.0.0.1:80"), w.start("b", "")
		w.equal(a.last("sleep").env(names), fmt.Sprint("n a mem: 10.0.0.1:80 ", w.token()))
		a.term()
		w.equal(b.last("sleep").env(names), fmt.Sprint("n b mem: ", w.token()))
	})
}

func TestRiskyFlagsGetAWarning(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("a", "-q --lock-file "+filepath.Join(w.TempDir(), "lock")).term().says("--lock-file is not used, because tenure is not process 1")
		w.start("c", "-q --shards 2 --stop-cmd 'docker stop app'", func(h *host) { h.set("docker stop app", "true") }).
			says("--stop-cmd runs for each shard, but does not refer to the shard")
	})
}

func TestJSONLinesHaveALevelAndTheToken(t *testing.T) {
	simulate(t, func(w *world) {
		a := w.start("a", "")
		w.contains(a.rawLog.String(), `"level":"INFO","event":"elected","election":"n","token":`+a.last("sleep").env("TOKEN")+",")
		w.equal(strings.Count(a.rawLog.String(), `"election":"n"`), 3)
	})
}
