package once

import (
	"time"

	"github.com/tenure-go/tenure/once/internal/schedule"
)

// Schedule computes the scheduled times of a job. Next returns the first one after t, or the zero time if there is none. The result must
// depend only on t and the schedule, so that all hosts get the same times. The schedules of github.com/robfig/cron implement this
// interface, but don't use its "@every", which counts from the start of the program. Use Every instead.
type Schedule interface {
	Next(t time.Time) time.Time
}

// Every returns a schedule that fires once per period. Periods are counted in UTC from Monday, January 1 of the year 1, so hours begin on
// the hour, days at 00:00 UTC, and weeks on Monday.
func Every(period time.Duration) Schedule { return schedule.Every(period) }

// Parse parses a schedule in one of these forms:
//
//	0 3 * * 1-5                  minute, hour, day, month and weekday, as in a crontab
//	0 3 L * *                    on the last day of the month; L may be part of a list, as in 15,L
//	*/10 0 3 * * 1-5 *           with the second in front and the year at the end, as in supercronic
//	0 3 * * 1-5 2030             with a year; six fields that don't end in a year are rejected as ambiguous
//	@daily                       also @hourly, @midnight, @weekly, @monthly, @yearly and @annually
//	@every 1d                    see Every and ParsePeriod; periods count in UTC, regardless of the zone
//	CRON_TZ=Asia/Tokyo @daily    a leading CRON_TZ= or TZ= overrides the zone argument
//
// A nil zone means this host's local zone. The times match those of Debian's cron, even across daylight saving changes: a job with a fixed
// time runs exactly once on such a night. A crontab schedule without years must fire within the next 10 years. All errors match
// tenure.ErrInvalid.
//
// A schedule keeps the zone data that it was parsed with, and hosts with different data can run a job twice. So keep the zone files of all
// hosts current, and restart the program after an update. Package time/tzdata is a fallback for missing files, but is only as recent as the
// Go release.
func Parse(text string, zone *time.Location) (Schedule, error) { return schedule.Parse(text, zone) }

// ParsePeriod is like time.ParseDuration, with two more units: d is 24 hours, and w is 7 days. Examples: 90s, 1d, 1d12h, 2w. The period
// must be positive. All errors match tenure.ErrInvalid.
func ParsePeriod(text string) (time.Duration, error) { return schedule.ParsePeriod(text) }

// Describe returns the text and the time zone name of a schedule created by [Parse] or [Every]. For the local zone it returns the real
// name, such as Europe/Berlin, or "unnamed" if that cannot be determined. Both results are empty for any other schedule.
func Describe(s Schedule) (text, zone string) { return schedule.Describe(s) }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// isClosest reports whether at, which is one of the times of s, is closer to other than the rest of them.
func isClosest(s Schedule, at, other time.Time) bool {
	mirrored := other.Add(other.Sub(at)) // as far from other as at is, on the opposite side
	if other.Before(at) {
		return s.Next(mirrored).Equal(at)
	}
	next := s.Next(at)
	return next.IsZero() || next.After(mirrored)
}

// timesBetween returns the last n times of s in the open interval (from, until). Its cost does not depend on how long ago the interval
// begins.
func timesBetween(s Schedule, from, until time.Time, n int) (found []time.Time) {
	from = later(from, until.Add(-schedule.MaxLookBack))
	span := until.Sub(from)
	back := span
	for t, i := s.Next(until), 0; !t.IsZero() && i < 2; i++ {
		next := s.Next(t)
		if interval := next.Sub(t); interval > 0 && interval < back/time.Duration(n+1) {
			back = interval * time.Duration(n+1)
		}
		t = next
	}
	for ; ; back = min(2*back, span) {
		found = found[:0]
		for t := s.Next(until.Add(-back)); !t.IsZero() && t.Before(until); t = s.Next(t) {
			found = append(found, t.UTC())
		}
		if len(found) >= n || back >= span {
			return last(found, n)
		}
	}
}
