package ordinary

import (
	"slices"
	"testing"
)

// A repeat is a run that began although an earlier one had finished for the same time.
type repeat struct{ first, again run }

// A tally sorts the runs of a fleet.
type tally struct {
	finished   int
	repeated   []repeat
	killed     []run
	overlapped []run // they began while another run of their job was under way
}

// tallyOf takes the runs in the order of their starts.
func tallyOf(runs []run) (t tally) {
	for i, r := range runs {
		if r.finished {
			t.finished++
		}
		if r.killed() {
			t.killed = append(t.killed, r)
		}
		earlier := runs[:i]
		if k := slices.IndexFunc(earlier, func(e run) bool { return e.job == r.job && e.due.Equal(r.due) && e.finished }); k >= 0 {
			t.repeated = append(t.repeated, repeat{earlier[k], r})
		}
		if slices.ContainsFunc(earlier, func(e run) bool { return e.job == r.job && e.overlaps(r) }) {
			t.overlapped = append(t.overlapped, r)
		}
	}
	return t
}

func TestTheTallyFindsRepeatsKillsAndOverlaps(t *testing.T) {
	of := func(job string, due int, r run) run {
		r.job, r.due = job, second(due)
		return r
	}
	runs := []run{
		of("a", 0, killedRun(0, 5)),
		of("b", 0, finishedRun(1, 30)),   // beside another job
		of("a", 0, finishedRun(6, 9)),    // repeats a killed run
		of("a", 10, finishedRun(10, 11)), // for the next time
		of("a", 0, finishedRun(12, 13)),
		of("b", 20, run{began: second(20)}),
	}
	got := tallyOf(runs)
	if got.finished != 4 || !slices.Equal(got.killed, runs[:1]) || !slices.Equal(got.repeated, []repeat{{runs[2], runs[4]}}) ||
		!slices.Equal(got.overlapped, runs[5:]) {
		t.Errorf("got %+v", got)
	}
}
