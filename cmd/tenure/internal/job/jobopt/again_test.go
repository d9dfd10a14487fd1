package jobopt

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestAgainReadsALocalTimeInTheZoneOfTheJob(t *testing.T) {
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	unnamed := time.FixedZone("", 9*60*60) // as a container has it, with a copy of the zone's file
	parse := func(line string, zone *time.Location) once.Schedule {
		s, err := once.Parse(line, zone)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	const nightly, date, inTokyo, inUTC = "0 3 * * *", "1999-12-21", "1999-12-20T18:00:00Z", "1999-12-21T03:00:00Z"
	for _, c := range []struct {
		name    string
		jobZone *time.Location
		flag    Again
		want    string // a time, or a part of an error
	}{
		{"only the date", tokyo, Again{Text: date, Zone: time.UTC}, inTokyo},
		{"the same schedule", tokyo, Again{Text: date, Zone: time.UTC, Schedule: parse(nightly, time.UTC)}, inTokyo},
		{"a chosen zone", tokyo, Again{Text: date, Zone: time.UTC, Schedule: parse(nightly, time.UTC), OwnZone: true}, inUTC},
		{"another schedule", tokyo, Again{Text: date, Zone: time.UTC, Schedule: parse("0 4 * * *", time.UTC)}, "1999-12-20T19:00:00Z"},
		{"another spelling", tokyo, Again{Text: date, Zone: time.UTC, Schedule: parse("00 03 * * *", time.UTC)}, inTokyo},
		{"a period counts in UTC", tokyo, Again{Text: date + " 03:00", Zone: time.UTC, Schedule: once.Every(time.Hour)}, inUTC},
		{"unnamed, with another spelling", unnamed, Again{Text: date, Zone: time.UTC, Schedule: parse("00 03 * * *", time.UTC)}, "add the offset"},
		{"unnamed, on the same host", unnamed, Again{Text: date, Zone: unnamed}, inTokyo},
		{"unnamed, with a chosen zone", unnamed, Again{Text: date, Zone: tokyo, OwnZone: true}, inTokyo},
		{"unnamed, on another host", unnamed, Again{Text: date + " 03:00", Zone: time.UTC}, "add the offset"},
		{"unnamed, with the same schedule", unnamed, Again{Text: date, Zone: time.UTC, Schedule: parse(nightly, time.UTC)}, "add the offset"},
		{"unnamed, with the offset", unnamed, Again{Text: date + "T03:00:00+09:00", Zone: time.UTC}, inTokyo},
	} {
		recorded := parse(nightly, c.jobZone)
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				defer st.Close()
				if _, err := once.Do(t.Context(), st, "job", recorded, func(context.Context, once.Run) error { return nil }, once.Options{}); err != nil {
					t.Fatal(err)
				}
				at, err := resolveOne(t, st, c.flag)
				got := at.UTC().Format(time.RFC3339)
				if err != nil {
					got = err.Error()
				}
				if !strings.Contains(got, c.want) || (err == nil) != strings.HasSuffix(c.want, "Z") {
					t.Errorf("got %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestAgainWithADateAfterAChangeOfSchedule(t *testing.T) {
	// Each call is "DAY HOUR SCHEDULE", and runs the job on that day of January 2000.
	const three, four, hourly = " 0 3 * * *", " 0 4 * * *", " 0 * * * *"
	for _, c := range []struct {
		name  string
		calls []string
		again string
		want  string // a time, or a part of an error
	}{
		{"run of the old schedule", []string{"2 3" + three, "3 4" + four}, "2000-01-02", "2000-01-02T03:00:00Z"},
		{"run of the new schedule", []string{"2 3" + three, "3 4" + four}, "2000-01-03", "2000-01-03T04:00:00Z"},
		{"missed time", []string{"2 3" + three, "4 3" + three, "5 4" + four}, "2000-01-03", "2000-01-03T03:00:00Z"},
		{"new schedule skips the day", []string{"2 3" + three, "5 4 0 4 5 * *"}, "2000-01-02", "2000-01-02T03:00:00Z"},
		{"new schedule is hourly", []string{"2 4 30 3 * * *", "3 4" + hourly}, "2000-01-02", "2000-01-02T03:30:00Z"},
		{"two runs", []string{"2 3" + three, "2 4" + four}, "2000-01-02", "2000-01-02T03:00:00Z or 2000-01-02T04:00:00Z;"},
		{"covered time", []string{"2 3" + three, "2 4 CRON_TZ=Atlantic/Azores" + three}, "2000-01-02", "2000-01-02T03:00:00Z"},
		{"one run of an hourly job", []string{"2 3" + hourly}, "2000-01-02", "more than one"},
		{"day between the schedules", []string{"2 3 0 3 2 * *", "5 4" + four}, "2000-01-03", "another schedule"},
		{"day before the old schedule's runs", []string{"2 3" + three, "3 4" + four}, "2000-01-01", "another schedule"},
		{"same day with a time", []string{"2 3" + three, "3 4" + four}, "2000-01-01 04:00", "2000-01-01T04:00:00Z"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				defer st.Close()
				for _, call := range c.calls {
					parts := strings.SplitN(call, " ", 3)
					at, badTime := time.Parse("2006-1-2 15", "2000-1-"+parts[0]+" "+parts[1])
					s, err := once.Parse(parts[2], time.UTC)
					if err := errors.Join(badTime, err); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Until(at)) // virtual time
					if _, err := once.Do(t.Context(), st, "job", s, func(context.Context, once.Run) error { return nil }, once.Options{Warn: func(error) {}}); err != nil {
						t.Fatal(err)
					}
				}
				at, err := resolveOne(t, st, Again{Text: c.again, Zone: time.UTC})
				got := at.UTC().Format(time.RFC3339)
				if err != nil {
					got = err.Error()
				}
				if !strings.Contains(got, c.want) || (err == nil) != strings.HasSuffix(c.want, "Z") {
					t.Errorf("got %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestAgainFindsAnOutstandingTimeOfAnEarlierSchedule(t *testing.T) {
	owed := time.Date(2000, 1, 2, 3, 0, 0, 0, time.UTC)
	job := once.Job{Schedule: "0 4 * * *", Zone: "UTC", Outstanding: []time.Time{owed}}
	for _, text := range []string{"2000-01-02", "2000-01-02 03:00"} {
		if at, err := (Again{Text: text, Zone: time.UTC}).timeOf(job); err != nil || !at.Equal(owed) {
			t.Errorf("%s: got %v, %v; want %v", text, at, err, owed)
		}
	}
}

// resolveOne returns the time that a.Text refers to for the job named "job".
func resolveOne(t *testing.T, st store.Store, a Again) (time.Time, error) {
	t.Helper()
	times, err := a.Times(t.Context(), st, "job", []string{a.Text})
	if err != nil {
		return time.Time{}, err
	}
	return times[0], nil
}
