package core_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/store/faultstore"
)

// trip is the duration of each request to a distant store.
const trip = 100 * time.Millisecond

// distant returns a node that has not joined yet. Its store has been used before.
func (w *world) distant() *node {
	w.must(w.join("earlier").Close())
	n := w.prepare()
	n.delayCalls(faultstore.OpAll, trip)
	return n
}

// joinFor joins with a read of the election "x".
func (n *node) joinFor(id string) {
	m, err := tenure.Join(memberapi.ForElection(n.w.t.Context(), "x"), n.st, tenure.Options{ID: id, TTL: ttl})
	n.w.must(err)
	n.w.t.Cleanup(func() { _ = m.Close() })
	n.Member = m
}

func TestLeadBeginsAfterThreeRoundTrips(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n, began := w.distant(), time.Now()
		w.must(tenure.Lead(t.Context(), n.st, "x", func(context.Context, tenure.Term) error {
			same(t, "the time until the term", time.Since(began), 3*trip)
			return nil
		}))
		same(t, "renewals", n.st.Calls().Renew, 0)
	})
}

func TestJoinAndCampaignTakeFourRoundTrips(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n, began := w.distant(), time.Now()
		w.must(n.join(tenure.Options{ID: "a"}))
		n.campaign("x")
		same(t, "the time until the term", time.Since(began), 4*trip)
	})
}

func TestAnOutdatedReadAheadElectsNobody(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*world){
		"another leader": func(w *world) { w.join("b").campaign("x") },
		"a pause":        func(w *world) { w.must(w.view("x").Pause(w.t.Context(), because)) },
		"a drain":        func(w *world) { w.must(tenure.Drain(w.t.Context(), w.st, "a", because)) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				n := w.distant()
				n.joinFor("a")
				change(w)
				reads := n.st.Calls().List
				q := n.queue("x", 0)
				synctest.Wait()
				same(t, "reads before the first commit", n.st.Calls().List, reads)
				w.pass(2 * round)
				q.waits()
			})
		})
	}
}

func TestAnOldReadAheadIsNotUsed(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n := w.distant()
		n.joinFor("a")
		w.pass(round + round/2)
		began := time.Now()
		n.campaign("x")
		same(t, "the time until the term", time.Since(began), 2*trip)
	})
}

func TestACampaignUsesTheCallersReadOnce(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n := w.distant()
		w.must(n.join(tenure.Options{ID: "a"}))
		l, err := w.st.List(t.Context(), protocol.LookQuery("x"))
		w.must(err)
		ctx := memberapi.WithLook(t.Context(), memberapi.Read{Query: protocol.LookQuery("x"), Listing: l})
		for _, want := range []time.Duration{trip, 2 * trip} {
			began := time.Now()
			term, err := n.Campaign(ctx, "x", tenure.CampaignOptions{})
			w.must(err)
			same(t, "the time until the term", time.Since(began), want)
			w.must(term.Resign(ctx))
		}
	})
}

func TestJoinDoesNotNeedItsRead(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]faultstore.Fault{
		"it fails": {Ops: faultstore.OpList, Count: 1},
		"it hangs": {Kind: faultstore.Delay, Ops: faultstore.OpList, Count: 1, Delay: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				n, began := w.prepare(), time.Now()
				n.st.Inject(fault)
				n.joinFor("a")
				w.about("the end of Join", time.Since(began), 0, round)
				l := n.campaign("x")
				w.pass(2 * ttl)
				same(t, "the term's cause", l.Cause(), nil)
			})
		})
	}
}

func TestAFailedJoinDeliversNoRead(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.join("a")
		_, err := tenure.Join(memberapi.ReadAhead(t.Context(), protocol.LookQuery("x"), func(memberapi.Read) {
			t.Error("a failed Join has delivered its read")
		}), w.st, tenure.Options{ID: "a"})
		if !errors.Is(err, tenure.ErrDuplicateMember) {
			t.Errorf("got %v, want ErrDuplicateMember", err)
		}
	})
}

func TestASlowLinkAddsNoRoundTrip(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		const slow = round + trip
		w.must(w.join("earlier").Close())
		n, began := w.prepare(), time.Now()
		n.delayCalls(faultstore.OpAll, slow)
		n.joinFor("a")
		l := n.campaign("x")
		same(t, "the time until the term", time.Since(began), 3*slow)
		w.pass(3 * ttl)
		same(t, "the term's cause", l.Cause(), nil)
	})
}

// A store learns of new leases through a watch. Without one, it would time the lease of a young member late.
func TestAMemberWithoutElectionsHasAWatch(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n := w.distant()
		w.must(n.join(tenure.Options{ID: "a"}))
		w.pass(3 * trip)
		same(t, "watches", n.st.Calls().Watch, 1)
	})
}
