package regstore_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/regstore/registertest"
)

func TestMemoryIsRegisters(t *testing.T) {
	t.Parallel()
	m := regstore.NewMemory()
	for _, c := range registertest.Cases() {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			if err := c.Run(t.Context(), func(context.Context) (regstore.Registers, error) { return m, nil }); err != nil {
				t.Error(err)
			}
		})
	}
}

// faulty are registers on a bad line, with a client that repeats what was not answered.
type faulty struct {
	regstore.Registers

	mu     sync.Mutex
	random *rand.Rand
	late   sync.WaitGroup
}

var errLine = errors.New("the line is bad")

// roll returns a number below n.
func (f *faulty) roll(n int) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.random.IntN(n)
}

func (f *faulty) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	if f.roll(20) == 0 {
		return nil, "", errLine
	}
	time.Sleep(time.Millisecond) // virtual
	return f.Registers.Load(ctx, name)
}

func (f *faulty) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	time.Sleep(time.Millisecond) // virtual
	switch f.roll(20) {
	case 0: // the request is lost
		return "", errLine
	case 1: // the reply is lost
		_, _ = f.Registers.Swap(ctx, name, old, value)
		return "", errLine
	case 2: // the reply is lost, and the client repeats the request
		_, _ = f.Registers.Swap(ctx, name, old, value)
		return f.Registers.Swap(ctx, name, old, value)
	case 3: // the request arrives late
		f.late.Go(func() {
			time.Sleep(50 * time.Millisecond) // virtual
			_, _ = f.Registers.Swap(context.WithoutCancel(ctx), name, old, value)
		})
		return "", errLine
	}
	return f.Registers.Swap(ctx, name, old, value)
}

func (f *faulty) Changed(ctx context.Context, name string, version regstore.Version) error {
	if f.roll(20) == 0 {
		return errLine
	}
	return f.Registers.Changed(ctx, name, version)
}

// Each increment counts once, or its outcome is unknown.
func TestNoCommitIsLostOrDoneTwice(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(40, 400)), func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			m := regstore.NewMemory()
			var sure, unknown int
			var mu sync.Mutex
			var all sync.WaitGroup
			for i := range uint64(3) {
				f := &faulty{Registers: m, random: rand.New(rand.NewPCG(seed, i))}
				st := open(f)
				all.Go(func() {
					defer func() { f.late.Wait(); _ = st.Close() }()
					for range 20 {
						l, err := st.List(t.Context(), store.Keys("n"))
						if err != nil {
							continue
						}
						cond, n := store.Absent("n"), 0
						if e := l.Entry("n"); e != nil {
							cond, n = store.ModifiedAt("n", e.Modified), len(e.Value)
						}
						res, err := st.Commit(t.Context(), store.Tx{If: []store.Cond{cond}, Then: []store.Op{store.Put("n", make([]byte, n+1), store.NoLease)}})
						mu.Lock()
						switch {
						case err != nil:
							unknown++
						case res.Committed:
							sure++
						}
						mu.Unlock()
					}
				})
			}
			all.Wait()
			last := open(m)
			defer func() { _ = last.Close() }()
			l, err := last.List(t.Context(), store.Keys("n"))
			if err != nil {
				t.Fatal(err)
			}
			if got := len(l.Entry("n").Value); got < sure || got > sure+unknown {
				t.Errorf("seed %d: %d increments took effect; %d were acknowledged, and %d are unknown", seed, got, sure, unknown)
			}
		})
	})
}

// Members compete over bad lines. There is one leader at a time, and tokens rise.
func TestElectionsOverBadLines(t *testing.T) {
	round.Also(t, "simulations")
	testenv.Slow(t)
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(10, 50)), func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			m := regstore.NewMemory()
			ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute) // virtual
			defer stop()
			var mu sync.Mutex
			var last tenure.Term
			terms := 0
			var all sync.WaitGroup
			for i, id := range []string{"a", "b", "c"} {
				f := &faulty{Registers: m, random: rand.New(rand.NewPCG(seed, uint64(i)))}
				st := open(f)
				all.Go(func() {
					defer func() { f.late.Wait(); _ = st.Close() }()
					_ = store.Await(ctx, func(ctx context.Context) error {
						member, err := tenure.Join(ctx, st, tenure.Options{ID: id, TTL: 3 * time.Second})
						if err != nil {
							return err
						}
						defer func() { _ = member.Close() }() // the line may be bad
						return member.Lead(ctx, "x", func(ctx context.Context, term tenure.Term) error {
							mu.Lock()
							if last != nil && (last.Held() || last.Token() >= term.Token()) {
								t.Errorf("seed %d: token %d began while %d was held: %v", seed, term.Token(), last.Token(), last.Held())
							}
							last = term
							terms++
							mu.Unlock()
							select {
							case <-ctx.Done():
							case <-time.After(2 * time.Second): // virtual
							}
							return nil
						}, tenure.LeadOptions{Requeue: true, Retry: true})
					}, nil)
				})
			}
			all.Wait()
			if terms < 10 {
				t.Errorf("seed %d: %d terms in 5 minutes", seed, terms)
			}
		})
	})
}

// muted are registers that lose one reply: that to the first swap for which lose returns true.
type muted struct {
	regstore.Registers
	lose func(name string, value []byte) bool
	lost atomic.Int32
}

func (m *muted) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	version, err := m.Registers.Swap(ctx, name, old, value)
	if m.lose(name, value) && m.lost.Add(1) == 1 {
		return "", errLine
	}
	return version, err
}

// A lease ends soon after its TTL, even if the store has lost the reply to its last renewal, or to its end.
func TestALeaseEndsInTimeAlthoughAReplyIsLost(t *testing.T) {
	t.Parallel()
	const ttl, renewed = 10 * time.Second, 4 * time.Second
	for name, lose := range map[string]func(name string, value []byte) bool{
		"to its end": func(_ string, value []byte) bool { return string(value) == "ended" },
		"to its last renewal": func(name string, value []byte) bool {
			return name != regstore.Book && len(value) > 0 && time.Now().Second() == 4
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { // it begins at midnight
				registers := &muted{Registers: regstore.NewMemory(), lose: lose}
				st := open(registers)
				defer func() { _ = st.Close() }()
				lease, err := st.Grant(t.Context(), ttl)
				if err != nil {
					t.Fatal(err)
				}
				if _, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, lease.ID)}}); err != nil {
					t.Fatal(err)
				}
				var began time.Time
				for batch, err := range store.Follow(t.Context(), st, "k", nil) {
					switch {
					case err != nil:
						t.Fatal(err)
					case batch.Listed:
						time.Sleep(renewed) // virtual
						_, _ = st.Renew(t.Context(), lease.ID)
						began = time.Now()
						continue
					case len(batch.Events) == 0:
						continue
					}
					break
				}
				if took := time.Since(began); registers.lost.Load() == 0 || took < ttl || took > ttl+ttl/10 {
					t.Errorf("the lease ended after %v; its TTL is %v; %d replies were lost", took, ttl, registers.lost.Load())
				}
			})
		})
	}
}
