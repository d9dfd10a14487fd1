package revisions

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// timersPrefix contains one directory per timer, which is the lease that measures a wait. The directory holds the wait's progress, and a
// "clearance" key for each election that no longer has to wait. All these keys are attached to the timer.
const timersPrefix = keyspace.TimersPrefix

// clockRate is how many times faster one clock is assumed to run than another, at most.
const clockRate = 1.1

// waitID uniquely identifies a wait.
type waitID struct {
	at    store.Revision // the underlying store's revision of the key's last Put; 0 if there is no key
	timer store.LeaseID  // the key's lease
}

// wait is a period in which some commits are refused, so that leaders whose commits were lost can stop. It lasts while its key exists:
// HoldKey after a data loss, or FailoverKey after a failover.
type wait struct {
	waitID
	loss   bool          // true for HoldKey, false for FailoverKey
	length time.Duration // the total length of the wait
	timed  bool          // the key is on a lease that covers the whole length
}

func (w wait) exists() bool { return w.at != 0 }

// progress is the value of a timer's progressKey. It lets a new process count the time that others have already waited.
type progress struct {
	Waited time.Duration `json:"waited"` // at least this much has passed since the timer's start, on every clock
	Began  time.Time     `json:"began"`  // only for display
}

func progressKey(timer store.LeaseID) string {
	return fmt.Sprintf("%s%016x/progress", timersPrefix, uint64(timer))
}

func clearanceKey(timer store.LeaseID, seat string) string {
	hash := sha256.Sum256([]byte(seat))
	return fmt.Sprintf("%s%016x/%x", timersPrefix, uint64(timer), hash[:12])
}

func putProgress(timer store.LeaseID, p progress) store.Op {
	value, _ := json.Marshal(p) // an empty value counts as no progress
	return store.Put(progressKey(timer), value, timer)
}

// progress returns the stored progress of a wait.
func (k known) progress(w wait) (p progress, stored bool) {
	value, stored := k.timers[progressKey(w.timer)]
	if json.Unmarshal(value, &p) != nil {
		return progress{}, stored
	}
	return p, true
}

func (k known) cleared(seat string) bool {
	_, ok := k.timers[clearanceKey(k.failover.timer, seat)]
	return ok
}

// waits returns the active waits. The wait after a data loss comes first.
func (k known) waits() (waits []wait) {
	for _, w := range [...]wait{k.hold, k.failover} {
		if w.exists() {
			waits = append(waits, w)
		}
	}
	return waits
}

// noteTimers updates s.started with an upper bound on the start time of each running timer. The caller holds s.mu.
func (s *Store) noteTimers(k known) {
	before := s.started
	if s.otherLife(k) { // a restored store may reuse revisions and lease IDs
		before, s.admittedIn = nil, waitID{}
	}
	s.started = nil
	for _, w := range k.waits() {
		if !w.timed {
			continue
		}
		p, _ := k.progress(w)
		start := time.Now().Add(-withDrift(min(max(p.Waited, 0), w.length)))
		if earlier, ok := before[w.waitID]; ok && earlier.Before(start) {
			start = earlier
		}
		if s.started == nil {
			s.started = map[waitID]time.Time{}
		}
		s.started[w.waitID] = start
	}
}

func withDrift(d time.Duration) time.Duration { return time.Duration(float64(d) * clockRate) }

// sinceStart returns a lower bound on how long w's timer has been running, by this host's clock.
func (s *Store) sinceStart(w wait) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if start, ok := s.started[w.waitID]; ok {
		return time.Since(start)
	}
	return 0
}

// outlasts reports whether w has been running for at least ttl, allowing for clock drift. It is always false for w's full length, which
// only the expiry of w's lease can prove.
func (s *Store) outlasts(w wait, ttl time.Duration) bool {
	return w.timed && ttl < w.length && s.sinceStart(w) >= withDrift(ttl)
}

// saveProgress stores that w has been running for at least ttl, unless k already shows that. A refused commit is not an error: it only
// means that the wait has changed.
func (s *Store) saveProgress(ctx context.Context, k known, w wait, ttl time.Duration) error {
	p, stored := k.progress(w)
	if stored && p.Waited >= ttl {
		return nil
	}
	since := s.sinceStart(w)
	p.Waited = max(ttl, time.Duration(float64(since)/clockRate))
	if p.Began.IsZero() {
		p.Began = time.Now().Add(-since)
	}
	_, err := s.raw.Commit(ctx, store.Tx{If: []store.Cond{k.unchanged()}, Then: []store.Op{putProgress(w.timer, p)}})
	s.mu.Lock()
	s.fresh = false
	s.mu.Unlock()
	if errors.Is(err, store.ErrLeaseNotFound) { // don't return this error: the caller would think its own lease was gone
		return nil
	}
	return s.failed(err)
}

// refusal returns the error for a request that is blocked until w has been running for ttl.
func (s *Store) refusal(k known, w wait, ttl time.Duration) *failover.Error {
	since := s.sinceStart(w)
	if p, _ := k.progress(w); w.timed && !p.Began.IsZero() {
		since = max(since, time.Since(p.Began))
	}
	e := &failover.Error{Loss: w.loss, Timer: k.timer(), Length: min(ttl, w.length), Left: max(min(withDrift(ttl), w.length)-since, 0)}
	if !w.loss && k.neverFailedOver() {
		e.Cause = failover.CauseEmpty
	}
	return e
}

// report tells the caller of List about any active waits, through ctx; see failover.Report.
func (s *Store) report(ctx context.Context, k known, q store.Query) {
	waits := k.waits()
	if len(waits) == 0 {
		return
	}
	delay := func(ttlIn func(wait) time.Duration) (longest *failover.Error) {
		for _, w := range waits {
			ttl := ttlIn(w)
			e := s.refusal(k, w, ttl)
			if lasts := e.Left > 0 || ttl >= w.length; lasts && (longest == nil || e.Left > longest.Left+time.Second) {
				longest = e
			}
		}
		return longest
	}
	failover.Report(ctx, failover.Wait{
		Timer: k.timer(), Query: q, Longest: delay(func(w wait) time.Duration { return w.length }),
		Delay: func(c failover.Claim) *failover.Error {
			return delay(func(w wait) time.Duration { return s.hiddenTTL(k, w, c, false) })
		},
	})
}
