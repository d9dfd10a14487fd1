package inspect

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// printJobs prints one line per job, with retired jobs last. The REPLICAS and SOURCE columns appear only if some job is run by a scheduler
// or has a known source.
func printJobs(w io.Writer, jobs []once.Job, left []unstopped.Work, drains *store.Listing) error {
	t := table{{"JOB", "STATE", "SCHEDULE", "NEXT", "LAST RUN", "HOST", "TOOK", "RESULT"}}
	wide := slices.ContainsFunc(jobs, func(j once.Job) bool { return snapshot.NeedsReplicas(j) || j.Source != once.Source{} })
	if wide {
		t[0] = append(t[0], "REPLICAS", "SOURCE")
	}
	var retired table
	for _, j := range jobs {
		began, host, took, result := "-", "-", "-", "-"
		if r := j.Last; r != nil {
			began, host, took, result = moment(r.Began), hostOf(*r), tookText(*r), resultText(*r)
		}
		row := []string{cli.Plain(j.Name), stateText(j, left), scheduleText(j), moment(cmp.Or(j.RetryAt, j.Next)), began, host, took, result}
		if wide {
			replicas, source := "-", cmp.Or(sourceText(j.Source), "-")
			if snapshot.NeedsReplicas(j) {
				replicas = strconv.Itoa(len(j.Replicas)) + drainedText(j, drains) + stoppingText(j)
			}
			if command := cmp.Or(j.Source.Command, j.Source.Label); command != "" {
				source += ": " + cli.Plain(command)
			}
			row = append(row, replicas, source)
		}
		if j.Retired {
			retired.add(row...)
		} else {
			t.add(row...)
		}
	}
	t = append(t, retired...)
	return cmp.Or(t.print(w), printUnstopped(w, left))
}

var runColumns = []string{"SCHEDULED", "BEGAN", "HOST", "TOOK", "RESULT"}

// addRun adds a row for each earlier try of r, and then one for r itself. The columns are runColumns.
func (t *table) addRun(r once.Record) {
	for _, earlier := range r.Earlier() {
		t.addStart(earlier)
	}
	t.addStart(r)
}

// addStart adds the row for a single try, followed by its note and its stored output.
func (t *table) addStart(r once.Record) {
	t.add(moment(r.At), moment(r.Began), hostOf(r), tookText(r), outcomeText(r))
	if r.Note != "" {
		t.add("    note: " + cli.Plain(r.Note))
	}
	for line := range strings.Lines(r.Output) {
		line = strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")
		if line != "" {
			line = " " + cli.Plain(line)
		}
		t.add("    |" + line)
	}
}

// printJob prints a job's runs with their stored output, its missed times, and then its state.
func printJob(w io.Writer, j once.Job, left []unstopped.Work, drains *store.Listing, pause keyspace.Control) error {
	t := table{runColumns}
	pace := snapshot.PaceOf(j)
	all := timeline(j)
	for i, r := range all {
		if i > 0 && skipsTimes(j, all[i-1], r) {
			t.add("    (the records of the runs in between are no longer kept)")
		}
		t.addRun(r)
		if late := snapshot.LateStart(j, r); late > 0 {
			t.add("    late: it began " + durationText(late.Round(time.Second)) + " after its scheduled time" + waitedText(j, r))
		}
		if pace.Slow(r) {
			t.add("    slow: a run usually takes " + durationText(pace.Usual))
		}
	}
	t.add("")
	t.add("state:     " + stateText(j, left) + dueText(j))
	if text := pauseText(pause); text != "" {
		t.add("paused:    " + text)
	}
	t.add("schedule:  " + scheduleText(j))
	if j.InOrder > 0 {
		t.add(fmt.Sprintf("in order:  %s; the limit is %d", owedText(j), j.InOrder))
	}
	t.add("next:      " + moment(j.Next))
	t.add("times:     " + zoneText(j))
	if pace.Runs > 0 {
		t.add("usual:     " + durationText(pace.Usual) + ", the median of the successful runs above")
	}
	if hint := snapshot.OutputHint(j); hint != "" {
		t.add("output:    " + hint)
	}
	if source := sourceText(j.Source); source != "" {
		t.add("source:    " + source)
	}
	if command := cmp.Or(j.Source.Command, j.Source.Label); command != "" {
		t.add("command:   " + cli.Plain(command))
	}
	if snapshot.NeedsReplicas(j) {
		hosts := make([]string, len(j.Replicas))
		for i, host := range j.Replicas {
			hosts[i] = cli.Plain(host)
		}
		none := "none; start one, or remove the job with --delete"
		if len(j.Stopping) > 0 {
			none = "none"
		}
		t.add("replicas:  " + cmp.Or(strings.Join(hosts, ", "), none) + drainedText(j, drains) + stoppingText(j))
	}
	return cmp.Or(t.print(w), printUnstopped(w, left))
}

// pauseText says who paused a job, why and since when. It leaves out what is unknown.
func pauseText(pause keyspace.Control) string {
	text := cli.ReasonText(tenure.Reason(pause.Order)) + sinceText(pause.Since)
	return strings.TrimLeft(strings.TrimPrefix(text, ":"), " ")
}

// skipsTimes reports whether the table omits a scheduled time between two adjacent rows. Such gaps occur because the record of a failed run
// is kept longer than the records around it.
func skipsTimes(j once.Job, before, after once.Record) bool {
	zone, err := time.LoadLocation(j.Zone)
	if err != nil || before.ByHand || after.ByHand || before.State == skipped || before.State == once.Done && len(before.Earlier()) == 0 {
		return false
	}
	s, err := once.Parse(j.Schedule, zone)
	if err != nil {
		return false
	}
	next := s.Next(before.At)
	return !next.IsZero() && next.Before(after.At)
}

// waitedText names the earlier run that delayed a late run. It returns "" if no run did.
func waitedText(j once.Job, late once.Record) string {
	for _, r := range j.Runs {
		if r.Began.Before(late.At) && r.Ended.After(late.At) && !r.At.Equal(late.At) && !jobrecord.MadeWay(r.Note) {
			return "; the run for " + moment(r.At) + " had not ended"
		}
	}
	return ""
}

// zoneText says that the printed times are in UTC. If the schedule's time zone differs, it adds the next run time in that zone.
func zoneText(j once.Job) string {
	zone, err := time.LoadLocation(j.Zone)
	if err != nil || j.Next.IsZero() || j.Zone == "Local" {
		return "in UTC"
	}
	if _, offset := j.Next.In(zone).Zone(); offset == 0 {
		return "in UTC"
	}
	return "in UTC; the next one is " + j.Next.In(zone).Format(time.DateTime) + " in " + cli.Plain(j.Zone)
}

// drainedText lists the drained hosts among the replicas of a job, or returns "".
func drainedText(j once.Job, drains *store.Listing) string {
	var hosts []string
	for _, host := range j.Replicas {
		if drains.Entry(keyspace.DrainKey(host)) != nil {
			hosts = append(hosts, cli.Plain(host))
		}
	}
	if hosts == nil {
		return ""
	}
	return " (drained: " + strings.Join(slices.Compact(hosts), ", ") + ")"
}

// stoppingText lists the hosts whose replicas of a job are stopping, or returns "".
func stoppingText(j once.Job) string {
	if len(j.Stopping) == 0 {
		return ""
	}
	return " (stopping: " + cli.NamesText(j.Stopping, 3) + ")"
}

// sourceText returns "FILE:LINE (CRONTAB)", without the parts that are unknown.
func sourceText(s once.Source) (text string) {
	if s.File != "" {
		text = cli.Plain(s.File)
	}
	if s.Line > 0 {
		text += ":" + strconv.Itoa(s.Line)
	}
	if s.Scope != "" {
		text = strings.TrimPrefix(text+" ("+cli.Plain(s.Scope)+")", " ")
	}
	return text
}

// The timeline function gives these pseudo-states to scheduled times without a run.
const (
	missed      once.State = "missed"
	outstanding once.State = "outstanding"
	skipped     once.State = "skipped"
)

// timeline returns a job's runs and its missed, skipped and outstanding times in chronological order.
func timeline(j once.Job) []once.Record {
	all := slices.Concat(j.Runs, orderRows(j))
	for _, at := range snapshot.MissedTimes(j) {
		all = append(all, once.Record{At: at, State: missed, Error: j.WhyMissed(at)})
	}
	slices.SortStableFunc(all, func(a, b once.Record) int { return a.At.Compare(b.At) })
	return all
}

func stateText(j once.Job, left []unstopped.Work) string {
	var words []string
	for _, state := range []struct {
		word  string
		holds bool
	}{
		{"failed", j.Failed()}, {"blocked", j.Blocked != ""}, {"late", j.Late},
		{"retrying", snapshot.Retrying(j)}, {"running", j.Last != nil && j.Last.State == once.Running},
		{"paused", j.Paused}, {"no-replica", snapshot.NeedsReplicas(j) && len(j.Replicas) == 0}, {"retired", j.Retired}, {"unreadable", j.Err != nil},
		{"unstopped", len(unstopped.Of(left, j.Name)) > 0}, {"outdated", len(j.Refused) > 0},
		{"unattended", j.Unattended}, {"differs", j.Difference != "" && !j.Diverged}, {"diverged", j.Diverged},
	} {
		if state.holds {
			words = append(words, state.word)
		}
	}
	if len(words) == 0 && j.Last == nil {
		return "new"
	}
	return cmp.Or(strings.Join(words, ","), "ok")
}

// dueText describes the time a late job was due and the time of a pending retry. It returns "" if neither applies.
func dueText(j once.Job) (text string) {
	if j.Late {
		text = "; no run has begun for " + moment(j.Due)
	}
	if !j.RetryAt.IsZero() {
		text += "; next try at " + moment(j.RetryAt)
	}
	return text
}

func scheduleText(j once.Job) string {
	switch {
	case j.Schedule == "":
		return "unknown"
	case strings.HasPrefix(j.Schedule, "@every "): // an interval has no time zone
		return cli.Plain(j.Schedule)
	}
	return cli.Plain(j.Schedule + " (" + j.Zone + ")")
}

// hostOf returns the host of a run. It falls back to the member ID for a record without a host.
func hostOf(r once.Record) string { return orDash(cmp.Or(r.Host, r.Member)) }

func tookText(r once.Record) string {
	if d, ok := snapshot.Took(r); ok {
		return durationText(d)
	}
	return "-"
}

// resultText returns the outcome of a run, followed by its note, if any.
func resultText(r once.Record) string {
	if r.Note != "" {
		return outcomeText(r) + "; " + cli.Plain(r.Note)
	}
	return outcomeText(r)
}

func outcomeText(r once.Record) string {
	text := string(r.State)
	if r.ByHand {
		text += " (by hand)"
	}
	// If a run that was declared lost reports its result late, Record.Earlier lists the loss with the same start time. Don't label such a
	// run as repeated.
	if r.Tries > 1 {
		text += fmt.Sprintf(" (try %d)", r.Tries)
	} else if earlier := r.Earlier(); len(earlier) > 0 && !earlier[0].Began.Equal(r.Began) {
		text += " (repeated)"
	}
	if why := snapshot.Why(r); why != "" {
		text += ": " + cli.Plain(why)
	}
	return text
}

// jobNote describes a job in the output of "tenure status".
func jobNote(j once.Job, left []unstopped.Work) string {
	note := "job " + stateText(j, left) + dueText(j)
	if r := j.LastEnded; r != nil {
		note += fmt.Sprintf("; run for %s on %s: %s", moment(r.At), hostOf(*r), resultText(*r))
	}
	if text := backlogText(j); text != "" {
		note += "; " + text
	}
	return note
}
