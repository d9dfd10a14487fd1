package core_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// delayCalls delays some kinds of a node's calls for good.
func (n *node) delayCalls(ops faultstore.Op, d time.Duration) {
	n.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: ops, Delay: d})
}

func TestSlowWritesElectAMemberInItsFirstSession(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.prepare()
		a.delayCalls(faultstore.OpGrant|faultstore.OpRenew|faultstore.OpCommit, 4*time.Second)
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 3 * time.Second, Count: 1}) // the registration
		w.must(a.join(tenure.Options{ID: "a"}))
		ctx, cancel := context.WithTimeout(t.Context(), 6*ttl)
		defer cancel()
		_, err := a.Campaign(ctx, "job", tenure.CampaignOptions{If: []store.Cond{store.Absent("stop")}})
		w.must(err)
		w.pass(3 * ttl)
		equal(t, "the trace", a.told.all(), []string{"session of 10s", "elected job"})
	})
}

func TestOnlyAnAnsweredRenewalCountsWhileAMemberJoins(t *testing.T) {
	t.Parallel()
	for name, answered := range map[string]bool{"answered": true, "lost": false} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a, end := w.prepare(), time.Now().Add(trust)
				a.delayCalls(faultstore.OpCommit, round+time.Millisecond)
				a.delayCalls(faultstore.OpRenew, time.Second)
				if answered {
					end = end.Add(round) // from before it was sent
				} else {
					a.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpRenew})
				}
				time.AfterFunc(round+time.Second/2, func() { // only the first renewal gets through
					a.delayCalls(faultstore.OpRenew, time.Hour)
				})
				w.must(a.join(tenure.Options{ID: "a"}))
				s, err := a.Session(t.Context())
				w.must(err)
				await(w, "end of the session", s.Context().Done())
				w.about("the end", time.Since(end), 0, 0)
			})
		})
	}
}

// The shortest watchdog that the command accepts relies on this bound.
func TestAnAttemptToJoinTakesAtMostTwoTTLs(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, began := w.prepare(), time.Now()
		a.delayCalls(faultstore.OpAll&^faultstore.OpRevoke, ttl-time.Second)
		if err := a.join(tenure.Options{ID: "a"}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
		w.about("the failure", time.Since(began), 2*ttl, 0)
	})
}
