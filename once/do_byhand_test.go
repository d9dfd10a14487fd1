package once_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestARunByHandNeverOverlapsAScheduledOne(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, c *host) {
		var j journal
		var live sync.WaitGroup
		var before, after once.Record
		live.Go(func() { before, _ = a.do(t.Context(), j.work("a", 30*time.Minute, nil)) })
		live.Go(func() {
			pass(time.Hour)
			after, _ = c.do(t.Context(), j.work("c", 0, nil))
		})
		pass(time.Second)
		r, err := once.Now(t.Context(), b, "nightly", j.work("b", time.Hour, nil), b.opts)
		live.Wait()
		if err != nil || !r.ByHand || r.State != once.Done || !r.At.Equal(r.Began) || r.Began.Before(before.Ended) || after.Began.Before(r.Ended) {
			t.Errorf("%+v, %v; between %+v and %+v", r, err, before, after)
		}
		j.expect(t, "a b c")
		if n := len(keysUnder(t, a, "data/once/")); n != 2 { // part of the stored format
			t.Errorf("%d records of scheduled times, want 2", n)
		}
	})
}

func TestEachRunByHandRunsAndTenAreKept(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		var j journal
		a.opts.Host = "host-a"
		noError(t, tenure.Drain(t.Context(), a, "host-a", tenure.Reason{}))
		for range 15 { // in the same instant
			_, err := once.Now(t.Context(), a, "nightly", j.work("a", 0, nil), a.opts)
			noError(t, err)
		}
		if n := len(keysUnder(t, a, "data/once-jobs/nightly/hand/")); n != 10 || len(j.runs) != 15 {
			t.Errorf("%d records of %d runs", n, len(j.runs))
		}
	})
}

func TestARunByHandIsNotRepeated(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		var j journal
		time.AfterFunc(time.Second, func() { time.AfterFunc(time.Minute, a.Inject(faultstore.Fault{Kind: faultstore.Partition})) })
		if r, err := once.Now(t.Context(), a, "nightly", j.work("a", time.Hour, nil), a.opts); !errors.Is(err, once.ErrLost) || r.State != once.Lost {
			t.Errorf("%+v, %v", r, err)
		}
		j.expect(t, "a")
	})
}

func TestAgain(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		b.opts.Retry = func(once.Record) bool { return true }
		first, _ := a.do(t.Context(), exits(1, "no space"))
		again := func(result error) {
			t.Helper()
			pass(time.Minute)
			r, err := once.Again(t.Context(), a, "nightly", first.At, func(ctx context.Context, run once.Run) error {
				if !run.At.Equal(first.At) {
					t.Errorf("the run is for %v", run.At)
				}
				return j.work("a", time.Second, result)(ctx, run)
			}, a.opts)
			job, unread := once.ReadJob(t.Context(), a, "nightly")
			if !errors.Is(err, result) || !r.ByHand || !r.At.Equal(first.At) || unread != nil || job.Failed() != (result != nil) {
				t.Errorf("%+v, %v; job %+v, %v", r, err, job, unread)
			}
			expectRecord(t, a, once.Done, "a")
			_, err = b.do(t.Context(), j.work("b", 0, nil))
			noError(t, err)
		}
		again(nil)                     // mends the failure
		again(errors.New("disk full")) // leaves "done" alone
		again(nil)
		j.expect(t, "a a a")
		for _, at := range []time.Time{{}, time.Now().Add(time.Second)} {
			if _, err := once.Again(t.Context(), a, "nightly", at, nothing, a.opts); !errors.Is(err, tenure.ErrInvalid) {
				t.Errorf("%v: %v", at, err)
			}
		}
	})
}

func TestABackfillKeepsTheRecordsOfNewerTimes(t *testing.T) {
	for _, c := range []struct {
		name            string
		age, recent     int // the hours with a regular run, and how many of them must keep their records
		failed, mended  bool
		newestTimeFirst bool
	}{
		{name: "new job", age: 1, recent: 1},
		{name: "old job", age: 60, recent: 39},
		{name: "backwards", age: 60, recent: 39, newestTimeFirst: true},
		{name: "failed", age: 1, recent: 1, failed: true},
		{name: "mended by hand", age: 2, recent: 2, failed: true, mended: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, late, _ *host) {
				work := nothing
				if c.failed {
					work = exits(1, "no space")
				}
				var newest once.Record
				for range c.age {
					pass(time.Hour)
					newest, _ = a.do(t.Context(), work)
				}
				again := func(hoursAgo int) {
					_, err := once.Again(t.Context(), a, "nightly", newest.At.Add(-time.Duration(hoursAgo)*time.Hour), nothing, a.opts)
					noError(t, err)
				}
				if c.mended {
					again(0)
				}
				for i := range 70 {
					if c.newestTimeFirst {
						again(100 + i)
					} else {
						again(170 - i)
					}
				}

				var j journal
				_, _ = late.do(t.Context(), j.work("late", 0, nil))
				j.expect(t, "")
				if job := jobIn(t, a, "nightly"); job.Failed() != (c.failed && !c.mended) || !job.Last.At.Equal(newest.At) || len(job.Missed) > 0 {
					t.Errorf("failed: %v; the last run is for %v; missed: %v", job.Failed(), job.Last.At, job.Missed)
				}
				records, err := once.Records(t.Context(), a, "nightly")
				noError(t, err)
				if want := newest.At.Add(-time.Duration(c.recent-1) * time.Hour); len(records) != kept || !records[kept-c.recent].At.Equal(want) {
					t.Errorf("%d records; want %d, with each time from %v on", len(records), kept, want)
				}
			})
		})
	}
}

func TestABackfillOfALongOutageLeavesNoMissedTime(t *testing.T) {
	for order, hourOf := range map[string]func(n int) int{
		"oldest first": func(n int) int { return 1 + n },
		"newest first": func(n int) int { return 80 - n },
	} {
		t.Run(order, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, _, _ *host) {
				first, err := a.do(t.Context(), nothing)
				noError(t, err)
				pass(time.Until(first.At.Add(80*time.Hour + 30*time.Minute)))
				for n := range 80 {
					_, err := once.Again(t.Context(), a, "nightly", first.At.Add(time.Duration(hourOf(n))*time.Hour), nothing, a.opts)
					noError(t, err)
				}
				if missed := jobIn(t, a, "nightly").Missed; len(missed) > 0 {
					t.Errorf("%d times from %v are missed", len(missed), missed[0])
				}
				pass(2 * time.Hour)
				if missed := jobIn(t, a, "nightly").Missed; len(missed) != 2 {
					t.Errorf("two hours later, %d times are missed, want 2", len(missed))
				}
			})
		})
	}
}

func TestTheResultOfABackfillOutlastsTheNextRuns(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		old := time.Now().Add(-time.Hour).Truncate(time.Hour)
		for n := range kept + 5 {
			pass(time.Hour)
			_, err := a.do(t.Context(), nothing)
			noError(t, err)
			if n == kept {
				_, err = once.Again(t.Context(), a, "nightly", old, nothing, a.opts)
				noError(t, err)
			}
		}
		if first := jobIn(t, a, "nightly").Runs[0]; !first.At.Equal(old) {
			t.Errorf("the first run is for %v, want %v", first.At, old)
		}
	})
}

func TestARunByHandGivesUpAfterItsWaitTimeout(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		var j journal
		var live sync.WaitGroup
		live.Go(func() { _, _ = a.do(t.Context(), j.work("a", time.Hour, nil)) })
		pass(time.Second)
		b.opts.WaitTimeout = time.Minute
		if _, err := once.Again(t.Context(), b, "nightly", time.Now().Truncate(time.Hour), j.work("b", 0, nil), b.opts); !errors.Is(err, once.ErrMissed) {
			t.Error(err)
		}
		live.Wait()
		j.expect(t, "a")
	})
}

func TestARequestMakesUpAMissedTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false, "job")
		pass(time.Hour)
		a.stop()
		pass(time.Hour)
		f.start("b", false, "job")
		f.start("c", false, "job")
		pass(time.Hour)
		missed := jobIn(t, f.st, "job").Missed[0]
		_, _ = once.Again(t.Context(), f.st, "job", missed, func(context.Context, once.Run) error { return errors.New("broken") }, once.Options{})
		if j := jobIn(t, f.st, "job"); !j.LastMissed.Equal(missed) {
			t.Errorf("after a failure, the last missed time is %v", j.LastMissed)
		}
		r, err := once.RequestAgain(t.Context(), f.st, "job", missed, true)
		if err != nil || r.State != once.Done || !r.At.Equal(missed) {
			t.Errorf("%+v, %v", r, err)
		}
		pass(time.Minute)
		if j := jobIn(t, f.st, "job"); len(j.Missed) != 0 || !j.LastMissed.IsZero() {
			t.Errorf("still missed: %v, %v", j.Missed, j.LastMissed)
		}
		if _, err := once.RequestAgain(t.Context(), f.st, "job", time.Now().Add(time.Hour), true); !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("a time in the future: %v", err)
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		if len(f.runs) != 3 || !f.runs[2].at.Equal(missed) {
			t.Errorf("runs: %+v", f.runs)
		}
	})
}
