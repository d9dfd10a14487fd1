package core_test

import (
	"errors"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// failToJoin leaves the record of a failed Join in the store.
func (n *node) failToJoin(id string) {
	n.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 1})
	n.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpRevoke, Count: 1})
	if n.join(tenure.Options{ID: id}) == nil {
		n.w.t.Fatal("Join has succeeded without a reply")
	}
}

// joinAround joins, and calls between after the first commit and before the second.
func (n *node) joinAround(id string, between func()) error {
	defer n.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 2 * time.Millisecond})()
	joined := make(chan error, 1)
	go func() { joined <- n.join(tenure.Options{ID: id}) }()
	n.w.pass(3 * time.Millisecond)
	between()
	return <-joined
}

func TestASecondAttemptToRegisterTakesNoIDFromARival(t *testing.T) {
	for name, refuseFirst := range map[string]func(*world){
		"after a failed Join": func(w *world) { w.prepare().failToJoin("a") },
		"on a drained host": func(w *world) {
			w.commit(hostDrain(w.t))
			w.must(tenure.Drain(w.t.Context(), w.st, "a", because)) // so the rival writes nothing but its record
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				refuseFirst(w)
				if err := w.prepare().joinAround("a", func() { w.join("a") }); !errors.Is(err, tenure.ErrDuplicateMember) {
					t.Errorf("a rival has the ID, but Join returns %v", err)
				}
			})
		})
	}
}

func TestAFailedJoinIsNoDuplicateOfTheNextOne(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n, opts := w.prepare(), tenure.Options{ID: "a"}
		n.failToJoin(opts.ID)
		equal(t, "keys", w.keys("members/"), []string{"members/a"})

		began := time.Now()
		w.must(n.join(opts))
		if took := time.Since(began); took != 0 {
			t.Errorf("the second Join has waited %v for the first", took)
		}
		// This wait outlasts the first lease, which must not take the new record with it.
		if _, err := w.tryJoin(opts); !errors.Is(err, tenure.ErrDuplicateMember) {
			t.Errorf("a real duplicate got %v", err)
		}
	})
}

func TestJoinDoesNotWaitForAnImpossibleTTL(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		for _, ttl := range []time.Duration{1e18, math.MaxInt64, math.MinInt64} {
			n := w.prepare()
			owner := fmt.Appendf(nil, `{"v":1,"id":"a","session":"0000000000000001","instance":"X","ttl":%d}`, ttl)
			_, err := n.st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("members/a", owner, store.NoLease)}})
			w.must(err)
			began := time.Now()
			err = n.join(tenure.Options{ID: "a"})
			if took := time.Since(began); !errors.Is(err, tenure.ErrDuplicateMember) || took > 2*tenure.MaxTTL {
				t.Fatalf("with a stored TTL of %v, Join has returned after %v: %v", ttl, took, err)
			}
		}
	})
}
