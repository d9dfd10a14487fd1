package jobopt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// ParseTime reads --again: a date, then a time with or without seconds, then a zone. Only the date is
// required; day reports that it stands alone.
func ParseTime(text string, zone *time.Location) (t time.Time, day bool, err error) {
	clean := strings.Join(strings.Fields(strings.ToUpper(text)), " ")
	if t, err := time.ParseInLocation(time.DateOnly, clean, zone); err == nil {
		return t, true, nil
	}
	for _, clock := range []string{" 15:04:05", " 15:04", "T15:04:05", "T15:04"} {
		for _, offset := range []string{"", "Z07:00", " Z07:00", "Z0700", " Z0700"} {
			if t, err := time.ParseInLocation(time.DateOnly+clock+offset, strings.Replace(clean, " UTC", "Z", 1), zone); err == nil {
				return t, false, nil
			}
		}
	}
	return t, false, fmt.Errorf(`invalid --again %q: want a time such as "2026-12-21 03:00", 2026-12-21T03:00:00Z or 2026-12-21`, text)
}

// Again is the flag --again.
type Again struct {
	Text     string
	Schedule once.Schedule  // nil: the one that the store has for the job
	Zone     *time.Location // of a Text without an offset
	OwnZone  bool           // the user has chosen Zone, so that of the stored schedule does not replace it
}

// Time returns the scheduled time that the flag names for a job.
func (a Again) Time(ctx context.Context, st store.Store, name string) (time.Time, error) {
	job, err := once.ReadJob(ctx, st, name)
	if err != nil && !errors.Is(err, once.ErrNoJob) && !errors.Is(err, tenure.ErrCorrupt) {
		return time.Time{}, err
	}
	if zone, err := time.LoadLocation(job.Zone); err == nil && a.Schedule == nil {
		if s, err := once.Parse(job.Schedule, zone); err == nil { // a Go program may have any schedule
			a.Schedule = s
			if !a.OwnZone {
				a.Zone = zone
			}
		}
	}
	known := slices.Clone(job.Missed)
	for _, r := range job.Runs {
		known = append(known, r.At)
	}
	return a.Past(known, time.Now())
}

// Past is Time without a store. A known time need not be on the schedule, which may
// have changed since.
func (a Again) Past(known []time.Time, now time.Time) (time.Time, error) {
	text := a.Text
	at, day, err := ParseTime(text, a.Zone)
	if err != nil {
		return at, err
	}
	show := func(t time.Time) string { return t.In(a.Zone).Format(time.RFC3339) }
	var next time.Time // the first scheduled time that is not before at
	if a.Schedule != nil {
		next = a.Schedule.Next(at.Add(-time.Nanosecond))
	}
	if end := at.AddDate(0, 0, 1); day {
		switch {
		case a.Schedule == nil:
			return at, fmt.Errorf(`invalid --again %q: the job's schedule is unknown; add the time, as in "%s 03:00"`, text, at.Format(time.DateOnly))
		case next.IsZero() || !next.Before(end):
			return at, fmt.Errorf(`invalid --again %q: the schedule has no time on that day; "tenure jobs NAME" lists the past times`, text)
		case a.Schedule.Next(next).Before(end):
			return at, fmt.Errorf(`invalid --again %q: that day has no single scheduled time; add the time, as in %s`, text, show(next))
		}
		at = next
	}
	switch {
	case at.After(now):
		return at, fmt.Errorf("invalid --again %q: %s is in the future; want a past time", text, show(at))
	case a.Schedule != nil && !next.Equal(at) && !slices.ContainsFunc(known, at.Equal):
		return at, fmt.Errorf(`invalid --again %q: %s is not on the schedule, whose next time is %s; "tenure jobs NAME" lists the past times`, text, show(at), show(next))
	}
	return at, nil
}
