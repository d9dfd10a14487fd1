package once

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

// keeper takes the dispatcher's place for a job that has a ledger (record_ledger.go). It makes one call at a time, for the head, and that
// call has no deadline. Every replica has a keeper, and the job's election decides which one runs the job.
//
//	a read shows                                      the keeper
//	------------------------------------------------  ----------------------------------------------------
//	no ledger, or an older one than it has seen       asks for a reconciliation, and reads again later
//	a head in the future                              sleeps until then, or until the ledger changes
//	a head that is due, running, or awaits a retry    makes a call
//	a failed head that it has made no call for        makes a call, because this host may have a try left
//	a blocked head                                    reports that, and polls the ledger and that record
//
// A keeper only saves requests and picks the time. The turn checks the order itself; see call_turn_ledger.go.
type keeper struct {
	*replica
	job   string
	table atomic.Pointer[taskTable]
	stop  context.Context // canceled when the scheduler stops, or the task is removed or loses InOrder
	end   context.CancelFunc
	jobs  context.Context // passed to the calls

	tried    time.Time // the time of the last call
	reported string    // the last block that was reported
}

// dispatch starts the call for a scheduled time. If the time is left to a keeper, that call only records the schedule.
func (dp *dispatcher) dispatch(d trigger) {
	if l := dp.knownLedger(d.job); l != nil && d.at.After(l.Start) {
		d.state, d.first = triggerRepeat, false
	}
	dp.start(dp.ctx, dp.taskTable, d)
}

// updateKeepers starts a keeper for each task with InOrder, and ends the others.
func (dp *dispatcher) updateKeepers() {
	for job, k := range dp.keepers {
		if dp.taskTable.tasks[job].InOrder == 0 {
			k.end()
			delete(dp.keepers, job)
		}
	}
	for job, t := range dp.taskTable.tasks {
		if k := dp.keepers[job]; k != nil {
			k.table.Store(dp.taskTable)
		} else if t.InOrder > 0 {
			k = &keeper{replica: dp.replica, job: job, jobs: dp.ctx}
			k.stop, k.end = context.WithCancel(dp.stop)
			k.table.Store(dp.taskTable)
			dp.keepers[job] = k
			dp.calls.Go(k.run)
		}
	}
}

func (k *keeper) run() {
	defer k.end()
	for k.stop.Err() == nil {
		if known := k.knownLedger(k.job); known == nil {
			retry.Sleep(k.stop, clockCheck/4)
		} else if err := k.step(known); err != nil {
			retry.Sleep(k.stop, k.pollEvery())
		}
	}
}

func (k *keeper) pollEvery() time.Duration { return min(k.poller.heartbeat, minAllowance) }

// step reads the job, and follows the table above. The caller must wait after an error, which has been reported.
func (k *keeper) step(known *ledger) error {
	listing, err := k.reads.Do(k.stop, keysOfJob(k.job))
	if err != nil {
		return err // the member reports the errors of the store
	}
	keys := jobIn(&listing, k.job)
	l := keys.settledLedger()
	if l == nil || !l.Start.Equal(known.Start) || l.Settled.Before(known.Settled) {
		signal(k.changed)
		return errChanged
	}
	if !k.ledgers.CompareAndSwap(k.job, known, l) {
		return nil
	}
	j, head := keys.job(k.opts.Clock()), l.head()
	switch r := keys.runFor(head); {
	case j.Owed == 0:
		if k.awaitHead(l) {
			k.call(head, triggerWanted)
		}
	case j.Blocked == "" && !r.ByHand, !r.ByHand && (r.unclosed || r.isUnfinished()):
		if keys.runFor(l.Settled).Member == k.opts.Member.ID { // we are working through a backlog, which the poller must not slow down
			signal(k.poller.hurry)
		}
		k.call(head, triggerWanted)
	case r.isUnsuccessful() && !r.ByHand && !head.Equal(k.tried):
		k.call(head, triggerRecent)
	case j.Blocked != "":
		k.report(j)
		fallthrough
	default: // a manual run is in progress
		k.awaitChange(&listing, head)
	}
	return nil
}

// call handles the time at, and waits for the result.
func (k *keeper) call(at time.Time, state triggerState) {
	if at.Equal(k.tried) && !retry.Sleep(k.stop, clockCheck) { // the last call has not settled it
		return
	}
	d := trigger{job: k.job, at: at, now: k.opts.Clock(), state: state, owed: make(chan struct{})}
	k.tried = at
	k.start(k.jobs, k.table.Load(), d)
	<-d.owed
}

// awaitHead sleeps until the head of l is due. It returns false if the keeper stops first, or a reconciliation finds another ledger.
func (k *keeper) awaitHead(l *ledger) bool {
	for head := l.head(); k.knownLedger(k.job) == l; {
		wait := clockCheck
		if !head.IsZero() {
			wait = min(wait, head.Sub(k.opts.Clock()))
		}
		if wait <= 0 || !retry.Sleep(k.stop, wait) {
			return k.stop.Err() == nil
		}
	}
	return false
}

// awaitChange polls until the ledger or the record of its head differs from the listing. While the job has a leader, it waits only once,
// because a lost run changes neither.
func (k *keeper) awaitChange(before *store.Listing, head time.Time) {
	keys := []string{ledgerKey(k.job), scheduledPlace(k.job, head).key()}
	for retry.Sleep(k.stop, k.pollEvery()) && leadingToken(before, k.job) == 0 {
		l, err := k.reads.Do(k.stop, store.Keys(keys...))
		if err == nil && (modified(l.Entry(keys[0])) != modified(before.Entry(keys[0])) || modified(l.Entry(keys[1])) != modified(before.Entry(keys[1]))) {
			return
		}
	}
}

// report warns of a block, and has it passed to Task.Missed.
func (k *keeper) report(j Job) {
	if block := fmt.Sprint(j.Outstanding[0], j.Blocked); block != k.reported {
		k.reported = block
		k.warn(k.job, errors.New("the job is "+j.blockage()))
		k.suspect(k.job, possibleMiss{at: j.Outstanding[0]})
	}
}
