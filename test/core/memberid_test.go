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

func TestAFailedJoinIsNoDuplicateOfTheNextOne(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		n, opts := w.prepare(), tenure.Options{ID: "a"}
		n.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 1})
		n.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpRevoke, Count: 1})
		if _, err := tenure.Join(t.Context(), n.st, opts); err == nil {
			t.Fatal("Join has succeeded without a reply")
		}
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
