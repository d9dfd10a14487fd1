package crontab

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	// label matches a comment that begins with a word and a colon.
	label = regexp.MustCompile(`^#+\s*(\w+)\s*:`)
	// otherZoneName matches common misspellings of CRON_TZ.
	otherZoneName = lazyRegexp(`(?i)^(CRON(TAB)?[-_.]*(TZ|ZT|(TIME_?)?ZONE)|TZ_?CRON)$`)
)

// warnSteps warns about a step that exceeds its field's range, such as */90 in the minute field.
func (p *parser) warnSteps(j *Job) {
	fields := strings.Fields(j.When)
	units := []struct {
		name  string
		count int
	}{{"seconds", 60}, {"minutes", 60}, {"hours", 24}, {"days", 31}, {"months", 12}, {"weekdays", 7}}
	if len(fields) < 7 {
		units = units[1:]
	}
	for i, unit := range units[:min(len(units), len(fields))] {
		for part := range strings.SplitSeq(fields[i], ",") {
			_, text, _ := strings.Cut(part, "/")
			if step, err := strconv.Atoi(text); err == nil && step > unit.count {
				p.warn(j.Line, "the step %d is longer than the %d %s of its field, so only the first value counts; for a period, use @every, as in @every 90m", step, unit.count, unit.name)
			}
		}
	}
}
