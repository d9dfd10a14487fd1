package docs_test

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/tenuretest"
)

// guide/testing.md tells users to copy failOver and TestService, and names TestLostReply.

// counter is the program under test. The leader adds one to a number in the store each second.
type counter struct{ st store.Store }

func (c counter) value(ctx context.Context) (int, error) {
	found, err := tenure.Data(c.st).List(ctx, store.Keys("count"))
	if err != nil || len(found.Entries) == 0 {
		return 0, err
	}
	return strconv.Atoi(string(found.Entries[0].Value))
}

func (c counter) work(ctx context.Context, term tenure.Term) error {
	n, err := c.value(ctx)
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
		n++
		_, err = tenure.Commit(ctx, term, store.Tx{Then: []store.Op{store.Put("count", []byte(strconv.Itoa(n)), store.NoLease)}})
	}
	return err
}

func (c counter) now(t *testing.T) int {
	t.Helper()
	n, err := c.value(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func run(ctx context.Context, node *tenuretest.Node) error {
	return node.Lead(ctx, "count", counter{node.Store()}.work, tenure.LeadOptions{Retry: true})
}

func TestFailOver(t *testing.T) { failOver(t, run) }

func failOver(t *testing.T, run func(context.Context, *tenuretest.Node) error) {
	synctest.Test(t, func(t *testing.T) {
		arena := tenuretest.NewArena()
		defer arena.Close()
		var replicas sync.WaitGroup
		defer replicas.Wait()
		nodes, stops := map[string]*tenuretest.Node{}, map[string]func(){}
		for _, id := range []string{"a", "b", "c", "d"} {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			node, err := arena.Join(ctx, tenure.Options{ID: id})
			if err != nil {
				t.Fatal(err)
			}
			nodes[id], stops[id] = node, stop
			replicas.Go(func() {
				defer node.Crash() // the process exits
				t.Logf("%s has ended: %v", id, run(ctx, node))
			})
			arena.Pass(time.Second) // so they lead in this order
		}

		count := counter{arena.Store()}
		goesOn := func(after string, wait time.Duration) {
			arena.Pass(wait)
			before := count.now(t)
			arena.Pass(5 * time.Second)
			if n := count.now(t) - before; n < 4 || n > 6 {
				t.Errorf("after %s the count rose by %d in 5 s", after, n)
			}
		}
		const takeover = 15 * time.Second // longer than Bounds.Crash
		stops["a"]()
		goesOn("a stop", 3*time.Second) // the time that your work needs to stop
		nodes["b"].Crash()
		goesOn("a crash", takeover)
		nodes["c"].Partition()
		goesOn("a partition", takeover)
		arena.Heal()
		goesOn("the return of an old leader", 0)
		nodes["d"].Crash()
		arena.Heal()
		goesOn("the start of its second term", takeover)

		if err := arena.Check(tenuretest.Expect{Progress: takeover}); err != nil {
			t.Error(err)
		}
		if hits := arena.Hits(); len(hits) != 2 {
			t.Errorf("only these faults have met a leader: %v", hits)
		}
	})
}

func TestLostReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		count := counter{st}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()

		st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 1, Match: func(c faultstore.Call) bool {
			return len(c.Tx.Then) > 0 && string(c.Tx.Then[0].Value) == "3"
		}})
		err := service.New(st, "count", service.Options{}).Run(ctx, count.work)
		if n := count.now(t); !errors.Is(err, store.ErrUnavailable) || n != 3 {
			t.Errorf("count %d, error %v; want a write that has taken effect, and an error", n, err)
		}
	})
}

// A service whose work ignores its context never leads again after a loss, and the recipe must notice that.
func TestService(t *testing.T) {
	for _, deaf := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			arena := tenuretest.NewArena()
			defer arena.Close()
			var replicas sync.WaitGroup
			defer replicas.Wait()
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			work := func(leading context.Context, _ tenure.Term) error {
				<-leading.Done()
				if deaf {
					<-ctx.Done()
				}
				return leading.Err()
			}
			for _, id := range []string{"a", "b"} {
				link := arena.Link(id)
				arena.History().Record(tenuretest.Event{Kind: tenuretest.Wanted, Member: id, Election: "count"})
				svc := service.New(link.Store(), "count", service.Options{Member: tenure.Options{ID: id}})
				replicas.Go(func() {
					err := svc.Run(ctx, func(ctx context.Context, term tenure.Term) error {
						link.Track("count", term)
						return work(ctx, term)
					})
					t.Logf("%s has ended: %v", id, err)
				})
				arena.Pass(time.Second)
				link.Partition()
				arena.Pass(time.Minute)
			}
			arena.Heal()
			arena.Pass(time.Minute)
			err := arena.Check(tenuretest.Expect{Progress: 15 * time.Second})
			if v, failed := errors.AsType[*tenuretest.Violation](err); failed != deaf || failed && v.Rule != tenuretest.ProgressResumes {
				t.Errorf("the work ignores its context: %v, but Check returns %v", deaf, err)
			}
			if hits := arena.Hits(); hits["partition"] != 2 {
				t.Errorf("these faults have met a leader: %v; want both partitions", hits)
			}
		})
	}
}
