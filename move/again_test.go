package move_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// pair is two stores in virtual time, and members that compete in them.
type pair struct {
	*seat
	from, to store.Store
	ctx      context.Context
	running  sync.WaitGroup
}

func inPair(t *testing.T, f func(t *testing.T, p *pair)) {
	t.Parallel()
	withPair(t, f)
}

// withPair is inPair for a test that needs several pairs in turn.
func withPair(t *testing.T, f func(t *testing.T, p *pair)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		p := &pair{seat: &seat{t: t}, from: open(t, regstore.NewMemory()), to: open(t, regstore.NewMemory()), ctx: ctx}
		defer p.running.Wait()
		defer stop()
		f(t, p)
	})
}

func (p *pair) start(st store.Store, where string) {
	p.running.Go(func() { p.compete(p.ctx, st, where, where) })
	time.Sleep(10 * time.Second) // virtual
}

func (p *pair) move(name string) error {
	err := move.Election(p.ctx, p.from, p.to, name, move.Options{Now: true})
	time.Sleep(10 * time.Second) // virtual
	return err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestASecondMoveToAnotherStoreIsRefused(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		must(t, p.move(election))
		must(t, p.move(election)) // the same move may be repeated
		p.to = open(t, regstore.NewMemory())
		must(t, p.move("another")) // so that the third store has an ID, too
		if err := p.move(election); !errors.Is(err, tenure.ErrPaused) || !strings.Contains(err.Error(), "has moved to another store") {
			t.Errorf("got %v", err)
		}
	})
}

func TestTokensRiseIfOnlyTheNewStoreHasALeader(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		const high = 500
		must(t, store.Raise(p.ctx, p.from, high))
		p.start(p.to, "new")
		must(t, p.move(election))
		if p.where() != "new" || p.last.Token() <= high {
			t.Errorf("the leader is in the store %q, with token %d", p.where(), p.last.Token())
		}
	})
}

func TestADrainIsCopiedOnce(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		must(t, tenure.Drain(p.ctx, p.from, "new", tenure.Reason{}))
		must(t, p.move(election))
		p.start(p.to, "new")
		if p.where() != "" {
			t.Fatal("the drained member leads")
		}
		must(t, tenure.Undrain(p.ctx, p.to, "new"))
		must(t, tenure.Drain(p.ctx, p.from, "later", tenure.Reason{}))
		must(t, p.move("another"))
		if p.where() != "new" {
			t.Error("the second move has drained the leader again")
		}
		if l, err := p.to.List(p.ctx, store.Keys("control/members/later")); err != nil || len(l.Entries) != 1 {
			t.Errorf("the second move has not copied a new drain: %v", err)
		}
	})
}

// tiny has no room for a large history.
type tiny struct{ regstore.Registers }

func (tiny) Limit() int { return 3000 }

func TestTheOldStoreGoesOnIfTheNewOneIsFull(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		p.to = open(t, tiny{regstore.NewMemory()})
		_, err := p.from.Commit(p.ctx, store.Tx{Then: []store.Op{store.Put("history/"+election, make([]byte, 2500), store.NoLease)}})
		must(t, err)
		p.start(p.from, "old")
		if err := p.move(election); !errors.Is(err, store.ErrTooLarge) {
			t.Errorf("got %v", err)
		}
		if p.where() != "old" {
			t.Error("the old store has no leader after the error")
		}
	})
}

// A full store is a common reason for a move.
func TestAnElectionLeavesAFullStore(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		p.from = open(t, tiny{regstore.NewMemory()})
		must(t, tenure.Drain(p.ctx, p.from, "host", tenure.Reason{}))
		p.start(p.from, "old")
		for i := 0; put(p.ctx, p.from, strconv.Itoa(i)) == nil; {
			i++
		}
		must(t, p.move(election))
		if l, err := p.to.List(p.ctx, store.Keys("control/members/host")); err != nil || len(l.Entries) != 1 {
			t.Errorf("the drain was not copied: %v", err)
		}
	})
}

func (p *pair) job(st store.Store, name string, result error) (ran bool) {
	_, _ = once.Do(p.ctx, st, name, once.Every(24*time.Hour), func(context.Context, once.Run) error {
		ran = true
		return result
	}, once.Options{Retry: func(once.Record) bool { return true }})
	return ran
}

func TestAMoveKeepsASuccessOfTheNewStore(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		if !p.job(p.from, "pay", errors.New("failed")) || !p.job(p.to, "pay", nil) {
			t.Fatal("the job has not run in each store")
		}
		must(t, p.move("pay"))
		if p.job(p.to, "pay", nil) {
			t.Error("the job has run again after its success")
		}
	})
}

func TestElectionsListsIdleJobs(t *testing.T) {
	inPair(t, func(t *testing.T, p *pair) {
		p.start(p.from, "old")
		p.job(p.from, "pay/ü 100%", nil)
		must(t, put(p.ctx, p.from, "history/idle"))
		must(t, put(p.ctx, p.from, "data/other"))
		names, err := move.Elections(p.ctx, p.from)
		if want := []string{"idle", election, "pay/ü 100%"}; err != nil || !slices.Equal(names, want) {
			t.Errorf("got %q, %v; want %q", names, err, want)
		}
	})
}
