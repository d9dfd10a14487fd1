package once

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/election/memberapi"
)

// When a thousand jobs are due together, the first ones finish long before the last have begun. Releasing their seats and writing their
// histories would compete with those starts, although nobody waits for it. So that work is put off during a "rush":
//
//	event                                                the rush
//	---------------------------------------------------  ----------------------------------------------
//	more jobs are due than can campaign concurrently     begins
//	a run begins or succeeds                             continues for rushLull, up to its limit
//	the lull or the limit is over; the scheduler stops   ends
//
// The end of a run counts because its function may have waited for its turn to start a process.
//
// Invariants:
//
//   - A result is never put off, because a crash would turn the run into a lost one. Only a success keeps its seat, so no retry waits.
//   - A seat is released as soon as its term is told to end, and well before the job's next time.
//   - Rushes take at most half of the time, so the histories don't pile up.
//   - A small store has no rush, because it has no room for that many seats.

const (
	rushLull = 250 * time.Millisecond
	// A rush is limited to rushPerJob for each job that is due, and to longestRush.
	rushPerJob  = 5 * time.Millisecond
	longestRush = 5 * time.Second
)

// rush is a time in which many jobs start.
type rush struct {
	over        <-chan struct{}
	timer       *time.Timer // ends the rush
	limit, next time.Time   // the latest end of this rush, and the earliest begin of another
}

// noteDue is told how many jobs have just become due, and may begin a rush.
func (r *replica) noteDue(jobs int) {
	now, last := time.Now(), r.rush.Load()
	if jobs <= cap(r.starts) || r.st.Capabilities().MaxTotal != 0 || last != nil && now.Before(last.next) {
		return
	}
	ctx, end := context.WithCancel(r.stop)
	length := min(time.Duration(jobs)*rushPerJob, longestRush)
	r.rush.Store(&rush{over: ctx.Done(), timer: time.AfterFunc(length, end), limit: now.Add(length), next: now.Add(2 * length)})
	memberapi.MemberOf(r.member).DelayHistory(ctx.Done())
}

// prolong notes that a run has begun or ended. It has no effect on a rush that is nil or over.
func (u *rush) prolong() {
	if u != nil {
		u.timer.Reset(min(rushLull, time.Until(u.limit)))
	}
}

func (tc *taskCall) awaitRush(ctx context.Context) {
	u := tc.r.rush.Load()
	if u == nil || tc.c.next.IsZero() { // after a request or a ledger's time, another run may be waiting for the seat
		return
	}
	u.prolong()
	select {
	case <-u.over:
	case <-ctx.Done():
	case <-time.After(tc.c.next.Sub(tc.c.opts.Clock()) / 2):
	}
}
