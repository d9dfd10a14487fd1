package jobopt

import (
	"fmt"
	"strings"
	"time"
)

// TypedTime is a time entered by the user, which may omit the time of day or the UTC offset.
type TypedTime struct {
	value               time.Time // if there is no offset, the wall-clock time, stored as UTC
	hasClock, hasOffset bool
}

// ParseTime parses the value of --again: a date, optionally followed by a time with or without seconds, and a UTC offset.
func ParseTime(text string) (TypedTime, error) { return parseTime("--again", text) }

func parseTime(flag, text string) (TypedTime, error) {
	clean := strings.Join(strings.Fields(strings.ToUpper(text)), " ")
	if t, err := time.Parse(time.DateOnly, clean); err == nil {
		return TypedTime{value: t}, nil
	}
	for _, clock := range []string{" 15:04:05", " 15:04", "T15:04:05", "T15:04"} {
		for _, offset := range []string{"", "Z07:00", " Z07:00", "Z0700", " Z0700"} {
			if t, err := time.Parse(time.DateOnly+clock+offset, strings.Replace(clean, " UTC", "Z", 1)); err == nil {
				return TypedTime{value: t, hasClock: true, hasOffset: offset != ""}, nil
			}
		}
	}
	return TypedTime{}, fmt.Errorf(`invalid %s %q: want a time such as "2026-12-21 03:00", 2026-12-21T03:00:00Z or 2026-12-21`, flag, text)
}

// instants returns the first and last instants at which clocks in zone show a given wall-clock time. That time is passed in local, as if it
// were UTC. time.Date can't be used, because it may pick either offset around a daylight saving change.
//
// The two results differ if the clocks go back and repeat that time. If the clocks skip it, both are the instant of the change, and the
// result exists is false. The exact time at which the clocks jump forward counts as existing.
func instants(local time.Time, zone *time.Location) (first, last time.Time, exists bool) {
	withOffsetAt := func(t time.Time) time.Time {
		_, offset := t.In(zone).Zone()
		return local.Add(-time.Duration(offset) * time.Second).In(zone)
	}
	first, last = withOffsetAt(local.AddDate(0, 0, -1)), withOffsetAt(local.AddDate(0, 0, 1))
	firstValid, lastValid := withOffsetAt(first).Equal(first), withOffsetAt(last).Equal(last)
	switch {
	case firstValid && lastValid:
		return first, last, true
	case firstValid:
		return first, first, true
	case lastValid:
		return last, last, true
	}
	change, _ := first.ZoneBounds()
	return change, change, change.Equal(first)
}
