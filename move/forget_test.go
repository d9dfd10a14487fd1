package move_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// forgetful is a move from a store that can go back to a backup.
type forgetful struct {
	*seat
	old      *regstore.Memory
	from, to store.Store
	start    func(st store.Store, where, id string)
}

func withForgetful(t *testing.T, test func(*testing.T, *forgetful)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		f := &forgetful{seat: &seat{t: t}, old: regstore.NewMemory(), to: open(t, regstore.NewMemory())}
		f.from = open(t, f.old)
		f.start = func(st store.Store, where, id string) {
			running.Go(func() { f.compete(ctx, st, where, id) })
			time.Sleep(10 * time.Second) // virtual
		}
		test(t, f)
	})
}

func (f *forgetful) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *forgetful) backup() (restore func()) {
	book, _, err := f.old.Load(f.t.Context(), regstore.Book)
	f.must(err)
	return func() {
		_, version, err := f.old.Load(f.t.Context(), regstore.Book)
		f.must(err)
		_, err = f.old.Swap(f.t.Context(), regstore.Book, version, book)
		f.must(err)
	}
}

func (f *forgetful) move(from, to store.Store) {
	f.t.Helper()
	f.must(move.Election(f.t.Context(), from, to, election, move.Options{Now: true}))
	time.Sleep(10 * time.Second) // virtual
}

// markWithoutReceipt moves the election as if the store had no room for a receipt.
func (f *forgetful) markWithoutReceipt() {
	mark := store.Put(keyspace.PauseKey(election), []byte(`{"v":1,"move":"out"}`), store.NoLease)
	_, err := f.from.Commit(f.t.Context(), store.Tx{Then: []store.Op{mark, store.Delete(keyspace.SeatKey(election))}})
	f.must(err)
	f.must(store.Raise(f.t.Context(), f.to, 1000))
	time.Sleep(10 * time.Second) // virtual
}

// settles checks which store has the leader a minute later; "" means none.
func (f *forgetful) settles(want string) {
	f.t.Helper()
	time.Sleep(time.Minute) // virtual
	if got := f.where(); got != want {
		f.t.Fatalf("the leader is in the store %q; want %q", got, want)
	}
}

func TestAMemberKeepsAMoveThatTheOldStoreForgets(t *testing.T) {
	for _, loss := range []string{"emptied", "restored", "restored while the member is away", "a mark without a receipt"} {
		t.Run(loss, func(t *testing.T) {
			withForgetful(t, func(t *testing.T, f *forgetful) {
				restore := f.backup()
				link := faultstore.New(open(t, f.old))
				f.start(link, "old", "a")
				if loss != "emptied" {
					restore = f.backup()
				}
				if loss == "a mark without a receipt" {
					f.markWithoutReceipt()
				} else {
					f.move(f.from, f.to)
				}
				f.start(f.to, "new", "b")
				heal := func() {}
				if loss == "restored while the member is away" {
					heal = link.Inject(faultstore.Fault{Kind: faultstore.Partition})
				}
				restore()
				if _, err := f.from.List(t.Context(), store.Keys("a")); !errors.Is(err, store.ErrWentBack) {
					t.Fatalf("after the loss: %v", err)
				}
				time.Sleep(time.Minute) // virtual: the hold ends
				heal()
				f.settles("new")
				f.start(open(t, f.old), "old", "newcomer")
				f.settles("new")

				f.move(f.to, f.from)
				f.settles("old")
			})
		})
	}
}

func TestAMemberThatRemembersAMoveStopsALeaderThatDoesNot(t *testing.T) {
	withForgetful(t, func(t *testing.T, f *forgetful) {
		link := faultstore.New(open(t, f.old))
		f.start(link, "old", "a")
		restore := f.backup()
		f.move(f.from, f.to)
		heal := link.Inject(faultstore.Fault{Kind: faultstore.Partition})
		restore()
		_, _ = f.from.List(t.Context(), store.Keys("a")) // notices the loss
		f.start(open(t, f.old), "newcomer's", "c")
		f.settles("newcomer's")
		heal()
		f.settles("")
	})
}

func TestAMoveEndsWhenAnOperatorSaysSo(t *testing.T) {
	ends := map[string]func(*forgetful){
		"unpause":   func(f *forgetful) { f.must(tenure.NewView(f.from, election).Unpause(f.t.Context())) },
		"move back": func(f *forgetful) { f.move(f.to, f.from) },
	}
	for name, end := range ends {
		for _, member := range []string{"present", "away", "has written the mark again"} {
			t.Run(name+"/"+member, func(t *testing.T) {
				withForgetful(t, func(t *testing.T, f *forgetful) {
					link := faultstore.New(open(t, f.old))
					f.start(link, "old", "a")
					restore := f.backup()
					f.move(f.from, f.to)
					heal := func() {}
					switch member {
					case "away":
						heal = link.Inject(faultstore.Fault{Kind: faultstore.Partition})
					case "has written the mark again":
						restore()
					}
					f.settles("")
					end(f)
					time.Sleep(10 * time.Second) // virtual
					heal()
					f.settles("old")

					restore() // the member has forgotten the move, so a loss does not bring it back
					f.settles("old")
				})
			})
		}
	}
}

// wrapped is a user's wrapper: it has only the methods of store.Store.
type wrapped struct{ store.Store }

func TestAHostKeepsAMoveOfItsJobFromOneCallToTheNext(t *testing.T) {
	withForgetful(t, func(t *testing.T, f *forgetful) {
		host := wrapped{open(t, f.old)}
		do := func() error {
			work := func(context.Context, once.Run) error { return nil }
			_, err := once.Do(t.Context(), host, election, once.Every(time.Hour), work, once.Options{WaitTimeout: 2 * time.Minute})
			time.Sleep(time.Hour) // virtual
			return err
		}
		f.must(do())
		restore := f.backup()
		f.move(f.from, f.to)
		for _, when := range []string{"after the move", "after the loss"} {
			if err := do(); !errors.Is(err, once.ErrMissed) {
				t.Errorf("%s: %v; want ErrMissed", when, err)
			}
			restore()
		}
	})
}

func TestAMoveConcernsOnlyItsOwnPrefixOfAHandle(t *testing.T) {
	withForgetful(t, func(t *testing.T, f *forgetful) {
		handle := open(t, f.old)
		f.start(wrapped{store.Sub(handle, "a/")}, "moved", "a")
		f.move(store.Sub(f.from, "a/"), f.to)
		f.settles("")
		f.start(wrapped{store.Sub(handle, "b/")}, "other", "b")
		f.settles("other")
	})
}
