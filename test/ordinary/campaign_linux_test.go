package ordinary

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

const (
	shortest      = 5 * time.Second // of the outages, and of the pauses between them
	longestOutage = 60 * time.Second
	longestPause  = 45 * time.Second

	// outlasted is the longest outage that must kill no run.
	outlasted = 20 * time.Second
	// toRecord is the time that docs/guarantees.md gives a host to record a result after an outage.
	toRecord = 10 * time.Second
	// settling is the time after the last outage. It covers the wait after a promotion, and the wait before a run counts as lost.
	settling = 60 * time.Second
)

// A timedJob lasts for a random time up to its longest.
type timedJob struct {
	job
	longest time.Duration
}

var campaignJobs = []timedJob{
	{job{"short0", "*/10", "*", "*"}, 8 * time.Second},
	{job{"short1", "3-59/10", "*", "*"}, 8 * time.Second},
	{job{"short2", "6-59/10", "*", "*"}, 8 * time.Second},
	{job{"short3", "*/20", "*", "*"}, 15 * time.Second},
	{job{"long0", "0", "*", "*"}, 100 * time.Second},
	{job{"long1", "20", "*", "*"}, 100 * time.Second},
	{job{"long2", "40", "*", "*"}, 100 * time.Second},
}

var outageKinds = []struct {
	promotion   bool
	least, most time.Duration
}{
	{false, shortest, outlasted},
	{true, shortest, outlasted},
	{false, outlasted, longestOutage},
	{true, outlasted, longestOutage},
}

// An outage lasts from the shutdown of the primary until a primary accepts writes again.
type outage struct {
	promotion    bool
	began, ended time.Time
}

func (o outage) length() time.Duration { return o.ended.Sub(o.began) }

// A fleet is three replicas of "tenure cron", with a database of their own.
type fleet struct {
	t       *testing.T
	seed    uint64
	db      *database
	ledger  *ledger
	hosts   []*host
	outages []outage
	runs    []run   // at the end, before the test kills the hosts
	stalls  []stall // of the database
}

// The seed gives the outages, the pauses, the lengths of the runs, and the number of replicas that run the last release: none, one or two.
// Real processes decide the rest.
func TestRestartsAndPromotions(t *testing.T) {
	round.Also(t, "failovers/namespaces")
	needHosts(t, "round ONLY=failovers")
	var adding sync.Mutex
	var sum totals
	t.Cleanup(func() { t.Log("\n" + sum.String()) })
	seeds.Each(t, seeds.Count(round.Size(1, replicas)), func(t *testing.T, seed uint64) {
		t.Parallel()
		f := runFleet(t, seed)
		adding.Lock()
		defer adding.Unlock()
		sum.add(f)
	})
}

// runFleet repeats a fleet only if a stall explains each of its faults: for the members, a database that gets no processor time is away too.
func runFleet(t *testing.T, seed uint64) (f *fleet) {
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		if !t.Run("attempt", func(t *testing.T) { // its end stops the fleet
			f = newFleet(t, seed)
			f.strike()
		}) {
			t.FailNow()
		}
		broken, explained := f.faults()
		for _, fault := range broken {
			t.Error(fault)
		}
		if len(explained) > 0 {
			return testenv.Latef("the database has stalled\n%s", strings.Join(explained, "\n"))
		}
		return nil
	}))
	return f
}

func newFleet(t *testing.T, seed uint64) *fleet {
	f := &fleet{t: t, seed: seed, db: newDatabase(t, true)}
	f.ledger = newLedger(t, f.work)
	var jobs []job
	for _, j := range campaignJobs {
		jobs = append(jobs, j.job)
	}
	for i := range uint64(replicas) {
		name, r := fmt.Sprint("host", i), &release{command: *command}
		if i < seed%replicas {
			name, r.command = fmt.Sprint("old", i), lastRelease(t)
		}
		s := cronWithTenure(t, r, f.ledger, jobs)
		s.env = append(r.env(), ledgerEnv+"="+f.ledger.address, "TENURE_STORE="+f.db.url)
		f.hosts = append(f.hosts, startHost(t, name, s))
	}
	for _, h := range f.hosts {
		h.awaitReady()
	}
	return f
}

func lastRelease(t *testing.T) (command string) {
	commits := strings.Fields(readFile(t, "../../tools/released/commits"))
	command, err := testenv.InBin("tenure-"+commits[len(commits)-1]+"/tenure", "released")
	testenv.Check(t, err)
	return command
}

func between(chance *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(chance.Int64N(int64(most-least)))
}

func (f *fleet) work(ctx context.Context, r run) {
	i := slices.IndexFunc(campaignJobs, func(j timedJob) bool { return j.name == r.job })
	before := slices.DeleteFunc(f.ledger.runs(), func(other run) bool { return other.job != r.job })
	chance := rand.New(rand.NewPCG(f.seed, uint64(len(before)*len(campaignJobs)+i)))
	longest := campaignJobs[i].longest
	sleepUntil(ctx, time.Now().Add(between(chance, longest/5, longest)))
}

// strike causes each kind of outage once, in a random order.
func (f *fleet) strike() {
	ctx, chance := f.t.Context(), rand.New(rand.NewPCG(f.seed, 0))
	testenv.Eventually(f.t, "a long job runs", func() bool {
		return slices.ContainsFunc(f.ledger.runs(), func(r run) bool { return strings.HasPrefix(r.job, "long") })
	})
	stalls := f.db.timeAnswers()
	for _, i := range chance.Perm(len(outageKinds)) {
		kind := outageKinds[i]
		next := time.Now().Add(between(chance, shortest, longestPause))
		f.db.mend()
		sleepUntil(ctx, next)
		o, length := outage{promotion: kind.promotion, began: time.Now()}, between(chance, kind.least, kind.most)
		if o.promotion {
			f.db.promote(length)
		} else {
			f.db.restart(length)
		}
		o.ended = time.Now()
		f.outages = append(f.outages, o)
		f.t.Logf("seed %d, %s: %v", f.seed, o.began.UTC().Format(time.TimeOnly), o)
	}
	last := time.Now()
	sleepUntil(ctx, last.Add(settling))
	// Without this check, a fleet that has stopped working would pass.
	for _, j := range campaignJobs {
		testenv.Eventually(f.t, j.name+" runs after the last outage", func() bool {
			return slices.ContainsFunc(f.ledger.runs(), func(r run) bool { return r.job == j.name && r.began.After(last) })
		})
	}
	for _, h := range f.hosts {
		h.checkAlive()
	}
	f.runs, f.stalls = f.ledger.runs(), stalls()
}

func (o outage) String() string {
	if o.began.IsZero() {
		return "no outage"
	}
	kind := "restart"
	if o.promotion {
		kind = "promotion"
	}
	return fmt.Sprintf("a %s of %.0f s", kind, o.length().Seconds())
}

// latest returns the last outage that began before a moment.
func (f *fleet) latest(moment time.Time) (found outage) {
	for _, o := range f.outages {
		if o.began.Before(moment) {
			found = o
		}
	}
	return found
}

// stalled returns for how long the database has stalled between two moments.
func (f *fleet) stalled(from, to time.Time) (sum time.Duration) {
	for _, s := range f.stalls {
		sum += max(0, min(s.ended.Sub(from), to.Sub(from))-max(s.began.Sub(from), 0))
	}
	return sum
}

// faults returns the broken promises, and the faults that a stall at their own time explains. Nothing explains an overlap.
func (f *fleet) faults() (broken, explained []string) {
	fault := func(stalled, needed time.Duration, what string) {
		what += fmt.Sprint("\nstalls of the database at that time: ", stalled)
		if stalled >= needed {
			explained = append(explained, what)
		} else {
			broken = append(broken, what)
		}
	}
	got := tallyOf(f.runs)
	for _, r := range got.overlapped {
		broken = append(broken, fmt.Sprint("this run began beside another one of its job: ", r))
	}
	for _, r := range got.repeated {
		// timeAnswers pauses between its questions, so it may see only half of a slow period.
		fault(f.stalled(r.first.ended, r.again.began), toRecord/2,
			fmt.Sprintf("a finished run was repeated after %v:\n%v\n%v", f.latest(r.again.began), r.first, r.again))
	}
	for _, r := range got.killed {
		if o := f.latest(r.ended); o.length() <= outlasted {
			// No lease outlasts longestOutage, so an earlier stall has not ended this one.
			fault(f.stalled(r.ended.Add(-longestOutage), r.ended), starved, fmt.Sprintf("a run was killed by %v: %v", o, r))
		}
	}
	return broken, explained
}

func TestOnlyAStallAtItsOwnTimeExplainsAFault(t *testing.T) {
	repeated := []run{finishedRun(90, 100), finishedRun(130, 140)}
	for name, c := range map[string]struct {
		runs      []run
		from, to  int // the stall
		explained bool
	}{
		"a result that had to wait":     {repeated, 99, 125, true},
		"a repeat with a short stall":   {repeated, 110, 112, false},
		"a repeat after an early stall": {repeated, 60, 101, false},
		"a repeat before a stall":       {repeated, 129, 160, false},
		"an overlap":                    {[]run{{began: second(90)}, finishedRun(130, 140)}, 0, 200, false},
		"a kill in a stall":             {[]run{killedRun(90, 100)}, 95, 105, true},
		"a kill long after a stall":     {[]run{killedRun(90, 100)}, 0, 30, false},
	} {
		f := fleet{runs: c.runs, stalls: []stall{{second(c.from), second(c.to)}}}
		if broken, explained := f.faults(); len(broken)+len(explained) != 1 || (len(explained) == 1) != c.explained {
			t.Errorf("%s: broken: %q, explained: %q", name, broken, explained)
		}
	}
}

type totals struct {
	restarts, promotions, brief        int
	runs, finished, met, endedInOutage int
	repeated                           int
	killedEarly, killedLate            int
	overlapped                         int
}

func (s *totals) add(f *fleet) {
	got := tallyOf(f.runs)
	s.runs += len(f.runs)
	s.finished += got.finished
	s.overlapped += len(got.overlapped)
	s.repeated += len(got.repeated)
	for _, o := range f.outages {
		s.addOutage(o, f.runs)
	}
	for _, r := range got.killed {
		if f.latest(r.ended).length() > outlasted {
			s.killedLate++
		} else {
			s.killedEarly++
		}
	}
}

func (s *totals) addOutage(o outage, runs []run) {
	if o.promotion {
		s.promotions++
	} else {
		s.restarts++
	}
	if o.length() <= outlasted {
		s.brief++
	}
	for _, r := range runs {
		if r.began.Before(o.began) && r.overlaps(run{began: o.began}) {
			s.met++
		}
		if r.finished && r.ended.After(o.began) && r.ended.Before(o.ended) {
			s.endedInOutage++
		}
	}
}

func (s *totals) String() string {
	text := fmt.Sprintf("%d restarts and %d promotions; %d of these outages lasted up to %v\n", s.restarts, s.promotions, s.brief, outlasted)
	line := func(count int, what string) { text += fmt.Sprintf("%6d %s\n", count, what) }
	line(s.runs, "runs began")
	line(s.finished, "finished")
	line(s.met, "were under way at the start of an outage")
	line(s.endedInOutage, "finished during an outage")
	line(s.repeated, "finished and were repeated")
	line(s.killedEarly, fmt.Sprint("were killed by an outage of up to ", outlasted))
	line(s.killedLate, "were killed by a longer one")
	line(s.overlapped, "overlapped")
	return text
}
