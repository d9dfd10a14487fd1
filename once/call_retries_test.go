package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

// hook is an Options.Finished that writes to a journal.
func (j *journal) hook(_ context.Context, r once.Record) {
	j.add(strings.TrimSpace(fmt.Sprintf("%s:%s:%d %s", r.Job, r.State, r.Tries, r.Output)))
}

func (j *journal) add(text string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.runs = append(j.runs, text)
}

func readJob(t *testing.T, f *fleet, job string) once.Job {
	t.Helper()
	j, err := once.ReadJob(t.Context(), f.st, job)
	noError(t, err)
	return j
}

func TestOneHostRetriesUpToItsLimitOrTheNextTime(t *testing.T) {
	t.Parallel()
	for delay, want := range map[time.Duration]string{
		time.Minute:      "1@0 2@1 3@2 nightly:failed:3 full",
		40 * time.Minute: "1@0 2@40 nightly:failed:2 full",
	} {
		t.Run(delay.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var j journal
				a.opts.Retries, a.opts.RetryDelay, a.opts.Finished = 2, delay, j.hook
				time.AfterFunc(30*time.Second, func() {
					if job, err := once.ReadJob(t.Context(), b, "nightly"); err != nil || job.Failed() || job.RetryAt.Sub(job.Last.Ended) != delay {
						t.Errorf("before the retry: %+v, %v", job, err)
					}
				})
				r, err := a.do(t.Context(), func(ctx context.Context, run once.Run) error {
					j.add(fmt.Sprint(run.Try, "@", time.Now().Minute()))
					run.Note("noted")
					return exits(3, "full")(ctx, run)
				})
				job, _ := once.ReadJob(t.Context(), b, "nightly")
				if err == nil || r.Note != "noted" || !job.Failed() {
					t.Errorf("%+v, %v; job %+v", r, err, job)
				}
				j.expect(t, want)
			})
		})
	}
}

func TestOnlyLossesWithoutAnOrderlyStopCount(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		for range 5 {
			ctx, stop := context.WithTimeout(t.Context(), time.Second)
			_, _ = a.do(ctx, j.work("stopped", time.Minute, nil))
			stop()
		}
		for range 3 {
			_, _ = a.do(t.Context(), j.work("killed", 0, once.ErrLost))
		}
		b.opts.Finished = j.hook
		if _, err := b.do(t.Context(), j.work("b", 0, nil)); !errors.Is(err, once.ErrLost) {
			t.Error(err)
		}
		_, err := b.do(t.Context(), j.work("b", 0, nil))
		noError(t, err)
		j.expect(t, "stopped stopped stopped stopped stopped killed killed killed nightly:lost:3")
	})
}

func TestTheHookWaitsForHostsThatMayStillStartTheJob(t *testing.T) {
	t.Parallel()
	unable := fmt.Errorf("%w: no such program", once.ErrUnable)
	for want, second := range map[string]error{"a b nightly:done:1": nil, "a b nightly:failed:1": unable} {
		t.Run(want, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, b, _ *host) {
				var j journal
				var live sync.WaitGroup
				a.opts.Finished, b.opts.Finished = j.hook, j.hook
				live.Go(func() {
					if _, err := a.do(t.Context(), j.work("a", time.Second, unable)); !errors.Is(err, unable) {
						t.Error(err)
					}
				})
				pass(time.Millisecond)
				if r, err := b.do(t.Context(), j.work("b", 0, second)); !errors.Is(err, second) || second != nil && r.Error != unable.Error() {
					t.Errorf("%+v, %v", r, err)
				}
				live.Wait()
				j.expect(t, want)
			})
		})
	}
}

func TestALostReplyNeitherRepeatsNorLosesTheHook(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		var j journal
		a.opts.Finished = j.hook
		a.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Match: writes(once.Done), Count: 1, OnHit: func(faultstore.Call) {
			time.AfterFunc(time.Millisecond, func() { time.AfterFunc(time.Minute, a.Inject(faultstore.Fault{Kind: faultstore.Partition})) })
		}})
		_, err := a.do(t.Context(), nothing)
		noError(t, err)
		j.expect(t, "nightly:done:1")
	})
}

func TestARunThatARestartCutsOffIsRepeated(t *testing.T) {
	t.Parallel()
	for _, stop := range []string{"1h20m", "2h20m"} { // also after the next time
		t.Run(stop, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				f.retry = repeatLost
				f.takes = 3 * time.Hour
				a := f.start("a", false, "job")
				until(t, stop)
				a.stop()
				f.live.Wait()
				f.start("b", false, "job")
				pass(time.Minute)
				f.expect("job@1 job@1")
			})
		})
	}
}

// The job may restart its own scheduler.
func TestARunThatEveryRestartCutsOffIsGivenUp(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.retry = repeatLost
		f.takes = 3 * time.Hour
		a := f.start("a", false, "job")
		until(t, "1h1m")
		for range 16 {
			a.stop()
			f.live.Wait()
			a = f.start("a", false, "job")
			pass(time.Minute)
		}
		f.expect("job@1" + strings.Repeat(" job@1", 12))
	})
}

func TestSetReachesACallThatWaits(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		var j journal
		a, hourly := f.start("a", false), once.Every(time.Hour)
		noError(t, a.Set([]once.Task{
			{Name: "paused", Schedule: hourly, Work: j.work("wrong", 0, nil)},
			{Name: "moved", Schedule: hourly, Work: j.work("wrong", 0, nil)},
			{Name: "retried", Schedule: hourly, Work: exits(1, ""), Retries: 1, RetryDelay: 50 * time.Minute},
		}))
		for _, job := range []string{"paused", "moved"} {
			noError(t, tenure.NewView(f.st, job).Pause(t.Context(), tenure.Reason{}))
		}
		until(t, "1h5m")
		noError(t, a.Set([]once.Task{
			{Name: "paused", Schedule: hourly, Work: j.work("paused", 0, nil)},
			{Name: "moved", Schedule: once.Every(24 * time.Hour), Work: j.work("moved", 0, nil)},
			{Name: "retried", Schedule: hourly, Work: j.work("retried", 0, nil), Retries: 1, RetryDelay: 10 * time.Minute},
		}))
		for _, job := range []string{"paused", "moved"} {
			noError(t, tenure.NewView(f.st, job).Unpause(t.Context()))
		}
		until(t, "1h11m")
		j.expect(t, "paused retried")
	})
}

func TestANewReplicaTakesOverARetry(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		var j journal
		task := once.Task{Name: "job", Schedule: once.Every(time.Hour), Work: exits(1, ""), Retries: 1, RetryDelay: 10 * time.Minute, Finished: j.hook}
		a := f.start("a", false)
		noError(t, a.Set([]once.Task{task}))
		until(t, "1h5m")
		a.stop()
		task.Work = nothing
		noError(t, f.start("b", false).Set([]once.Task{task}))
		until(t, "1h9m")
		j.expect(t, "")
		until(t, "1h11m")
		j.expect(t, "job:done:2")
	})
}

func TestATaskHasItsOwnGrace(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 5 * time.Minute
		a := f.start("a", false)
		tasks := a.tasks(false, "patient", "usual")
		tasks[0].Grace = 10 * time.Minute
		noError(t, a.Set(tasks))
		until(t, "1h0m5s")
		a.stop()
		f.live.Wait()
		f.expectEnded("a done, a lost")
	})
}

func TestAStepOfTheClockSkipsNoFixedTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false)
		tasks := a.tasks(false, "fixed", "steady", "far")
		for i, text := range []string{"0 1 * * *", "0 * * * *", "0 4 * * *"} {
			var err error
			tasks[i].Schedule, err = once.Parse(text, time.UTC)
			noError(t, err)
		}
		noError(t, a.Set(tasks))
		for _, step := range []struct {
			by   time.Duration
			runs string
		}{{0, ""}, {time.Hour, "fixed@1"}, {-35 * time.Minute, ""}, {3*time.Hour + 30*time.Minute, ""}} {
			a.off.Add(int64(step.by))
			pass(2 * time.Minute)
			f.expect(step.runs)
			if step.by > 0 { // the steady job would be due again after the step back
				noError(t, a.Set(slices.Delete(slices.Clone(tasks), 1, 2)))
			}
		}
	})
}

func TestATaskNeedsNoPastOrNextTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a, only := f.start("a", false), time.Now().Add(90*time.Minute)
		tasks := a.tasks(true, "never", "one")
		tasks[0].Schedule = scheduleFunc(func(time.Time) time.Time { return time.Time{} })
		tasks[1].Schedule = scheduleFunc(func(t time.Time) time.Time {
			if t.Before(only) {
				return only
			}
			return time.Time{}
		})
		noError(t, a.Set(tasks))
		for _, step := range [][2]string{{"1h59m", ""}, {"4h", "one@2"}} {
			until(t, step[0])
			f.expect(step[1])
			for _, job := range []string{"never", "one"} {
				if j := readJob(t, f, job); j.Late || len(j.Missed) > 0 {
					t.Errorf("%+v", j)
				}
			}
		}
	})
}

func TestAHostReportsNothingIfAnotherHasMendedItsFailure(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var hooks journal
		a.opts.Retries, a.opts.RetryDelay, a.opts.Finished = 1, time.Minute, hooks.hook
		wait := a.call(t.Context(), exits(1, ""))
		pass(time.Second)
		b.makeUp(t, minute(0))
		if err := wait(); err != nil {
			t.Errorf("the job is done, but the call returns %v", err)
		}
		hooks.expect(t, "")
	})
}

func TestTheRetryDelayAlsoFollowsATryThatTheHostHasNotSeenRunning(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var minutes journal
		fail := func(context.Context, once.Run) error {
			minutes.add(time.Now().UTC().Format("15:04"))
			return &once.ExitError{Code: 1}
		}
		a.opts = once.Options{Retries: 2, RetryDelay: time.Minute}
		b.opts = a.opts
		wait := a.call(t.Context(), fail)
		pass(50 * time.Second)
		time.AfterFunc(20*time.Second, a.Inject(faultstore.Fault{Kind: faultstore.Fail}))
		_, _ = b.do(t.Context(), fail)
		_ = wait()
		minutes.expect(t, "00:00 00:01 00:02")
	})
}
