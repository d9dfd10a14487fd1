package core_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/tenure-go/tenure"
	testround "github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/tenuretest"
)

// The tests of this file run the whole library in virtual time, through random schedules of users'
// actions and of faults. The tests of internal/election/protocol run the protocol alone through many more
// schedules. These tests are for the goroutines, the timers, the callbacks and Close.
//
// A seed determines every action and its time. It does not determine the order of goroutines that
// are ready at the same moment, so you may need several runs to repeat a failure:
//
//	go test -run TestShell$ -seed 17 -count 20 -v
//
// If TENURE_PICTURES is set, the history of each failure is written to that directory.

func TestShell(t *testing.T) {
	testround.Also(t, "simulations")
	t.Parallel()
	schedules := seeds.Count(testround.Size(60, 625))
	total := newTally()
	t.Run("schedules", func(t *testing.T) {
		seeds.Each(t, schedules, func(t *testing.T, seed uint64) {
			t.Parallel()
			found := runShell(t, seed, shellKind{carries: seed%2 == 0})
			found.report(t)
			total.add(found.tally)
		})
	})
	if schedules < 100 {
		return
	}
	// Each of these must have happened at least once.
	t.Logf("%v", total)
	for _, fault := range []string{
		"partition", "delay", "failing calls", "lost replies", "late effects", "stalled watches", "broken watches", "crash",
	} {
		if total.counts["a leader met: "+fault] == 0 {
			t.Errorf("no %s met a leader in office", fault)
		}
	}
	for _, cause := range []error{
		tenure.ErrResigned, tenure.ErrClosed, tenure.ErrSessionExpired, tenure.ErrUnproven, tenure.ErrDeposed,
		tenure.ErrTransferred, tenure.ErrPreempted, tenure.ErrDrained, tenure.ErrIneligible, tenure.ErrUnhealthy,
		tenure.ErrConditionFailed,
	} {
		if total.ended(cause) == 0 {
			t.Errorf("no term ended because of %v", cause)
		}
	}
	for _, what := range []string{
		"hand-over", "gap", "overrun", "panic", "gave up", "wrote", "session lost", "rejoined", "warning", "failed", "stood back", "terms in histories",
		"overtaken write",
	} {
		if total.counts[what] == 0 {
			t.Errorf("no %s", what)
		}
	}
}

// ended counts the terms that ended with a cause, with any details.
func (c *tally) ended(cause error) (n int) {
	for what, k := range c.counts {
		if strings.HasPrefix(what, "ended: "+cause.Error()) {
			n += k
		}
	}
	return n
}

// outcomes has the results of a schedule.
type outcomes struct {
	seed     uint64
	history  *tenuretest.History
	err      error    // the first violation in the history
	problems []string // all other problems
	tally    *tally
}

func (o *outcomes) report(t *testing.T) {
	t.Helper()
	for _, p := range o.problems {
		t.Errorf("seed %d: %s", o.seed, p)
	}
	if o.err != nil {
		t.Errorf("seed %d: %v", o.seed, o.err)
	}
	if t.Failed() {
		o.draw(t)
	}
}

// draw writes the history as a picture.
func (o *outcomes) draw(t *testing.T) {
	dir := os.Getenv("TENURE_PICTURES")
	if dir == "" {
		return
	}
	var v *tenuretest.Violation
	if !errors.As(o.err, &v) {
		v = nil
	}
	for name, v := range map[string]*tenuretest.Violation{"all": nil, "violation": v} {
		f, err := os.Create(filepath.Join(dir, fmt.Sprintf("shell-%d-%s.html", o.seed, name)))
		if err != nil {
			t.Error(err)
			return
		}
		if err := errors.Join(o.history.WriteHTML(f, v), f.Close()); err != nil {
			t.Error(err)
		}
	}
}

// tally counts what has happened.
type tally struct {
	mu     sync.Mutex
	counts map[string]int
}

func newTally() *tally { return &tally{counts: map[string]int{}} }

func (c *tally) count(what string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[what] += n
}

func (c *tally) add(other *tally) {
	for what, n := range other.counts {
		c.count(what, n)
	}
}

func (c *tally) String() string {
	var lines []string
	for _, what := range slices.Sorted(maps.Keys(c.counts)) {
		lines = append(lines, fmt.Sprintf("%6d %s", c.counts[what], what))
	}
	return strings.Join(lines, "\n")
}

// countEvents counts the events of a history.
func (c *tally) countEvents(events []tenuretest.Event) {
	held := map[string]bool{} // the elections whose seat is taken
	for _, e := range events {
		switch e.Kind {
		case tenuretest.SeatTaken:
			if held[e.Election] {
				c.count("hand-over", 1)
			}
			held[e.Election] = true
		case tenuretest.SeatFreed:
			held[e.Election] = false
		case tenuretest.ObservedGap:
			c.count("gap", 1)
		case tenuretest.GaveUp:
			c.count("gave up", 1)
		case tenuretest.Wrote:
			c.count("wrote", 1)
		case tenuretest.Ended:
			c.count("ended: "+e.Err.Error(), 1)
		}
	}
	c.count("events", len(events))
}
