//go:build unix

package agent

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/shard"
)

// termID identifies a term. The token alone is not enough, because different shards can have the same token.
type termID struct {
	shard string
	token int64
}

// term is a term that has been offered to the client, and that the client has not finished yet. It is guarded by client.mu.
type term struct {
	tenure.Term
	termID
	limits    limits
	patient   bool          // the term is a run of a "patient" call
	kill      *time.Timer   // see killIfLate; usually nil
	done      chan struct{} // closed when the client's work has stopped
	timer     *time.Timer   // fires no later than t.until
	until     time.Time     // when the time promised to the client ends; initially the deadline for its first "ask"
	asked     time.Time     // when the client was last promised more time
	stoppedAt time.Time     // when the first "stop" was sent
	promised  bool
	stopping  bool     // the client has been sent "stop"
	lost      bool     // the client has been sent "stop" with "lost"
	report    *Request // the client's "done" request, if it arrived in time
}

// failure returns the error that the client reported in its "done", or nil.
func (t *term) failure() error {
	if t == nil || t.report == nil || t.report.Error == "" {
		return nil
	}
	return fmt.Errorf("%.1000s", t.report.Error)
}

// record adds the term to the election's history. This is deferred until the client sends "ask" or goes silent. A client that leaves right
// after "done" is often elected once more, and recording that empty term would hide how the real one ended.
func (t *term) record() {
	// Skip a term that has already ended, because its history entry would never get an end time. Skip shards too: their context refers to
	// the history of the member's internal election, which is not needed.
	if t.Cause() == nil && t.shard == "" {
		memberapi.NoteIn(t.Context()).Keep()
	}
}

// resign ends the term in response to the client's "done". It does so immediately, because the client often closes next, and the close must
// not be recorded as the cause.
func (t *term) resign() {
	if err := t.failure(); err != nil {
		t.record()
		memberapi.NoteIn(t.Context()).End(history.CommandFailed, err.Error())
	}
	_ = t.Resign(t.Context()) // never fails or blocks here
}

// campaign holds the context and timings for one call to Member.Lead or shard.Run, or for one run of a job.
type campaign struct {
	ctx       context.Context
	end       context.CancelCauseFunc
	askWithin time.Duration
	limits    limits
	keepAlive *keepAlive // set only for a job whose request set "patient"
}

// hold offers a term to the client, and blocks for as long as the client may be working, so that the member keeps the leadership (invariant
// A2 in doc.go). It returns the term's final state, or nil if the client was never told about the term.
func (c *client) hold(in campaign, held tenure.Term) *term {
	t := c.offer(in, held)
	if t != nil {
		c.await(in, t)
		c.mu.Lock()
		c.awaitLateDone(t)
		c.finish(t.termID)
		c.mu.Unlock()
	}
	return t
}

// offer sends the client an "elected" event. It returns nil, and sends nothing, if the term or the campaign has already ended.
func (c *client) offer(in campaign, held tenure.Term) *term {
	c.mu.Lock()
	defer c.mu.Unlock()
	if in.ctx.Err() != nil || held.Cause() != nil {
		return nil
	}
	t := &term{Term: held, done: make(chan struct{}), until: time.Now().Add(in.askWithin), timer: time.NewTimer(in.askWithin)}
	t.token, t.limits, t.patient = int64(held.Token()), in.limits, in.keepAlive != nil
	e := Event{Ev: "elected", Token: &t.token, Stop: in.limits.stop.Milliseconds(), Hung: in.limits.hung.Milliseconds()}
	if s, ok := held.(*shard.Term); ok {
		t.shard = s.Name()
		e.Shard, e.Index, e.Count, e.Epoch = s.Name(), new(s.Index()), s.Count(), int64(s.Epoch())
		c.maxQueue = max(c.maxQueue, maxUnread+4*s.Count()) // room for a burst of two "stop"s and an "elected" per shard
	}
	if r, ok := held.(runTerm); ok {
		e.At, e.Attempt = stamp(r.run.At), r.run.Try
		if !r.run.Previous.IsZero() {
			e.Previous = stamp(r.run.Previous)
		}
	}
	c.terms[t.termID], c.offered = t, true
	c.sendLocked(e)
	return t
}

// await blocks until the client reports that its work has stopped, or until the time promised to it has run out.
func (c *client) await(in campaign, t *term) {
	defer t.timer.Stop()
	for ended := t.Context().Done(); ; {
		select {
		case <-t.done:
			return
		case <-ended:
			ended = nil
			c.mu.Lock()
			c.stop(t, t.Cause())
			c.mu.Unlock()
		case <-t.timer.C:
			if !t.Held() {
				<-t.Context().Done() // about to be canceled; wait so that the lease is blamed, not the client
			}
			if in.keepAlive.extend(c, t) {
				continue
			}
			if free, over := c.expire(in, t); over {
				select {
				case <-t.done:
				case <-time.After(time.Until(free)):
				}
				return
			}
		}
	}
}

// expire ends a term once the time promised to the client has run out, and returns when the leadership may be released. If the client has
// since been promised more time, expire resets the timer instead, and over is false.
func (c *client) expire(in campaign, t *term) (free time.Time, over bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if left := time.Until(t.until); left > 0 {
		t.timer.Reset(left)
		return free, false
	}
	if c.terms[t.termID] != t { // the client's "done" raced with the timer
		return free, true
	}
	t.record()
	c.stop(t, t.Cause())
	// A client stops asking about a shard that it has lost. That must not count as silence, or it would lose its other shards too.
	if !t.lost || t.shard == "" {
		c.silent = true
		in.end(errSilent)
	}
	if time.Until(t.Until()) <= 0 {
		c.stop(t, tenure.ErrUnproven)
	}
	c.stop(t, errSilent)
	if !t.promised {
		return free, true
	}
	return t.until.Add(in.limits.margin), true
}

// stop sends the client a "stop" event for t, unless cause is nil or the client has already been told. A graceful stop may still be
// followed by one with "lost". The caller holds c.mu.
func (c *client) stop(t *term, cause error) {
	if cause == nil || t.lost || c.terms[t.termID] != t {
		return
	}
	word, lost := causeOf(cause)
	if t.stopping && !lost {
		return
	}
	if !t.stopping {
		t.stoppedAt = time.Now()
	}
	t.stopping, t.lost = true, lost
	if lost && t.patient && t.promised {
		// A blocked job has relied on the open connection, so its time to stop begins only now.
		from := time.Now()
		if t.until.Before(from) {
			t.until = from
		}
		if word == "deposed" {
			from = t.until
		}
		c.killIfLate(t, from)
	}
	c.sendLocked(Event{Ev: "stop", Token: &t.token, Shard: t.shard, Cause: word, Lost: &lost, Message: cause.Error()})
}

// answer replies to an "ask" request with the shortest time remaining on the terms that the request covers. It records that time as
// promised to the client. The caller holds c.mu.
func (c *client) answer(ask Request) {
	var covered []*term
	var until time.Time
	for _, t := range c.terms {
		c.stop(t, t.Cause()) // any pending "stop" must precede the "valid" (invariant A4 in doc.go)
		if t.lost || ask.Token != nil && *ask.Token != t.token || ask.Shard != "" && ask.Shard != t.shard {
			continue
		}
		if u := t.Until(); covered == nil || u.Before(until) {
			until = u
		}
		covered = append(covered, t)
	}
	left := max(time.Until(until).Milliseconds(), 0)
	c.sendLocked(Event{Ev: "valid", Token: ask.Token, Left: &left})
	if left == 0 || c.over() { // the client was promised no time, so record nothing (invariant A3 in doc.go)
		return
	}
	for _, t := range covered {
		t.asked = time.Now()
		if !t.promised {
			t.record()
			t.timer.Reset(time.Until(until))
		}
		if !t.promised || until.After(t.until) {
			t.until, t.promised = until, true
		}
	}
}

// finish ends a term, if it has not ended yet. The caller holds c.mu.
func (c *client) finish(id termID) {
	if t := c.terms[id]; t != nil {
		delete(c.terms, id)
		close(t.done)
		if t.kill != nil {
			t.kill.Stop()
		}
	}
}
