package ordinary

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/measured"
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

// judge takes the cells of each table row by row. It leaves out an empty table.
func judge(prices []price, tables ...[][]cell) (v measured.Verdict) {
	for _, rows := range tables {
		if len(rows) > 0 {
			v.AddTable(pairsOf(rows, prices))
		}
	}
	return v
}

func pairsOf(rows [][]cell, prices []price) [][]measured.Pair {
	pairs := make([][]measured.Pair, len(rows))
	for i, row := range rows {
		for _, c := range row {
			p := measured.Pair{Event: c.event, Subject: c.subject, RivalName: c.rivalName, Tenure: c.weigh(prices), Rival: c.rival.harms()}
			pairs[i] = append(pairs[i], p)
		}
	}
	return pairs
}

// weigh returns Tenure's harms, and says which of them are worse than the rival's.
func (c cell) weigh(prices []price) (harms []measured.Harm) {
	for _, w := range allWork {
		h := c.tenure.harmTo(w)
		h.Worse = c.tenure[w].worseThan(c.rival[w])
		if i := slices.IndexFunc(prices, func(p price) bool { return p.covers(c, w) }); i >= 0 {
			h.Promise = prices[i].promise
		}
		if ours, theirs := c.tenure[w], c.rival[w]; ours.harm == theirs.harm && ours.wait.Round(time.Second) > theirs.wait.Round(time.Second) {
			h.Reason = cmp.Or(h.Promise, measured.Noise)
		}
		if h.Worse || !c.tenure[w].harmless() {
			harms = append(harms, h)
		}
	}
	return harms
}

// forgetSlowCells empties the cells with a fault, so that both sides are measured again: load can delay a start by many seconds.
// It returns false if a fault is more than a delay, because load excuses no lost or double run.
func forgetSlowCells(prices []price, rows [][]cell) bool {
	for _, row := range rows {
		for k, c := range row {
			for _, w := range allWork {
				if !c.tenure[w].worseThan(c.rival[w]) || slices.ContainsFunc(prices, func(p price) bool { return p.covers(c, w) }) {
					continue
				}
				if c.tenure[w].harm != late {
					return false
				}
				row[k].tenure, row[k].rival = nil, nil
			}
		}
	}
	return true
}

func (all outcomes) harms() (harms []measured.Harm) {
	for _, w := range allWork {
		if !all[w].harmless() {
			harms = append(harms, all.harmTo(w))
		}
	}
	return harms
}

func (all outcomes) harmTo(w work) measured.Harm {
	return measured.Harm{Text: fmt.Sprintf("%s: %v", w, all[w])}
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
		if v := judge(prices, [][]cell{{c.cell}}); len(v.Faults) != c.faults {
			t.Errorf("%s: got the faults %q, want %d", name, v.Faults, c.faults)
		}
	}
}

func TestOnlyADelayIsMeasuredAgain(t *testing.T) {
	unharmed := only(dailyJob, outcome{harm: late})
	for _, h := range []harm{late, interrupted, never, twice} {
		row := []cell{{tenure: unharmed, rival: unharmed}, {tenure: only(dailyJob, outcome{h, time.Minute}), rival: unharmed}}
		again := forgetSlowCells(nil, [][]cell{row})
		if want := h == late; again != want || row[0].tenure == nil || (row[1].tenure == nil) != want || (row[1].rival == nil) != want {
			t.Errorf("harm %v: got %v and the row %v, want %v", h, again, row, want)
		}
	}
}

func TestTheTableMarksEachWorseCell(t *testing.T) {
	lost, unharmed := only(dailyJob, outcome{harm: never}), only(dailyJob, outcome{late, slack})
	v := judge([]price{{"outage", []string{"ours"}, []work{dailyJob}, never, 0, "No time runs twice."}}, [][]cell{
		{{"outage", "ours", "theirs", lost, unharmed}},
		{{"deployment", "ours", "theirs", lost, unharmed}},
		{{"upgrade", "ours", "theirs", unharmed, unharmed}},
		{{"reboot", "ours", "theirs", only(dailyJob, outcome{late, time.Minute}), lost}},
		{{"kill", "ours", "theirs", only(dailyJob, outcome{late, slack + time.Second}), unharmed}},
	})
	const want = `| event | ours | theirs |
|---|---|---|
| outage | **daily job: never** | no harm |
| deployment | **daily job: never** (worse) | no harm |
| reboot | daily job: 60 s late | daily job: never |
| kill | daily job: 4 s late | no harm |

No harm on either side: upgrade.

Where Tenure does worse, and why:

- **outage** (ours):
  No time runs twice.
- **kill** (ours):
  ` + measured.Noise + "\n"
	if got := v.Markdown(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
