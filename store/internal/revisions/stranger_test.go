package revisions_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/lookup"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

type rechecks struct{ atomic.Bool }

func (r *rechecks) Recheck() { r.Store(true) }

func TestNamesAreRecheckedOnlyAfterAFoundingOrALoss(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		open := func(readOnly bool) (read func(what string, want bool)) {
			names := new(rechecks)
			st := revisions.NewServer(mem.Open(), revisions.Server{ReadOnly: readOnly, Names: names})
			return func(what string, want bool) {
				t.Helper()
				_, _ = st.List(t.Context(), store.Prefix("")) // it fails after a loss
				if got := names.Swap(false); got != want {
					t.Errorf("%s: recheck = %v", what, got)
				}
			}
		}
		founder := open(false)
		founder("the founder", true)
		founder("its next read", false)
		time.Sleep(2 * lookup.RecheckTime) // virtual
		restore := mem.Backup()
		bystander := open(false)
		bystander("a newcomer to an old store", false)
		_, err := mem.Commit(t.Context(), store.Tx{Then: many("k", 3)})
		testenv.Check(t, err)
		reader := open(true)
		reader("a reader of an old store", false)
		founder("the founder of an old store", false)

		restore()
		reader("a reader that notices a loss", true)
		founder("the handle that repairs the loss", true)
		bystander("a handle that finds the loss repaired", true)
		open(false)("a newcomer after the loss", true)
	})
}
