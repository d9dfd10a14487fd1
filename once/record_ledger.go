package once

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// An ordinary job gives up a time that has not begun before the next one. A job that writes invoices must not, and must not write March's
// before February's either. So with InOrder, the store keeps a ledger: a cursor in the job's scheduled times. The "head" is the first time
// after the cursor. It and all later times that have passed are "outstanding".
//
//	the head            event                                            next state
//	------------------  -----------------------------------------------  -------------------------------
//	in the future       its time comes                                   due
//	due                 a host begins it, however late                   running
//	due                 more times are outstanding than the limit        blocked
//	due                 a host that ignores the ledger deletes records   blocked
//	running             the run succeeds                                 the next time becomes the head
//	running             the run fails or is lost, and has no try left    blocked
//	blocked             Again                                            running
//	due, blocked        Skip                                             a later time becomes the head
//
// Invariants:
//
//   - The cursor moves only past a recorded success, or by Skip. A covered record is no success.
//   - The commit that begins any run requires that the ledger is unchanged, and stores the cursor. So a record is never deleted before the
//     cursor has passed it. In between, the stored cursor lags by one success, and each reader moves its own copy; see settled.
//   - Skip requires that the job has no leader.
//   - Of a job and its other versions, only one has the ledger, unless the store loses data; see scheduler_ledgers.go.
//
// The methods of a ledger never modify the elements of its slices, so a copy of the struct can be changed freely.
type ledger struct {
	Format  int       `json:"v"`
	Start   time.Time `json:"start"`   // no time up to this one is outstanding; it also identifies the ledger
	Settled time.Time `json:"settled"` // the cursor
	// Begun is the last head that has begun. It keeps a host with other zone files from computing a different one.
	Begun   time.Time `json:"begun"`
	Limit   int       `json:"limit"`
	Eras    []era     `json:"eras"` // oldest first; never empty
	Skips   []Skipped `json:"skips,omitempty"`
	Revived time.Time `json:"revived,omitzero"` // a retirement before this time has been accounted for
	// Standalone means that calls of Do keep the ledger, and no Scheduler does.
	Standalone bool `json:"standalone,omitempty"`
	// Unasked is the time that a call of Do without InOrder has begun, if no call with InOrder has come since.
	Unasked time.Time `json:"unasked,omitzero"`
}

// era is a schedule that applies after From, up to and including the From of the next era.
type era struct {
	plan
	From time.Time `json:"from"`

	schedule Schedule
}

// Skipped is a range of scheduled times that a job with InOrder does not run; see [Skip].
type Skipped struct {
	From   time.Time `json:"from"` // the first skipped time
	To     time.Time `json:"to"`   // the last one
	Reason string    `json:"why,omitempty"`
}

func (s Skipped) has(t time.Time) bool { return !t.Before(s.From) && !t.After(s.To) }

// DefaultBacklog is a reasonable value for Options.InOrder and Task.InOrder.
const DefaultBacklog = 1000

// ErrOutOfOrder means that a job with InOrder cannot run for a time, because an earlier one is outstanding.
var ErrOutOfOrder = errors.New("once: the job runs its times in order")

func ledgerKey(job string) string { return keyspace.DataPrefix + keyspace.JobLedgerKey(job) }

// checkInOrder validates the option InOrder for a job with the schedule s.
func checkInOrder(limit int, s Schedule) error {
	switch text, zone := Describe(s); {
	case limit < 0 || limit > jobrecord.MaxBacklog:
		return invalid("a limit of %d outstanding times; it must be between 1 and %d", limit, jobrecord.MaxBacklog)
	case limit > 0 && text == "":
		return invalid("a job that runs in order needs a schedule that other hosts can compute; use Parse or Every")
	case limit > 0 && (spec{Text: text, Zone: zone}).hasTimeList():
		return invalid("a job that runs in order needs a named time zone, and this host's has no name; put one such as CRON_TZ=UTC before %q", text)
	}
	return nil
}

// newLedger returns a ledger that owes the times of s after start.
func newLedger(s Schedule, start time.Time, limit int) *ledger {
	start = start.UTC()
	return &ledger{Format: format, Start: start, Settled: start, Begun: start, Limit: limit, Eras: []era{{planOf(s), start, s}}}
}

// decodeLedger returns nil if e is nil.
func decodeLedger(e *store.Entry) (*ledger, error) {
	if e == nil {
		return nil, nil //nolint:nilnil // the job has no ledger
	}
	l := new(ledger)
	err := json.Unmarshal(e.Value, l)
	if l.Format > format {
		err = errNewerSpec
	} else if err == nil && (l.Format != format || len(l.Eras) == 0 || l.Limit < 1 || l.Limit > jobrecord.MaxBacklog) {
		err = errors.New("it is incomplete; delete the key to start the order from scratch")
	}
	for i := 0; err == nil && i < len(l.Eras); i++ {
		l.Eras[i].schedule, err = l.Eras[i].spec().schedule()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: the ledger under the key %q cannot be read: %w", tenure.ErrCorrupt, e.Key, err)
	}
	return l, nil
}

func (e era) spec() spec { return spec{Text: e.Text, Zone: e.Zone} }

func (l *ledger) lastEra() era { return l.Eras[len(l.Eras)-1] }

// Next implements Schedule, across all eras. It omits skipped times.
func (l *ledger) Next(t time.Time) time.Time {
	for i, e := range l.Eras {
		at := e.schedule.Next(later(t, e.From))
		for _, s := range l.Skips {
			if s.has(at) {
				at = e.schedule.Next(s.To)
			}
		}
		if !at.IsZero() && (i == len(l.Eras)-1 || !at.After(l.Eras[i+1].From)) {
			return at.UTC()
		}
	}
	return time.Time{}
}

// head returns the only time that may begin, or zero if the schedule has ended.
func (l *ledger) head() time.Time {
	if l.Begun.After(l.Settled) {
		return l.Begun
	}
	return l.after(l.Settled)
}

// after returns the time that follows the head t. If a host with other zone files has computed t, our own time for that period is left out.
func (l *ledger) after(t time.Time) time.Time {
	at := l.Next(t)
	for _, e := range slices.Backward(l.Eras) {
		if e.From.Before(t) {
			if !at.IsZero() && !hasTime(e.schedule, t) && hasTime(e.schedule, at) && isClosest(e.schedule, at, t) {
				return l.Next(at)
			}
			break
		}
	}
	return at
}

// outstanding yields the times from the head up to now.
func (l *ledger) outstanding(now time.Time) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for t, next := l.head(), l.after; !t.IsZero() && !t.After(now) && yield(t); {
			t, next = next(t), l.Next
		}
	}
}

// owed returns the first keptRuns outstanding times, and counts all of them, up to one more than the limit.
func (l *ledger) owed(now time.Time) (first []time.Time, n int) {
	for t := range l.outstanding(now) {
		if n++; n <= keptRuns {
			first = append(first, t)
		}
		if n > l.Limit {
			break
		}
	}
	return first, n
}

// isAheadOf reports whether l has progress that another copy of the same ledger is missing.
func (l *ledger) isAheadOf(other *ledger) bool {
	return l.Settled.After(other.Settled) || l.Begun.After(later(other.Begun, other.Settled))
}

// settle moves the cursor to t.
func (l *ledger) settle(t time.Time) {
	for l.Settled = t; len(l.Eras) > 1 && l.Eras[1].From.Before(t); {
		l.Eras = l.Eras[1:]
	}
}

// settled returns a copy of l whose cursor has passed the recorded successes.
func (l *ledger) settled(recordAt func(time.Time) Record) *ledger {
	l = new(*l)
	for head := l.head(); !head.IsZero() && recordAt(head).isSuccess(); head = l.head() {
		l.settle(head)
	}
	return l
}

// change makes s the schedule after the given time. If that undoes a change whose schedule has not had a time yet, the earlier era
// continues instead, so a rollback loses none of its times.
func (l *ledger) change(s Schedule, from time.Time) {
	n, current := len(l.Eras), l.lastEra()
	from = later(later(from, current.From), later(l.Settled, l.Begun)).UTC()
	first := current.schedule.Next(current.From)
	if n > 1 && (first.IsZero() || first.After(from)) && l.Eras[n-2].spec().agrees(s, from) {
		l.Eras = l.Eras[:n-1]
	} else {
		l.Eras = append(slices.Clip(l.Eras), era{planOf(s), from, s})
	}
}

// skip notes that the times from the time first up to and including through will not run. The time first must be a scheduled time.
func (l *ledger) skip(first, through time.Time, reason string) Skipped {
	const maxReason = 100
	s := Skipped{first, first, head(reason, maxReason)}
	if times := timesBetween(l, first, through.Add(time.Nanosecond), 1); len(times) > 0 {
		s.To = times[0]
	}
	l.Skips = append(slices.Clip(last(l.Skips, maxNoted-1)), s)
	return s
}

// revive skips the times at which the job was retired, because nobody wanted them.
func (l *ledger) revive(retired, now time.Time) {
	first := l.Next(later(retired, later(l.Settled, l.Begun)))
	if retired.After(l.Revived) && !first.IsZero() && !first.After(now) {
		l.skip(first, now, "the job was removed from its schedulers")
	}
	l.Revived = now.UTC()
}

// checkOrder returns an error if a run for the time at would overtake the head.
func (l *ledger) checkOrder(job string, at time.Time, scheduler bool) error {
	if head := l.head(); !head.IsZero() && head.Before(at) {
		return fmt.Errorf("%w, and %s is outstanding; %s", ErrOutOfOrder, stamp(head), unblockAdvice(jobrecord.AgainCommand(job, head, scheduler), jobrecord.SkipCommand(job, head)))
	}
	return nil
}

func unblockAdvice(again, skip string) string {
	if again == "" {
		return "raise the limit of --in-order, or give up the oldest times: " + skip
	}
	return "to run that time: " + again + "; to give it up: " + skip
}
