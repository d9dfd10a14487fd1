package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// keysUnder returns the values under a prefix of the store.
func keysUnder(t *testing.T, st store.Store, prefix string) (values []string) {
	t.Helper()
	l, err := st.List(t.Context(), store.Prefix(prefix))
	noError(t, err)
	for _, e := range l.Entries {
		values = append(values, string(e.Value))
	}
	return values
}

func exits(code int, output string) func(context.Context, once.Run) error {
	return func(context.Context, once.Run) error {
		return fmt.Errorf("backup: %w", &once.ExitError{Code: code, Output: output})
	}
}

const outputs = "data/once-jobs/nightly/output/"

func TestAFailureKeepsItsExitCodeAndOutput(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		a.opts.Host = "host-a"
		for i := range 5 {
			pass(time.Hour)
			_, _ = a.do(t.Context(), exits(37, strings.Repeat("€", 5000)+fmt.Sprint(i)))
		}
		job, err := once.ReadJob(t.Context(), b, "nightly")
		noError(t, err)
		if r := job.Last; r.ExitCode != 37 || r.Host != "host-a" || !strings.HasSuffix(r.Output, "€4") || len(r.Output) > once.MaxOutput || !utf8.ValidString(r.Output) {
			t.Errorf("%+v", r)
		}
		if n := len(keysUnder(t, b, outputs)); n != 3 {
			t.Errorf("%d outputs are kept, want 3", n)
		}
		b.opts.Retry = func(once.Record) bool { return true }
		_, err = b.do(t.Context(), nothing)
		if n := len(keysUnder(t, b, outputs)); n != 2 || err != nil {
			t.Errorf("%d outputs after a success in place of a failure, want 2; %v", n, err)
		}
	})
}

func TestAFullStoreRecordsAFailureWithoutItsOutput(t *testing.T) {
	overSmall(t, func(t *testing.T, _ small, hosts []*host) {
		a := hosts[0]
		var warned error
		a.opts.Warn = func(err error) { warned = err }
		r, _ := a.do(t.Context(), func(ctx context.Context, run once.Run) error {
			pass(time.Second) // the schedule is recorded
			fill(ctx, t, a)
			return exits(3, strings.Repeat("x", 2000))(ctx, run)
		})
		if r.ExitCode != 3 || !errors.Is(warned, store.ErrTooLarge) {
			t.Errorf("%+v; warning %v", r, warned)
		}
		expectRecord(t, a, once.Failed, "a")
	})
}

func TestARunThatReachesItsTimeLimitHasFailed(t *testing.T) {
	t.Parallel()
	for _, result := range []error{nil, once.ErrLost, &once.ExitError{Code: 143}} {
		t.Run(fmt.Sprint(result), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				a.opts.Timeout = time.Minute
				_, err := a.do(t.Context(), func(ctx context.Context, _ once.Run) error {
					if <-ctx.Done(); !errors.Is(context.Cause(ctx), once.ErrTimeout) {
						t.Error(context.Cause(ctx))
					}
					return result
				})
				r, _ := b.do(t.Context(), nothing)
				_, exited := errors.AsType[*once.ExitError](result)
				if !errors.Is(err, once.ErrTimeout) || r.State != once.Failed || !r.TimedOut || r.Ended.Sub(r.Began) != time.Minute || exited != (r.ExitCode == 143) {
					t.Errorf("%+v, %v", r, err)
				}
			})
		})
	}
}

func TestAHostWithAnotherScheduleWarnsAndRuns(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var warnings []error
		b.opts.Warn = func(err error) { warnings = append(warnings, err) }
		_, err := a.do(t.Context(), nothing)
		noError(t, err)
		b.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpAll, Name: "requests"})
		_, err = b.do(t.Context(), nothing)
		if n := b.Hits("requests"); n != 1 || err != nil || warnings != nil {
			t.Errorf("a host that agrees: %d requests, %v, warnings %v", n, err, warnings)
		}
		pass(time.Minute)
		r, err := once.Do(t.Context(), b, "nightly", once.Every(time.Minute), nothing, b.opts)
		if r.Member != "b" || err != nil || len(warnings) != 1 {
			t.Errorf("%+v, %v, warnings %v", r, err, warnings)
		}
	})
}

func TestDrains(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"host-a", "a"} { // the host, and its member
		drained := func(t *testing.T, f func(t *testing.T, a, b *host, j *journal)) {
			t.Helper()
			bubble(t, func(t *testing.T, a, b, _ *host) {
				a.opts.Host = "host-a"
				noError(t, tenure.Drain(t.Context(), b, name, tenure.Reason{Why: "new disk"}))
				f(t, a, b, &journal{})
			})
		}
		t.Run(name+" leaves the job to others", func(t *testing.T) {
			drained(t, func(t *testing.T, a, b *host, j *journal) {
				time.AfterFunc(time.Minute, func() { _, _ = b.do(t.Context(), j.work("b", 0, nil)) })
				if r, err := a.do(t.Context(), j.work("a", 0, nil)); err != nil || r.Member != "b" {
					t.Errorf("%+v, %v", r, err)
				}
				pass(time.Second)
				j.expect(t, "b")
			})
		})
		t.Run(name+" takes the job after the drain", func(t *testing.T) {
			drained(t, func(t *testing.T, a, b *host, j *journal) {
				time.AfterFunc(time.Minute, func() { _ = tenure.Undrain(t.Context(), b, name) })
				if r, err := a.do(t.Context(), j.work("a", 0, nil)); err != nil || r.Began.Minute() != 1 {
					t.Errorf("%+v, %v", r, err)
				}
			})
		})
		t.Run(name+" is named when the job is missed", func(t *testing.T) {
			drained(t, func(t *testing.T, a, b *host, j *journal) {
				for range 2 { // without a run, and with a lost one
					if _, err := a.do(t.Context(), nothing); !errors.Is(err, once.ErrMissed) || !strings.HasSuffix(err.Error(), "; "+name+" is drained: new disk") {
						t.Error(err)
					} else if strings.Contains(err.Error(), "has not ended") {
						t.Errorf("the error blames a run that is over: %v", err)
					}
					_, _ = b.do(t.Context(), j.work("b", 0, once.ErrLost))
				}
			})
		})
	}
}

func TestADrainOfTheHostLetsItsRunFinish(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		a.opts.Host = "host-a"
		time.AfterFunc(time.Second, func() { _ = tenure.Drain(t.Context(), b, "host-a", tenure.Reason{}) })
		if r, err := a.do(t.Context(), j.work("a", time.Minute, nil)); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

func TestNoRunBeginsAfterADrain(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		a.opts.Host = "host-a"
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: 100 * time.Millisecond, Count: 1, Match: writes(once.Running), OnHit: func(faultstore.Call) {
			_ = tenure.Drain(t.Context(), b, "host-a", tenure.Reason{})
		}})
		if _, err := a.do(t.Context(), j.work("a", 0, nil)); !errors.Is(err, once.ErrMissed) {
			t.Error(err)
		}
		j.expect(t, "")
	})
}

// All hosts start together, so two of them campaign and lose.
func TestAHostThatWaitsOnlyReads(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, c *host) {
		var j journal
		var live sync.WaitGroup
		hosts := []*host{a, b, c}
		for _, h := range hosts {
			h.opts.Member.TTL, h.opts.Member.History = 9*time.Second, true
			h.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpGrant, Delay: time.Millisecond})
			live.Go(func() { _, _ = h.do(t.Context(), j.work(h.opts.Member.ID, 10*time.Minute, &once.ExitError{Code: 37})) })
		}
		pass(time.Second)
		if members, line := keysUnder(t, a, "members/"), keysUnder(t, a, "candidates/"); len(members) != 1 || len(line) != 1 {
			t.Errorf("members %q, candidates %q; want only those of the host that runs the job", members, line)
		}
		pass(time.Minute)
		for _, h := range hosts {
			h.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpAll, Name: "all"})
			h.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Name: "lists"})
		}
		pass(time.Minute)
		j.mu.Lock()
		runner := j.runs[0]
		j.mu.Unlock()
		for _, h := range hosts {
			if all, lists := h.Hits("all"), h.Hits("lists"); h.opts.Member.ID != runner && (all != 30 || lists != 30) {
				t.Errorf("%d requests in 30 heartbeats, of which %d are lists", all, lists)
			}
		}
		live.Wait()
		terms, err := tenure.NewView(a, "nightly").History(t.Context())
		if err != nil || len(terms) != 1 || terms[0].Member != runner || terms[0].Cause != "failed: exit code 37" {
			t.Errorf("history %+v, %v", terms, err)
		}
	})
}

func TestATermThatOnlyReadsIsNotInTheHistory(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		b.opts.Member.History, b.opts.Retry = true, func(once.Record) bool { return false }
		_, _ = a.do(t.Context(), j.work("a", 0, once.ErrLost))
		if _, err := b.do(t.Context(), nothing); !errors.Is(err, once.ErrLost) {
			t.Error(err)
		}
		if terms, err := tenure.NewView(a, "nightly").History(t.Context()); err != nil || len(terms) != 0 {
			t.Errorf("history %+v, %v", terms, err)
		}
	})
}

func TestAShortJobKeepsOthersWaitingBriefly(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		b.opts.Member.TTL = time.Minute
		go func() { _, _ = a.do(t.Context(), j.work("a", 100*time.Millisecond, nil)) }()
		pass(time.Millisecond)
		began := time.Now()
		if _, err := b.do(t.Context(), nothing); err != nil || time.Since(began) > 200*time.Millisecond {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

// Over registers a lease ends only if somebody observes it.
func TestAHostThatOnlyReadsTakesOverFromADeadOne(t *testing.T) {
	overSmall(t, func(t *testing.T, _ small, hosts []*host) {
		var j journal
		a, b := hosts[0], hosts[1]
		b.opts.Retry = repeatLost
		ctx, kill := context.WithCancel(t.Context())
		var live sync.WaitGroup
		live.Go(func() { _, _ = a.do(ctx, j.work("a", time.Hour, nil)) })
		time.AfterFunc(time.Minute, func() { _ = a.Close() })
		died := time.Now().Add(time.Minute)
		pass(time.Second)
		if r, err := b.do(t.Context(), nothing); err != nil || r.Member != "b" || r.Began.Sub(died) > 2*a.opts.Member.TTL {
			t.Errorf("%+v, %v", r, err)
		}
		kill()
		live.Wait()
	})
}
