package once_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// finishesCutOff starts a call whose run ends with result while its host cannot reach the store. It returns when the lease is gone.
func finishesCutOff(t *testing.T, h *host, result error) (heal func(), ended <-chan error) {
	t.Helper()
	healed, errs := make(chan func(), 1), make(chan error, 1)
	go func() {
		_, err := h.do(t.Context(), func(context.Context, once.Run) error {
			healed <- h.Inject(faultstore.Fault{Kind: faultstore.Fail})
			return result
		})
		errs <- err
	}()
	heal = <-healed
	pass(2 * time.Minute)
	return heal, errs
}

func TestAResultIsRecordedWhileAnotherRunHasTheSeat(t *testing.T) {
	failure := &once.ExitError{Code: 3, Output: "no such table"}
	for state, result := range map[once.State]error{once.Done: nil, once.Failed: failure} {
		t.Run(string(state), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				heal, ended := finishesCutOff(t, a, result)
				_, err := once.Now(t.Context(), b, "nightly", func(context.Context, once.Run) error {
					heal()
					if err := <-ended; !errors.Is(err, result) {
						t.Errorf("the call returns %v, want %v", err, result)
					}
					return nil
				}, b.opts)
				noError(t, err)
				expectRecord(t, b, state, "a")
				j, err := once.ReadJob(t.Context(), b, "nightly")
				if err != nil || result != nil && j.Runs[0].Output != failure.Output {
					t.Errorf("%+v, %v", j.Runs, err)
				}
			})
		})
	}
}

// The new store has its copy of the record, and would not get the result.
func TestAResultIsNotRecordedInAStoreThatTheJobHasLeft(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		heal, ended := finishesCutOff(t, a, nil)
		mark := keyspace.NewControl(keyspace.Order{})
		mark.Move = "out"
		_, err := b.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.PauseKey("nightly"), keyspace.Encode(mark), store.NoLease)}})
		noError(t, err)
		heal()
		pass(time.Minute)
		expectRecord(t, b, once.Lost, "a")
		noError(t, tenure.NewView(b, "nightly").Unpause(t.Context())) // a move back
		noError(t, <-ended)
		expectRecord(t, b, once.Done, "a")
	})
}

// A failover could lose a result that is visible, but not acknowledged.
func TestALateResultCountsOnlyWhenItIsAcknowledged(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		early := &host{Store: faultstore.New(visibleEarly{a.Store}), opts: a.opts}
		defer early.Close()
		heal, ended := finishesCutOff(t, early, nil)
		early.Inject(faultstore.Fault{Kind: faultstore.Delay, Match: writes(once.Done), Name: "sent"})
		early.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Count: 1, Match: writes(once.Done)})
		heal()
		noError(t, <-ended)
		if n := early.Hits("sent"); n != 2 {
			t.Errorf("the result was sent %d times; want one without a reply, and one acknowledged", n)
		}
	})
}

func TestACallThatIsRefusedForGoodSaysThatItsResultIsNotRecorded(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		a.opts.Member.RefusalLimit = time.Minute
		a.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: store.ErrDenied, Match: writes(once.Done)})
		began := time.Now()
		_, err := a.do(t.Context(), nothing)
		if !errors.Is(err, tenure.ErrRefused) || !strings.Contains(err.Error(), "is not recorded") || time.Since(began) < time.Minute {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

func TestOnlyANewProcessWaitsBeforeItRepeatsALostRun(t *testing.T) {
	for name, c := range map[string]struct {
		isNew       bool
		least, most time.Duration
	}{
		"connected": {false, 0, time.Second},
		"new":       {true, 12 * time.Second, 13 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				f.retry = repeatLost
				f.takes = 10 * time.Minute
				a := f.start("a", false, "job")
				pass(31 * time.Minute)
				if !c.isNew {
					f.start("b", false, "job")
				}
				pass(time.Minute)
				a.kill()
				if c.isNew {
					f.start("b", false, "job")
				}
				pass(time.Minute)
				f.mu.Lock()
				defer f.mu.Unlock()
				if len(f.runs) != 2 || f.runs[1].delay < 2*time.Minute+c.least || f.runs[1].delay > 2*time.Minute+c.most {
					t.Errorf("runs %+v; want a second one %v to %v after the death at 2m", f.runs, c.least, c.most)
				}
			})
		})
	}
}

// The result of the first run is the newest write. The second run is the last one, and its host has died.
func TestANewSchedulerFindsALostRunBehindALateResult(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 10 * time.Minute
		a := f.start("a", false, "job")
		pass(40*time.Minute - time.Second)
		heal := a.st.Inject(faultstore.Fault{Kind: faultstore.Fail})
		pass(50*time.Minute + 30*time.Second)
		late := &host{Store: faultstore.New(f.st.Open())}
		defer late.Close()
		_, _ = once.Do(t.Context(), late, "job", once.Every(time.Hour), func(context.Context, once.Run) error { return once.ErrLost }, late.opts)
		noError(t, tenure.Drain(t.Context(), late, "a", tenure.Reason{}))
		heal()
		pass(time.Minute)
		a.stop()
		pass(65 * time.Minute)
		f.start("b", false, "job")
		pass(time.Minute)
		f.mu.Lock()
		defer f.mu.Unlock()
		if len(f.runs) != 2 || f.runs[1].at.UTC().Hour() != 2 {
			t.Errorf("runs %+v; want a repeat of the run for 02:00", f.runs)
		}
	})
}

func TestALateResultReplacesALoss(t *testing.T) {
	t.Parallel()
	for state, result := range map[once.State]error{once.Done: nil, once.Failed: &once.ExitError{Code: 3}} {
		t.Run(string(state), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, c *host) {
				var j journal
				hooks := make(chan once.State, 9)
				for _, h := range []*host{a, b, c} {
					h.opts.Retries, h.opts.Retry = 2, func(r once.Record) bool { return r.State == once.Failed }
					h.opts.Finished = func(_ context.Context, r once.Record) { hooks <- r.State }
				}
				heal, ended := finishesCutOff(t, a, result)
				if _, err := b.do(t.Context(), j.work("b", 0, nil)); !errors.Is(err, once.ErrLost) {
					t.Errorf("the other host: %v", err)
				}
				heal()
				if err := <-ended; !errors.Is(err, result) {
					t.Errorf("the call returns %v, want %v", err, result)
				}
				r, _ := c.do(t.Context(), j.work("c", 0, nil))
				if earlier := r.Earlier(); r.State != state || len(earlier) != 1 || earlier[0].State != once.Lost {
					t.Errorf("record %+v, want one that is %s after a loss", r, state)
				}
				j.expect(t, "")
				if len(hooks) != 1 || <-hooks != once.Lost {
					t.Error("want only the hook for the loss")
				}
			})
		})
	}
}

func TestALateSuccessCancelsTheRetryOfALoss(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		hooks := make(chan once.State, 9)
		for _, h := range []*host{a, b} {
			h.opts.Retries, h.opts.RetryDelay = 1, 5*time.Minute
			h.opts.Finished = func(_ context.Context, r once.Record) { hooks <- r.State }
		}
		heal, ended := finishesCutOff(t, a, nil)
		time.AfterFunc(time.Minute, heal)
		_, err := b.do(t.Context(), j.work("b", 0, nil))
		noError(t, errors.Join(err, <-ended))
		j.expect(t, "")
		if len(hooks) != 1 || <-hooks != once.Done {
			t.Error("want only the hook for the success")
		}
	})
}

func TestAResultThatAnotherTryHasOvertakenIsLogged(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		warnings := make(chan error, 9)
		a.opts.Warn = func(err error) { warnings <- err }
		heal, ended := finishesCutOff(t, a, &once.ExitError{Code: 3})
		if len(warnings) != 1 || !strings.Contains((<-warnings).Error(), "exit code 3") {
			t.Error("want one warning with the result, while the host is cut off")
		}
		_, err := b.do(t.Context(), nothing)
		noError(t, err)
		heal()
		noError(t, <-ended) // the time is done
		expectRecord(t, b, once.Done, "b")
	})
}

func TestAPauseDoesNotHoldBackTheHookOfALateResult(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var hooks journal
		a.opts.Finished = hooks.hook
		b.opts.Retries, b.opts.RetryDelay = 1, time.Minute
		heal, ended := finishesCutOff(t, a, nil)
		wait := b.call(t.Context(), nothing)
		pass(10 * time.Second) // b records the loss
		view := tenure.NewView(b, "nightly")
		noError(t, view.Pause(t.Context(), tenure.Reason{}))
		heal()
		pass(10 * time.Second)
		hooks.expect(t, "nightly:done:1")
		noError(t, errors.Join(view.Unpause(t.Context()), wait(), <-ended))
	})
}

func TestAHostThatHasFailedWaitsForTheResultOfTheNextTry(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		a.opts, b.opts = once.Options{Host: "a", Retries: 2}, once.Options{Host: "b", Retries: 2}
		wait := a.call(t.Context(), j.work("a", 10*time.Second, errors.New("broken")))
		pass(time.Second)
		_, err := b.do(t.Context(), func(context.Context, once.Run) error { // it ends in an outage, and a is back first
			time.AfterFunc(60*time.Second, a.Inject(faultstore.Fault{Kind: faultstore.Fail}))
			time.AfterFunc(69*time.Second, b.Inject(faultstore.Fault{Kind: faultstore.Fail}))
			return nil
		})
		err = errors.Join(err, wait())
		j.expect(t, "a")
		noError(t, err)
	})
}
