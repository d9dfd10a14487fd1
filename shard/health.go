package shard

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/secrets/redact"
	"github.com/tenure-go/tenure/store"
)

// A shard whose work keeps failing must not restart in a tight loop, even when it moves between members. So its failures are kept in the
// store, in a failure record (see hints.go). A shard's health changes as follows:
//
//	healthy -> failing   the work function returns an error or panics; the holder writes a failure record
//	failing -> healthy   a call returns nil or runs long enough, or the shard is removed; the record is deleted
//	failing -> watched   a call has run long enough to reset the backoff, but earlier calls ran longer and still failed; see streak.go
//	any     -> stuck     the function overruns DrainTimeout; the holder lists the shard in its own key until the function returns
//
// The record also lists the members that gave the shard up because of failures, Resign or Depose. The planner prefers other members.
//
// Only the holder writes a failure record. The write is conditional on the token of the seat (the key that names the shard's holder), and
// comes before the holder deletes the seat. Each holder waits out the record's backoff on its own clock, so the planner can't cause a
// restart storm.

const (
	// After moveAfter failures in one term, a shard moves to a member that hasn't already given it up. After moveAgainAfter failures, it
	// may move to any other member.
	moveAfter, moveAgainAfter = 3, 8
	// After longBackOff setbacks (failures or early ends), retries are so slow that a single failure moves the shard.
	longBackOff  = 8
	minProbation = 10 * time.Second
	// reportEvery is the minimum interval between a holder's writes of failure records. It doesn't apply to a record that must be written
	// before its shard can be given back.
	reportEvery = time.Second

	maxFailures, maxFailuresSmall = 1024, 64 // maximum failure records per group, normally and in a small store
	maxGaveUp                     = 8        // maximum number of member IDs in failure.GaveUp
	maxError                      = 200      // maximum length of failure.Error, in bytes
)

// pause returns the backoff before the next call of the work function.
func (f failure) pause() time.Duration {
	return retry.Below(min(afterFailureMin<<min(max(f.Setbacks-1, 0), 16), afterFailureMax))
}

// probation returns how long a call must run without failing to reset the backoff: twice as long as the last failed call ran, but between
// 10 s and a minute.
func (f failure) probation() time.Duration {
	return 2 * max(min(f.Lasted, afterFailureMax/2), minProbation/2)
}

// after returns the record updated with one more failure: the work function on the given member returned err after the duration lasted.
func (f failure) after(err error, member string, lasted time.Duration) failure {
	f.Streak = f.Streak.after(lasted)
	if f.Failures == 0 && f.Streak.Failures <= 1 {
		f.Since = time.Now().UTC()
	}
	text := redact.Failure(err.Error())
	f.Error, f.Member, f.Lasted = cut.Head(text, maxError), member, lasted
	f.Setbacks, f.Failures = oneMore(f.Setbacks), oneMore(f.Failures)
	return f
}

func oneMore(n int) int { return min(n, math.MaxInt32-1) + 1 }

func (r *runner) maxFailures() int {
	if r.Store.Capabilities().MaxTotal > 0 {
		return maxFailuresSmall
	}
	return maxFailures
}

// mayMove reports whether a failing shard should move to another member. tries is its number of consecutive failures in this term.
func (r *runner) mayMove(t *Term, f failure, tries int) bool {
	long := f.Setbacks >= longBackOff
	due := long || tries >= moveAfter
	anyMember := long || tries >= moveAgainAfter
	if !due || !r.hasTaker(t, f, anyMember) {
		return false
	}
	l, err := r.list(t.ctx, store.Keys(keyspace.PauseKey(r.group))) // a paused group would assign no new holder
	return err == nil && len(l.Entries) == 0
}

// hasTaker reports whether another member has room for the shard. Unless anyMember is true, it skips members that have already given the
// shard up.
func (r *runner) hasTaker(t *Term, f failure, anyMember bool) bool {
	r.mirror.mu.Lock()
	defer r.mirror.mu.Unlock()
	s := r.mirror.state
	if _, recorded := s.failures[t.name]; !recorded && len(s.failures) >= r.maxFailures() {
		return false // no room for a failure record, so the next holder would skip the backoff
	}
	for _, m := range s.members {
		available := m.ID != r.m.ID() && !m.Leaving && s.hasRoom(m)
		if available && (anyMember || !slices.Contains(f.GaveUp, m.ID)) {
			return true
		}
	}
	return false
}

// queueReport queues f to be written as the failure record of t's shard.
func (h *holder) queueReport(t *Term, f failure) {
	f.Format, f.Token = format, t.token
	t.health, h.reports[t.name] = f, &f
	delete(h.unstored, t.name)
}

// noteEnd updates the shard's failure record when a term ends. If the term ended by Resign, Depose or repeated failures (gaveUp), it adds
// this member to the record's GaveUp list.
func (h *holder) noteEnd(t *Term, gaveUp bool) {
	f, forced := t.health, t.resigned.Load() || t.deposed.Load() != nil
	switch slots := h.opts.Slots > 0; {
	case slots && h.leaving(): // clear the record, so the slot's next job doesn't inherit this backoff
		if f.Setbacks > 0 {
			h.queueReport(t, failure{})
		}
	case slots && t.resigned.Load() && f.Failures == 0: // Resign is a slot's normal end: back off briefly, and only on this member
		h.unstored[t.name] = min(f.Setbacks+1, 4)
	case forced || gaveUp:
		if forced || f.Setbacks == 0 {
			f.Setbacks = oneMore(f.Setbacks)
		}
		others := slices.DeleteFunc(slices.Clone(f.GaveUp), func(id string) bool { return id == h.m.ID() })
		f.GaveUp = slices.Concat(others[max(len(others)-maxGaveUp+1, 0):], []string{h.m.ID()})
		h.queueReport(t, f)
	}
}

// dueReports returns the failure records to write in the next commit, and how many of them are new keys. Writes are rate-limited by
// h.reportTimer, except for shards that are waiting to be given back.
func (h *holder) dueReports() (due map[string]*failure, added int) {
	mayWait := h.reportTimer != nil && len(h.releasable) == 0
	if len(h.reports) == 0 || mayWait {
		return nil, 0
	}
	h.mirror.mu.Lock()
	defer h.mirror.mu.Unlock()
	s, due := h.mirror.state, map[string]*failure{}
	if s.rev >= h.addedAt {
		h.added = 0
	}
	for shard, f := range h.reports {
		_, recorded := s.failures[shard]
		_, current := s.current(shard)
		switch adds := !recorded && f.Setbacks > 0; {
		case h.reportTimer != nil && h.releasable[shard] == 0:
		case len(due) == h.maxOps()-1:
			return due, added
		case !current:
			delete(h.reports, shard)
		case adds && len(s.failures)+h.added+added >= h.maxFailures():
			h.unstored[shard] = f.Setbacks
			delete(h.reports, shard)
		case adds:
			due[shard], added = f, added+1
		default:
			due[shard] = f
		}
	}
	return due, added
}

// report starts a commit that writes the failure records that are due. It returns false if none is due.
func (h *holder) report(leaving bool) bool {
	due, added := h.dueReports()
	if len(due) == 0 {
		return false
	}
	tx := h.keyTx(leaving)
	for shard, f := range due {
		seat, op := h.seatKey(shard), store.Delete(storeKey(failureKey(h.group, shard)))
		if f.Setbacks > 0 {
			op = store.Put(op.Key, keyspace.Encode(f), store.NoLease)
		}
		tx.If, tx.Then, tx.Else = append(tx.If, store.ModifiedAt(seat, f.Token)), append(tx.Then, op), append(tx.Else, seat)
	}
	h.send("record failures", func(ctx context.Context) (func(), error) {
		res, err := h.commit(ctx, tx)
		noRoom := errors.Is(err, store.ErrTooLarge)
		if noRoom {
			err = nil // a full store must not keep shards from being given back
		}
		return func() {
			if !noRoom {
				h.wrote(res)
			}
			if res.Committed {
				h.added, h.addedAt = h.added+added, res.Revision
			}
			done := res.Committed || noRoom
			if done && len(due) < h.maxOps()-1 { // after a full batch, more records may be waiting, so don't delay them
				h.reportTimer = time.After(reportEvery)
			}
			for shard, f := range due {
				if noRoom {
					h.unstored[shard] = f.Setbacks
				}
				if h.reports[shard] == f && (done || h.seatChanged(res, shard, f.Token)) {
					delete(h.reports, shard)
				}
			}
		}, err
	})
	return true
}
