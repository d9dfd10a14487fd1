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
	rows, withRetries := observe(t, newRelease(t, *command, source))
	if len(rows)+len(withRetries) == 0 {
		t.Skip("NOT TESTED: the comparison with the rivals: no row is complete")
	}
	v := judge(prices, rows, withRetries)
	text := fmt.Sprintf("%s\n*Each cell once.\n%s.*\n", v.Markdown(), measured.Origin(t))
	t.Log("\n" + text)
	if *page != "" && len(rows) == len(events) {
		testenv.Check(t, measured.Rewrite(*page, "ordinary", text))
	}
	if len(v.Faults) > 0 {
		t.Errorf("Tenure is worse than its rival, and no promise explains it:\n%s", strings.Join(v.Faults, "\n"))
	}
}

// observe runs all days side by side, and returns the complete rows of the tables for the default flags and for --retry lost.
func observe(t *testing.T, r *release) (rows, withRetries [][]cell) {
	var running sync.WaitGroup
	starting := make(chan struct{}, startsAtOnce)
	launch := func(e event, s subject, column string, result *outcomes) {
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

	rows = make([][]cell, len(events))
	for i, e := range events {
		for _, s := range subjects {
			rows[i] = append(rows[i], cell{event: e.name, subject: s.name, rivalName: s.rivalName})
		}
	}
	for k, s := range slices.Backward(subjects) { // Celery begins, because it has to wait for a full minute
		for i, e := range events {
			launch(e, s, s.name, &rows[i][k].tenure)
			launch(e, s, s.rivalName, &rows[i][k].rival)
		}
	}
	repeated := make([]outcomes, len(events))
	for i, e := range events {
		if e.endsRuns {
			launch(e, repeating, repeating.name, &repeated[i])
		}
	}
	running.Wait()

	for i, e := range events {
		withRetries = append(withRetries, []cell{{e.name, repeating.name, repeating.rivalName, repeated[i], rows[i][0].rival}})
	}
	isIncomplete := func(row []cell) bool {
		return slices.ContainsFunc(row, func(c cell) bool { return c.tenure == nil || c.rival == nil })
	}
	return slices.DeleteFunc(rows, isIncomplete), slices.DeleteFunc(withRetries, isIncomplete)
}
