package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// host is a process that calls Do, with a connection of its own to the store.
type host struct {
	*faultstore.Store
	opts once.Options
}

// bubble runs f in virtual time, with hosts a, b and c over one store.
func bubble(t *testing.T, f func(t *testing.T, a, b, c *host)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		var hosts []*host
		for _, id := range []string{"a", "b", "c"} {
			h := &host{Store: faultstore.New(st.Open())}
			h.opts.Member = tenure.Options{ID: id, TTL: time.Second}
			hosts = append(hosts, h)
		}
		f(t, hosts[0], hosts[1], hosts[2])
		for _, h := range hosts {
			if err := h.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

// repeatLost is the policy of --retry lost.
func repeatLost(r once.Record) bool { return r.State == once.Lost }

// pass lets virtual time pass.
func pass(d time.Duration) { time.Sleep(d) } // in a bubble

// do repeats lost runs unless the test has chosen a policy, because most tests observe a takeover by its run.
func (h *host) do(ctx context.Context, work func(context.Context, once.Run) error) (once.Record, error) {
	opts := h.opts
	if opts.Retry == nil && opts.Retries == 0 {
		opts.Retry = repeatLost
	}
	return once.Do(ctx, h, "nightly", once.Every(time.Hour), work, opts)
}

// journal collects which hosts have done the job.
type journal struct {
	mu   sync.Mutex
	runs []string
}

func (j *journal) work(host string, takes time.Duration, err error) func(context.Context, once.Run) error {
	return func(ctx context.Context, _ once.Run) error {
		j.mu.Lock()
		j.runs = append(j.runs, host)
		j.mu.Unlock()
		select {
		case <-time.After(takes):
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (j *journal) expect(t *testing.T, runs string) {
	t.Helper()
	j.mu.Lock()
	defer j.mu.Unlock()
	if got := strings.Join(j.runs, " "); got != runs {
		t.Errorf("the job ran on %q, want %q", got, runs)
	}
}

// expectRecord checks what the store has about the scheduled time of now.
func expectRecord(t *testing.T, st store.Store, state once.State, member string) {
	t.Helper()
	records, err := once.Records(t.Context(), st, "nightly")
	if err != nil {
		t.Fatal(err)
	}
	if len(records) != 1 || records[0].State != state || records[0].Member != member {
		t.Errorf("records %+v, want one that is %s, of %s", records, state, member)
	}
}

func TestTheJobRunsOnce(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, c *host) {
		var j journal
		var live sync.WaitGroup
		for i, h := range []*host{a, b, c} {
			live.Go(func() {
				pass(time.Duration(i) * time.Millisecond) // so that a is first
				id := h.opts.Member.ID
				r, err := h.do(t.Context(), j.work(id, time.Minute, nil))
				if err != nil || r.State != once.Done || r.Member != "a" || !r.At.Equal(time.Now().Truncate(time.Hour)) || r.Ended.Sub(r.Began) != time.Minute {
					t.Errorf("%s: %+v, %v", id, r, err)
				}
			})
		}
		live.Wait()
		r, err := c.do(t.Context(), j.work("late", 0, nil)) // after the end
		if err != nil || r.Member != "a" {
			t.Errorf("a late host: %+v, %v", r, err)
		}
		j.expect(t, "a")
		pass(time.Hour) // the next scheduled time comes
		if _, err := c.do(t.Context(), j.work("c", 0, nil)); err != nil {
			t.Error(err)
		}
		j.expect(t, "a c")
	})
}

// TestAHostDiesDuringTheJob checks both answers to a run that was lost.
func TestAHostDiesDuringTheJob(t *testing.T) {
	t.Parallel()
	for name, again := range map[string]bool{"runs again": true, "does not run again": false} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, c *host) {
				var j journal
				var live sync.WaitGroup
				ctx, kill := context.WithCancel(t.Context())
				live.Go(func() { _, _ = a.do(ctx, j.work("a", time.Minute, nil)) })
				pass(time.Second)
				results := map[*host]chan error{b: make(chan error, 1), c: make(chan error, 1)}
				for _, h := range []*host{b, c} {
					if !again {
						h.opts.Retry = func(once.Record) bool { return false }
					}
					live.Go(func() {
						_, err := h.do(t.Context(), j.work(h.opts.Member.ID, time.Second, nil))
						results[h] <- err
					})
					pass(time.Second)
				}
				a.Inject(faultstore.Fault{Kind: faultstore.Partition}) // for all others it is dead
				// b reads the store first.
				first, second := <-results[b], <-results[c]
				if second != nil {
					t.Errorf("the last host: %v", second)
				}
				if again {
					j.expect(t, "a b")
					expectRecord(t, b, once.Done, "b")
				} else {
					j.expect(t, "a")
					expectRecord(t, b, once.Lost, "a")
				}
				if errors.Is(first, once.ErrLost) == again {
					t.Errorf("the first host that noticed: %v", first)
				}
				kill()
				live.Wait()
			})
		})
	}
}

// TestRecordsOfADeadHost checks that a run counts as lost when its term is over, also if no other host
// has noticed.
func TestRecordsOfADeadHost(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		ctx, kill := context.WithCancel(t.Context())
		var live sync.WaitGroup
		live.Go(func() { _, _ = a.do(ctx, j.work("a", time.Hour, nil)) })
		pass(time.Minute)
		expectRecord(t, b, once.Running, "a")
		a.Inject(faultstore.Fault{Kind: faultstore.Partition})
		pass(time.Minute)
		expectRecord(t, b, once.Lost, "a")
		kill()
		live.Wait()
	})
}

// TestAHostDiesInALongRun checks that the others still wait to take over when the next scheduled time
// has passed.
func TestAHostDiesInALongRun(t *testing.T) {
	testenv.Slow(t)
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		ctx, kill := context.WithCancel(t.Context())
		defer kill()
		var live sync.WaitGroup
		live.Go(func() { _, _ = a.do(ctx, j.work("a", 150*time.Minute, nil)) })
		pass(time.Second)
		live.Go(func() {
			if r, err := b.do(t.Context(), j.work("b", 0, nil)); err != nil || r.Member != "b" || r.At.Hour() != 0 {
				t.Errorf("%+v, %v", r, err)
			}
		})
		pass(130 * time.Minute)
		a.Inject(faultstore.Fault{Kind: faultstore.Partition})
		kill()
		live.Wait()
		j.expect(t, "a b")
	})
}

func TestAFailure(t *testing.T) {
	t.Parallel()
	broken := errors.New("disk full")
	for _, c := range []struct {
		name  string
		err   error
		retry func(once.Record) bool
		runs  string
		state once.State
	}{
		{"is final", broken, nil, "a", once.Failed},
		{"is retried", broken, func(r once.Record) bool { return r.State == once.Failed && r.Error == "disk full" }, "a b", once.Done},
		{"of a host that cannot do the job", fmt.Errorf("%w: no such program", once.ErrUnable), nil, "a b", once.Done},
		{"that the job calls a loss", fmt.Errorf("%w: killed", once.ErrLost), nil, "a b", once.Done},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var j journal
				b.opts.Retry = c.retry
				if _, err := a.do(t.Context(), j.work("a", time.Second, c.err)); !errors.Is(err, c.err) {
					t.Errorf("the host that failed: %v", err)
				}
				if r, err := b.do(t.Context(), j.work("b", time.Second, nil)); err != nil || r.State != c.state {
					t.Errorf("the next host: %+v, %v", r, err)
				}
				j.expect(t, c.runs)
			})
		})
	}
}
