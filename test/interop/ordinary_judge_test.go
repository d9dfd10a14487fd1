package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// An outcome says what an event has done to some leaders.
type outcome struct {
	leaders int
	stopped int           // leaders whose work an outage has ended
	pause   time.Duration // the longest time without work in a change of leader
	overlap bool
}

func (o outcome) plus(other outcome) outcome {
	return outcome{o.leaders + other.leaders, o.stopped + other.stopped, max(o.pause, other.pause), o.overlap || other.overlap}
}

// harms returns the lines of a cell. A promise can excuse only stopped leaders. The reason explains a pause that is a little longer than the rival's.
func (o outcome) harms(rival outcome, promise, reason string) (harms []measured.Harm) {
	if o.stopped > 0 {
		harms = append(harms, measured.Harm{Text: fmt.Sprintf("%d of %d stop", o.stopped, o.leaders), Worse: o.stopped > rival.stopped, Promise: promise})
	}
	if o.pause > 0 {
		h := measured.Harm{Text: fmt.Sprintf("no work for %.1f s", o.pause.Seconds()), Worse: o.pause > rival.pause+measured.Slack}
		if printed := 100 * time.Millisecond; o.pause.Round(printed) > rival.pause.Round(printed) {
			h.Reason = reason
		}
		harms = append(harms, h)
	}
	if o.overlap {
		harms = append(harms, measured.Harm{Text: "two work at once", Worse: true})
	}
	return harms
}

// A price is an outage in which a promise of Tenure stops leaders, although the rival goes on.
type price struct{ event, column, promise string }

// prices lists them; no recipe needs one. Add one only if the promise makes the harm unavoidable.
var prices []price

// reasonForPause says why a column may pause a little longer than its rival.
func reasonForPause(event, column string) string {
	switch {
	case event == killEvent && (column == etcdOurs || column == electorOurs):
		return "Both sides wait for the same TTL, counted from the last renewal. Tenure renews more often, to survive longer outages, " +
			"so more of its lease is left at the kill."
	case event == killEvent && (column == redsyncOurs || column == lockerOurs):
		return "Tenure tells the work to stop before the lease ends. To leave the work as much time as the original does, " +
			"the recipe's TTL is a second longer than the lock's expiry."
	}
	return measured.Noise
}

func weigh(event string, s subject, ours, theirs outcome, prices []price) measured.Pair {
	var promise string
	if i := slices.IndexFunc(prices, func(p price) bool { return p.event == event && p.column == s.tenure.name }); i >= 0 {
		promise = prices[i].promise
	}
	return measured.Pair{
		Event: event, Subject: s.tenure.name, RivalName: s.rival.name,
		Tenure: ours.harms(theirs, promise, reasonForPause(event, s.tenure.name)), Rival: theirs.harms(theirs, "", ""),
	}
}

type cell struct{ event, column string }

// A trial is one event for one subject. It fills two cells.
type trial struct {
	event event
	subject
}

func allTrials() (all []trial) {
	for _, e := range events {
		for _, s := range slices.Concat(tables...) {
			all = append(all, trial{e, s})
		}
	}
	return all
}

func (tr trial) cell(c column) cell { return cell{tr.event.name, c.name} }

func (tr trial) complete(outcomes map[cell]outcome) bool {
	return outcomes[tr.cell(tr.tenure)].leaders+outcomes[tr.cell(tr.rival)].leaders == 2*len(phases)
}

func (tr trial) pair(outcomes map[cell]outcome) measured.Pair {
	return weigh(tr.event.name, tr.subject, outcomes[tr.cell(tr.tenure)], outcomes[tr.cell(tr.rival)], prices)
}

func (tr trial) failed(outcomes map[cell]outcome) bool {
	return slices.ContainsFunc(tr.pair(outcomes).Tenure, func(h measured.Harm) bool { return h.Worse && h.Promise == "" })
}

func judge(outcomes map[cell]outcome) (v measured.Verdict) {
	for _, subjects := range tables {
		rows := make([][]measured.Pair, len(events))
		for i, e := range events {
			for _, s := range subjects {
				rows[i] = append(rows[i], trial{e, s}.pair(outcomes))
			}
		}
		v.AddTable(rows)
	}
	return v
}

func TestWhenARecipeIsWorseThanItsOriginal(t *testing.T) {
	t.Parallel()
	s := subject{tenure: column{name: "ours"}, rival: column{name: "theirs"}}
	rival := outcome{leaders: 3, stopped: 1, pause: time.Second}
	for name, c := range map[string]struct {
		event  string
		ours   outcome
		faults int
	}{
		"as many stop":             {"outage", outcome{stopped: 1}, 0},
		"more stop":                {"outage", outcome{stopped: 2}, 1},
		"more stop, for a promise": {"long outage", outcome{stopped: 2}, 0},
		"a pause within the slack": {"kill", outcome{pause: time.Second + measured.Slack}, 0},
		"a longer pause":           {"long outage", outcome{pause: time.Minute}, 1},
		"an overlap":               {"long outage", outcome{overlap: true}, 1},
	} {
		var v measured.Verdict
		v.AddTable([][]measured.Pair{{weigh(c.event, s, c.ours, rival, []price{{"long outage", "ours", "Work never overlaps."}})}})
		if len(v.Faults) != c.faults {
			t.Errorf("%s: got the faults %q, want %d", name, v.Faults, c.faults)
		}
	}
}

func TestAPauseThatIsALittleLongerHasItsReason(t *testing.T) {
	t.Parallel()
	s := subject{tenure: column{name: redsyncOurs}, rival: column{name: redsyncTheirs}}
	short, long := outcome{pause: 10 * time.Second}, outcome{pause: 11 * time.Second}
	var v measured.Verdict
	v.AddTable([][]measured.Pair{{weigh("a rollout", s, short, long, nil)}, {weigh(killEvent, s, long, short, nil)}})
	want := "| a rollout | no work for 10.0 s | no work for 11.0 s |\n| " + killEvent + " | no work for 11.0 s | no work for 10.0 s |\n\n" +
		"Where Tenure does worse, and why:\n\n- **" + killEvent + "** (" + redsyncOurs + "):\n  Tenure tells"
	if got := v.Markdown(); !strings.Contains(got, want) || len(v.Faults) > 0 {
		t.Errorf("got\n%s\nand the faults %q, want no fault and\n%s", got, v.Faults, want)
	}
}
