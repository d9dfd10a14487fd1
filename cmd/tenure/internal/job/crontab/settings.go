package crontab

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/shellwords"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/job/jobopt"
)

// Add defines the job flags, which are the same on the command line and in "# tenure:" comments.
func (o *Options) Add(flags *pflag.FlagSet) {
	o.Options.Add(flags)
	flags.BoolVar(&o.CatchUp, "catch-up", o.CatchUp, "run a job once if its latest time passed while no replica was running")
}

// defaultRetries is the number of retries if "--retry failed" is given without --retries.
const defaultRetries = 2

// set reads the text after "# tenure:": a name, options, or both.
func (j *Job) set(text string) error {
	commands, open := shellwords.Split(text)
	if open || len(commands) != 1 {
		return errors.New(`want "# tenure: NAME [OPTION...]"; put a name with special characters in quotation marks`)
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	j.Add(flags)
	cli.AllowEmpty(flags, "on-failure", "on-success", "on-missed") // turns off the hook of the command line
	args, err := cli.CheckValues(flags, commands[0])
	if err != nil {
		return err
	}
	if err := flags.Parse(args); err != nil {
		var known string
		flags.VisitAll(func(f *pflag.Flag) { known += " --" + f.Name })
		return fmt.Errorf("%s; the options of a job are%s", cli.Plain(err.Error()), known)
	}
	j.comment = flags
	switch flags.NArg() {
	case 0:
	case 1:
		j.Name = flags.Arg(0)
		if err := cli.CheckName("the job name", j.Name); err != nil {
			return err
		}
	default:
		return fmt.Errorf(`want one name after "# tenure:", got %d words; put a name with spaces in quotation marks`, flags.NArg())
	}
	return j.Check(flags)
}

// ignoredOptions warns about options in "# tenure:" comments that have no effect.
func (p *parser) ignoredOptions() {
	p.keep(func(j *Job) error {
		if j.comment == nil {
			return nil
		}
		MarkIgnored(j.comment, *j)
		for _, warning := range cli.Ignored(j.comment) {
			p.warn(j.Line-1, "%s", warning)
		}
		j.comment = nil
		return nil
	})
}

// MarkIgnored marks the flags that have no effect on any of the jobs. flags may come from a comment or from the command line.
func MarkIgnored(flags *pflag.FlagSet, jobs ...Job) {
	var options []jobopt.Options
	onlyPeriods, allInOrder := len(jobs) > 0, len(jobs) > 0
	for i := range jobs {
		options = append(options, jobs[i].Options.Options)
		onlyPeriods = onlyPeriods && jobs[i].hasPeriod()
		allInOrder = allInOrder && jobs[i].InOrder > 0
	}
	for name, off := range map[string]string{"catch-up": "false", "wait-timeout": "0s"} {
		if allInOrder && flags.Lookup(name).Value.String() != off {
			cli.MarkIgnored(flags, "with --in-order, which runs every time, however late; leave it out", name)
		}
	}
	jobopt.MarkIgnored(flags, options...)
	if onlyPeriods && flags.Lookup("time-zone").Value.String() != "UTC" {
		cli.MarkIgnored(flags, "on @every, which counts in UTC; write the schedule with five fields", "time-zone")
	}
}

// stopCommands warns about jobs that need a stop command but have none, and rejects those that also have --retry lost.
func (p *parser) stopCommands() {
	const where = `(options of tenure follow "# tenure:" above the job)`
	p.keep(func(j *Job) error {
		if err := j.CheckRetry(j.Command); err != nil {
			return fmt.Errorf("%w %s", err, where)
		}
		if warning := j.Stop.Warning(j.Command); warning != "" {
			p.warn(j.Line, "%s %s", warning, where)
		}
		return nil
	})
}

// stopTimes rejects jobs whose stop command timeout is too long for the lease. Every error suggests the same settings, which work for all
// jobs in all files.
func (p *parser) stopTimes() {
	stops := p.table.Stops()
	p.keep(func(j *Job) error {
		if !j.Stop.Given() || p.Lease == (stopcmd.Lease{}) {
			return nil
		}
		return j.Stop.Fits(p.Lease, stops...)
	})
}

// Stops returns the stop commands of the jobs.
func (t *Table) Stops() (stops []stopcmd.Options) {
	for i := range t.Jobs {
		if stop := t.Jobs[i].Stop; stop.Given() {
			stops = append(stops, stop)
		}
	}
	return stops
}

// dispatcher matches framework commands, such as Laravel's schedule:run, that run only the tasks due in the current minute.
var dispatcher = lazyRegexp(`\b(schedule[:/]run|tasks:run)\b`)

// dispatchers warns about framework schedulers that run without --overlap. While one task is still running, later runs are skipped, and the
// tasks due in those minutes are lost.
func (p *parser) dispatchers() {
	p.keep(func(j *Job) error {
		detached := j.Background && strings.HasSuffix(strings.TrimSpace(j.Command), "&")
		if name := dispatcher().FindString(j.Command); name != "" && !j.Overlap && j.InOrder == 0 && !detached && j.OnMissed == "" {
			p.warn(j.Line, `while one task of %s is running, the tasks of later minutes are skipped; `+
				`write "# tenure: --overlap" above the job, or get notified with --on-missed`, name)
		}
		return nil
	})
}
