package protocol_test

import (
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/protocol"
)

var (
	schedulesFlag = flag.Int("schedules", 500, "random schedules to run, honest ones; also half as many that break the assumptions, and a twentieth as many with a failover, and a twentieth with moves and groups")
	seedFlag      = flag.Uint64("seed", 0, "run the schedule of this seed and print it")
	opsFlag       = flag.String("ops", "", "of the schedule of -seed, run only these steps: 3,17,20-25")
	abuseFlag     = flag.Bool("abuse", false, "the seed is of a schedule that breaks the assumptions")
	failoverFlag  = flag.Bool("failover", false, "the seed is of a schedule with a failover; without a seed, run only such schedules")
	moveFlag      = flag.Bool("move", false, "the seed is of a schedule with moves and groups; without a seed, run only such schedules")
	fromFlag      = flag.Uint64("from", 1, "the first seed")
)

// TestSchedules runs sessions through random schedules of faults. After every step it checks the
// rules that must always hold. At the end, without faults, each election must have a leader if a
// member wants to lead, and nothing may be left behind. The test prints a violation as the shortest
// schedule that still shows it.
func TestSchedules(t *testing.T) {
	t.Parallel()
	switch {
	case *seedFlag != 0 && *failoverFlag:
		replay(t, makeFailover(*seedFlag, mutation{}))
		return
	case *seedFlag != 0 && *moveFlag:
		replay(t, makeMove(*seedFlag, mutation{}))
		return
	case *seedFlag != 0:
		replay(t, makeSchedule(*seedFlag, *abuseFlag, mutation{}))
		return
	case *failoverFlag:
		searchFailovers(t, *schedulesFlag)
		return
	case *moveFlag:
		searchMoves(t, *schedulesFlag)
		return
	}
	t.Run("moves and groups", func(t *testing.T) {
		t.Parallel()
		searchMoves(t, *schedulesFlag/20)
	})
	t.Run("failover", func(t *testing.T) {
		t.Parallel()
		searchFailovers(t, *schedulesFlag/20)
	})
	t.Run("honest", func(t *testing.T) {
		t.Parallel()
		searchAll(t, *schedulesFlag, false)
	})
	t.Run("assumptions broken", func(t *testing.T) {
		t.Parallel()
		searchAll(t, *schedulesFlag/2, true)
	})
}

func searchFailovers(t *testing.T, n int) {
	c, s, found := search(*fromFlag, n, func(seed uint64) schedule { return makeFailover(seed, mutation{}) }, nil)
	if found != nil {
		t.Fatal(explain(s, found))
	}
	t.Logf("\n%s", c)
	if confirm := c.moves[protocol.MoveConfirm]; n >= wholeCoverage/20 && min(confirm.taken, confirm.refused[guardSeat]) == 0 {
		t.Error("no confirmation was taken, or none was refused")
	}
}

func searchMoves(t *testing.T, n int) {
	c, s, found := search(*fromFlag, n, func(seed uint64) schedule { return makeMove(seed, mutation{}) }, nil)
	if found != nil {
		t.Fatal(explain(s, found))
	}
	t.Logf("%d schedules, %d marks restored, %d campaigns for a group refused", c.schedules, c.restored, c.excluded)
	if n >= 100 && min(c.restored, c.excluded) == 0 {
		t.Error("no mark was restored, or no campaign was refused")
	}
}

func searchAll(t *testing.T, n int, abuse bool) {
	c, s, found := search(*fromFlag, n, func(seed uint64) schedule { return makeSchedule(seed, abuse, mutation{}) }, nil)
	if found != nil {
		t.Fatal(explain(s, found))
	}
	t.Logf("\n%s", c)
	if n < wholeCoverage {
		return
	}
	for _, text := range c.missing(abuse) {
		t.Error(text)
	}
}

// wholeCoverage is the number of schedules after which every fault must have met every move and
// every guard.
const wholeCoverage = 50_000

// search runs n schedules on all cores. It returns the violation with the lowest seed among those
// that it found for the given rules, or for any rule if rules is nil.
func search(from uint64, n int, scheduleOf func(seed uint64) schedule, rules []rule) (*coverage, schedule, *violation) {
	var (
		next  atomic.Uint64
		stop  atomic.Bool
		mu    sync.Mutex
		total = newCoverage()
		bad   schedule
		found *violation
		wg    sync.WaitGroup
	)
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			c := newCoverage()
			defer func() {
				mu.Lock()
				defer mu.Unlock()
				total.add(c)
			}()
			for i := next.Add(1) - 1; i < uint64(n) && !stop.Load(); i = next.Add(1) - 1 {
				s := scheduleOf(from + i)
				v := s.run(c, nil)
				if v == nil || (rules != nil && !slices.Contains(rules, v.rule)) {
					continue
				}
				stop.Store(true)
				mu.Lock()
				if found == nil || s.seed < bad.seed {
					bad, found = s, v
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	return total, bad, found
}

// replay runs one schedule and prints it.
func replay(t *testing.T, s schedule) {
	if *opsFlag != "" {
		keep, err := parseOps(*opsFlag, len(s.ops))
		if err != nil {
			t.Fatal(err)
		}
		s.ops = keepOnly(s.ops, keep)
	}
	tale := newTale()
	found := s.run(newCoverage(), tale)
	t.Logf("\n%s", tale)
	if found != nil {
		t.Errorf("%s: %s", found.rule, found.text)
	}
}

// explain shortens a schedule and describes it.
func explain(s schedule, found *violation) string {
	keep, short := shrink(s, found.rule)
	tale := newTale()
	found = short.run(newCoverage(), tale)
	if found == nil {
		found = &violation{ruleReplayable, "the shortened schedule no longer shows it"}
	}
	kind := ""
	switch {
	case s.abuse:
		kind = " -abuse"
	case s.failover:
		kind = " -failover"
	case s.moving:
		kind = " -move"
	}
	return fmt.Sprintf("%s: %s\nreplay: go test ./internal/protocol -run Schedules -v -seed %d%s -ops %s\n%s",
		found.rule, found.text, s.seed, kind, formatOps(keep), tale)
}

// shrink leaves out steps as long as the same rule is still broken.
func shrink(s schedule, r rule) (keep []int, short schedule) {
	keep = make([]int, len(s.ops))
	for i := range keep {
		keep[i] = i
	}
	breaks := func(keep []int) bool {
		try := s
		try.ops = keepOnly(s.ops, keep)
		v := try.run(newCoverage(), nil)
		return v != nil && v.rule == r
	}
	for size := len(keep) / 2; size > 0; {
		before := len(keep)
		for at := 0; at < len(keep); {
			if less := slices.Delete(slices.Clone(keep), at, min(at+size, len(keep))); breaks(less) {
				keep = less
			} else {
				at += size
			}
		}
		if len(keep) == before {
			size /= 2
		}
	}
	short = s
	short.ops = keepOnly(s.ops, keep)
	return keep, short
}

func keepOnly(ops []op, keep []int) []op {
	remaining := make([]op, len(keep))
	for i, k := range keep {
		remaining[i] = ops[k]
	}
	return remaining
}

func formatOps(keep []int) string {
	var parts []string
	for i := 0; i < len(keep); {
		j := i
		for j+1 < len(keep) && keep[j+1] == keep[j]+1 {
			j++
		}
		if i == j {
			parts = append(parts, strconv.Itoa(keep[i]))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", keep[i], keep[j]))
		}
		i = j + 1
	}
	return strings.Join(parts, ",")
}

func parseOps(text string, n int) (keep []int, err error) {
	for part := range strings.SplitSeq(text, ",") {
		first, last, ranged := strings.Cut(part, "-")
		if !ranged {
			last = first
		}
		from, err := strconv.Atoi(first)
		if err != nil {
			return nil, fmt.Errorf("-ops: %w", err)
		}
		to, err := strconv.Atoi(last)
		if err != nil {
			return nil, fmt.Errorf("-ops: %w", err)
		}
		if from < 0 || to >= n {
			return nil, fmt.Errorf("-ops: %q; the schedule has the steps 0 to %d", part, n-1)
		}
		for i := from; i <= to; i++ {
			keep = append(keep, i)
		}
	}
	return keep, nil
}
