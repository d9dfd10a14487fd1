package jobopt

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/once"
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
				at, err := c.flag.Time(t.Context(), st, "job")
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
