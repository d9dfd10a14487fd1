package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// small is a small store, as Redis is, whose server can lose its data.
type small struct{ regstore.Registers }

func (small) Limit() int { return 10_000 }

func (s small) forget(t *testing.T) {
	_, version, err := s.Load(t.Context(), regstore.Book)
	if err == nil {
		_, err = s.Swap(t.Context(), regstore.Book, version, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// overSmall runs f in virtual time, with three hosts that never retry.
func overSmall(t *testing.T, f func(t *testing.T, server small, hosts []*host)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := small{regstore.NewMemory()}
		var hosts []*host
		for _, id := range []string{"a", "b", "c"} {
			h := &host{Store: faultstore.New(regstore.New(server, regstore.Options{Name: "small"}))}
			h.opts = once.Options{Member: tenure.Options{ID: id, TTL: 3 * time.Second}, Retry: func(once.Record) bool { return false }}
			defer h.Close()
			hosts = append(hosts, h)
		}
		f(t, server, hosts)
	})
}

func TestAJobIsNotBegunAgainWhenTheStoreForgetsIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hosts int
		apart time.Duration
	}{
		"alone":                            {1, 0},
		"the others wait before it begins": {3, 0},
		"the others come while it runs":    {3, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			overSmall(t, func(t *testing.T, server small, hosts []*host) {
				var j journal
				var live sync.WaitGroup
				var lost atomic.Int32
				view := tenure.NewView(hosts[0], "nightly")
				if c.apart == 0 { // all read "no record" first
					if err := view.Pause(t.Context(), tenure.Reason{}); err != nil {
						t.Fatal(err)
					}
				}
				for _, h := range hosts[:c.hosts] {
					live.Go(func() {
						_, err := h.do(t.Context(), j.work("a host", 10*time.Minute, nil))
						if errors.Is(err, once.ErrLost) {
							lost.Add(1)
						} else if err != nil {
							t.Error(err)
						}
					})
					pass(time.Second)
				}
				if err := view.Unpause(t.Context()); err != nil {
					t.Fatal(err)
				}
				pass(time.Minute)
				server.forget(t)
				live.Wait()
				j.expect(t, "a host")
				if lost.Load() != 1 {
					t.Errorf("%d calls report the loss, want 1", lost.Load())
				}
			})
		})
	}
}

// A host that cannot do the job removes its record. The hosts that have seen it must not take that for a loss.
func TestAWaitingHostDoesTheJobThatAnotherCannot(t *testing.T) {
	overSmall(t, func(t *testing.T, _ small, hosts []*host) {
		var j journal
		var live sync.WaitGroup
		live.Go(func() { _, _ = hosts[0].do(t.Context(), j.work("a", time.Minute, once.ErrUnable)) })
		pass(time.Second)
		if r, err := hosts[1].do(t.Context(), j.work("b", 0, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		live.Wait()
		j.expect(t, "a b")
	})
}

func TestTheEndOfARunIsRecordedInAFullStore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		err   error
		state once.State
	}{
		"done":                      {nil, once.Done},
		"a long error":              {errors.New(strings.Repeat("x", 1000)), once.Failed},
		"an error that JSON widens": {errors.New(strings.Repeat("<", 1000)), once.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			overSmall(t, func(t *testing.T, _ small, hosts []*host) {
				a := hosts[0]
				_, err := a.do(t.Context(), func(ctx context.Context, _ once.Run) error {
					fill(ctx, t, a)
					return c.err
				})
				if !errors.Is(err, c.err) || errors.Is(err, store.ErrTooLarge) {
					t.Errorf("got %v", err)
				}
				expectRecord(t, a, c.state, "a")
			})
		})
	}
}

// fill writes keys until not one more byte fits.
func fill(ctx context.Context, t *testing.T, st store.Store) {
	fits := func(key string, size int) bool {
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(key, make([]byte, size), store.NoLease)}})
		if err != nil && !errors.Is(err, store.ErrTooLarge) {
			t.Error(err)
		}
		return err == nil
	}
	fits("last", 0)
	for i := 0; fits(fmt.Sprint(i), 100); {
		i++
	}
	for size := 1; fits("last", size); {
		size++
	}
}

// The wait timeout ends while the job runs elsewhere, and the read at that moment fails.
func TestOneFailedReadDoesNotEndTheWait(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		var live sync.WaitGroup
		live.Go(func() { _, _ = a.do(t.Context(), j.work("a", 10*time.Minute, nil)) })
		pass(time.Second)
		live.Go(func() {
			pass(time.Minute - time.Millisecond)
			defer b.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpList})()
			pass(2 * time.Millisecond)
		})
		b.opts.WaitTimeout = time.Minute
		if r, err := b.do(t.Context(), j.work("b", 0, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
		live.Wait()
	})
}
