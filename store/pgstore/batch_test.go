//go:build unix

package pgstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

func TestCommitsThatArriveTogetherShareTransactions(t *testing.T) {
	t.Parallel()
	for name, newURL := range map[string]func(*testing.T) string{
		"direct": func(t *testing.T) string { return newDatabase(t) }, "pooled": pooled, "serializable": serializable,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			st := open(t, newURL(t), Options{})
			first, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("there", []byte("x"), store.NoLease)}})
			must(t, err)
			const each = 60
			var revisions [each]store.Revision
			var winners atomic.Int32
			var callers sync.WaitGroup
			for i := range each {
				key := fmt.Sprintf("own/%02d", i)
				put := []store.Op{store.Put(key, []byte(key), store.NoLease), store.Delete("absent")}[:1+i%2]
				callers.Go(func() {
					res, err := st.Commit(ctx, store.Tx{If: []store.Cond{store.ModifiedAt("there", first.Revision), store.Absent(key)}[:i%3], Then: put})
					if revisions[i] = res.Revision; err != nil || !res.Committed {
						t.Errorf("%s: %+v, %v", key, res, err)
					}
				})
				callers.Go(func() {
					res, err := st.Commit(ctx, store.Tx{
						If: []store.Cond{store.Absent("seat")}, Then: []store.Op{store.Put("seat", nil, store.NoLease)}, Else: []string{"seat", "there"}[:i%3],
					})
					if res.Committed {
						winners.Add(1)
					} else if err != nil || len(res.Entries) != i%3 {
						t.Errorf("a loser that reads %d keys: %+v, %v", i%3, res, err)
					}
				})
				callers.Go(func() {
					if _, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put("own/never", nil, 12345)}}); !errors.Is(err, store.ErrLeaseNotFound) {
						t.Errorf("a write on no lease: %v", err)
					}
				})
			}
			callers.Wait()
			if winners.Load() != 1 {
				t.Errorf("%d commits have taken one seat", winners.Load())
			}
			seen := 0
			for changes, err := range st.Watch(ctx, "own/", first.Revision) {
				must(t, err)
				for _, ev := range changes.Events {
					var i int
					if _, err := fmt.Sscanf(ev.Entry.Key, "own/%d", &i); err != nil || string(ev.Entry.Value) != ev.Entry.Key || ev.Entry.Modified != revisions[i] {
						t.Errorf("the watch shows %+v; its caller has got revision %d", ev.Entry, revisions[i])
					}
				}
				if seen += len(changes.Events); seen >= each {
					break
				}
			}
			var commits, transactions int
			must(t, st.pool.Raw().QueryRow(ctx, `SELECT count(*), count(DISTINCT xmin::text) FROM tenure.log WHERE revision > $1`, int64(inTables(st, first.Revision))).Scan(&commits, &transactions))
			if commits != each+1 || transactions >= each {
				t.Errorf("%d commits in %d transactions, want %d in fewer", commits, transactions, each+1)
			}
		})
	}
}

func TestABatchWorksInEachModeOfPgx(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	for _, mode := range []string{"cache_describe", "describe_exec", "exec", "simple_protocol"} {
		s := open(t, url+"&default_query_exec_mode="+mode, Options{})
		if _, err := s.sendBatch(t.Context(), []*arguments{newArguments(), newArguments()}); err != nil {
			t.Errorf("%s: %v", mode, err)
		}
	}
}
