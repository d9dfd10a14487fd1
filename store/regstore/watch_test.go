package regstore_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestAMembersWatchBeginsWithoutARead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		shared := regstore.NewMemory()
		st, other := open(slowLoads{shared}), open(shared)
		defer func() { _, _ = st.Close(), other.Close() }()
		first, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("first", nil, store.NoLease)}})
		testenv.Check(t, err)
		missed, err := other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("missed", nil, store.NoLease)}})
		testenv.Check(t, err)
		began, waited := time.Now(), time.Duration(-1)
		for ch, err := range st.Watch(lazywatch.With(t.Context()), "", first.Revision) {
			testenv.Check(t, err)
			if waited < 0 {
				waited = time.Since(began)
			}
			if ch.Revision == missed.Revision && len(ch.Events) == 1 {
				break
			}
		}
		if waited != 0 {
			t.Errorf("the watch began after %v, want immediately", waited)
		}
	})
}
