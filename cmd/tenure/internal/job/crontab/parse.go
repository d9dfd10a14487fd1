package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// parser holds the state of one call of Read.
type parser struct {
	Settings
	table   Table
	refused []Problem
	envSize int
	earlier int // number of jobs in earlier files

	file   string
	env    []string
	zone   string // CRON_TZ
	tzLine int    // line of a TZ setting not yet warned about, or 0
	tz     string
}

// parseFiles parses each file separately, with its own variables and user column, and then assigns names across all files.
func parseFiles(files []source, s Settings) (*Table, error) {
	p := &parser{Settings: s, table: Table{Why: "no file has a job"}}
	for _, f := range files {
		if f.skipped != "" {
			p.table.Warnings = append(p.table.Warnings, Problem{f.name, 0, "skipped, because " + f.skipped})
			continue
		}
		if f.doubt != "" {
			p.table.Warnings = append(p.table.Warnings, Problem{f.name, 0, f.doubt})
		}
		all, err := lines(f.data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", cli.Plain(f.name), err)
		}
		one := &parser{Settings: s, file: f.name, refused: p.refused, envSize: p.envSize, earlier: len(p.table.Jobs)}
		complete := one.read(all)
		one.users()
		one.commands()
		one.stopCommands()
		one.dispatchers()
		one.ignoredOptions()
		p.refused, p.envSize = one.refused, one.envSize
		p.table.add(&one.table)
		if !complete {
			break
		}
	}
	p.stopTimes()
	p.names()
	p.schedules()
	byPlace := func(a, b Problem) int { return cmp.Or(strings.Compare(a.File, b.File), a.Line-b.Line) }
	if len(p.refused) > 0 {
		slices.SortStableFunc(p.refused, byPlace)
		return nil, &RefusedError{p.refused}
	}
	slices.SortStableFunc(p.table.Warnings, byPlace)
	return &p.table, nil
}

// add appends the table of another file.
func (t *Table) add(file *Table) {
	switch {
	case len(t.Jobs) == 0:
		t.UserColumn, t.Why = file.UserColumn, file.Why
	case len(file.Jobs) > 0 && file.UserColumn != t.UserColumn:
		t.UserColumn, t.Why = true, "some of the files have a user column"
	}
	t.Jobs, t.Warnings = append(t.Jobs, file.Jobs...), append(t.Warnings, file.Warnings...)
}

func (p *parser) refuse(line int, err error) {
	if err != nil {
		p.refused = append(p.refused, Problem{p.file, line, cli.Abridged(cli.OneLine(err.Error()))})
	}
}

func (p *parser) warn(line int, format string, args ...any) {
	p.table.Warnings = append(p.table.Warnings, Problem{p.file, line, fmt.Sprintf(format, args...)})
}

// keep calls step on each job. It keeps the jobs for which step succeeds, and records an error for the others.
func (p *parser) keep(step func(*Job) error) {
	var kept []Job
	for _, j := range p.table.Jobs {
		p.file = j.File
		err := step(&j)
		p.refuse(j.Line, err)
		if err == nil {
			kept = append(kept, j)
		}
	}
	p.table.Jobs = kept
}

var (
	settingsLine = regexp.MustCompile(`(?i)^#+\s*tenure\s*:(.*)$`)
	// jobLine also matches a job that is commented out.
	jobLine   = regexp.MustCompile(`^[#\s]*[0-9*@~?]`)
	activeJob = regexp.MustCompile(`^\s*[0-9*@~?]`)
	// lostSettings matches a comment that looks like a "# tenure:" line with the colon missing, such as "# tenure backup" or "# tenure
	// backup --overlap".
	lostSettings = lazyRegexp(`(?i)^#+\s*tenure(?:\s*[-=;,]\s*|\s+)(?:([\w.-]+)\s*$|([\w.-]+\s+|"[^"]*"\s+)?--?\w)`)
	// ownCommand matches a comment that shows a tenure command line, such as "# tenure cron /etc/crontab".
	ownCommand = regexp.MustCompile(`(?i)^#+\s*tenure\s+(cron|crontab|once|run|jobs|status|history|ui|(un)?pause|(un)?drain)(\s|$)`)
)

// read parses the lines of one file. It sets each job's Command to all the text after the schedule, for later passes to split up. It
// returns false if it stopped early because there were too many jobs or errors.
func (p *parser) read(all []string) bool {
	next := &Job{Options: p.Defaults} // collects "# tenure:" settings for the following line
	for i, line := range all {
		n, j := i+1, *next
		next = &Job{Options: p.Defaults} // reallocate, because j.comment points into the old Job
		line = strings.TrimFunc(line, blank)
		settings := settingsLine.FindStringSubmatch(line)
		switch {
		case settings == nil && (line == "" || line[0] == '#'):
			if n < len(all) && activeJob.MatchString(all[n]) {
				p.refuse(n, checkComment(line))
			} else if err := checkComment(line); err != nil {
				p.warn(n, "%v", err)
			}
		case len(line) > MaxLine:
			p.refuse(n, fmt.Errorf("the line is %d bytes long, and the limit is %d; move the command into a script", len(line), MaxLine))
		case !utf8.ValidString(line):
			p.refuse(n, errors.New("the line is not UTF-8; save the file as UTF-8"))
		case settings != nil && (n == len(all) || !jobLine.MatchString(strings.TrimFunc(all[n], blank))):
			p.refuse(n, errors.New(`no job follows this "# tenure:" comment; put it directly above the line of its job`))
		case settings != nil:
			p.refuse(n, next.set(settings[1]))
		case !jobLine.MatchString(line):
			p.refuse(n, p.variable(n, line))
		case p.earlier+len(p.table.Jobs) == MaxJobs:
			p.refuse(n, fmt.Errorf("more than %d jobs, the limit for a crontab; split the file, and run tenure cron for each part", MaxJobs))
			return false
		default:
			j.File, j.Line = p.file, n
			p.refuse(n, p.job(j, line))
		}
		if len(p.refused) >= MaxJobs {
			p.refuse(n, errors.New("too many bad lines; the rest of the file was not read"))
			return false
		}
	}
	return true
}

// checkComment returns an error if an ordinary comment looks like a misspelt "# tenure:" line.
func checkComment(line string) error {
	const looks = "this comment looks like a job's name or options: "
	if lostSettings().MatchString(line) && !ownCommand.MatchString(line) {
		return errors.New(looks + `write "# tenure:" with the colon, or reword the comment`)
	}
	if m := label.FindStringSubmatch(line); m != nil && cli.EditDistance(strings.ToLower(m[1]), "tenure") == 1 {
		return fmt.Errorf(looks+`write "tenure" instead of %q, or reword the comment`, m[1])
	}
	return nil
}

// blank reports whether r is white space, including the Unicode spaces found in text copied from web pages.
func blank(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' }

// cutWord splits text, which must not start with white space, into its first word and the rest.
func cutWord(text string) (word, rest string) {
	end := strings.IndexFunc(text, blank)
	if end < 0 {
		return text, ""
	}
	return text[:end], strings.TrimLeftFunc(text[end:], blank)
}
