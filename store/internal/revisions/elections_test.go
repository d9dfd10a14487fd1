package revisions_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/internal/revisions"
	"github.com/tenure-go/tenure/store/memstore"
)

// Members compete over a store that is restored or emptied again and again, while some of them
// are cut off. One process, the witness, has seen every revision and connects first after each
// loss. Therefore at most one member leads at a time, tokens rise, and a member leads after the
// last loss.
func TestElectionsOverAStoreThatGoesBack(t *testing.T) {
	round.Also(t, "simulations")
	seeds.Each(t, seeds.Count(round.Size(20, 125)), func(t *testing.T, seed uint64) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { schedule(t, rand.New(rand.NewPCG(seed, 0))) })
	})
}

func schedule(t *testing.T, r *rand.Rand) {
	mem := memstore.New()
	restore := []func(){mem.Backup()}
	s := &seat{t: t}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var links []*link
	ttls := []time.Duration{2 * time.Second, 10 * time.Second, 20 * time.Second}
	for i := range 2 + r.IntN(3) {
		link := &link{faults: faultstore.New(mem.Open()), heal: func() {}}
		links = append(links, link)
		st := revisions.New(link.faults, false)
		opts := tenure.Options{ID: fmt.Sprint("m", i), TTL: ttls[r.IntN(len(ttls))]}
		running.Go(func() { s.compete(ctx, st, opts) })
	}
	witness := revisions.New(mem.Open(), false)
	running.Go(func() {
		for ctx.Err() == nil {
			_, _ = witness.List(ctx, store.Keys("a")) // fails during a hold
			time.Sleep(time.Second)                   // virtual
		}
	})
	for range 6 {
		time.Sleep(time.Duration(r.Int64N(int64(30 * time.Second)))) // virtual
		switch link := links[r.IntN(len(links))]; r.IntN(6) {
		case 0:
			restore = append(restore, mem.Backup())
		case 1:
			link.heal()
			link.heal = link.faults.Inject(faultstore.Fault{Kind: faultstore.Partition})
		case 2:
			link.heal()
		case 3:
			l, err := witness.List(ctx, store.Keys("a"))
			if err == nil {
				_ = store.Raise(ctx, witness, l.Revision+store.Revision(r.IntN(1000))) // fails during a hold
			}
		default:
			_, _ = witness.List(ctx, store.Keys("a"))
			var back []func()
			for _, link := range links { // the store is down while it is restored
				back = append(back, link.faults.Inject(faultstore.Fault{Kind: faultstore.Partition}))
			}
			restore[r.IntN(len(restore))]()
			_, _ = witness.List(ctx, store.Keys("a"))
			for _, heal := range back {
				heal()
			}
		}
	}
	for _, link := range links {
		link.heal()
	}
	before := s.terms()
	time.Sleep(90 * time.Second) // virtual: two holds of the longest TTL, and the elections after them
	if !s.led(before) {
		t.Error("no member has led since the last loss")
	}
	stop()
	running.Wait()
	for _, link := range links {
		if err := link.faults.Close(); err != nil {
			t.Error(err)
		}
	}
}

// link is a member's connection to the store.
type link struct {
	faults *faultstore.Store
	heal   func()
}

// seat checks the rules for the terms that the members see.
type seat struct {
	t *testing.T

	mu    sync.Mutex
	last  tenure.Term
	count int
}

func (s *seat) terms() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count
}

// led reports whether a member leads now, or was elected since the count was taken.
func (s *seat) led(since int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.count > since || s.last != nil && s.last.Held()
}

func (s *seat) compete(ctx context.Context, st store.Store, opts tenure.Options) {
	var m *tenure.Member
	for m == nil {
		var err error
		if m, err = tenure.Join(ctx, st, opts); ctx.Err() != nil {
			return
		} else if err != nil {
			time.Sleep(time.Second) // virtual
		}
	}
	err := m.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error {
		s.begin(term)
		<-ctx.Done()
		return nil
	}, tenure.LeadOptions{})
	if err != nil && !errors.Is(err, context.Canceled) {
		s.t.Errorf("%s: %v", opts.ID, err)
	}
	if err := m.Close(); err != nil {
		s.t.Errorf("%s: %v", opts.ID, err)
	}
}

func (s *seat) begin(term tenure.Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last != nil && s.last.Held() && term.Held() {
		s.t.Errorf("tokens %d and %d are held at once", s.last.Token(), term.Token())
	}
	if s.last != nil && term.Token() <= s.last.Token() {
		s.t.Errorf("token %d comes after %d", term.Token(), s.last.Token())
	}
	s.last = term
	s.count++
}
