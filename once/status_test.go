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
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// office has the job "n" in virtual time, which begins at 00:00 UTC on Saturday, 1 January 2000.
type office struct {
	t     *testing.T
	st    store.Store
	start time.Time
	ahead time.Duration // the clock of the next calls

	mu       sync.Mutex
	warnings []string
}

func inOffice(t *testing.T, f func(t *testing.T, o *office)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := &office{t: t, st: memstore.NewWith(memstore.Options{MaxOps: 16}), start: time.Now()}
		f(t, o)
		o.check(o.st.Close())
	})
}

func (o *office) check(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

// until lets time pass until a period since the start is over.
func (o *office) until(period string) *office {
	d, err := once.ParsePeriod(period)
	o.check(err)
	pass(time.Until(o.start.Add(d)))
	return o
}

func (o *office) schedule(text string) once.Schedule {
	s, err := once.Parse(text, time.UTC)
	o.check(err)
	return s
}

func (o *office) options(host string) once.Options {
	ahead := o.ahead
	return once.Options{Host: host, Member: tenure.Options{History: true, TTL: time.Hour}, Clock: func() time.Time { return time.Now().Add(ahead).UTC() }, Warn: func(err error) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.warnings = append(o.warnings, err.Error())
	}}
}

// run calls the job on a host. The work takes a moment, and ends with result.
func (o *office) run(host string, s once.Schedule, result error) {
	o.t.Helper()
	work := func(context.Context, once.Run) error {
		pass(time.Second)
		return result
	}
	if _, err := once.Do(o.t.Context(), o.st, "n", s, work, o.options(host)); !errors.Is(err, result) {
		o.t.Fatal(err)
	}
}

func (o *office) job() once.Job {
	o.t.Helper()
	j, err := once.ReadJob(o.t.Context(), o.st, "n")
	o.check(err)
	return j
}

// expect checks the states of the job, and its missed times in hours since the start.
func (o *office) expect(want string) {
	o.t.Helper()
	j := o.job()
	var words []string
	if j.Failed() {
		words = append(words, "failed")
	}
	if j.Late {
		words = append(words, "late")
	}
	for _, at := range j.Missed {
		words = append(words, fmt.Sprint(at.Sub(o.start).Hours()))
	}
	if got := strings.Join(words, " "); got != want {
		o.t.Errorf("after %v: %q, want %q", time.Since(o.start), got, want)
	}
}

func (o *office) expectWarnings(n int) {
	o.t.Helper()
	if len(o.warnings) != n {
		o.t.Fatalf("warnings: %q, want %d", o.warnings, n)
	}
}

func TestAJobThatNoHostStartsIsLate(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		s := o.schedule("@hourly")
		o.run("a", s, nil)
		o.until("1h1m59s").expect("")
		o.until("1h2m1s").expect("late 1")
		o.until("3h30m").expect("late 1 2 3")
		if j := o.job(); j.Schedule != "@hourly" || j.Zone != "UTC" || j.Due.Sub(o.start) != time.Hour || j.Next.Sub(o.start) != 4*time.Hour {
			t.Errorf("%+v", j)
		}
		o.run("b", s, nil)
		o.expect("1 2")
		o.until("5h").check(tenure.NewView(o.st, "n").Pause(t.Context(), tenure.Reason{}))
		o.expect("1 2 4")
		if j := o.until("9000w").job(); len(j.Missed) != 50 || time.Since(j.Missed[49]) != time.Hour {
			t.Errorf("missed: %v", j.Missed)
		}
	})
}

func TestAPeriodMayBeStartedAtAnyPoint(t *testing.T) {
	inOffice(t, func(_ *testing.T, o *office) {
		o.until("17m").run("a", once.Every(time.Hour), nil)
		o.until("1h18m").expect("")
		o.until("1h20m").expect("late 1")
	})
}

func TestAFailureShowsUntilTheNextSuccess(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		s := o.schedule("@hourly")
		o.run("a", s, &once.ExitError{Code: 37, Output: "disk full\n"})
		if r := o.job().Last; r.ExitCode != 37 || r.Output != "disk full\n" || r.Host != "a" {
			t.Errorf("%+v", r)
		}
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		o.until("1h")
		running.Go(func() {
			_, _ = once.Do(ctx, o.st, "n", s, func(ctx context.Context, _ once.Run) error { <-ctx.Done(); return nil }, o.options("a")) // is lost
		})
		o.until("2h3m").expect("failed late 2") // the run hangs
		if err := once.Delete(t.Context(), o.st, "n"); !errors.Is(err, once.ErrRunning) || o.job().Last.State != once.Running {
			t.Errorf("%v, %+v", err, o.job())
		}
		stop()
		running.Wait()
		if r := o.job().Last; r.State != once.Lost {
			t.Errorf("%+v", r)
		}
		_, err := once.Again(t.Context(), o.st, "n", o.start, nothing, o.options("a"))
		o.check(err)
		o.expect("failed late 2") // that was an older time
		_, err = once.Now(t.Context(), o.st, "n", nothing, o.options("a"))
		o.check(err)
		o.expect("2")
	})
}

func TestDeletedRecordsAreNotMissedTimes(t *testing.T) {
	inOffice(t, func(_ *testing.T, o *office) {
		for hour := 1; hour <= 70; hour++ {
			if hour != 60 {
				o.until(fmt.Sprint(hour, "h")).run("a", once.Every(time.Hour), nil)
			}
		}
		o.expect("60")
	})
}

func TestAClockThatIsAheadHidesNothing(t *testing.T) {
	inOffice(t, func(_ *testing.T, o *office) {
		s := o.schedule("@hourly")
		o.ahead = 365 * 24 * time.Hour
		o.run("wrong", s, once.ErrLost)
		o.ahead = 0
		o.until("1h").run("a", s, nil)
		o.expect("")
		o.until("2h3m").expect("late 2")
		o.until("3h").run("a", s, nil)
		o.expect("2")
	})
}

func TestAChangeOnAllHostsWarnsOnce(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		o.until("3h").run("a", o.schedule("0 3 * * *"), nil)
		o.until("51h").run("a", o.schedule("TZ=Etc/UTC 0 3 1-31 * *"), nil)
		o.expectWarnings(0)
		for _, at := range []string{"77h", "101h"} {
			o.until(at).run("b", o.schedule("TZ=Asia/Tokyo 0 14 * * *"), nil)
			o.run("a", o.schedule("TZ=Asia/Tokyo 0 14 * * *"), nil)
			o.expect("27")
			o.expectWarnings(1)
		}
		for _, part := range []string{`"0 3 * * *"`, `"UTC"`, `"0 14 * * *"`, `"Asia/Tokyo"`, `host "a"`} {
			if !strings.Contains(o.warnings[0], part) {
				t.Errorf("the warning lacks %s: %s", part, o.warnings[0])
			}
		}
	})
}

func TestHostsThatDisagreeKeepWarning(t *testing.T) {
	inOffice(t, func(_ *testing.T, o *office) {
		for day := range 3 {
			o.until(fmt.Sprint(day, "d2h")).run("a", o.schedule("TZ=Europe/Berlin 0 3 * * *"), nil)
			o.until(fmt.Sprint(day, "d3h")).run("b", o.schedule("0 3 * * *"), nil)
			o.expectWarnings(2*day + 1)
			o.expect("")
		}
	})
}

func TestAForeignScheduleCanBeLate(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		s := scheduleFunc(once.Every(time.Hour).Next)
		o.run("a", s, nil)
		o.until("1h").run("b", s, nil)
		o.until("1h30m").expect("")
		if j := o.job(); j.Schedule != "" || j.Next.Sub(o.start) != 2*time.Hour {
			t.Errorf("%+v", j)
		}
		o.until("2h3m").expect("late 2")
		o.until("3h").run("a", s, nil)
		o.expect("2")
		o.expectWarnings(0)
		o.until("3h30m").run("c", scheduleFunc(o.schedule("30 * * * *").Next), nil)
		o.expectWarnings(1)
	})
}

func TestACorruptKeyHidesNothingElse(t *testing.T) {
	inOffice(t, func(t *testing.T, o *office) {
		o.run("a", once.Every(time.Hour), nil)
		var tx store.Tx
		for _, key := range []string{"once/n/1999-01-01T00:00:00Z", "once-jobs/n/spec", "once-jobs/n10/future", "once-jobs/n9/future"} {
			tx.Then = append(tx.Then, store.Put(key, []byte("{"), store.NoLease))
		}
		_, err := tenure.Data(o.st).Commit(t.Context(), tx)
		o.check(err)
		jobs, err := once.Jobs(t.Context(), o.st)
		if !errors.Is(err, tenure.ErrCorrupt) || len(jobs) != 3 || len(jobs[0].Runs) != 1 || jobs[0].Err == nil || jobs[1].Name != "n9" || jobs[1].Err != nil {
			t.Fatalf("%+v, %v", jobs, err)
		}
		o.until("1h").run("a", once.Every(time.Hour), nil)
		if j, _ := once.ReadJob(t.Context(), o.st, "n"); j.Schedule != "@every 1h" {
			t.Errorf("the run has not mended the schedule: %+v", j)
		}
	})
}
