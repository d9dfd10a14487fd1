package ordinary

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
)

var (
	outageCount = flag.Int("outages", 30, "the `number` of restarts and promotions in the campaign")
	earlier     = flag.String("beside", "", "one or two replicas of each fleet of the campaign run this earlier `command`")
)

const (
	outagesOfLane = 5
	mostOutages   = 8 * outagesOfLane // more lanes would starve each other on two cores
	shortest      = 5 * time.Second   // of the outages, and of the pauses between them
	longestOutage = 60 * time.Second
	longestPause  = 45 * time.Second

	// outlasted is the longest outage that must kill no run.
	outlasted = 20 * time.Second
	// starved is the time for an answer beyond which a database counts as short of processor time.
	starved = time.Second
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

// An outage lasts from the shutdown of the primary until a primary accepts writes again.
type outage struct {
	promotion    bool
	began, ended time.Time
}

func (o outage) length() time.Duration { return o.ended.Sub(o.began) }

// A lane is three replicas of "tenure cron", with a database of their own.
type lane struct {
	t       *testing.T
	seed    uint64
	db      *database
	ledger  *ledger
	hosts   []*host
	old     []string // the hosts that run the earlier command
	outages []outage
	runs    []run         // at the end, before the test kills the hosts
	slowest time.Duration // of the database's answers
}

// The seed gives the outages, the pauses and the lengths of the runs. Real processes decide the rest.
func TestRestartsAndPromotions(t *testing.T) {
	needHosts(t, "restarts")
	if *outageCount < 1 || *outageCount > mostOutages {
		t.Fatalf("invalid -outages %d: give 1 to %d, and another -seed for more", *outageCount, mostOutages)
	}
	var running sync.WaitGroup
	var adding sync.Mutex
	var sum totals
	for done, seed := 0, seeds.First(); done < *outageCount; done, seed = done+outagesOfLane, seed+1 {
		running.Go(func() {
			t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
				l := runLane(t, seed, min(outagesOfLane, *outageCount-done))
				adding.Lock()
				defer adding.Unlock()
				for _, fault := range l.check(&sum) {
					t.Error(fault)
				}
			})
		})
	}
	running.Wait()
	t.Log("\n" + sum.String())
}

// runLane repeats a lane whose faults a busy machine can explain: for the members, a database that gets no processor time is away too.
func runLane(t *testing.T, seed uint64, outages int) (l *lane) {
	testenv.Check(t, testenv.Retry(t, func(testenv.Scale) error {
		if !t.Run("attempt", func(t *testing.T) { // its end stops the fleet
			l = newLane(t, seed)
			l.strike(outages)
		}) {
			t.FailNow()
		}
		var own totals
		if faults := l.check(&own); len(faults) > 0 && own.overlapped == 0 && l.slowest > starved {
			return testenv.Latef("the database needed %v to answer a connection\n%s", l.slowest, strings.Join(faults, "\n"))
		}
		return nil
	}))
	return l
}

func newLane(t *testing.T, seed uint64) *lane {
	l := &lane{t: t, seed: seed, db: newDatabase(t, true)}
	l.ledger = newLedger(t, l.work)
	var jobs []job
	for _, j := range campaignJobs {
		jobs = append(jobs, j.job)
	}
	for i := range uint64(replicas) {
		name, r := fmt.Sprint("host", i), &release{command: *command}
		if *earlier != "" && i <= seed%2 {
			name, r.command = fmt.Sprint("old", i), *earlier
			l.old = append(l.old, name)
		}
		s := cronWithTenure(t, r, l.ledger, jobs)
		s.env = append(r.env(), ledgerEnv+"="+l.ledger.address, "TENURE_STORE="+l.db.url)
		l.hosts = append(l.hosts, startHost(t, name, s))
	}
	for _, h := range l.hosts {
		h.awaitReady()
	}
	return l
}

func between(chance *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(chance.Int64N(int64(most-least)))
}

func (l *lane) work(ctx context.Context, r run) {
	i := slices.IndexFunc(campaignJobs, func(j timedJob) bool { return j.name == r.job })
	before := slices.DeleteFunc(l.ledger.runs(), func(other run) bool { return other.job != r.job })
	chance := rand.New(rand.NewPCG(l.seed, uint64(len(before)*len(campaignJobs)+i)))
	longest := campaignJobs[i].longest
	sleepUntil(ctx, time.Now().Add(between(chance, longest/5, longest)))
}

func (l *lane) strike(count int) {
	ctx, chance := l.t.Context(), rand.New(rand.NewPCG(l.seed, 0))
	testenv.Eventually(l.t, "a long job runs", func() bool {
		return slices.ContainsFunc(l.ledger.runs(), func(r run) bool { return strings.HasPrefix(r.job, "long") })
	})
	slowest := l.db.timeAnswers()
	for range count {
		next := time.Now().Add(between(chance, shortest, longestPause))
		l.db.mend()
		sleepUntil(ctx, next)
		o, length := outage{promotion: chance.IntN(2) == 0, began: time.Now()}, between(chance, shortest, longestOutage)
		if o.promotion {
			l.db.promote(length)
		} else {
			l.db.restart(length)
		}
		o.ended = time.Now()
		l.outages = append(l.outages, o)
		l.t.Logf("seed %d, %s: %v", l.seed, o.began.UTC().Format(time.TimeOnly), o)
	}
	last := time.Now()
	sleepUntil(ctx, last.Add(settling))
	// Without this check, a fleet that has stopped working would pass.
	for _, j := range campaignJobs {
		testenv.Eventually(l.t, j.name+" runs after the last outage", func() bool {
			return slices.ContainsFunc(l.ledger.runs(), func(r run) bool { return r.job == j.name && r.began.After(last) })
		})
	}
	for _, h := range l.hosts {
		h.checkAlive()
	}
	l.runs, l.slowest = l.ledger.runs(), slowest()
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
func (l *lane) latest(moment time.Time) (found outage) {
	for _, o := range l.outages {
		if o.began.Before(moment) {
			found = o
		}
	}
	return found
}

// check adds the lane to the totals, and returns its faults. Members of an earlier release may kill and repeat runs, as they did before.
// No runs may overlap.
func (l *lane) check(sum *totals) (faults []string) {
	fault := func(format string, args ...any) { faults = append(faults, fmt.Sprintf(format, args...)) }
	runs := l.runs
	got := tallyOf(runs)
	sum.runs += len(runs)
	sum.finished += got.finished
	for _, o := range l.outages {
		sum.addOutage(o, runs)
	}
	for _, r := range got.overlapped {
		sum.overlapped++
		fault("this run began beside another one of its job: %v", r)
	}
	for _, r := range got.repeated {
		if slices.Contains(l.old, r.first.host) || slices.Contains(l.old, r.again.host) {
			sum.repeatedWithOld++
			continue
		}
		sum.repeated++
		fault("a finished run was repeated after %v:\n%v\n%v", l.latest(r.again.began), r.first, r.again)
	}
	for _, r := range got.killed {
		switch o := l.latest(r.ended); {
		case slices.Contains(l.old, r.host):
			sum.killedOnOld++
		case o.length() > outlasted:
			sum.killedLate++
		default:
			sum.killedEarly++
			fault("a run was killed by %v: %v", o, r)
		}
	}
	return faults
}

type totals struct {
	restarts, promotions, brief          int
	runs, finished, met, endedInOutage   int
	repeated, repeatedWithOld            int
	killedEarly, killedLate, killedOnOld int
	overlapped                           int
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
	if *earlier != "" {
		line(s.repeatedWithOld, "more finished and were repeated, with one of the two runs on an old member")
		line(s.killedOnOld, "more were killed on old members")
	}
	return text
}
