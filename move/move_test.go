package move_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

const election = "nightly"

// open returns a handle on a store whose revisions can be raised.
func open(t *testing.T, r regstore.Registers) store.Store {
	st := regstore.New(r, regstore.Options{Name: "registers"})
	t.Cleanup(func() { _ = st.Close() })
	return st
}

// seat checks the rules for the terms of all members, in whichever store.
type seat struct {
	t *testing.T

	mu   sync.Mutex
	last tenure.Term
	now  string // the store of the last term
}

func (s *seat) begin(where string, term tenure.Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last != nil && s.last.Held() && term.Held() {
		s.t.Errorf("tokens %d (%s) and %d (%s) are held at once", s.last.Token(), s.now, term.Token(), where)
	}
	if s.last != nil && term.Token() <= s.last.Token() {
		s.t.Errorf("token %d (%s) comes after %d (%s)", term.Token(), where, s.last.Token(), s.now)
	}
	s.last, s.now = term, where
}

func (s *seat) where() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil || !s.last.Held() {
		return ""
	}
	return s.now
}

// compete leads whenever it can, until ctx ends. It returns when the member is closed.
func (s *seat) compete(ctx context.Context, st store.Store, where, id string) {
	err := store.Await(ctx, func(ctx context.Context) error {
		m, err := tenure.Join(ctx, st, tenure.Options{ID: id, TTL: 3 * time.Second})
		if err != nil {
			return err
		}
		defer func() { _ = m.Close() }() // the store may be away
		return m.Lead(ctx, election, func(ctx context.Context, term tenure.Term) error {
			s.begin(where, term)
			<-ctx.Done()
			return nil
		}, tenure.LeadOptions{Requeue: true, Retry: true})
	}, nil)
	if err != nil && ctx.Err() == nil {
		s.t.Errorf("%s: %v", id, err)
	}
}

// Members of the old store are replaced one by one while the election moves. The call that moves it is
// interrupted at random and repeated, and requests are lost.
func TestAnElectionMovesWhileItRuns(t *testing.T) {
	round.Also(t, "simulations")
	seeds.Each(t, seeds.Count(round.Size(20, 125)), func(t *testing.T, seed uint64) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { schedule(t, rand.New(rand.NewPCG(seed, 0))) })
	})
}

func schedule(t *testing.T, r *rand.Rand) {
	registers := map[string]regstore.Registers{"old": regstore.NewMemory(), "new": regstore.NewMemory()}
	s := &seat{t: t}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	start := func(where, id string) context.CancelFunc {
		member, end := context.WithCancel(ctx)
		st := open(t, registers[where])
		running.Go(func() { s.compete(member, st, where, id) })
		return end
	}
	var old []context.CancelFunc
	for i := range 1 + r.IntN(3) {
		old = append(old, start("old", fmt.Sprint("m", i)))
	}
	time.Sleep(10 * time.Second) // virtual

	prepared := make(chan struct{})
	var once sync.Once
	from, to := faultstore.New(open(t, registers["old"])), faultstore.New(open(t, registers["new"]))
	moved := make(chan error, 1)
	interrupted := r.IntN(5)
	pauses := make([]time.Duration, interrupted)
	for i := range pauses {
		pauses[i] = time.Duration(r.Int64N(int64(10 * time.Second)))
	}
	running.Go(func() {
		opts := move.Options{Report: func(move.Step) { once.Do(func() { close(prepared) }) }}
		for _, limit := range pauses {
			short, cancel := context.WithTimeout(ctx, limit) // virtual
			_ = move.Election(short, from, to, election, opts)
			cancel()
		}
		moved <- move.Election(ctx, from, to, election, opts)
	})
	for _, st := range []*faultstore.Store{from, to} {
		kinds := []faultstore.Kind{faultstore.Partition, faultstore.Late}
		one, luck := 2+r.IntN(5), rand.New(rand.NewPCG(r.Uint64(), 0))
		heal := st.Inject(faultstore.Fault{
			Kind: kinds[r.IntN(2)], Delay: time.Second, Match: func(faultstore.Call) bool { return luck.IntN(one) == 0 },
		})
		time.AfterFunc(time.Minute, heal) // virtual
	}
	<-prepared
	for i, end := range old { // as in a rolling restart
		time.Sleep(time.Duration(r.Int64N(int64(5 * time.Second)))) // virtual
		end()
		start("new", fmt.Sprint("m", i))
	}
	if err := <-moved; err != nil {
		t.Error(err)
	}
	time.Sleep(10 * time.Second) // virtual
	if got := s.where(); got != "new" {
		t.Errorf("the leader is in the store %q", got)
	}
	stop()
	running.Wait()
}

// An election moves to another store and back, and the steps are reported.
func TestSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, to := open(t, regstore.NewMemory()), open(t, regstore.NewMemory())
		s := &seat{t: t}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { s.compete(ctx, from, "old", "a") })
		time.Sleep(time.Second) // virtual
		if err := errors.Join(tenure.Drain(ctx, from, "old-host", tenure.Reason{}), put(ctx, from, "data/once/nightly/2026-12-21T03:00:00Z"),
			put(ctx, from, "data/once-jobs/nightly/spec"), put(ctx, from, "data/once-jobs/other/spec")); err != nil {
			t.Fatal(err)
		}
		if names, err := move.Elections(ctx, from); err != nil || fmt.Sprint(names) != "[nightly other]" {
			t.Errorf("the elections are %q, %v; want also the job that has only a schedule", names, err)
		}
		var steps []move.Step
		opts := move.Options{Reason: tenure.Reason{By: "ops"}, Report: func(step move.Step) {
			if steps = append(steps, step); step == move.Prepared {
				if s.where() != "old" {
					t.Error("the old store has no leader")
				}
				running.Go(func() { s.compete(ctx, to, "new", "b") })
			}
		}}
		if err := move.Election(ctx, from, to, election, opts); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if got := fmt.Sprint(steps); got != "[1 2 3]" || s.where() != "new" {
			t.Errorf("steps %s; the leader is in the store %q", got, s.where())
		}
		status, err := tenure.NewView(from, election).Status(ctx)
		if err != nil || status.Paused == nil || status.Paused.Why != "moved to another store" {
			t.Errorf("the old store: %+v, %v", status, err)
		}
		if l, err := to.List(ctx, store.Prefix("control/members/", "data/")); err != nil || len(l.Entries) != 3 {
			t.Errorf("the new store has %+v of what the old one had; %v", l.Entries, err)
		}
		if err := move.Election(ctx, from, to, election, opts); err != nil {
			t.Errorf("again: %v", err)
		}
		steps = nil
		if err := move.Election(ctx, to, from, election, move.Options{}); err != nil { // a waits there
			t.Errorf("back: %v", err)
		}
		time.Sleep(time.Second) // virtual
		if s.where() != "old" {
			t.Errorf("after the way back, the leader is in the store %q", s.where())
		}
		stop()
		running.Wait()
	})
}

func TestMovesAreRefused(t *testing.T) {
	t.Parallel()
	lead := func(t *testing.T, st store.Store) {
		m, err := tenure.Join(t.Context(), st, tenure.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close() })
		if _, err := m.Campaign(t.Context(), election, tenure.CampaignOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	for says, c := range map[string]struct {
		name    string
		prepare func(t *testing.T, from, to store.Store)
		same    bool
		is      error
	}{
		"paused in the old store by ops; unpause it": {prepare: func(t *testing.T, from, _ store.Store) { pauseAsOps(t, from) }, is: tenure.ErrPaused},
		"paused in the new store by ops; unpause it": {prepare: func(t *testing.T, _, to store.Store) { pauseAsOps(t, to) }, is: tenure.ErrPaused},
		"a leader in both stores":                    {prepare: func(t *testing.T, from, to store.Store) { lead(t, from); lead(t, to) }, is: move.ErrTwoLeaders},
		"the old store and the new one are the same": {same: true, is: tenure.ErrInvalid},
		"of 1025 bytes": {name: strings.Repeat("x", 1025), is: tenure.ErrInvalid},
	} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			registers := regstore.NewMemory()
			from, to := open(t, registers), open(t, registers)
			if !c.same {
				to = open(t, regstore.NewMemory())
			}
			if c.prepare != nil {
				c.prepare(t, from, to)
			}
			name := election
			if c.name != "" {
				name = c.name
			}
			err := move.Election(t.Context(), from, to, name, move.Options{})
			if !errors.Is(err, c.is) || !strings.Contains(err.Error(), says) {
				t.Errorf("got %v, want %v", err, c.is)
			}
			if c.same {
				lead(t, from) // it is not paused
			}
		})
	}
}

// A store that cannot be raised is refused before anything stops.
func TestAStoreThatCannotBeRaised(t *testing.T) {
	t.Parallel()
	from, to := open(t, regstore.NewMemory()), memstore.New()
	if err := store.Raise(t.Context(), from, 1000); err != nil {
		t.Fatal(err)
	}
	if err := move.Election(t.Context(), from, to, election, move.Options{}); !errors.Is(err, store.ErrUnsupported) {
		t.Errorf("got %v", err)
	}
}

func put(ctx context.Context, st store.Store, key string) error {
	_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(key, []byte("x"), store.NoLease)}})
	return err
}
