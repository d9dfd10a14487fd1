package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
)

// Each call is "TIME|SCHEDULE|ZONE", and starts at that time, counted from midnight UTC. Each schedule and zone has its own host. An asterisk marks the calls that must run the job.
func TestHostsThatDisagreeRunOnceInEachPeriod(t *testing.T) {
	t.Parallel()
	for name, calls := range map[string][]string{
		"zones":          {"*2h|0 3 * * *|Africa/Lagos", "3h|0 3 * * *|UTC", "*26h|0 3 * * *|Africa/Lagos", "27h|0 3 * * *|UTC"},
		"earlier leaves": {"*2h|0 3 * * *|Africa/Lagos", "3h|0 3 * * *|UTC", "*27h|0 3 * * *|UTC", "*51h|0 3 * * *|UTC"},
		"schedules":      {"*3h|0 3 * * *|UTC", "*26h|0 2 * * *|UTC", "27h|0 3 * * *|UTC", "*50h|0 2 * * *|UTC", "51h|0 3 * * *|UTC"},
		"moved on all":   {"*3h|0 3 * * *|UTC", "*3h2m|2 3 * * *|UTC", "*3h4m|4 3 * * *|UTC", "*27h4m|4 3 * * *|UTC"},
		"more frequent":  {"*0h|0 0 * * *|UTC", "*23h|0 * * * *|UTC", "*24h|0 0 * * *|UTC", "*25h|0 * * * *|UTC"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				for _, call := range calls {
					call, mustRun := strings.CutPrefix(call, "*")
					parts := strings.Split(call, "|")
					until(t, parts[0])
					zone, err := time.LoadLocation(parts[2])
					noError(t, err)
					s, err := once.Parse(parts[1], zone)
					noError(t, err)
					ran := false
					r, err := once.Do(t.Context(), st, "job", s, func(context.Context, once.Run) error { ran = true; return nil }, once.Options{Host: parts[1] + parts[2], Warn: func(error) {}})
					if err != nil || ran != mustRun || (r.State == once.Covered) == mustRun {
						t.Errorf("%s: ran is %v, with %+v and %v", call, ran, r, err)
					}
				}
				if j, err := once.ReadJob(t.Context(), st, "job"); err != nil || len(j.Missed) > 0 || j.Last.State != once.Done {
					t.Errorf("%+v, %v", j, err)
				}
			})
		})
	}
}

func TestScheduleThatChangesOnAllReplicasRunsAtItsNextTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false)
		set := func(line string) {
			tasks := a.tasks(false, "job")
			var err error
			tasks[0].Schedule, err = once.Parse(line, time.UTC)
			noError(t, errors.Join(err, a.Set(tasks)))
			pass(time.Minute)
		}
		set("0 3 * * *")
		until(t, "3h30m")
		set("0 4 * * *")
		_, err := once.RequestAgain(t.Context(), f.st, "job", time.Date(2000, 1, 1, 3, 0, 0, 0, time.UTC).Add(-time.Minute), true)
		noError(t, err)
		until(t, "4h30m")
		f.expect("job@2 job@3 job@4")

		set("0 22 * * *") // only to try it
		until(t, "22h30m")
		set("0 4 * * *")
		until(t, "28h30m")
		f.expect("job@22 job@4")
	})
}

func TestCoveredTimeDoesNotHideAFailure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		for i, zone := range []string{"Africa/Lagos", "UTC"} {
			until(t, fmt.Sprint(2+i, "h"))
			s, err := once.Parse("CRON_TZ="+zone+" 0 3 * * *", nil)
			noError(t, err)
			_, _ = once.Do(t.Context(), st, "job", s, func(context.Context, once.Run) error { return errors.New("no disk") }, once.Options{Warn: func(error) {}})
		}
		if j, err := once.ReadJob(t.Context(), st, "job"); err != nil || len(j.Runs) != 2 || j.Runs[1].State != once.Covered || !j.Failed() || !j.LastSuccess.IsZero() {
			t.Errorf("%+v, %v", j, err)
		}
	})
}

func TestHostWhoseClockIsFarBehindRepeatsNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st, start, runs := memstore.New(), time.Now(), 0
		call := func(host string, minute int) error {
			opts := once.Options{Host: host, Clock: func() time.Time { return start.Add(time.Duration(minute) * time.Minute) }}
			_, err := once.Do(t.Context(), st, "job", once.Every(time.Minute), func(context.Context, once.Run) error { runs++; return nil }, opts)
			return err
		}
		for minute := range 60 {
			noError(t, call("a", minute))
		}
		if err := call("b", 5); !errors.Is(err, once.ErrMissed) || runs != 60 {
			t.Errorf("a host that is behind: %d runs, and %v", runs, err)
		}
		if err := call("a", -1000); err != nil || runs != 61 {
			t.Errorf("the host whose clock was corrected: %d runs, and %v", runs, err)
		}
	})
}

func TestLongerPeriodRunsAlthoughAllRecordsAreLater(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		for i := range 60 {
			_, err := once.Do(t.Context(), st, "job", once.Every(time.Minute), nothing, once.Options{Host: fmt.Sprint("pod-", i)})
			noError(t, err)
			pass(time.Minute)
		}
		if r, err := once.Do(t.Context(), st, "job", once.Every(24*time.Hour), nothing, once.Options{Warn: func(error) {}}); err != nil || r.State != once.Done {
			t.Errorf("%+v, %v", r, err)
		}
	})
}
