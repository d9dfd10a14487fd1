package agent

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/cronfields"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
)

// Limits for a "once" request. They match those of "tenure once", where that command has any.
const (
	leastPeriod = time.Second
	maxDuration = 10 * 365 * 24 * time.Hour
)

// lateCallAfter is how late a request for a cron schedule may arrive before the agent warns about it.
const lateCallAfter = 2 * time.Minute

// Time zone offsets differ by multiples of zoneStep, and by at most widestShift. A client's scheduler is assumed to call within
// schedulerJitter of the time that it intends.
const zoneStep, widestShift, schedulerJitter = 15 * time.Minute, 26 * time.Hour, 10 * time.Second

// plan is a validated "once" request.
type plan struct {
	schedule once.Schedule
	opts     once.Options
	warning  error // a warning about the time zone, or nil
}

// checkOnce validates a "once" request, and converts it into a plan.
func (r Request) checkOnce() (p plan, err error) {
	if err := cmp.Or(
		cli.CheckName("job name", r.Job),
		r.checkLease(),
		checkMillis("every_ms", r.Every, leastPeriod, maxDuration),
		checkMillis("retry_delay_ms", r.RetryDelay, 0, jobopt.MaxGrace),
		checkMillis("max_runtime_ms", r.MaxRuntime, time.Millisecond, maxDuration),
		checkMillis("wait_timeout_ms", r.WaitTimeout, time.Millisecond, maxDuration),
	); err != nil {
		return p, err
	}
	if r.Host != "" {
		if err := cli.CheckName("host", r.Host); err != nil {
			return p, err
		}
	}
	switch {
	case r.ID != "" || r.Endpoint != "" || r.Priority != 0 || r.Shards != nil || r.Max != 0 || r.Weight != 0 || r.Try:
		return p, errors.New("id, endpoint, priority, shards, max, weight and try are for lead requests only: leave them out")
	case (r.Schedule == "") == (r.Every == 0):
		return p, errors.New(`want a schedule such as "0 3 * * *", or every_ms, and not both`)
	case r.Every != 0 && r.Zone != "":
		return p, errors.New("time_zone needs a schedule; every_ms counts in UTC")
	case r.Every != 0:
		p.schedule = once.Every(millis(r.Every).Round(time.Millisecond))
	default:
		p.schedule, p.warning, err = r.parseSchedule()
		if err != nil {
			return p, err
		}
	}
	p.opts = once.Options{Host: r.Host, RetryDelay: millis(r.RetryDelay), Timeout: millis(r.MaxRuntime), WaitTimeout: millis(r.WaitTimeout)}
	p.opts.InOrder, err = r.backlog()
	if err != nil {
		return p, err
	}
	p.opts.Retry, p.opts.Retries, err = r.retries()
	return p, err
}

// backlog converts the request's "in_order" field into once.Options.InOrder.
func (r Request) backlog() (int, error) {
	switch r.InOrder {
	case nil, false:
		return 0, nil
	case true:
		return once.DefaultBacklog, nil
	}
	if n, ok := r.InOrder.(float64); ok && n >= 1 && n <= jobrecord.MaxBacklog && n == math.Trunc(n) {
		return int(n), nil
	}
	return 0, fmt.Errorf("invalid in_order %.40q: want true, or a limit from 1 to %d", fmt.Sprint(r.InOrder), jobrecord.MaxBacklog)
}

func (r Request) parseSchedule() (s once.Schedule, warning, err error) {
	var zone *time.Location
	if r.Zone == "" {
		var text string
		if zone, text = jobopt.LocalZone(); text != "" {
			warning = errors.New(strings.Replace(text, "--time-zone", "time_zone", 1))
		}
	} else if zone, err = jobopt.LoadZone("time_zone", r.Zone); err != nil {
		return nil, nil, err
	}
	if s, err = once.Parse(withYear(r.Schedule), zone); err != nil {
		return nil, nil, fmt.Errorf("invalid schedule: %w", err)
	}
	if next := s.Next(time.Now()); !next.IsZero() && s.Next(next).Sub(next).Abs() < leastPeriod {
		return nil, nil, fmt.Errorf("invalid schedule %q: want at least %v between scheduled times", r.Schedule, leastPeriod)
	}
	if _, used := once.Describe(s); r.Zone != "" && used != r.Zone && hasOwnZone(r.Schedule) {
		warning = warn.IneffectiveOption(fmt.Sprintf("once for %s ignores the time zone %s, because its schedule %q uses the zone %s; leave the option out",
			cli.Plain(r.Job), cli.Plain(r.Zone), r.Schedule, used))
	}
	return s, warning, nil
}

// hasOwnZone reports whether a valid schedule determines its own time zone, by naming one or by using "@every", which counts in UTC.
func hasOwnZone(schedule string) bool {
	return strings.Contains(schedule, "TZ=") || strings.Contains(strings.ToLower(schedule), "@every")
}

// withYear appends a wildcard year to a six-field schedule, so that its first field is parsed as seconds, as in node-cron, NestJS and
// Spring. A schedule whose sixth field is already a year is returned unchanged.
func withYear(schedule string) string {
	fields := strings.Fields(schedule)
	if len(fields) > 0 && strings.Contains(fields[0], "=") { // skip a prefix such as CRON_TZ=UTC
		fields = fields[1:]
	}
	if len(fields) == 6 && fields[0][0] != '@' && cronfields.CheckSix(fields) != nil {
		return schedule + " *"
	}
	return schedule
}

// retries converts the request's "retry" and "retries" fields into once.Options.Retry and Retries.
func (r Request) retries() (after func(once.Record) bool, n int, err error) {
	policy := jobopt.RetryNever
	if r.Retry != "" {
		if err := policy.Set(r.Retry); err != nil {
			return nil, 0, fmt.Errorf("invalid retry %.40q: %w", r.Retry, err)
		}
	}
	if r.Retries != nil {
		n = *r.Retries
		policy, err = policy.With(n, r.Retry != "", "")
	}
	if err == nil && r.RetryDelay != 0 && n == 0 {
		err = errors.New("retry_delay_ms needs retries")
	}
	return policy.Func(r.Retry != "" || r.Retries != nil), n, err
}

// next returns the scheduled time after the one that a request arriving now would run. It returns the zero time if the schedule has no more
// times.
func (p plan) next(now time.Time) time.Time {
	next := p.schedule.Next(now)
	if jobrecord.IsEarlyStart(now, next, p.schedule.Next) {
		return p.schedule.Next(next)
	}
	return next
}

// maxWait returns how long a request arriving now may wait for other hosts. The wait ends shortly before the next scheduled time, when the
// client's scheduler will send another request.
func (p plan) maxWait(now time.Time) time.Duration {
	next := p.next(now)
	if next.IsZero() {
		return maxDuration
	}
	left := next.Sub(now)
	return left - min(left/10, time.Second)
}

// matchesOtherZone reports whether the given time would match the schedule in another time zone, or on an adjacent day. That suggests a
// misconfigured scheduler, rather than a program catching up at startup. The agent's uptime is no help in telling the two apart, because a
// sidecar outlives its programs, and a client may start a new agent for each request.
func (p plan) matchesOtherZone(now time.Time) bool {
	for shift := -widestShift; shift <= widestShift; shift += zoneStep {
		there := now.Add(shift)
		if at := p.schedule.Next(there.Add(-schedulerJitter)); !at.IsZero() && at.Sub(there) <= time.Second {
			return true
		}
	}
	return false
}

// mismatch returns a warning if the timing of a request suggests that the client's scheduler disagrees with the job's schedule, and ""
// otherwise. The parameter first is when the earliest request for the same scheduled time arrived. The text contains no timestamp, because
// warnings are rate-limited by their text.
func (p plan) mismatch(job string, first, now time.Time) string {
	text, zone := once.Describe(p.schedule)
	next := p.next(now)
	late := !strings.HasPrefix(text, "@every") && p.schedule.Next(now.Add(-lateCallAfter)).Equal(next)
	switch interval := p.schedule.Next(next).Sub(next); {
	case late && !p.matchesOtherZone(now):
		return fmt.Sprintf("once for %s was called more than %v after its scheduled time, so it catches up on that time unless the job already ran; "+
			"that is fine at program startup, but a scheduler must call at the times of %q in %s", cli.Plain(job), lateCallAfter, text, zone)
	case late:
		return fmt.Sprintf("once for %s was called more than %v after its scheduled time, so runs can be skipped; the scheduler may have "+
			"another time zone, or other weekdays (APScheduler counts Monday as 0): use day names, and give both the same zone; the job's schedule is %q in %s",
			cli.Plain(job), lateCallAfter, text, zone)
	case !next.IsZero() && interval > 0 && now.Sub(first) > interval-interval/10:
		// Calls that are closer together are normal when several processes share the agent.
		return fmt.Sprintf("once for %s was called twice for one scheduled time, almost an interval apart, so the second call adds no run; "+
			"that is fine at program startup, but a scheduler that does this skips runs: "+
			"give the scheduler a cron trigger with the times of %q instead of an interval", cli.Plain(job), text)
	}
	return ""
}
