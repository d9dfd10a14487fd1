//go:build unix

package run

import (
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// A renewal succeeds at 6.5 s, and extends the term. Its heartbeat ends only at 10 s, because the read is slow. By then the guard's first
// deadline has passed: at 8.9 s, or 2 s earlier with a stop command.
func TestGuardLearnsOfARenewalBeforeItsHeartbeatEnds(t *testing.T) {
	for _, flags := range []string{"", "--slots 1", "--shards 1"} {
		for _, stop := range []string{"", " --stop-cmd true --stop-timeout 2s"} {
			t.Run(flags+stop, func(t *testing.T) {
				simulate(t, func(w *world) {
					a := w.start("a", flags+stop)
					w.pass(1500 * time.Millisecond)
					busy := retry.BusyError{Err: store.ErrUnavailable, Wait: 500 * time.Millisecond}
					acceptRenewals := a.st.Inject(faultstore.Fault{Ops: faultstore.OpRenew, Err: busy})
					w.pass(4 * time.Second)
					fastReads := a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: 4 * time.Second})
					w.pass(700 * time.Millisecond)
					acceptRenewals()
					w.pass(5 * time.Second)
					fastReads()
					w.pass(10 * time.Second)
					w.equal(len(a.runs("sleep")), 1)
					w.working("a")
				})
			})
		}
	}
}

// The guard acts 2 s before the term's deadline, so the leader must stop obeying Retry-After that much earlier.
func TestLeaderWithAStopCommandHurriesBeforeItsGuardActs(t *testing.T) {
	for _, flags := range []string{"", "--slots 1", "--shards 1"} {
		t.Run(flags, func(t *testing.T) {
			simulate(t, func(w *world) {
				a := w.start("a", flags+" --stop-cmd true --stop-timeout 2s")
				w.pass(3 * time.Second)
				busy := faultstore.Fault{Ops: faultstore.OpRenew, Count: 4, Err: retry.BusyError{Err: fmt.Errorf("%w: status 429", store.ErrUnavailable), Wait: time.Minute}}
				a.st.Inject(busy)
				w.pass(20 * time.Second)
				w.equal(len(a.runs("sleep")), 1)
				w.working("a")

				busy.Count = 0
				defer a.st.Inject(busy)()
				w.pass(7 * time.Second)
				a.says("only the --stop-timeout was left", "last error: the store is busy: store: unavailable: status 429")
			})
		})
	}
}
