package ordinary

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// work names one scheduled time that a cell observes.
type work string

const (
	earlierRun work = "earlier run" // finished before the event
	shortRun   work = "short run"   // under way when the event begins, like the next two
	mediumRun  work = "medium run"
	longRun    work = "long run"
	dailyJob   work = "daily job"   // falls due during the event
	thisMinute work = "this minute" // the same, for a job of every minute
	nextMinute work = "next minute"
)

var allWork = []work{earlierRun, shortRun, mediumRun, longRun, dailyJob, thisMinute, nextMinute}

type outcomes map[work]outcome

// A cell has the outcomes of one event for one subject, with Tenure and with its rival.
type cell struct {
	event, subject, rivalName string
	tenure, rival             outcomes
}

// A price is a harm that one of Tenure's promises costs. It excuses only that harm, to that work, in those cells.
type price struct {
	event    string
	subjects []string
	work     []work
	harm     harm
	upTo     time.Duration // the longest wait, for a harm that has one
	promise  string
}

func (p price) covers(c cell, w work) bool {
	return p.event == c.event && slices.Contains(p.subjects, c.subject) && slices.Contains(p.work, w) &&
		p.harm == c.tenure[w].harm && c.tenure[w].wait <= p.upTo
}

// A verdict is the table, with the promises that its cells refer to, and the harms that no promise explains.
type verdict struct {
	table    string
	promises []string
	faults   []string
}

// judge takes the cells row by row.
func judge(rows [][]cell, prices []price) verdict {
	var v verdict
	head := []string{"event"}
	for _, c := range rows[0] {
		head = append(head, c.subject, c.rivalName)
	}
	v.addRow(head)
	v.table += "|" + strings.Repeat("---|", len(head)) + "\n"
	for _, row := range rows {
		texts := []string{row[0].event}
		for _, c := range row {
			texts = append(texts, describe(c.tenure, v.weigh(c, prices)), describe(c.rival, nil))
		}
		v.addRow(texts)
	}
	return v
}

func (v *verdict) addRow(texts []string) { v.table += "| " + strings.Join(texts, " | ") + " |\n" }

// weigh returns a mark for each work that fares worse with Tenure.
func (v *verdict) weigh(c cell, prices []price) map[work]string {
	marks := map[work]string{}
	for _, w := range allWork {
		if !c.tenure[w].worseThan(c.rival[w]) {
			continue
		}
		i := slices.IndexFunc(prices, func(p price) bool { return p.covers(c, w) })
		if i < 0 {
			marks[w] = "worse"
			v.faults = append(v.faults, fmt.Sprintf("%s, %s, %s: %v; with %s: %v", c.event, c.subject, w, c.tenure[w], c.rivalName, c.rival[w]))
			continue
		}
		if !slices.Contains(v.promises, prices[i].promise) {
			v.promises = append(v.promises, prices[i].promise)
		}
		marks[w] = fmt.Sprint(slices.Index(v.promises, prices[i].promise) + 1)
	}
	return marks
}

func describe(all outcomes, marks map[work]string) string {
	var lines []string
	for _, w := range allWork {
		if mark, worse := marks[w]; worse {
			lines = append(lines, fmt.Sprintf("**%s: %v** (%s)", w, all[w], mark))
		} else if !all[w].harmless() {
			lines = append(lines, fmt.Sprintf("%s: %v", w, all[w]))
		}
	}
	if lines == nil {
		return "no harm"
	}
	return strings.Join(lines, "<br>")
}

func (v *verdict) markdown() string {
	var text strings.Builder
	text.WriteString(v.table)
	if len(v.promises) > 0 {
		text.WriteString("\n")
	}
	for i, promise := range v.promises {
		fmt.Fprintf(&text, "%d. %s\n", i+1, promise)
	}
	return text.String()
}

// only returns outcomes in which one work is harmed.
func only(harmed work, o outcome) outcomes {
	all := outcomes{}
	for _, w := range allWork {
		all[w] = outcome{harm: late}
	}
	all[harmed] = o
	return all
}

func TestAPriceExcusesOnlyItsOwnHarm(t *testing.T) {
	prices := []price{{"outage", []string{"ours"}, []work{longRun}, interrupted, time.Minute, "Runs never overlap."}}
	paid, unharmed := outcome{interrupted, time.Minute}, only(longRun, outcome{harm: late})
	for name, c := range map[string]struct {
		cell
		faults int
	}{
		"the price":            {cell{"outage", "ours", "theirs", only(longRun, paid), unharmed}, 0},
		"another event":        {cell{"reboot", "ours", "theirs", only(longRun, paid), unharmed}, 1},
		"another subject":      {cell{"outage", "other", "theirs", only(longRun, paid), unharmed}, 1},
		"other work":           {cell{"outage", "ours", "theirs", only(shortRun, paid), unharmed}, 1},
		"another harm":         {cell{"outage", "ours", "theirs", only(longRun, outcome{harm: twice}), unharmed}, 1},
		"a longer wait":        {cell{"outage", "ours", "theirs", only(longRun, outcome{interrupted, time.Hour}), unharmed}, 1},
		"the rival is as bad":  {cell{"reboot", "ours", "theirs", only(longRun, paid), only(longRun, paid)}, 0},
		"worse for other work": {cell{"reboot", "ours", "theirs", only(longRun, paid), only(shortRun, outcome{harm: never})}, 1},
	} {
		if v := judge([][]cell{{c.cell}}, prices); len(v.faults) != c.faults {
			t.Errorf("%s: got the faults %q, want %d", name, v.faults, c.faults)
		}
	}
}

func TestTheTableMarksEachWorseCell(t *testing.T) {
	lost, unharmed := only(dailyJob, outcome{harm: never}), only(dailyJob, outcome{late, slack})
	v := judge([][]cell{
		{{"outage", "ours", "theirs", lost, unharmed}},
		{{"deployment", "ours", "theirs", lost, unharmed}},
		{{"reboot", "ours", "theirs", only(dailyJob, outcome{late, time.Minute}), lost}},
	}, []price{{"outage", []string{"ours"}, []work{dailyJob}, never, 0, "No time runs twice."}})
	const want = `| event | ours | theirs |
|---|---|---|
| outage | **daily job: never** (1) | no harm |
| deployment | **daily job: never** (worse) | no harm |
| reboot | daily job: 60 s late | daily job: never |

1. No time runs twice.
`
	if got := v.markdown(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
