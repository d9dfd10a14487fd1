// Package bench writes the tables of docs/benchmarks.md, and some of README.md in this directory. It needs Linux.
//
// "tenure bench" times Tenure's hand-overs and takeovers. This package runs that command, and adds
// the floor of each store, the same times for other systems, and the cost of idle members and of jobs.
//
// "make benchmarks" measures and writes both pages. A plain "go test" takes a few samples of
// everything and writes copies of the pages, to see that the measurements still work.
package bench

import (
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/election/joblease"
)

// usualTTL is the TTL in most tables. It is the default of "tenure run".
const usualTTL = 10 * time.Second

// plan says how much to measure.
type plan struct {
	timed      bool // times count, so each table has the machine and its servers to itself
	samples    int  // of a time that is cheap to measure
	failOvers  int
	candidates int           // the only size of an election in the comparisons; 0: their own sizes
	crowd      int           // the members of a large election
	settle     time.Duration // how long members run before they count as idle
	jobsSettle time.Duration // the same for schedulers, whose TTL is longer
	ttl        time.Duration // of idle members, and of the takeovers that are compared
	window     time.Duration // how long idle members are counted
	idling     time.Duration // the same for the costs of all stores, which include the check of the settings once a minute
	past       int           // runs of each job before a measurement
	working    working
	hosting    hosting
	growing    growing
	sharding   sharding
	slowing    slowing
	committing committing
	pausing    pausing
}

var (
	full = plan{
		timed: true, samples: 24, failOvers: 3, crowd: 50, jobsSettle: 2*joblease.TTL + 2*time.Second,
		ttl: usualTTL, settle: 22 * time.Second, window: 20 * time.Second, idling: time.Minute,
		working:  working{replicas: 3, jobs: 20, rounds: 2},
		past:     fullPast,
		pausing:  pausing{clusters: 6, each: 6},
		hosting:  hosting{services: []int{3, 30}, jobs: 10, rounds: 3},
		growing:  growing{jobs: []int{1000, 10_000}, records: keptRecords, runs: 100, quiet: 4 * time.Second},
		sharding: sharding{members: 10, shards: 1000, few: 100, many: 10_000, rounds: 5, step: time.Second},
		slowing:  slowing{trials: 3, length: 40 * time.Second, atOnce: 2},
		committing: committing{shards: []int{32, 256, 1000}, trips: []time.Duration{time.Millisecond, 50 * time.Millisecond, 200 * time.Millisecond},
			warmUp: 3 * time.Second, length: 8 * time.Second},
	}
	short = plan{
		samples: 2, failOvers: 1, candidates: 2, crowd: 4, jobsSettle: 4 * time.Second,
		ttl: 6 * time.Second, settle: 2 * time.Second, window: 4 * time.Second, idling: 4 * time.Second,
		working:    working{replicas: 2, jobs: 2, rounds: 1},
		past:       2,
		pausing:    pausing{clusters: 1, each: 1},
		hosting:    hosting{services: []int{2}, jobs: 2, rounds: 1},
		growing:    growing{jobs: []int{4}, records: 2, runs: 1, quiet: 200 * time.Millisecond},
		sharding:   sharding{members: 2, shards: 4, few: 2, many: 8, rounds: 1, step: 100 * time.Millisecond},
		slowing:    slowing{trials: 1, length: 20 * time.Second, atOnce: 3, lastRelease: true},
		committing: committing{shards: []int{4}, trips: []time.Duration{50 * time.Millisecond}, length: 2 * time.Second},
	}
)

// few is the number of samples of a time that is expensive to measure.
func (p plan) few() int { return max(p.samples/3, 1) }

// sizes returns the sizes of an election to compare.
func (p plan) sizes(usual ...int) []int {
	if p.candidates != 0 {
		return []int{p.candidates}
	}
	return usual
}

// bench has what all tables need.
type bench struct {
	plan
	tenure  string     // the path of the command
	filling sync.Mutex // held while a group of shards starts
	failing sync.Mutex // held while a quick takeover is measured
}

// part measures one table.
type part struct {
	name    string
	measure func(*bench, *testing.T) *table
	// patient says that the table has counts or whole seconds. Load does not change them, so such
	// tables are measured together, after the others.
	patient bool
}

var parts = []part{
	{"commands", (*bench).commands, false},
	{"hand-overs", (*bench).rivalHandOvers, false},
	{"cron", (*bench).cron, false},
	{"growth", (*bench).growth, false},
	{"programs", (*bench).programs, false},
	{"trips", (*bench).trips, false},
	{"slow", (*bench).slow, false},
	{"pauses", (*bench).pauses, false},
	{"commits", (*bench).commits, false},
	{"shards", (*bench).shards, false}, // this one and the next four are the last, because they leave shared servers running
	{"stores", (*bench).stores, false},
	{"costs", (*bench).costs, false},
	{"hosted", (*bench).hosted, false},
	{"outages", (*bench).outages, false},
	{"services", (*bench).services, true},
	{"month", (*bench).month, true},
}

// needsCommand reports whether the measurement may run the command tenure.
func (p part) needsCommand() bool {
	return !slices.Contains([]string{"shards", "services", "month", "costs", "slow", "commits", "pauses"}, p.name)
}

// newName returns a name that nothing else on a server has.
func newName() string { return "b" + strings.ToLower(rand.Text()[:12]) }

// job measures one row of a table.
type job struct {
	name string
	row  func(*testing.T) []any
}

// runAll calls functions at the same time, or in turn.
func runAll(together bool, all ...func()) {
	var running sync.WaitGroup
	for _, f := range all {
		running.Go(f)
		if !together {
			running.Wait()
		}
	}
	running.Wait()
}

// each calls f for all numbers below n, at the same time.
func each(n int, f func(i int) error) error {
	errs := make([]error, n)
	var running sync.WaitGroup
	for i := range n {
		running.Go(func() { errs[i] = f(i) })
	}
	running.Wait()
	return errors.Join(errs...)
}

// fill runs jobs as subtests, at the same time or in turn, and adds their rows in order. A job whose
// server is missing adds none.
func (tab *table) fill(t *testing.T, together bool, jobs []job) *table {
	rows := make([][]any, len(jobs))
	var all []func()
	for i, j := range jobs {
		all = append(all, func() { t.Run(j.name, func(t *testing.T) { rows[i] = j.row(t) }) })
	}
	runAll(together, all...)
	for _, cells := range rows {
		if cells != nil {
			tab.row(cells...)
		}
	}
	return tab
}
