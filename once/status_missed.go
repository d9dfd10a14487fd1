package once

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Missed is a report of scheduled times that had no run.
type Missed struct {
	Job    string      // the job's name, as in Run.Job
	Times  []time.Time // oldest first; at most the last 50
	Reason string      // human-readable summary of the times and, if known, the cause
	// Blocked means that a job with InOrder needs an operator; see Job.Blocked. Times then holds the first 50 outstanding times, which can
	// still run, and Reason has the commands that unblock the job.
	Blocked bool
}

// ClaimMissed returns the missed times of a job that no host has reported yet, and marks them as reported in the store. Each time is
// therefore returned to at most one caller, unless the store loses data. Call it after [Do]. With a Scheduler, use Task.Missed instead.
//
// ClaimMissed returns a time only once it is too late for its run to begin: 5 s after the following scheduled time, or as soon as a later
// time has a run. [Job.Missed] can show the time earlier. While the job is paused, ClaimMissed returns nothing, and the missed times are
// returned by a call after the pause. It waits up to 10 s for the store.
//
// Errors: tenure.ErrInvalid, and errors from the store and ctx.
func ClaimMissed(ctx context.Context, st store.Store, job string) (m Missed, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c := claim{st: st, reports: true}
	if err = store.Await(ctx, func(ctx context.Context) error {
		k, err := readJob(ctx, st, job)
		if k != nil {
			m, err = c.take(ctx, k, time.Now())
		}
		if errors.Is(err, store.ErrConflict) {
			return fmt.Errorf("%w: %w", store.ErrUnavailable, err) // makes Await retry
		}
		return err
	}, nil); err != nil {
		return Missed{}, &tenure.Error{Op: "claim missed times of", Election: job, Err: err}
	}
	return m, nil
}

// noteTimeout limits how long a standalone call, such as Do, tries to store the cause of a missed time.
const noteTimeout = 2 * time.Second

// claim records a job's missed times by advancing two high-water marks in its stored schedule, LastMissed and Reported. Each commit is a
// compare-and-swap, so only one host gets to report each missed time.
type claim struct {
	st          store.Store
	reports     bool      // advance Reported too; if false, leave that to a host that reports misses
	givenUp     time.Time // times up to this one count as missed without waiting for the next time
	knownCauses knownCauses

	id   string      // written as spec.Reporter, to recognize a commit whose reply was lost
	sent []time.Time // the missed times claimed by the last commit attempt

	blockID string // like id, for takeBlock
}

// mark returns the high-water mark that applies to this claim. Times up to it have already been handled.
func (c *claim) mark(p spec, now time.Time) time.Time {
	t := p.LastMissed
	if c.reports {
		t = p.Reported
	}
	if t.Sub(now) > maxAllowance { // written by a host whose clock was ahead
		return time.Time{}
	}
	return t
}

// take stores the causes of missed times, advances the high-water marks past the times that can no longer get a run, and returns those
// times. While the job is paused it returns no times, and leaves them for a later report. After an error, read the keys again before
// retrying.
func (c *claim) take(ctx context.Context, k *jobKeys, now time.Time) (Missed, error) {
	j, p := k.job(now), k.spec
	if c.id != "" && p.Reporter == c.id { // our earlier commit succeeded, but its reply was lost
		return c.report(j, slices.DeleteFunc(c.sent, p.Reported.Before)), nil
	}
	s, unreadable := p.schedule()
	if moved := k.paused && !keyspace.IsOperatorOrder(k.pause); unreadable != nil || moved || p.Format == 0 {
		return Missed{}, nil //nolint:nilerr // Job.Err reports it
	}
	if j.Blocked != "" && c.reports && (!p.Blocked.Equal(j.Outstanding[0]) || c.blockID != "" && p.Reporter == c.blockID) {
		return c.takeBlock(ctx, k, j)
	}
	reports, mark := c.reports, c.mark(p, now)
	if k.paused {
		reports, mark = false, new(claim).mark(p, now)
	}
	p.Gaps = k.gapsWith(j.Missed, s, c.knownCauses, detailOf(c.st))
	explains := !slices.EqualFunc(p.Gaps, k.spec.Gaps, gap.equal)
	fresh := slices.DeleteFunc(j.Missed, func(t time.Time) bool {
		next := s.Next(t)
		nextHasPassed := !next.IsZero() && now.Sub(next) >= minAllowance
		over := nextHasPassed || k.hasRunFrom(t, now) || !t.After(c.givenUp)
		return !over || !t.After(mark)
	})
	if len(fresh) == 0 && !explains {
		return Missed{}, nil
	}
	if len(fresh) > 0 {
		p.LastMissed = fresh[len(fresh)-1]
		if reports {
			c.id, c.sent = cmp.Or(c.id, rand.Text()[:8]), fresh
			p.Reported, p.Reporter = p.LastMissed, c.id
		}
	}
	err := c.commit(ctx, k, p)
	if errors.Is(err, store.ErrTooLarge) && explains { // the store is full, so write the marks without the new causes
		p.Gaps = k.spec.Gaps
		err = nil
		if len(fresh) > 0 {
			err = c.commit(ctx, k, p)
		}
	}
	if err != nil {
		return Missed{}, err
	}
	k.spec = p
	if k.paused {
		return Missed{}, nil
	}
	return c.report(k.job(now), fresh), nil
}

// commit replaces the stored schedule with p. It requires that the schedule and the pause are unchanged since they were read, and that p's
// latest missed time still has no run.
func (c *claim) commit(ctx context.Context, k *jobKeys, p spec) error {
	key := keyspace.DataPrefix + keyspace.JobSpecKey(k.name)
	conds := []store.Cond{store.ModifiedAt(key, k.specRevision), store.Absent(keyspace.PauseKey(k.name))}
	if k.paused {
		conds[1] = store.ModifiedAt(k.pause.Key, k.pause.Modified)
	}
	if !p.LastMissed.Equal(k.spec.LastMissed) || !p.Reported.Equal(k.spec.Reported) {
		conds = append(conds, store.Absent(keyspace.DataPrefix+keyOf(k.name, p.LastMissed)))
	}
	res, err := commitWithin(ctx, c.st, store.Tx{If: conds, Then: []store.Op{store.Put(key, keyspace.Encode(p), store.NoLease)}})
	if err == nil && !res.Committed {
		return store.ErrConflict
	}
	return err
}

// report builds the report for the times that a commit has claimed, and resets the claim.
func (c *claim) report(j Job, missed []time.Time) Missed {
	c.id, c.sent = "", nil
	if len(missed) == 0 {
		return Missed{}
	}
	latest := missed[len(missed)-1]
	which := stamp(latest)
	if n := len(missed); n >= keptRuns {
		which = fmt.Sprintf("%d or more times up to %s", n, which)
	} else if n > 1 {
		which = fmt.Sprintf("%d times from %s to %s", n, stamp(missed[0]), which)
	}
	return Missed{Job: j.Name, Times: missed, Reason: "missed " + which + ": " + j.causesOf(missed)}
}

// hasRunFrom reports whether t or a later scheduled time up to now has a run.
func (k *jobKeys) hasRunFrom(t, now time.Time) bool {
	return slices.ContainsFunc(k.runs, func(r storedRun) bool { return r.scheduled && !r.At.Before(t) && !r.At.After(now) })
}
