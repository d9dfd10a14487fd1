package interop

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/measured"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

var (
	command   = flag.String("tenure", "", "run the table of ordinary days, with this `command`")
	tablePage = flag.String("page", "", "write that table into this `file`")
)

// phases are the parts of a heartbeat after which an event begins. A kill costs most at the first one, and an outage at the last.
var phases = []float64{0.05, 0.5, 0.9}

const (
	fleetsAtOnce = 160
	startsAtOnce = 3 // a start is the only part that needs much of the processor
	tablePace    = 200 * time.Millisecond
)

// TestOrdinaryDays lets each event happen to each recipe and to its original, as package test/ordinary does for schedulers.
// With -run 'TestOrdinaryDays/EVENT/COLUMN', it logs the outcomes of some leaders, and judges only overlaps.
func TestOrdinaryDays(t *testing.T) {
	if *command == "" {
		t.Skip(`"make ordinary" runs it`)
	}
	t.Setenv(testenv.RequireEnv, "all") // a missing server must not leave a cell empty
	t.Setenv(runEnv, strings.Join(append([]string{*command}, runOfConsulsPage(t)...), "\n"))
	outcomes := map[cell]outcome{}
	trials := allTrials()
	var v measured.Verdict
	err := testenv.Retry(t, func(testenv.Scale) error { // a stalled server stops leaders of both sides at random
		maps.Copy(outcomes, observe(t, trials))
		for _, tr := range trials {
			if outcomes[tr.cell(tr.tenure)].overlap {
				t.Errorf("%s, %s: two work at once", tr.event.name, tr.tenure.name)
			}
		}
		if slices.ContainsFunc(trials, func(tr trial) bool { return !tr.complete(outcomes) }) {
			return errIncomplete
		}
		v = judge(outcomes)
		trials = slices.DeleteFunc(trials, func(tr trial) bool { return !tr.failed(outcomes) })
		if len(trials) == 0 {
			return nil
		}
		return testenv.Latef("Tenure is worse than its rival, and no promise explains it:\n%s", strings.Join(v.Faults, "\n"))
	})
	if errors.Is(err, errIncomplete) {
		t.Skipf("NOT TESTED: the comparison with the rivals: %v", err)
	}
	text := fmt.Sprintf("%s\n*%d leaders in each cell.\n%s.*\n", v.Markdown(), len(phases), measured.Origin(t))
	t.Log("\n" + text)
	if *tablePage != "" {
		testenv.Check(t, measured.Rewrite(*tablePage, "ordinary-recipes", text))
	}
	testenv.Check(t, err)
}

var errIncomplete = errors.New("-run has left out a leader, or its test has failed")

// runOfConsulsPage returns the arguments that the page gives to tenure, without the work.
func runOfConsulsPage(t *testing.T) []string {
	t.Helper()
	line := regexp.MustCompile(`(?m)^tenure (run .* --) \./work`).FindStringSubmatch(page(t, "consul"))
	if line == nil {
		t.Fatal(`consul.md has no line "tenure run ... -- ./work"`)
	}
	return strings.Fields(line[1])
}

// observe runs the fleets side by side. Each has a link of its own, so that its event can begin at its own phase.
func observe(t *testing.T, trials []trial) map[cell]outcome {
	var (
		mu                sync.Mutex
		outcomes          = map[cell]outcome{}
		fleets            sync.WaitGroup
		running, starting = make(chan struct{}, fleetsAtOnce), make(chan struct{}, startsAtOnce)
	)
	launch := func(e event, s subject, c column, newStore func(*testing.T) *storeenv.Store, phase float64) {
		running <- struct{}{}
		starting <- struct{}{}
		started := sync.OnceFunc(func() { <-starting })
		fleets.Go(func() {
			defer func() { started(); <-running }()
			t.Run(fmt.Sprintf("%s/%s/%v", e.name, c.name, phase), func(t *testing.T) {
				f := fleetIn(t, newStore(t), s.job, tablePace)
				leader := f.start(c.recipe())
				testenv.Eventually(t, "the first step", func() bool { return len(f.read()) > 0 })
				started()
				o := e.happen(f, c.recipe(), leader, time.Duration(phase*float64(c.heartbeat)))
				o.leaders = 1
				if o.stopped > 0 && c == s.tenure {
					t.Logf("the leader has printed:\n%s", leader.out)
				}
				t.Logf("%s, %s, at %v: %s", e.name, c.name, phase, measured.Describe(o.harms(o, "", "")))
				mu.Lock()
				defer mu.Unlock()
				outcomes[cell{e.name, c.name}] = outcomes[cell{e.name, c.name}].plus(o)
			})
		})
	}

	stores := map[column]func(*testing.T) *storeenv.Store{}
	for _, tr := range trials {
		if stores[tr.tenure] == nil {
			stores[tr.tenure], stores[tr.rival] = storesOf(t, tr.kind), storesOf(t, tr.kind)
		}
	}
	for _, tr := range slices.Backward(trials) { // the long events begin
		for _, phase := range phases {
			launch(tr.event, tr.subject, tr.tenure, stores[tr.tenure], phase)
			launch(tr.event, tr.subject, tr.rival, stores[tr.rival], phase)
		}
	}
	fleets.Wait()
	return outcomes
}

// storesOf returns a function that gives each fleet of a column an empty store.
func storesOf(t *testing.T, kind storeenv.Kind) func(*testing.T) *storeenv.Store {
	switch kind {
	case storeenv.RedisFull: // the recipes have fixed keys
		return func(t *testing.T) *storeenv.Store { return storeenv.Own(t, kind) }
	case storeenv.Consul: // one server takes only 200 connections from this host
		first := storeenv.Own(t, kind)
		return func(t *testing.T) *storeenv.Store { return first.Neighbour(t) }
	}
	storeenv.Shared(t, kind) // starts the server before the first fleet
	return func(t *testing.T) *storeenv.Store { return storeenv.Shared(t, kind) }
}
