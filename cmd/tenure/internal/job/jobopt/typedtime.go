package jobopt

import (
	"fmt"
	"strings"
	"time"
)

// TypedTime is a time as the user has typed it.
type TypedTime struct {
	value               time.Time // without an offset, the local time as if the zone were UTC
	hasClock, hasOffset bool
}

// ParseTime reads --again: a date, then a time with or without seconds, then an offset. Only the date is required.
func ParseTime(text string) (TypedTime, error) {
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
	return TypedTime{}, fmt.Errorf(`invalid --again %q: want a time such as "2026-12-21 03:00", 2026-12-21T03:00:00Z or 2026-12-21`, text)
}

// instants returns when the clocks of a zone first and last show a local time, which is given as if the zone were UTC. If they skip
// it, both are the instant of their change. The time from which they jump still exists. In such nights time.Date picks either offset.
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
