package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
	"github.com/tenure-go/tenure/internal/format/cronfields"
	"github.com/tenure-go/tenure/once"
)

var (
	// timeField matches a sixth or seventh word that can only be a schedule field, not a user or command. Don't widen it: every other word
	// starts the command, so existing lines would change their meaning.
	timeField = lazyRegexp(`^(?i:[-*?,0-9]|mon|tue|wed|thu|fri|sat|sun)(?i:[-*?,/0-9]|mon|tue|wed|thu|fri|sat|sun)*$`)
	// otherWeekday matches a "command" that is probably the weekday and year of a seven-field schedule, in a syntax that timeField doesn't
	// accept.
	otherWeekday = lazyRegexp(`^(?i:[-,0-9~#L]|(mon|tues?|wed(nes)?|thu(rs)?|fri|sat(ur)?|sun)(day)?)+\s+([*?]|20\d\d\S*)\s`)
)

// job reads a line that begins with a schedule.
func (p *parser) job(j Job, line string) error {
	count := 5
	switch first, _ := cutWord(strings.ToLower(line)); {
	case first == "@reboot":
		return errors.New("@reboot is not a time that all hosts share; run the command before tenure cron starts, or with tenure run")
	case first == "@every":
		count = 2
	case first[0] == '@':
		count = 1
	}
	var fields []string
	for word, rest := cutWord(line); len(fields) < count || count == 5 && timeField().MatchString(word); word, rest = cutWord(line) {
		fields, line = append(fields, word), rest
	}
	switch {
	case line == "":
		return errors.New("want a schedule and then a command: MINUTE HOUR DAY MONTH WEEKDAY COMMAND, or @daily COMMAND")
	case len(fields) > 7:
		return errors.New("the schedule has more than seven fields; want five, or SECOND MINUTE HOUR DAY MONTH WEEKDAY YEAR")
	case len(fields) == 5 && otherWeekday().MatchString(line):
		p.warn(j.Line, "the command looks like two more schedule fields; in a seven-field schedule, write the weekday as numbers or three letters, without L, # or ~")
	}
	j.When, j.Command, j.Env = strings.Join(fields, " "), line, slices.Clip(p.env)
	if j.Retry == jobopt.RetryFailed && j.Retries == 0 {
		j.Retries = defaultRetries
	}
	if j.comment == nil || !j.comment.Changed("time-zone") {
		j.Zone = cmp.Or(p.zone, p.Defaults.Zone)
	}
	if p.tzLine != 0 && j.Zone == "" && count != 2 {
		p.warn(p.tzLine, "TZ is passed on to the commands, but schedules follow the host's time zone; to change that, add CRON_TZ=%s", cli.Plain(p.tz))
		p.tzLine = 0
	}
	p.table.Jobs = append(p.table.Jobs, j)
	return nil
}

func (j *Job) hasPeriod() bool { return strings.HasPrefix(strings.ToLower(j.When), "@every") }

// schedules parses each job's schedule. It must run after parser.names, because the random value picked for "~" depends on the job's
// identity.
func (p *parser) schedules() {
	local, badTZ := jobopt.LocalZone()
	now := time.Now()
	p.keep(func(j *Job) (err error) {
		in, period := local, j.hasPeriod()
		if j.Zone != "" {
			if in, err = jobopt.LoadZone("CRON_TZ", j.Zone); err != nil {
				return err
			}
		} else if badTZ != "" && !period {
			p.warn(j.Line, "%s", badTZ)
			badTZ = ""
		}
		s, err := p.schedule(j, in)
		if err == nil {
			err = j.CheckSchedule(s)
		}
		switch {
		case errors.Is(err, cronfields.ErrNoDay):
			p.warn(j.Line, "the job never runs, because its schedule %v", cronfields.ErrNoDay)
			return nil
		case err != nil:
			return err
		case period && s.Next(s.Next(now)).Sub(s.Next(now)) < time.Second:
			return errors.New("the period is too short; want at least 1s")
		case s.Next(now).IsZero():
			p.warn(j.Line, "the job never runs again, because its last scheduled time has passed")
		}
		p.warnSteps(j)
		if !s.Next(now.AddDate(-1, 0, 0)).IsZero() { // keep a schedule that ended within a year: its last run may be pending
			j.Schedule = s
		}
		return nil
	})
	idle := func(j Job) bool { return j.Schedule == nil }
	p.table.Idle = slices.DeleteFunc(slices.Clone(p.table.Jobs), func(j Job) bool { return !idle(j) })
	p.table.Jobs = slices.DeleteFunc(p.table.Jobs, idle)
}

func (p *parser) schedule(j *Job, in *time.Location) (once.Schedule, error) {
	if j.When[0] == '@' {
		return once.Parse(j.When, in)
	}
	fields, err := cronfields.Pick(strings.Split(j.When, " "), cmp.Or(j.ID, j.Name))
	if err != nil {
		return nil, err
	}
	text := strings.Join(fields, " ")
	if len(fields) != 6 || cronfields.CheckSix(fields) == nil {
		return once.Parse(text, in)
	}
	s, err := once.Parse("0 "+text, in)
	switch _, other := once.Parse(text+" *", in); {
	case other != nil:
	case err != nil:
		err = fmt.Errorf("six fields end with the year, as in supercronic; if the first field means seconds, write %q", j.When+" *")
	default:
		p.warn(j.Line, "six fields are ambiguous: as in supercronic, the first is read as the minute and the last as the year. Write %q to keep that, or %q to begin with seconds",
			"0 "+j.When, j.When+" *")
	}
	return s, err
}
