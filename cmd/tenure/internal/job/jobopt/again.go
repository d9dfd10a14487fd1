package jobopt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/once"
)

// Again resolves the value of --again, a date or time typed by the user, to one of the job's past scheduled times.
type Again struct {
	Text     string
	Schedule once.Schedule  // if nil, the job's schedule is read from the store
	Zone     *time.Location // zone in which to interpret a Text that has no UTC offset
	OwnZone  bool           // the user chose Zone, so the stored schedule's zone doesn't override it

	otherZone bool        // the job's stored zone is unnamed, and differs from Zone
	recorded  []time.Time // see recordedTimes
	isStored  bool        // Schedule is the job's stored schedule
}

// unnamedZone is the value of once.Job.Zone if the host could not determine its time zone's name.
const unnamedZone = "unnamed"

// timeOf returns the job's scheduled time that a.Text refers to.
func (a Again) timeOf(job once.Job) (time.Time, error) {
	a = a.withScheduleOf(job)
	text, zone := once.Describe(a.Schedule)
	a.recorded, a.isStored = recordedTimes(job), text == job.Schedule && zone == job.Zone
	known := slices.Clone(a.recorded)
	for _, r := range job.Runs {
		known = append(known, r.At)
	}
	return a.Past(known, time.Now())
}

// recordedTimes returns the sorted times that the job is known to have had, under its current schedule or an earlier one. It omits covered
// times, because another time's run has done their work.
func recordedTimes(job once.Job) []time.Time {
	times := append(slices.Concat(job.Missed, job.Outstanding), job.LastMissed)
	for _, r := range job.Runs {
		unscheduled := r.ByHand && r.Began.Sub(r.At) < time.Second // such a run has its own start as its time
		if !unscheduled && r.State != once.Covered {
			times = append(times, r.At)
		}
	}
	slices.SortFunc(times, time.Time.Compare)
	return slices.CompactFunc(slices.DeleteFunc(times, time.Time.IsZero), time.Time.Equal)
}

// withScheduleOf returns a copy of a that uses the job's stored schedule and time zone. If the user gave a cron schedule, only the zone is
// taken from the job.
func (a Again) withScheduleOf(job once.Job) Again {
	typed, _ := once.Describe(a.Schedule)
	if a.Schedule != nil && (a.OwnZone || isPeriod(typed) || isPeriod(job.Schedule)) {
		return a
	}
	zone, err := time.LoadLocation(job.Zone)
	if job.Zone == unnamedZone {
		zone, err = a.Zone, nil
	}
	if err != nil {
		return a
	}
	s, err := once.Parse(job.Schedule, zone)
	if err != nil { // a Go program can use a custom Schedule that can't be parsed
		return a
	}
	if job.Zone == unnamedZone && !a.OwnZone && !hasLastRun(s, job) {
		a.Schedule, a.otherZone = nil, true
		return a
	}
	if own, err := once.Parse(typed, zone); err == nil {
		s = own
	}
	a.Schedule = s
	if !a.OwnZone {
		a.Zone = zone
	}
	return a
}

// isPeriod reports whether text, from once.Describe, describes a once.Every schedule. Such schedules don't depend on a time zone.
func isPeriod(text string) bool { return strings.HasPrefix(text, "@every") }

// hasLastRun reports whether the job's last scheduled (not manual) run was at a time on the schedule s. It returns true if there is no such
// run.
func hasLastRun(s once.Schedule, job once.Job) bool {
	for _, r := range slices.Backward(job.Runs) {
		if !r.ByHand {
			return Again{Schedule: s}.isJobTime(r.At, nil)
		}
	}
	return true
}

// Past returns the time that a.Text refers to, without reading the store. It accepts the times in known even if they are not on the
// schedule, because the schedule may have changed.
func (a Again) Past(known []time.Time, now time.Time) (time.Time, error) {
	typed, err := ParseTime(a.Text)
	if err != nil {
		return time.Time{}, err
	}
	at := typed.value
	switch {
	case a.otherZone && !typed.hasOffset:
		err = a.invalid("the job's hosts have not recorded the name of their time zone; add the offset, as in %sT03:00:00+01:00", at.Format(time.DateOnly))
	case !typed.hasClock:
		at, err = a.onDay(typed.value)
	case !typed.hasOffset:
		at, err = a.atLocalTime(typed.value, known)
	}
	switch {
	case err != nil:
		return at, err
	case at.After(now):
		return at, a.invalid("%s is in the future; want a past time", a.show(at))
	case a.Schedule == nil || a.isJobTime(at, known):
		return at, nil
	case a.firstFrom(at).IsZero():
		return at, a.invalid("%s is not on the schedule; %s", a.show(at), seeJobs)
	}
	return at, a.invalid("%s is not on the schedule, whose next time is %s; %s", a.show(at), a.show(a.firstFrom(at)), seeJobs)
}

const seeJobs = `"tenure jobs NAME" lists the past times`

// onDay returns the scheduled time on the given date. It fails unless there is exactly one. The schedule may have changed since that date,
// so a recorded time takes precedence over it.
func (a Again) onDay(date time.Time) (time.Time, error) {
	if a.Schedule == nil {
		return time.Time{}, a.invalid(`the job's schedule is unknown; add the time, as in "%s 03:00"`, date.Format(time.DateOnly))
	}
	begin, _, _ := instants(date, a.Zone)
	end, _, _ := instants(date.AddDate(0, 0, 1), a.Zone)
	within := func(t time.Time) bool { return !t.IsZero() && t.Before(end) }
	at := a.firstFrom(begin)
	several := within(at) && within(a.Schedule.Next(at))
	from, _ := slices.BinarySearchFunc(a.recorded, begin, time.Time.Compare)
	to, _ := slices.BinarySearchFunc(a.recorded, end, time.Time.Compare)
	fromOldSchedule := func(t time.Time) bool { return !a.isJobTime(t, nil) }
	switch recorded := a.recorded[from:to]; {
	case len(recorded) > 1:
		return at, a.invalid("that day has more than one scheduled time; add the time, as in %s or %s; %s", a.show(recorded[0]), a.show(recorded[1]), seeJobs)
	case len(recorded) == 1 && (!several || fromOldSchedule(recorded[0])):
		return recorded[0], nil
	case !within(at):
		return at, a.invalid("the schedule has no time on that day; %s", seeJobs)
	case several:
		return at, a.invalid("that day has more than one scheduled time; add the time, as in %s", a.show(at))
	case a.isStored && slices.ContainsFunc(a.recorded[max(from-1, 0):], fromOldSchedule): // the last time before that day, or a later one
		return at, a.invalid("no run or missed time is recorded on that day, and the job may have had another schedule then; "+
			"to run it for the current schedule's time, write %s", a.show(at))
	}
	return at, nil
}

// atLocalTime converts a time without a UTC offset to an instant. If that local time occurs twice because of daylight saving time, it picks
// the occurrence that is on the job's schedule or among the known times.
func (a Again) atLocalTime(local time.Time, known []time.Time) (time.Time, error) {
	first, last, exists := instants(local, a.Zone)
	firstFits, lastFits := a.isJobTime(first, known), a.isJobTime(last, known)
	switch {
	case !exists && a.firstFrom(first).IsZero():
		return first, a.invalid("a clock change skips that time; %s", seeJobs)
	case !exists:
		return first, a.invalid("a clock change skips that time; for the job's next time, write %s", a.show(a.firstFrom(first)))
	case first.Equal(last), firstFits && !lastFits:
		return first, nil
	case lastFits && !firstFits:
		return last, nil
	case !firstFits && a.Schedule != nil:
		return first, nil // Again.Past reports that this time is not on the schedule
	}
	return first, a.invalid("a clock change repeats that time; write %s or %s", a.show(first), a.show(last))
}

// firstFrom returns the first scheduled time that is not before t, or the zero time.
func (a Again) firstFrom(t time.Time) time.Time {
	if a.Schedule == nil {
		return time.Time{}
	}
	return a.Schedule.Next(t.Add(-time.Nanosecond))
}

// isJobTime reports whether t is on the schedule, or among the known times.
func (a Again) isJobTime(t time.Time, known []time.Time) bool {
	return a.firstFrom(t).Equal(t) || slices.ContainsFunc(known, t.Equal)
}

func (a Again) show(t time.Time) string { return t.In(a.Zone).Format(time.RFC3339) }

func (a Again) invalid(format string, args ...any) error {
	return fmt.Errorf("invalid --again %q: %s", a.Text, fmt.Sprintf(format, args...))
}
