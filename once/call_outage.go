package once

import (
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
)

// storeUptime measures how long the store has been answering this process without interruption.
//
// A "running" record whose term has ended doesn't prove that its host has failed. A store outage also ends the lease of a healthy host,
// which then still has a result to write. So a call declares such a run lost only after the store has been up long enough for that host to
// time out a hung request and retry. The uptime starts at the first answer, so a new process waits too, because it may have started just
// after an outage.
//
//	event                                                        effect
//	-----------------------------------------------------------  --------------------------------
//	a poll or a scheduler's heartbeat is answered                the uptime starts or continues
//	it fails, or two heartbeats pass without an answer           the uptime is reset to zero
//	a scheduler loses its session                                the uptime is zero until it has a new one
//
// A read-only store still answers polls. A scheduler detects that because its heartbeats fail. A standalone call sends none while it waits,
// so once it is elected, it gives the other host time for one more retry; see environment.settle.
type storeUptime struct {
	needed, longestGap time.Duration

	mu          sync.Mutex
	since, last time.Time // times of the first and the latest answer; last is zero after a failure
	failed      time.Time // when a request last failed
	noSession   bool
}

func newStoreUptime(ttl, heartbeat time.Duration) *storeUptime {
	return &storeUptime{needed: resultTimeout(ttl) + retryTime(ttl), longestGap: 2 * heartbeat}
}

// retryTime returns how long a host needs to write its result once the store accepts writes again.
func retryTime(ttl time.Duration) time.Duration { return 2 * resultPause(ttl) }

// note records the result of a request to the store.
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

// isBroken reports whether the uptime is currently zero. The caller must hold u.mu.
func (u *storeUptime) isBroken() bool { return u.noSession || time.Since(u.last) > u.longestGap }

// left returns how much longer the store must stay up before a run may be declared lost.
func (u *storeUptime) left() time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isBroken() {
		return u.needed
	}
	return u.needed - time.Since(u.since)
}

// trace returns a trace that feeds the sessions and heartbeats of a scheduler's member into u.
func (u *storeUptime) trace() *tenure.Trace {
	return &tenure.Trace{
		SessionStarted: func(tenure.SessionInfo) { u.setSession(true) },
		SessionLost:    func(tenure.SessionInfo, error) { u.setSession(false) },
		Round:          func(r tenure.RoundInfo) { u.note(r.Err) },
	}
}

// mayGetResult reports whether the result of the run r may still arrive from another call.
func (p *progress) mayGetResult(r Record) bool {
	ownRun := p.ran && r.Token == p.last.Token
	return r.State == Running && !r.marks.Stopped && !ownRun
}

// pauseLeft returns how much longer a waiting call must hold off, because the next try is not due or another host may still write its
// result, or a record that the store has lost.
func (p *progress) pauseLeft(js jobState) time.Duration {
	r := js.record
	if js.entry == nil && p.expectsResult { // the record is missing; only the leader checks whether the store lost it or a host deleted it
		r = p.seen.record
	}
	if js.hasOrphan() {
		r = js.other.run
	}
	if p.mayGetResult(r) {
		return max(p.poller.storeUptime.left(), p.doubtLeft())
	}
	return max(p.timeLeft(js.record), p.doubtLeft(), time.Until(p.notBefore))
}

// explainPause warns, once per run, that the call is waiting for the late result of a run whose term has ended. Otherwise the job would
// appear to hang for no reason.
func (p *progress) explainPause(js jobState, pause time.Duration) {
	r := js.record
	if js.taken() || !p.mayGetResult(r) || p.awaited.Equal(r.Began) {
		return
	}
	p.awaited = r.Began
	p.warn(fmt.Errorf("the run for %s on %s lost its term without a result; this host waits %v for a late result before counting the run as lost",
		stamp(r.At), r.hostName(), max(pause.Round(time.Second), time.Second)))
}
