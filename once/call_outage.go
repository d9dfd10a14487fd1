package once

import (
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
)

// storeUptime measures for how long the store has answered this process without a break.
//
// A running record without a seat does not show that its host has failed: a store outage also ends the lease of a healthy host, which
// then still has a result to write. So a call takes such a run for lost only after an uptime that covers a hanging request
// of that host, and its retry. The uptime begins with the first answer, so a new process waits too: it may have started just after an outage.
//
//	event                                                        effect
//	-----------------------------------------------------------  --------------------------------
//	a poll or a scheduler's heartbeat is answered                the uptime grows, or begins
//	it fails; two heartbeats pass without an answer              the uptime is zero
//	a scheduler loses its session                                the uptime is zero until it has a new one
//
// A read-only store answers polls. A scheduler notices that by its heartbeats. A standalone call has none while it waits, so its turn
// leaves the other host time for one retry; see environment.settle.
type storeUptime struct {
	needed, longestGap time.Duration

	mu          sync.Mutex
	since, last time.Time // of the first and the last answer; last is zero after a failure
	failed      time.Time // when the last request has failed
	noSession   bool
}

func newStoreUptime(ttl, heartbeat time.Duration) *storeUptime {
	return &storeUptime{needed: resultTimeout(ttl) + retryTime(ttl), longestGap: 2 * heartbeat}
}

// retryTime is how long a host needs to write its result, once the store takes writes again.
func retryTime(ttl time.Duration) time.Duration { return 2 * resultPause(ttl) }

// note takes the result of a request.
func (u *storeUptime) note(err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if err != nil {
		u.last, u.failed = time.Time{}, time.Now()
		return
	}
	if u.isBroken() {
		u.since = time.Now()
	}
	u.last = time.Now()
}

func (u *storeUptime) setSession(lives bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.noSession = !lives
	u.since, u.last = time.Now(), time.Now()
}

// hasFailedSince reports whether a request has failed after t.
func (u *storeUptime) hasFailedSince(t time.Time) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.failed.After(t)
}

// isBroken needs u.mu.
func (u *storeUptime) isBroken() bool { return u.noSession || time.Since(u.last) > u.longestGap }

// left returns how much longer the store must answer.
func (u *storeUptime) left() time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isBroken() {
		return u.needed
	}
	return u.needed - time.Since(u.since)
}

// trace returns the trace for the member of a scheduler.
func (u *storeUptime) trace() *tenure.Trace {
	return &tenure.Trace{
		SessionStarted: func(tenure.SessionInfo) { u.setSession(true) },
		SessionLost:    func(tenure.SessionInfo, error) { u.setSession(false) },
		Round:          func(r tenure.RoundInfo) { u.note(r.Err) },
	}
}

// mayGetResult reports whether another call may still write the result of r.
func (p *progress) mayGetResult(r Record) bool {
	ownRun := p.ran && r.Token == p.last.Token
	return r.State == Running && !r.marks.Stopped && !ownRun
}

// pauseLeft returns how long a waiting call leaves the job alone: until the next try is due, or while a result may come.
func (p *progress) pauseLeft(js jobState) time.Duration {
	r := js.record
	if js.entry == nil && p.expectsResult { // only a turn can tell a record that the store has lost from a deleted one
		r = p.seen.record
	}
	if p.mayGetResult(r) {
		return p.poller.storeUptime.left()
	}
	return p.timeLeft(js.record)
}

// explainPause reports the wait for the result of a run that has lost its seat, once for each run. Nothing else shows that wait.
func (p *progress) explainPause(js jobState, pause time.Duration) {
	r := js.record
	if js.taken() || !p.mayGetResult(r) || p.awaited.Equal(r.Began) {
		return
	}
	p.awaited = r.Began
	p.warn(fmt.Errorf("the run for %s on %s has lost its term without a result; this host waits %v for a late result before it counts the run as lost",
		stamp(r.At), r.hostName(), max(pause.Round(time.Second), time.Second)))
}
