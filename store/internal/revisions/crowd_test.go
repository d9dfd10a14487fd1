package revisions_test

import (
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestMembersThatStartTogetherWriteTheirTTLOnce(t *testing.T) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		slow := faultstore.New(mem.Open())
		slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Millisecond})
		st := revisions.New(slow, false)
		var members sync.WaitGroup
		for range 50 {
			members.Go(func() {
				if _, err := st.Grant(t.Context(), ttl); err != nil {
					t.Error(err)
				}
			})
		}
		members.Wait()
		if n := slow.Calls().Commit; n != 1 {
			t.Errorf("%d commits, want 1", n)
		}
	})
}
