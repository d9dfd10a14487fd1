package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// In the tests of this file, somebody acts between a host's read and its commit.

// overtaken is a connection that holds one commit back while act runs.
type overtaken struct {
	*faultstore.Store
	match func(faultstore.Call) bool
	act   func()
	met   atomic.Bool
}

func (s *overtaken) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if s.match(faultstore.Call{Tx: tx}) && !s.met.Swap(true) {
		s.act()
		ctx = context.WithoutCancel(ctx) // the request is under way
	}
	return s.Store.Commit(ctx, tx)
}

// before calls act just before the first matching commit reaches the store. Call it while nothing uses the host.
func (h *host) before(t *testing.T, match func(faultstore.Call) bool, act func()) {
	s := &overtaken{Store: h.Store, match: match, act: act}
	h.Store = faultstore.New(s)
	t.Cleanup(func() {
		if !s.met.Load() {
			t.Error("the race has not happened")
		}
	})
}

// changes matches the commits that write or delete a key with the prefix.
func changes(prefix string) func(faultstore.Call) bool {
	return func(c faultstore.Call) bool {
		return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return strings.HasPrefix(op.Key, prefix) })
	}
}

// call starts Do on another goroutine. The result waits for its end.
func (h *host) call(ctx context.Context, work func(context.Context, once.Run) error) (wait func() error) {
	ended := make(chan error, 1)
	go func() {
		_, err := h.do(ctx, work)
		ended <- err
	}()
	return func() error { return <-ended }
}

// makeUp runs the job for a past time, with success and without a hook.
func (h *host) makeUp(t *testing.T, at time.Time) {
	t.Helper()
	if _, err := once.Again(t.Context(), h, "nightly", at, nothing, once.Options{Member: h.opts.Member}); err != nil {
		t.Error(err)
	}
}

// moveAway moves the job to a new store.
func moveAway(t *testing.T, from store.Store) store.Store {
	t.Helper()
	to := regstore.New(regstore.NewMemory(), regstore.Options{Name: "new"})
	t.Cleanup(func() { noError(t, to.Close()) })
	if err := move.Election(t.Context(), from, to, "nightly", move.Options{Now: true}); err != nil {
		t.Error(err)
	}
	return to
}

// The new store has its copy of the record, and would repeat a run that the old store has confirmed.
func TestAResultThatAMoveOvertakesIsNotConfirmed(t *testing.T) {
	t.Parallel()
	for _, attempt := range []string{"first", "later", "in a pause", "in the hand-over"} {
		t.Run(attempt, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				view := tenure.NewView(b, "nightly")
				a.before(t, writes(once.Done), func() {
					defer a.Inject(faultstore.Fault{Kind: faultstore.Fail})()
					pass(5 * time.Second) // the lease ends
					if attempt == "in a pause" {
						noError(t, view.Unpause(t.Context()))
					}
					if attempt != "in the hand-over" {
						moveAway(t, b)
					}
				})
				if attempt != "first" {
					time.AfterFunc(2*time.Second, a.Inject(faultstore.Fault{Kind: faultstore.Fail, Match: writes(once.Done)}))
				}
				ctx, cancel := context.WithDeadline(t.Context(), minute(1))
				defer cancel()
				wait := a.call(ctx, nothing)
				pass(time.Second)
				switch attempt {
				case "in a pause":
					noError(t, view.Pause(t.Context(), tenure.Reason{}))
				case "in the hand-over":
					moveAway(t, b)
				}
				if wait() == nil {
					t.Error("the call reports a success that the new store lacks")
				}
				if late := time.Since(minute(1)); late > time.Second {
					t.Errorf("a result that the store cannot take has delayed the shutdown by %v", late)
				}
				expectRecord(t, b, once.Lost, "a")
			})
		})
	}
}

func TestALateFailureReplacesNoLaterTry(t *testing.T) {
	t.Parallel()
	for state, result := range map[once.State]error{once.Done: nil, once.Lost: once.ErrLost} {
		t.Run(string(state), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var j journal
				a.opts.Retry = func(once.Record) bool { return false }
				a.before(t, writes(once.Failed), func() { _, _ = b.do(t.Context(), j.work("b", 0, result)) })
				heal, ended := finishesCutOff(t, a, &once.ExitError{Code: 3})
				heal()
				if err := <-ended; !errors.Is(err, result) {
					t.Errorf("the call returns %v, want %v", err, result)
				}
				expectRecord(t, b, state, "b")
			})
		})
	}
}

func TestASuccessInTheLastMomentPreventsTheRepeat(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		heal, ended := finishesCutOff(t, a, nil)
		b.before(t, writes(once.Running), func() {
			heal()
			pass(time.Second)
		})
		_, err := b.do(t.Context(), j.work("b", 0, nil))
		noError(t, errors.Join(err, <-ended))
		j.expect(t, "")
		expectRecord(t, b, once.Done, "a")
	})
}

func TestAHostThatHasLostTheSeatUnawaresDoesNotFloodTheStore(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		var lease atomic.Int64
		a.opts.Member.Trace = &tenure.Trace{SessionStarted: func(i tenure.SessionInfo) { lease.Store(int64(i.Lease)) }}
		a.before(t, writes(once.Running), func() {
			time.AfterFunc(time.Second, a.Inject(faultstore.Fault{Kind: faultstore.Stall}))
			noError(t, b.Revoke(t.Context(), store.LeaseID(lease.Load())))
			go func() { _, _ = once.Now(t.Context(), b, "nightly", j.work("b", 5*time.Second, nil), b.opts) }()
			pass(time.Millisecond)
		})
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Millisecond, Match: writes(once.Running), Name: "sent"})
		_, err := a.do(t.Context(), j.work("a", time.Second, nil))
		noError(t, err)
		j.expect(t, "b a")
		if n := a.Hits("sent"); n != 2 {
			t.Errorf("the host has tried to begin %d times; want once in each of its two terms", n)
		}
	})
}

func TestTheFailureOfAHookChangesNoLaterRun(t *testing.T) {
	t.Parallel()
	for _, afterRead := range []bool{false, true} {
		t.Run(fmt.Sprint("after the read: ", afterRead), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var hooked atomic.Bool
				b.opts.Member.ID = "a" // all runs of a scheduler have one member
				mend := func() { b.makeUp(t, minute(0)) }
				if afterRead {
					a.before(t, func(c faultstore.Call) bool { return hooked.Load() && writes(once.Failed)(c) }, mend)
				}
				a.opts.Warn = func(error) {} // of the panic
				a.opts.Finished = func(context.Context, once.Record) {
					hooked.Store(true)
					if !afterRead {
						mend()
					}
					panic("no mail server")
				}
				_, _ = a.do(t.Context(), exits(1, ""))
				if r := jobIn(t, b, "nightly").Runs[0]; r.State != once.Done || r.Note != "" {
					t.Errorf("the run is %s, with the note %q; want the later success, unchanged", r.State, r.Note)
				}
			})
		})
	}
}

func TestAWithdrawnRequestBeginsNoRun(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		ctx, withdraw := context.WithCancel(t.Context())
		defer withdraw()
		a.before(t, changes(keyspace.DataPrefix+keyspace.HandRunsOf("n")), func() {
			withdraw()
			pass(time.Second)
		})
		until(t, "30m")
		defer a.schedule(t, "a", once.Task{Name: "n", Schedule: once.Every(time.Hour), Work: j.work("a", 0, nil)})()
		pass(time.Second)
		if r, err := once.Request(ctx, b, "n", false); !errors.Is(err, context.Canceled) || r.State != "" {
			t.Errorf("%+v, %v", r, err)
		}
		pass(time.Minute)
		j.expect(t, "")
	})
}

func TestDeleteSparesARunThatHasJustBegun(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		a.opts.Retries, a.opts.RetryDelay = 1, 10*time.Second
		wait := a.call(t.Context(), j.work("a", 5*time.Second, errors.New("broken")))
		until(t, "14s")
		b.before(t, changes(keyspace.HistoryKey("nightly")), func() { pass(3 * time.Second) })
		if err := once.Delete(t.Context(), b, "nightly"); !errors.Is(err, once.ErrRunning) {
			t.Errorf("Delete returns %v during the retry", err)
		}
		expectRecord(t, b, once.Running, "a")
		_ = wait()
	})
}

func TestAHostThatOffersToTakeOverLeavesNothingOfADeletedJob(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		a.opts.Host, b.opts.Host = "a", "b"
		_, _ = a.do(t.Context(), exits(1, ""))
		b.before(t, changes(keyspace.DataPrefix+keyspace.JobStandbyKey("nightly")), func() { noError(t, once.Delete(t.Context(), a, "nightly")) })
		_, err := b.do(t.Context(), nothing)
		if left := keysUnder(t, a, keyspace.DataPrefix); err != nil || len(left) > 0 {
			t.Errorf("left: %q, %v", left, err)
		}
	})
}

func TestARaceCausesNoSecondOrFalseReportOfAMissedTime(t *testing.T) {
	t.Parallel()
	spec := changes(keyspace.DataPrefix + keyspace.JobSpecKey("nightly"))
	for name, c := range map[string]struct {
		race func(t *testing.T, a, b *host, claim func(store.Store))
		want string
	}{
		"a move overtakes the claim": {want: "01:00 02:00", race: func(t *testing.T, a, b *host, claim func(store.Store)) {
			a.before(t, spec, func() { claim(moveAway(t, b)) })
		}},
		"a run overtakes the claim": {want: "01:00", race: func(t *testing.T, a, b *host, _ func(store.Store)) {
			a.before(t, spec, func() { b.makeUp(t, minute(120)) })
		}},
		"a claim overtakes a new schedule": {want: "01:00 02:00", race: func(t *testing.T, a, b *host, claim func(store.Store)) {
			a.before(t, spec, func() { claim(b) })
			_, err := once.Do(t.Context(), a, "nightly", once.Every(30*time.Minute), nothing, a.opts)
			noError(t, err)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var reports journal
				claim := func(st store.Store) {
					m, err := once.ClaimMissed(t.Context(), st, "nightly")
					noError(t, err)
					for _, at := range m.Times {
						reports.add(at.Format("15:04"))
					}
				}
				_, err := a.do(t.Context(), nothing)
				noError(t, err)
				until(t, "3h1m")
				c.race(t, a, b, claim)
				claim(a)
				reports.expect(t, c.want)
			})
		})
	}
}

func TestAReplicaThatIsOvertakenGivesALineNoSecondJob(t *testing.T) {
	t.Parallel()
	for commit, others := range map[string]int{"first": 0, "second": 30} {
		t.Run("before its "+commit+" commit", func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, c *host) {
				var j journal
				line := func(name string) once.Task {
					return once.Task{Name: name, Schedule: once.Every(time.Minute), Source: once.Source{ID: "x", Digest: "1"}, Work: j.work("php", 0, nil)}
				}
				tasks := []once.Task{line("php-a")}
				for _, name := range jobNames(others) {
					tasks = append(tasks, once.Task{Name: name, Schedule: once.Every(time.Hour), Source: once.Source{ID: name}, Work: nothing})
				}
				until(t, "30m50s")
				defer c.schedule(t, "c")() // the store is not new
				pass(time.Second)
				a.before(t, changes(keyspace.DataPrefix+keyspace.JobSourceKey("php-a")), func() { pass(2 * time.Second) })
				defer a.schedule(t, "a", tasks...)()
				pass(time.Second)
				defer b.schedule(t, "b", line("php-b"))()
				until(t, "31m10s")
				j.expect(t, "php")
			})
		})
	}
}

func TestAnEmptiedStoreGetsTheNewestRunAndThePause(t *testing.T) {
	overSmall(t, func(t *testing.T, server small, hosts []*host) {
		a, b := hosts[0], hosts[1]
		until(t, "1h30m")
		_, _ = b.do(t.Context(), exits(1, ""))
		b.makeUp(t, minute(0)) // the newest run does not have the last key
		view := tenure.NewView(b, "nightly")
		noError(t, view.Pause(t.Context(), tenure.Reason{By: "ann"}))
		defer a.schedule(t, "a", once.Task{Name: "nightly", Schedule: once.Every(time.Hour), Work: nothing})()
		pass(10 * time.Second)
		server.forget(t)
		pass(2 * time.Minute)
		if r, err := once.Records(t.Context(), a, "nightly"); err != nil || len(r) != 2 || r[0].State != once.Done || r[1].State != once.Failed {
			t.Errorf("want the newest run, and that of the latest time: %+v, %v", r, err)
		}
		if s, err := tenure.NewView(a, "nightly").Status(t.Context()); err != nil || s.Paused == nil || s.Paused.By != "ann" {
			t.Errorf("the pause is %+v, want that of ann; %v", s.Paused, err)
		}
	})
}

func TestALateDeleteLiftsNoNewerPause(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		_, err := a.do(t.Context(), nothing)
		noError(t, err)
		view := tenure.NewView(a, "nightly")
		noError(t, view.Pause(t.Context(), tenure.Reason{Why: "old"}))
		b.Inject(faultstore.Fault{Kind: faultstore.Late, Ops: faultstore.OpCommit, Delay: time.Minute})
		if err := once.Delete(t.Context(), b, "nightly"); err == nil {
			t.Fatal("Delete has succeeded without an answer")
		}
		noError(t, view.Pause(t.Context(), tenure.Reason{Why: "new"}))
		pass(2 * time.Minute)
		if len(keysUnder(t, a, keyspace.PauseKey("nightly"))) == 0 {
			t.Error("the newer pause is gone")
		}
	})
}
