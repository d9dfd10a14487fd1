package protocol_test

import (
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/election/protocol"
)

// These failovers need coincidences that random schedules seldom have. Each must do harm with a
// mutation, and none without it.
func TestRareFailovers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mutation mutation
		play     func(*world)
	}{
		"the token of a lost offer is given out again": {mutation{uncopied: protocol.MoveConfirm}, func(w *world) {
			reuseRevision(w, handOverTo)
		}},
		"a lost offer is declined": {mutation{uncopied: protocol.MoveRelease}, func(w *world) {
			reuseRevision(w, func(b *member) {
				b.bar(0)
				b.requests = nil // its enrolment is lost, so it gets the offer
				handOverTo(b)
				b.serve(0) // the look for a successor
				b.answer(0)
			})
		}},
		"the holder of a lost offer is deposed": {mutation{uncopied: protocol.MoveDepose}, func(w *world) {
			reuseRevision(w, func(b *member) {
				handOverTo(b)
				w.deposeStranded(0, true)
			})
		}},
		"the revision of a lost vacancy is given out again": {mutation{unconfirmed: true}, func(w *world) {
			reuseRevision(w, func(b *member) {
				w.deposeStranded(0, false)
				b.flow()
			})
		}},
		"the old primary proves a deposed term":         {mutation{unconfirmed: true}, proveOnOldPrimary},
		"a read overtakes a renewal on the old primary": {mutation{overlapInFailover: true}, readOnOldPrimary},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if harm := playFailover(mutation{}, c.play); harm != nil {
				t.Errorf("%s: %s", harm.rule, harm.text)
			}
			if playFailover(c.mutation, c.play) == nil {
				t.Error("the mutation does no harm")
			}
		})
	}
}

// The promoted replica has the offer to b, and lacks that b was deposed and that c has led. b has read nothing meanwhile.
func TestAnOfferThatWasOutlivedOnTheOldPrimaryIsPassedOn(t *testing.T) {
	t.Parallel()
	harm := playFailover(mutation{}, func(w *world) {
		a, b, c := w.members[0], w.members[1], w.members[2]
		c.campaign(0)
		c.flow()
		a.leave(0, true)
		a.drained(0, 0)
		a.flow()
		w.lagBehind()
		w.depose(0, false)
		for c.terms[0].token == 0 {
			w.pass(simTTL / 10)
			c.flow()
			for len(b.requests) > 0 { // only its renewals arrive
				req := b.take(0)
				if _, round := req.action.(protocol.Round); round && !req.listing {
					b.reply(req)
				} else {
					b.replies = append(b.replies, w.handle(b, req, errLost))
				}
				b.answer(0)
			}
		}
		w.failOver(0)
		w.run(2 * simLongest)
	})
	if harm != nil {
		t.Errorf("%s: %s", harm.rule, harm.text)
	}
}

// A replica that is promoted before the first commit refuses commits like any other, and then a member leads.
func TestFailoverOfAnEmptyStore(t *testing.T) {
	t.Parallel()
	s := makeFailover(11123, mutation{})
	s.ops = []op{{kind: opLag}, {kind: opFailover}}
	if harm := s.run(newCoverage(), nil); harm != nil {
		t.Errorf("%s: %s", harm.rule, harm.text)
	}
}

// playFailover plays a story in which the first of three members leads and the second waits.
func playFailover(mut mutation, play func(*world)) *violation {
	w := newStory(setting{failover: true, mutation: mut})
	play(w)
	return w.found
}

// reuseRevision lets lost change the seat on the old primary. The promoted server seats the third
// member at the same revision, and that member must keep its term.
func reuseRevision(w *world, lost func(b *member)) {
	a, b, c := w.members[0], w.members[1], w.members[2]
	w.failOver(0b011)
	w.writeOld(unrelated)
	lost(b)
	reused := w.old.get(w.seats[0]).Modified
	a.crash()
	w.expire(a.lease)
	c.priority[0] = 1
	c.campaign(0)
	c.flow()
	if c.terms[0].token != reused {
		panic("the story gives out no revision twice")
	}
	for len(w.late) > 0 {
		w.takeEffect(0)
	}
	b.reconnect()
	w.run(2 * simTTL)
	if !c.held(0) {
		w.fail(ruleHeld, "%s has lost its term: %v", c.name, c.terms[0].cause)
	}
}

// handOverTo lets the leader resign, and shows b the offer.
func handOverTo(b *member) {
	a := b.w.members[0]
	a.leave(0, true)
	a.drained(0, 0)
	a.flow()
	for b.deliverSeat(0) {
	}
}

// proveOnOldPrimary deposes a leader on the promoted server, between the renewal and the read of a
// round. The old primary answers that read. Later renewals succeed, and later reads are lost.
func proveOnOldPrimary(w *world) {
	a, b := w.members[0], w.members[1]
	w.pass(simTTL / 3)
	a.serve(0)
	w.failOver(0b001)
	w.depose(0, false)
	b.flow()
	w.pass(simTTL / 3)
	a.answer(0)
	a.serve(slices.IndexFunc(a.requests, func(r request) bool { return r.listing }))
	a.answer(0)
	renewWithoutReads(a, b)
}

// readOnOldPrimary deposes a leader on the promoted server before a round begins. The old primary
// acknowledges no renewal, but answers the read if the member sends it. The rest is as in proveOnOldPrimary.
func readOnOldPrimary(w *world) {
	a, b := w.members[0], w.members[1]
	w.failOver(0b001)
	w.depose(0, false)
	b.flow()
	w.pass(2 * simTTL / 3)
	a.flow()
	renewWithoutReads(a, b)
}

// renewWithoutReads lets the deposed leader a reach the promoted server, until b has outlived the vacancy.
func renewWithoutReads(a, b *member) {
	w := a.w
	a.reconnect()
	for range 40 {
		a.requests = slices.DeleteFunc(a.requests, func(r request) bool { return r.listing })
		for len(a.requests) > 0 {
			a.serve(0)
		}
		for len(a.replies) > 0 {
			a.answer(0)
		}
		b.flow()
		w.pass(simTTL / 30)
	}
	if !b.held(0) {
		w.fail(ruleProgress, "%s has not outlived the vacancy", b.name)
	}
}
