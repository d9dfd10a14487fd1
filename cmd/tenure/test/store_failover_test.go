//go:build unix

package test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// TestPlannedFailovers replaces a healthy primary again and again. Two hosts lead in short terms, and two start a job that must not run
// twice. Each of these is a new process, which remembers nothing. test/faults has these failovers under members that live on.
func TestPlannedFailovers(t *testing.T) {
	round.Only(t, "failovers")
	t.Parallel()
	for _, r := range []storeenv.Replication{storeenv.RedisFullSentinel, storeenv.RedisCluster, storeenv.PostgresQuorum} {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			st := storeenv.Replicated(t, r)
			w := newWorldOver(t, t.TempDir(), st.URL)
			w.binary = *tenureFlag
			ctx, stop := context.WithCancel(t.Context())
			var hosts sync.WaitGroup
			defer hosts.Wait()
			defer stop()
			repeat := func(pause time.Duration, args ...string) {
				hosts.Go(func() {
					for ctx.Err() == nil {
						w.do(args...)
						time.Sleep(pause) // a part of the load: hosts come at different times
					}
				})
			}
			const stamp = `echo "$TENURE_TOKEN $(date +%s%3N)" >>terms`
			for _, pause := range []time.Duration{300 * time.Millisecond, 700 * time.Millisecond} { // often no process is there to remember
				repeat(pause, "run", "work", "--ttl", "3s", "--", "sh", "-c", stamp+"; sleep 0.02; "+stamp)
				repeat(pause, "once", "job", "--every", "3s", "--retry", "never", "--ttl", "3s", "--", "sh", "-c", `echo "$TENURE_SCHEDULED" >>runs`)
			}
			var gaps []time.Duration
			for range round.Size(1, 6) {
				first := w.awaitWork()
				st.Replicas.Planned()
				last := w.awaitWork()
				gaps = append(gaps, judgeTerms(t, w.linesOf("terms")[first-1:last]))
			}
			stop()
			hosts.Wait()
			terms, runs := w.linesOf("terms"), w.linesOf("runs")
			judgeTerms(t, terms)
			slices.Sort(runs)
			if n := len(runs) - len(slices.Compact(slices.Clone(runs))); n > 0 {
				t.Errorf("%d times the job has run twice", n)
			}
			slices.Sort(gaps)
			t.Logf("%d failovers, about %d terms, %d runs; without a leader: median %v, longest %v",
				len(gaps), len(terms)/2, len(runs), gaps[len(gaps)/2], gaps[len(gaps)-1])
		})
	}
}

// linesOf returns the lines of a file in the world's folder. A missing file has none.
func (w *world) linesOf(name string) []string {
	text, _ := os.ReadFile(w.path(name))
	return slices.Collect(strings.Lines(string(text)))
}

// awaitWork waits for new terms and runs, and returns the number of lines that terms have written.
func (w *world) awaitWork() int {
	terms, runs := len(w.linesOf("terms")), len(w.linesOf("runs"))
	testenv.Eventually(w.t, "terms and runs go on", func() bool { return len(w.linesOf("terms")) > terms+3 && len(w.linesOf("runs")) > runs })
	return len(w.linesOf("terms"))
}

// judgeTerms fails if a token follows a higher one, as it does when terms overlap, or if two terms have the same token. It returns
// the longest time between two terms.
func judgeTerms(t *testing.T, lines []string) (longest time.Duration) {
	t.Helper()
	var last, lastAt, same int64
	for _, line := range lines {
		var token, at int64
		_, err := fmt.Sscan(line, &token, &at)
		testenv.Check(t, err)
		if token != last {
			same = 0
		}
		if same++; token < last || same > 2 {
			t.Errorf("token %d follows token %d", token, last)
		}
		if token != last && last != 0 {
			longest = max(longest, time.Duration(at-lastAt)*time.Millisecond)
		}
		last, lastAt = token, at
	}
	return longest
}
