package command

import (
	"fmt"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// Reading many jobs takes many requests. A drain must finish as long as the store answers each of them in time.
func TestADrainFinishesWithManyJobsInASlowStore(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		for i := range 600 {
			key := keyspace.DataPrefix + keyspace.JobSpecKey(fmt.Sprint("app/t", i))
			tx := store.Tx{Then: []store.Op{store.Put(key, []byte(`{"v":1,"schedule":"@every 1h"}`), store.NoLease)}}
			_, err := w.st.Commit(t.Context(), tx)
			testenv.Check(t, err)
		}
		w.wrap = func(st store.Store) store.Store {
			slow := faultstore.New(st)
			slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 6 * time.Second})
			return slow
		}
		w.do("drain --host a --yes").expect(0)
	})
}
