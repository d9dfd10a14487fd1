package once

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/once"
)

// leastPeriod is the minimum for --every. The hosts need some time to agree on which of them runs CMD.
const leastPeriod = time.Second

// cronZoneEnv is the variable in a crontab that sets the time zone of its schedules.
const cronZoneEnv = "CRON_TZ"

// plan holds the schedule and time zone, which determine the scheduled time that an invocation is for.
type plan struct {
	schedule once.Schedule  // nil for a manual run without a schedule
	zone     *time.Location // for the schedule, and for an --again time that has no zone
	warning  string         // a warning about the time zone, or ""
}

// period is the value of --every: a duration that may also have days and weeks.
type period time.Duration

func (p *period) String() string { return time.Duration(*p).String() }

func (p *period) Type() string { return "duration" }

func (p *period) Set(text string) error {
	d, err := once.ParsePeriod(text)
	*p = period(d)
	return err
}

// plan validates the flags that say when CMD runs, and returns the resulting plan. given reports whether a flag was set on the command
// line.
func (f *onceFlags) plan(given func(flag string) bool, now time.Time) (p plan, err error) {
	byHand := f.byHand()
	switch {
	case given("schedule") && given("every"), !given("schedule") && !given("every") && !byHand:
		return p, errors.New(`want --schedule "0 3 * * *" or --every 1h, and not both; a manual run needs only --now`)
	case f.now && given("again"):
		return p, errors.New("want --now or --again, and not both")
	case given("every") && f.job.Zone != "":
		return p, errors.New("--time-zone needs --schedule; --every counts in UTC")
	case given("every") && time.Duration(f.every) < leastPeriod:
		return p, fmt.Errorf("invalid --every %v: want at least %v", &f.every, leastPeriod)
	case given("every"):
		p = plan{schedule: once.Every(time.Duration(f.every)), zone: time.UTC}
	default:
		if p, err = f.zonePlan(); err != nil {
			return p, err
		}
	}
	if given("schedule") {
		p.schedule, err = parseSchedule(f.line, p.zone)
		if err != nil {
			return p, fmt.Errorf("invalid --schedule: %w", err)
		}
		if f.job.Zone == "" && !byHand {
			p.warning = cmp.Or(p.warning, warnOtherZone(f.line, p, jobopt.SystemZone(), now))
		}
	}
	for _, text := range f.again {
		if _, err := jobopt.ParseTime(text); err != nil {
			return p, err
		}
	}
	if byHand {
		return p, nil
	}
	return p, f.job.CheckSchedule(p.schedule)
}

// zonePlan returns a plan without a schedule. Its time zone comes from --time-zone, CRON_TZ or the local zone, in that order.
func (f *onceFlags) zonePlan() (p plan, err error) {
	switch name := os.Getenv(cronZoneEnv); {
	case f.job.Zone != "":
		p.zone, err = jobopt.LoadZone("--time-zone", f.job.Zone)
	case name != "":
		p.zone, err = jobopt.LoadZone(cronZoneEnv, name)
	default:
		p.zone, p.warning = jobopt.LocalZone()
	}
	return p, err
}

// parseSchedule parses --schedule. It rejects the zone prefixes and "@every" that once.Parse accepts, because those have their own flags.
func parseSchedule(line string, zone *time.Location) (once.Schedule, error) {
	words := strings.Fields(line)
	if variable, zone, ok := strings.Cut(words[0], "="); ok && (variable == cronZoneEnv || variable == "TZ") {
		return nil, fmt.Errorf("%s= is not part of a schedule: remove it, and add --time-zone %s", variable, name.ForShell(zone))
	}
	if strings.EqualFold(words[0], "@every") {
		return nil, errors.New("for a period use --every, as in --every 1d")
	}
	return once.Parse(line, zone)
}

// We assume that cron started this process if it starts at most earlyStart before a scheduled time, or at most lateStart after one.
// lateStart is generous because crontab lines often begin with a random sleep.
const (
	earlyStart = 5 * time.Second
	lateStart  = time.Hour
)

// warnOtherZone returns a warning if now matches the schedule better in the system's time zone than in the plan's. That happens with
// Debian's cron, which passes TZ and CRON_TZ to the job but ignores them when scheduling it. A cron that honors them starts the job when
// the plan expects, and causes no warning.
func warnOtherZone(line string, p plan, system *time.Location, now time.Time) string {
	cron, err := once.Parse(line, system)
	if err != nil {
		return ""
	}
	passed := func(t time.Time) bool { return !t.IsZero() && t.Before(now.Add(earlyStart)) }
	var meant time.Time
	for t := cron.Next(now.Add(-lateStart)); passed(t); t = cron.Next(t) {
		meant = t
	}
	if meant.IsZero() || passed(p.schedule.Next(meant.Add(-time.Second))) {
		return ""
	}
	return fmt.Sprintf("this start matches the schedule in the system's zone (%s), but TZ or CRON_TZ says %s, so the run counts for an earlier time "+
		"and may be skipped; Debian's cron ignores both variables: add --time-zone with the zone that cron uses", meant.In(system).Format("15:04 MST"), cli.Plain(p.zone.String()))
}

// again combines the value of --again with the plan's schedule and time zone.
func (p plan) again(text string) jobopt.Again {
	return jobopt.Again{Text: text, Schedule: p.schedule, Zone: p.zone}
}
