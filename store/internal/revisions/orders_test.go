package revisions_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// pausedStore is a server's store in which the election "web" is paused, and a handle that has seen the pause.
type pausedStore struct {
	*testing.T
	mem     *memstore.Store
	empty   func()
	witness store.Store
	link    *faultstore.Store // the witness's connection
}

func withPause(t *testing.T, f func(*pausedStore)) {
	bubble(t, func(t *testing.T, mem *memstore.Store) {
		p := &pausedStore{T: t, mem: mem, empty: mem.Backup(), link: faultstore.New(mem.Open())}
		p.witness = revisions.NewServer(p.link, revisions.Server{})
		testenv.Check(t, tenure.NewView(p.open(), "web").Pause(t.Context(), tenure.Reason{Why: "migration"}))
		list(t, p.witness)
		f(p)
	})
}

func (p *pausedStore) open() store.Store {
	return revisions.NewServer(p.mem.Open(), revisions.Server{})
}

func (p *pausedStore) unpause() {
	testenv.Check(p, tenure.NewView(p.open(), "web").Unpause(p.Context()))
}

// reconnect lets a handle send two listings that do not ask for any order. It returns the keys that the handle has restored.
func (p *pausedStore) reconnect(st store.Store) (restored []string) {
	ctx := failover.OnRestore(p.Context(), func(key string) { restored = append(restored, key) })
	_, _ = st.List(ctx, store.Keys("a")) // this one may report the loss
	_, err := st.List(ctx, store.Keys("a"))
	testenv.Check(p, err)
	return restored
}

func (p *pausedStore) wantPaused(want bool) {
	p.Helper()
	l := list(p.T, p.open())
	if got := l.Entry(keyspace.PauseKey("web")) != nil; got != want {
		p.Errorf("paused = %v, want %v", got, want)
	}
}

func TestLostPauseIsRestoredOnce(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		second := p.open()
		before := list(p.T, second)
		p.empty()
		if got := p.reconnect(p.witness); !slices.Equal(got, []string{keyspace.PauseKey("web")}) {
			p.Errorf("restored %q, want the pause", got)
		}
		if got := p.reconnect(second); got != nil {
			p.Errorf("a second handle also restored %q", got)
		}
		if after := list(p.T, second); len(after.Entries) != 1 || !slices.Equal(after.Entries[0].Value, before.Entries[0].Value) {
			p.Errorf("the store has %+v, want %+v", after.Entries, before.Entries)
		}
	})
}

func TestPauseIsRestoredAfterAnotherHandleNoticedTheLoss(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		other := p.open()
		put(p.T, other, "a")
		p.empty()
		p.reconnect(other)
		p.wantPaused(false)
		p.reconnect(p.witness)
		p.wantPaused(true)
	})
}

func TestPauseIsRestoredAfterNewProcessFoundedTheStoreAgain(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		p.empty()
		time.Sleep(time.Minute) // virtual time; the new tokens are higher than the old ones
		p.wantPaused(false)
		p.reconnect(p.witness)
		p.wantPaused(true)
	})
}

func TestHandleServesNothingUntilOrdersAreRestored(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		p.empty()
		heal := p.link.Inject(faultstore.Fault{Kind: faultstore.Fail, Match: func(c faultstore.Call) bool {
			return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return op.Key == keyspace.PauseKey("web") })
		}})
		for range 3 {
			if _, err := p.witness.Grant(p.Context(), ttl); err == nil {
				p.Fatal("the handle granted a lease while the pause was missing")
			}
		}
		heal()
		p.reconnect(p.witness)
		p.wantPaused(true)
	})
}

func TestManyLostOrdersAreRestored(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		const drains = 300 // more than one commit holds
		sub := store.Sub(p.witness, "team/")
		for i := range drains {
			testenv.Check(p, tenure.Drain(p.Context(), sub, fmt.Sprint("m", i), tenure.Reason{}))
		}
		put(p.T, p.witness, "data/"+keyspace.PauseKey("not an order"))
		p.empty()
		if got := len(p.reconnect(p.witness)); got != drains+1 {
			p.Errorf("restored %d orders, want %d", got, drains+1)
		}
	})
}

func TestLiftedPauseIsNotRestored(t *testing.T) {
	for name, happen := range map[string]func(*pausedStore){
		"the witness rereads it": func(p *pausedStore) {
			p.unpause()
			time.Sleep(3 * time.Second) // virtual time
			p.reconnect(p.witness)
			p.empty()
		},
		"the backup has the tombstone": func(p *pausedStore) {
			p.unpause()
			restore, other := p.mem.Backup(), p.open()
			put(p.T, other, "a")
			restore()
			p.reconnect(other)
		},
		"another handle restores the tombstone": func(p *pausedStore) {
			other := p.open()
			list(p.T, other)
			p.unpause()
			list(p.T, other)
			p.empty()
			p.reconnect(other)
		},
		"more orders were lifted than there are tombstones": func(p *pausedStore) {
			p.empty()
			time.Sleep(time.Minute) // virtual time
			p.unpause()
			for i := range 40 {
				testenv.Check(p, tenure.Undrain(p.Context(), p.open(), fmt.Sprint("m", i)))
			}
		},
		"the witness was idle for long": func(p *pausedStore) {
			p.unpause()
			time.Sleep(time.Hour) // virtual time
			p.empty()
		},
		"a raise is not a loss": func(p *pausedStore) {
			other := p.open()
			_, err := other.Commit(p.Context(), store.Tx{Then: []store.Op{store.Delete(keyspace.PauseKey("web"))}}) // as 0.11.0 does
			testenv.Check(p, err)
			testenv.Check(p, store.Raise(p.Context(), other, list(p.T, other).Revision+1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPause(t, func(p *pausedStore) {
				happen(p)
				p.reconnect(p.witness)
				p.wantPaused(false)
			})
		})
	}
}

func TestPauseAfterUnpauseIsRestored(t *testing.T) {
	withPause(t, func(p *pausedStore) {
		p.unpause()
		list(p.T, p.witness)
		testenv.Check(p, tenure.NewView(p.open(), "web").Pause(p.Context(), tenure.Reason{}))
		list(p.T, p.witness)
		p.empty()
		p.reconnect(p.witness)
		p.wantPaused(true)
	})
}
