package core_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

const tryLimit = 5 * time.Second

// tries tries the election "e". Without want, work must run once. Otherwise it must not run, and the error must be all of want.
func (n *node) tries(want ...error) (message string, took time.Duration) {
	n.w.t.Helper()
	runs, began := 0, time.Now()
	err := n.TryLead(n.w.t.Context(), "e", func(context.Context, tenure.Term) error { runs++; return nil }, tenure.LeadOptions{})
	if want == nil && (err != nil || runs != 1) || errors.Is(err, tenure.ErrTaken) && errors.Is(err, store.ErrUnavailable) {
		n.w.t.Errorf("%s: %d runs, %v", n.ID(), runs, err)
	}
	for _, target := range want {
		if !errors.Is(err, target) || runs != 0 {
			n.w.t.Errorf("%s: %d runs, %v; want %v", n.ID(), runs, err, target)
		}
	}
	if err != nil {
		message = err.Error()
	}
	return message, time.Since(began)
}

func TestTryLeadRunsAShortJobOnOneOfThree(t *testing.T) {
	// With slow reads, the winner has left before the others look again. With fast ones, they could get in line.
	for _, read := range []time.Duration{0, 100 * time.Millisecond} {
		t.Run(read.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				var all sync.WaitGroup
				for i, n := range []*node{w.join("a"), w.join("b"), w.join("c")} {
					n.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Duration(10+i) * time.Millisecond})
					if i == 0 {
						all.Go(func() { time.Sleep(2 * read); n.tries() }) // virtual
						continue
					}
					n.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: read})
					all.Go(func() {
						if message, _ := n.tries(tenure.ErrTaken); !strings.Contains(message, `"a" leads`) {
							t.Error(message)
						}
					})
				}
				all.Wait()
				equal(t, "keys", w.keys("leaders/", "sessions/", "candidates/"), nil)
			})
		})
	}
}

func TestTryLeadWritesNothingIfItFindsALeader(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, b := w.join("a"), w.join("b")
		before := b.st.Calls().Commit
		b.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: 100 * time.Millisecond})
		time.AfterFunc(150*time.Millisecond, func() { a.campaign("e") }) // after the first read
		b.tries(tenure.ErrTaken)
		_, took := b.tries(tenure.ErrTaken)
		w.about("refused", took, 100*time.Millisecond, 0)
		if n := b.st.Calls().Commit - before; n != 0 {
			t.Errorf("%d commits", n)
		}
	})
}

func TestTryLeadTwiceOnOneMember(t *testing.T) {
	bubble(t, func(_ *testing.T, w *world) {
		a := w.join("a")
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: time.Second})
		var others sync.WaitGroup
		others.Go(func() { time.Sleep(time.Millisecond); a.tries(tenure.ErrTaken) }) // virtual; while the first one takes the seat
		others.Go(func() { time.Sleep(1500 * time.Millisecond); a.tries() })         // virtual; while it releases the seat
		a.tries()
		others.Wait()
		a.tries()
		a.tries()
		w.mustBeClean()
	})
}

func TestTryLeadReportsTheEndOfItsTerm(t *testing.T) {
	for cause, end := range map[error]func(*world){
		tenure.ErrLost:    func(w *world) { w.revoke("leaders/e") },
		tenure.ErrDeposed: func(w *world) { w.must(tenure.NewView(w.st, "e").Depose(w.t.Context(), 0, tenure.Reason{})) },
		tenure.ErrDrained: func(w *world) { w.must(tenure.Drain(w.t.Context(), w.st, "a", tenure.Reason{})) },
	} {
		t.Run(cause.Error(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				err := w.join("a").TryLead(t.Context(), "e", func(ctx context.Context, _ tenure.Term) error {
					end(w)
					<-ctx.Done()
					return nil
				}, tenure.LeadOptions{})
				if !errors.Is(err, cause) || errors.Is(err, tenure.ErrTaken) {
					t.Errorf("got %v", err)
				}
				w.pass(2 * ttl)
				w.mustBeClean()
			})
		})
	}
}

func TestTryLeadObeysOrdersAndHealth(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		sick, err := w.tryJoin(tenure.Options{Health: func(context.Context) error { return errors.New("sick") }})
		w.must(err)
		w.pass(2 * ttl)
		a, began := w.join("a"), time.Now()
		sick.tries(tenure.ErrNotCandidate, tenure.ErrUnhealthy)
		w.must(tenure.Drain(t.Context(), w.st, "a", tenure.Reason{}))
		a.tries(tenure.ErrTaken, tenure.ErrDrained)
		w.must(tenure.Undrain(t.Context(), w.st, "a"))
		a.tries()
		w.must(tenure.NewView(w.st, "e").Pause(t.Context(), tenure.Reason{}))
		a.tries(tenure.ErrTaken, tenure.ErrPaused)
		w.about("answered", time.Since(began), 0, 0)
		w.mustBeClean()
	})
}

func TestTryLeadWaitsBrieflyForADeposedLeader(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, b := w.join("a"), w.join("b")
		a.campaign("e")
		heal := a.cut()
		w.must(tenure.NewView(w.st, "e").Depose(t.Context(), 0, tenure.Reason{}))
		_, took := b.tries(tenure.ErrTaken)
		w.about("refused", took, tryLimit, 0)
		time.AfterFunc(time.Second, func() { heal(); _ = a.Close() })
		_, took = b.tries()
		w.about("elected", took, time.Second, 0)
		w.mustBeClean()
	})
}

func TestTryLeadLetsTheLineGoFirst(t *testing.T) {
	bubble(t, func(_ *testing.T, w *world) {
		a, b, c := w.join("a"), w.join("b"), w.join("c")
		a.campaign("e")
		next := b.queue("e", 0)
		b.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 10 * time.Millisecond})
		a.crash()
		w.revoke("leaders/e")
		c.tries(tenure.ErrTaken)
		next.leads()
	})
}

func TestTryLeadWithAFailingStore(t *testing.T) {
	unknown := []error{store.ErrUnavailable}
	for name, c := range map[string]struct {
		fault faultstore.Fault
		want  []error
	}{
		"lost replies":    {faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 2}, nil},
		"a late take":     {faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Count: 1, Delay: time.Second}, nil},
		"a failed read":   {faultstore.Fault{Ops: faultstore.OpList, Count: 1}, nil},
		"all writes late": {faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Delay: ttl}, unknown},
		"no writes":       {faultstore.Fault{Ops: faultstore.OpCommit}, unknown},
		"down":            {faultstore.Fault{}, unknown},
		"silent":          {faultstore.Fault{Kind: faultstore.Partition}, unknown},
		"denied":          {faultstore.Fault{Err: store.ErrDenied}, []error{store.ErrDenied}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(_ *testing.T, w *world) {
				a := w.join("a")
				w.pass(time.Millisecond)
				heal := a.st.Inject(c.fault)
				_, took := a.tries(c.want...)
				w.about("returned", took, 0, tryLimit+ttl/3) // and one request to clean up
				heal()
				w.pass(2 * ttl)
				w.mustBeClean()
				a.tries()
			})
		})
	}
}

func TestTryLeadEndsWithItsContextOrItsMember(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		var ran atomic.Bool
		work := func(context.Context, tenure.Term) error { ran.Store(true); return nil }
		a.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpList})
		for _, opts := range []tenure.LeadOptions{{Retry: true}, {Requeue: true}, {PreemptAfter: -1}} {
			if err := a.TryLead(t.Context(), "e", work, opts); !errors.Is(err, tenure.ErrInvalid) {
				t.Errorf("%+v: %v", opts, err)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := a.TryLead(ctx, "e", work, tenure.LeadOptions{}); !errors.Is(err, store.ErrUnavailable) || !errors.Is(err, ctx.Err()) || ran.Load() {
			t.Errorf("got %v", err)
		}
		time.AfterFunc(time.Second, func() { _ = a.Close() })
		_, took := a.tries(tenure.ErrClosed)
		w.about("closed", took, time.Second, 0)
		a.tries(tenure.ErrClosed)
	})
}

func TestTryCampaignIsALock(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, b := w.join("a"), w.join("b")
		lock := func(n *node) (*tenure.Leadership, error) {
			return n.TryCampaign(t.Context(), "e", tenure.CampaignOptions{})
		}
		first, err := lock(a)
		w.must(err)
		for _, n := range []*node{a, b} {
			if _, err := lock(n); !errors.Is(err, tenure.ErrTaken) {
				t.Errorf("%s locks a second time: %v", n.ID(), err)
			}
		}
		w.must(first.Resign(t.Context()))
		equal(t, "keys", w.keys("leaders/", "sessions/", "candidates/"), nil)

		second, err := lock(b)
		w.must(err)
		if second.Token() <= first.Token() {
			t.Errorf("the token went from %d to %d", first.Token(), second.Token())
		}
		heal := b.cut()
		w.pass(2 * ttl)
		heal()
		if !errors.Is(second.Cause(), tenure.ErrLost) {
			t.Errorf("the lock has ended with %v", second.Cause())
		}
		w.must(second.Resign(t.Context()))
		w.pass(ttl)
		equal(t, "keys after a loss", w.keys("leaders/", "candidates/"), nil)
		_, err = lock(b)
		w.must(err)
	})
}

func TestTryCampaignChecksItsConditions(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		_, err := w.join("a").TryCampaign(t.Context(), "e", tenure.CampaignOptions{If: []store.Cond{store.Exists("ready")}})
		if !errors.Is(err, tenure.ErrConditionFailed) {
			t.Errorf("got %v", err)
		}
		equal(t, "keys", w.keys("leaders/", "candidates/"), nil)
	})
}
