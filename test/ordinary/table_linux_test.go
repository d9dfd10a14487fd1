package ordinary

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
)

var (
	tree = flag.String("tree", "../..", "take the clients and the recipes from this source `folder`")
	page = flag.String("page", "", "write the table into this `file`")
)

// startsAtOnce limits the fleets that start at the same time. That also spreads their events over time.
const startsAtOnce = 4

// With -run 'TestOrdinaryDays/EVENT/COLUMN', it logs the outcomes of some fleets, judges only complete rows, and writes no page.
// With -artifacts, it keeps their logs.
func TestOrdinaryDays(t *testing.T) {
	needHosts(t, "ordinary")
	source, err := filepath.Abs(*tree)
	testenv.Check(t, err)
	r := newRelease(t, *command, source)
	rows, withRetries := emptyTables()
	var v measured.Verdict
	var complete int
	err = testenv.Retry(t, func(testenv.Scale) error {
		observe(t, r, rows, withRetries)
		complete = len(completeRows(rows))
		if complete+len(completeRows(withRetries)) == 0 {
			t.Skip("NOT TESTED: the comparison with the rivals: no row is complete")
		}
		v = judge(prices, completeRows(rows), completeRows(withRetries))
		if len(v.Faults) == 0 {
			return nil
		}
		worse := fmt.Errorf("in these cells Tenure is worse than its rival, and no promise explains it:\n%s", strings.Join(v.Faults, "\n"))
		if !forgetSlowCells(prices, completeRows(slices.Concat(rows, withRetries))) {
			return worse
		}
		return testenv.Latef("%w", worse)
	})
	text := fmt.Sprintf("%s\n*Each cell once.\n%s.*\n", v.Markdown(), measured.Origin(t))
	t.Log("\n" + text)
	if *page != "" && complete == len(events) {
		testenv.Check(t, measured.Rewrite(*page, "ordinary", text))
	}
	testenv.Check(t, err)
}

// emptyTables returns the tables for the default flags and for --retry lost. Each has a row for each event.
func emptyTables() (rows, withRetries [][]cell) {
	rows = make([][]cell, len(events))
	for i, e := range events {
		for _, s := range subjects {
			rows[i] = append(rows[i], cell{event: e.name, subject: s.name, rivalName: s.rivalName})
		}
		withRetries = append(withRetries, []cell{{event: e.name, subject: repeating.name, rivalName: repeating.rivalName}})
	}
	return rows, withRetries
}

func completeRows(rows [][]cell) [][]cell {
	return slices.DeleteFunc(slices.Clone(rows), func(row []cell) bool {
		return slices.ContainsFunc(row, func(c cell) bool { return c.tenure == nil || c.rival == nil })
	})
}

// observe fills the empty cells of the tables. It runs the days of one subject side by side, and the subjects one after another.
// Starting all fleets takes minutes of processor time, which would delay the events of the first ones by up to a minute.
func observe(t *testing.T, r *release, rows, withRetries [][]cell) {
	var running sync.WaitGroup
	starting := make(chan struct{}, startsAtOnce)
	launch := func(e event, s subject, column string, result *outcomes) {
		if *result != nil {
			return
		}
		starting <- struct{}{}
		started := sync.OnceFunc(func() { <-starting })
		running.Go(func() {
			defer started()
			t.Run(e.name+"/"+column, func(t *testing.T) {
				testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) (err error) {
					t.Run("attempt", func(t *testing.T) { // its end stops the fleet
						d := newDay(t, r, e, s, column == s.name, scale)
						started()
						*result, err = d.pass(e)
						if err != nil && column == s.name {
							d.expectNoDoubleRun()
						}
						if err == nil && e.oldDelay > 0 && column == s.name && !s.leads {
							d.expectDifferenceShown(r, s)
						}
					})
					return err
				}))
				if *result != nil {
					t.Log(measured.Describe(result.harms()))
				}
			})
		})
	}

	for i, e := range events {
		if e.endsRuns {
			launch(e, repeating, repeating.name, &withRetries[i][0].tenure)
		}
	}
	for k, s := range subjects {
		for i, e := range events {
			launch(e, s, s.name, &rows[i][k].tenure)
			launch(e, s, s.rivalName, &rows[i][k].rival)
		}
		running.Wait()
	}
	for i := range events {
		withRetries[i][0].rival = rows[i][0].rival
	}
}
