package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/cronfields"
)

// crontab is a parsed crontab schedule. It yields the times at which the cron of Debian, Red Hat and their derivatives starts a job, even
// across daylight saving changes.
type crontab struct {
	minutes, hours, days, months, weekdays uint64 // one bit for each value
	seconds, years                         []int  // sorted; years is nil if every year matches
	// The field both is set if the day and the weekday must both match, because one of them begins with "*". Otherwise either is enough.
	both bool
	// wildcard is set if the minute or hour field begins with "*". When the clocks change, such a job keeps its interval. Any other job
	// runs exactly once: right after the change if its time is skipped, and only the first time if its time is repeated.
	wildcard bool
	zone     *time.Location

	text     string // the schedule with single spaces, normalized by cronfields.Normalize
	zoneName string // empty if the zone has no name that other hosts can load
}

// lastDay is the bit in crontab.days for the last day of the month.
const lastDay = 1 << cronfields.LastDay

var crontabWords = map[string]string{
	"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
	"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
}

// Field indexes in a seven-field schedule.
const (
	secondField = iota
	minuteField
	hourField
	dayField
	monthField
	weekdayField
	yearField
)

// parseCrontab parses a schedule such as "0 3 * * 1-5" or "@daily". The fields must be separated by single spaces.
func parseCrontab(text string, zone *time.Location) (*crontab, error) {
	fields, err := splitCrontab(text)
	if err != nil {
		return nil, err
	}
	fields = cronfields.Normalize(fields)
	if !strings.HasPrefix(text, "@") {
		text = strings.Join(fields, " ")
	}
	if len(fields) == 5 {
		fields = slices.Concat([]string{"0"}, fields, []string{"*"})
	}
	var values [7][]int
	for i, f := range cronfields.Layout(len(fields)) {
		values[i], err = f.Values(fields[i])
		if err != nil {
			return nil, err
		}
	}
	c := &crontab{
		zone: zone, text: text, zoneName: nameOf(zone),
		seconds: values[secondField], minutes: bitSet(values[minuteField]), hours: bitSet(values[hourField]),
		days: bitSet(values[dayField]), months: bitSet(values[monthField]), weekdays: bitSet(values[weekdayField]),
	}
	from := time.Now()
	if fields[yearField] != "*" {
		c.years, from = values[yearField], time.Time{} // accept past years, so that a stored schedule still parses after its last year
	}
	if c.days&lastDay != 0 { // give the same days the same bits, because schedules are compared by them
		c.days &^= 1 << 31
		if otherEnds := uint64(1<<28 | 1<<29 | 1<<30); c.days&otherEnds == otherEnds {
			c.days = c.days&^lastDay | 1<<31
		}
	}
	if c.weekdays&(1<<7) != 0 {
		c.weekdays |= 1 // both 0 and 7 mean Sunday
	}
	star := func(i int) bool { return fields[i][0] == '*' }
	c.both = star(dayField) || star(weekdayField)
	c.wildcard = star(minuteField) || star(hourField)
	if c.Next(from).IsZero() {
		return nil, fmt.Errorf("%q %w", text, cronfields.ErrNoDay)
	}
	return c, nil
}

// splitCrontab returns the five, six or seven fields of a schedule. It expands a word such as "@daily".
func splitCrontab(text string) ([]string, error) {
	isWord, expansion := strings.HasPrefix(text, "@"), crontabWords[strings.ToLower(text)]
	fields := strings.Fields(cmp.Or(expansion, text))
	switch {
	case strings.EqualFold(text, "@reboot"):
		return nil, fmt.Errorf("%q is not a time that all hosts share: want @hourly, @daily, @weekly, @monthly or @yearly", text)
	case isWord && len(fields) == 1:
		return nil, fmt.Errorf("%q is not a known schedule: want @hourly, @daily, @weekly, @monthly or @yearly", text)
	case isWord && expansion == "":
		return nil, fmt.Errorf("%q has more than one word: want a single word, such as @daily", text)
	case len(fields) == 6:
		if err := cronfields.CheckSix(fields); err != nil {
			return nil, err
		}
	case len(fields) == 1:
		return nil, fmt.Errorf("%q has 1 field: want the five crontab fields (minute hour day month weekday), in quotation marks", text)
	case len(fields) != 5 && len(fields) != 7:
		return nil, fmt.Errorf("%q has %d fields: want the five crontab fields (minute hour day month weekday), in quotation marks", text, len(fields))
	}
	return fields, nil
}

func bitSet(values []int) (bits uint64) {
	for _, v := range values {
		bits |= 1 << v
	}
	return bits
}

// String returns the schedule in the syntax of Parse, without the zone.
func (c *crontab) String() string { return c.text }

// Next implements Schedule.
func (c *crontab) Next(t time.Time) time.Time {
	latest := time.Duration(c.seconds[len(c.seconds)-1]) * time.Second
	minute := c.nextMinute(t.Add(-latest)) // the first matching minute whose last matching second is after t
	for _, second := range c.seconds {
		if at := minute.Add(time.Duration(second) * time.Second); !minute.IsZero() && at.After(t) {
			return at
		}
	}
	return time.Time{}
}

// nextMinute returns the start of the first minute after t in which the job runs, or the zero time.
func (c *crontab) nextMinute(t time.Time) time.Time {
	if c.years != nil && t.Year() < 1969 {
		t = time.Date(1969, 1, 1, 0, 0, 0, 0, time.UTC) // a Duration cannot span three centuries
	}
	local := t.In(c.zone)
	// Start a day early, because a clock change may have skipped or repeated part of the previous day.
	day := time.Date(local.Year(), local.Month(), local.Day()-1, 0, 0, 0, 0, time.UTC)
	for range max(10, len(c.years)) * 366 {
		if i, named := slices.BinarySearch(c.years, day.Year()); c.years != nil && !named {
			if i == len(c.years) {
				break
			}
			day = time.Date(c.years[i], 1, 1, 0, 0, 0, 0, time.UTC)
		}
		if c.on(day) {
			if next := c.firstAfter(local, day); !next.IsZero() {
				return next
			}
		}
		day = day.AddDate(0, 0, 1)
	}
	return time.Time{}
}

// The method on reports whether the job runs on a day.
func (c *crontab) on(day time.Time) bool {
	date := c.days&(1<<day.Day()) != 0 || c.days&lastDay != 0 && day.AddDate(0, 0, 1).Day() == 1
	weekday := c.weekdays&(1<<int(day.Weekday())) != 0
	month := c.months&(1<<int(day.Month())) != 0
	if c.both {
		return month && date && weekday
	}
	return month && (date || weekday)
}

// firstAfter returns the first scheduled time on day that is after t, or the zero time. day is a local date, represented as midnight UTC.
// Wall-clock times on that day are represented in UTC in the same way.
func (c *crontab) firstAfter(t, day time.Time) (first time.Time) {
	_, offset := t.Zone()
	back := setBack(t)
	midnight := day.Sub(t) - time.Duration(offset)*time.Second               // wall-clock time from t to the start of day
	for hour := max(int((-back-midnight)/time.Hour), 0); hour < 24; hour++ { // earlier hours have passed, and will not be repeated
		for minute := 0; minute < 60 && c.hours&(1<<hour) != 0; minute++ {
			since := time.Duration(hour)*time.Hour + time.Duration(minute)*time.Minute
			left := midnight + since
			// A wall-clock time that has already passed matters only if a clock change will repeat it. Of those times, only the first one
			// matters.
			passed := left <= 0 && (left < -back || !first.IsZero())
			if c.minutes&(1<<minute) == 0 || passed {
				continue
			}
			for _, at := range c.moments(day.Add(since)) {
				if at.After(t) && (first.IsZero() || at.Before(first)) {
					first = at
				}
			}
			if !first.IsZero() && left > 0 { // all remaining wall-clock times come later than this one
				return first
			}
		}
	}
	return first
}

// setBack returns how far an upcoming clock change will put the wall clock behind what it shows at t. For example, if the clocks go back
// from 3:00 to 2:00, the result is 40 minutes at 2:40, and 0 until 2:00.
func setBack(t time.Time) (back time.Duration) {
	_, offset := t.Zone()
	for _, change := zoneBounds(t); !change.IsZero() && change.Sub(t) <= widestZone; _, change = zoneBounds(change) {
		_, next := change.Zone()
		back = max(back, time.Duration(offset-next)*time.Second-change.Sub(t))
	}
	return back
}

// widestZone is an upper bound on a zone's UTC offset plus its largest clock change.
const widestZone = 30 * time.Hour

// moments returns the instants at which the job runs for the given wall-clock time in c.zone. That is normally one instant, but a clock
// change can skip or repeat a wall-clock time.
func (c *crontab) moments(reading time.Time) (found []time.Time) {
	for t := reading.Add(-widestZone).In(c.zone); ; {
		_, offset := t.Zone()
		begin, end := zoneBounds(t)
		at := reading.Add(-time.Duration(offset) * time.Second)
		switch {
		case at.Before(begin) && !c.wildcard && len(found) == 0:
			return []time.Time{begin} // the time is skipped, so run right after the clock change
		case !at.Before(begin) && (end.IsZero() || at.Before(end)):
			found = append(found, at)
		}
		lastOffset := end.IsZero() || end.Sub(reading) > widestZone // later clock changes are too far away to matter
		hasOnlyRun := len(found) > 0 && !c.wildcard
		if lastOffset || hasOnlyRun {
			return found
		}
		t = end
	}
}

// zoneBounds is like t.ZoneBounds, but guarantees that end is zero or after t. It works around a flaw in package time: for years that a
// zone file covers only by a rule, it ends each year after 365 days, so on the last day of a leap year it returns an end in the past.
func zoneBounds(t time.Time) (begin, end time.Time) {
	begin, end = t.ZoneBounds()
	if !end.IsZero() && !end.After(t) {
		end = end.Add(24 * time.Hour)
	}
	return begin, end
}

// HasFixedTime reports whether s is a crontab schedule in which neither the hour nor the minute begins with "*".
func HasFixedTime(s Schedule) bool {
	c, ok := s.(*crontab)
	return ok && !c.wildcard
}
