package once

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
)

// Say a job finishes, and the store then loses the record in a crash. The next call finds no record, or an older one that asks for another
// try, and would do the work twice. So before a scheduled call starts a try, it checks whether that try, or a result that makes it
// unnecessary, could have been written before the store last lost data (call_losses.go). If so, the time is "in doubt":
//
//	state     event                                                     next state
//	--------  --------------------------------------------------------  ----------------------------------------
//	in doubt  the call becomes the leader                               waiting, without the seat
//	waiting   another host writes the record back, or runs the job      as that record says
//	waiting   all replicas vouch for the store (scheduler_vouch.go)     clear: the try begins as usual
//	waiting   the wait ends                                             the try counts as lost, and is recorded
//
// Only a scheduler's call can become clear. Calls of Do don't announce themselves, so nobody knows how many there were.
//
// Invariants:
//
//   - No try begins for a time in doubt, unless Options.Retry or Options.Retries is set and allows a retry of a lost run. Otherwise the
//     record is marked as final, which also stops hosts with other options, and those of release 0.11.0.
//   - A loss costs each scheduled time at most one try: Marks.Doubt names the loss, and later tries inherit it.
//   - Manual runs are never in doubt.

// doubt says why a try may already have run.
type doubt struct {
	lostAt time.Time // identifies the store's last loss; zero if there is no doubt
	loss   dataLoss  // the first loss that may have taken the try's record
	from   time.Time // the earliest real time at which that record could have been written
	runner string    // the member of the previous try, if any
}

// doubtWait is a call's wait for other hosts to settle a doubt.
type doubtWait struct {
	doubt
	until time.Time
}

// doubtAfter returns the doubt about the try that would follow the run r. For the first try, r is zero.
func (t *turn) doubtAfter(js jobState, r Record) doubt {
	if r.State == Running {
		r = r.lost()
	}
	if t.byHand || r.State != "" && !t.needsRun(r) {
		return doubt{}
	}
	from := t.at
	if r.State != "" {
		from = later(r.Began, r.Ended)
	}
	if r.State == Failed && !r.marks.Unable {
		from = later(from, r.marks.RetryAt)
	}
	from = from.Add(-clockSlack)
	d := doubt{from: t.poller.losses.realTime(from), runner: r.Member}
	d.loss, d.lostAt = t.poller.losses.firstSince(d.from, r.State != "")
	if d.lostAt.IsZero() || r.marks.Doubt == d.lostAt.UnixMicro() || t.wasDoubtedBefore(js, d.lostAt, from) || t.isClear(d) {
		return doubt{}
	}
	return d
}

// wasDoubtedBefore reports whether a host had already recorded the loss for this job before the time from. Otherwise a LostAt from a clock
// that is a day ahead would stop every new process for a day.
func (t *turn) wasDoubtedBefore(js jobState, lostAt, from time.Time) bool {
	for _, e := range js.scheduled {
		if r, _ := decode(t.job, e); r.marks.Doubt == lostAt.UnixMicro() && !r.Ended.IsZero() && r.Ended.Before(from) {
			return true
		}
	}
	return false
}

// isClear reports whether the scheduler's replicas vouch for the store. They remember only a job's latest time, so that no longer helps
// once the next time has come.
func (p *progress) isClear(d doubt) bool {
	return p.replicas != nil && (p.next.IsZero() || p.opts.Clock().Before(p.next)) && p.replicas.vouch(p.job, p.at, p.versions, d)
}

// doubtLeft returns how much longer the call waits for other hosts to settle its doubt.
func (p *progress) doubtLeft() time.Duration {
	if left := time.Until(p.doubted.until); left > 0 && !p.isClear(p.doubted.doubt) {
		return left
	}
	return 0
}

// stepInDoubt gives other hosts time to write back what they remember, and then counts the try after the run r as lost.
func (t *turn) stepInDoubt(ctx context.Context, js jobState, r Record, d doubt) error {
	if !t.doubted.lostAt.Equal(d.lostAt) {
		wait := t.poller.storeUptime.needed
		if t.replicas == nil && !t.deadline.IsZero() { // a call that ends as missed would record nothing
			wait = min(wait, time.Until(t.deadline)/2)
		}
		t.doubted = doubtWait{d, time.Now().Add(wait)}
	}
	if time.Now().Before(t.doubted.until) {
		t.result = postponed
		return nil
	}
	r = t.lostInDoubt(js, r)
	r.marks.Doubt, r.marks.Final = d.lostAt.UnixMicro(), !t.choseRetries
	why := doubtText(d)
	var err error
	if !t.needsRun(r) {
		why += "; if not, run: " + jobrecord.AgainCommand(t.job, t.at, t.replicas != nil)
		r.marks.Final, err = true, fmt.Errorf("%w for %s: %s", ErrLost, stamp(t.at), why)
	}
	r.Error = shorten(why)
	t.conclude(r, err, false, "")
	return t.recordOutcome(ctx, js.entry)
}

func doubtText(d doubt) string {
	return fmt.Sprintf("%s at %s, so the work may have been done without a record", jobrecord.DoubtTag, stamp(d.lostAt.Truncate(time.Second)))
}

// lostInDoubt returns the record of the try that may have run. If the run r has no result, that is r itself. Otherwise it is the next try,
// whose host is unknown.
func (t *turn) lostInDoubt(js jobState, r Record) Record {
	if r.State != Running {
		r = Record{
			At: t.at, Token: t.term.Token(), Began: t.now(), Tries: t.nextTry(r), earlier: t.packedStartsUpTo(r, js),
			marks: jobrecord.Marks{Losses: r.marks.Losses, Stops: r.stops(), Closer: r.marks.Closer},
		}
	}
	r.Ended, r.marks.Stopped = t.now(), false
	return r.lost()
}
