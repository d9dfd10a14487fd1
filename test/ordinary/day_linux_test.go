package ordinary

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The course of a day. The first jobs are due a minute before the others, because Celery's schedules have no seconds.
const (
	replicas  = 3
	startTime = 40 * time.Second  // for the hosts, before the first jobs are due
	dueAfter  = 2 * time.Second   // the other jobs are due so long after the event has begun
	latestDue = 40 * time.Second  // the same for a subject that leads, in a long outage
	observed  = 120 * time.Second // from the start of the event
)

// underWay has the runs that the event meets, and their ends, counted from its start. A repeat ends at the same moment, or at once.
var underWay = []struct {
	work work
	ends time.Duration
}{{shortRun, 3 * time.Second}, {mediumRun, 20 * time.Second}, {longRun, 85 * time.Second}}

// The scheduler chooses the host of each run. With so many jobs, one host certainly gets enough of them for underWay.
var firstJobs = replicas*(len(underWay)-1) + 1

// A day is one event that happens to one fleet.
type day struct {
	t      *testing.T
	ledger *ledger
	db     *database // nil for a rival
	hosts  []*host

	first  time.Time // the first jobs are due
	begins time.Time // the event
	due    time.Time // the other jobs

	cast   chan struct{} // closed when roles is set
	roles  map[string]work
	spares []string // the first jobs without a role, which end before the event

	filling sync.Once // of one disk
}

// newDay starts a fleet: Tenure's three replicas with their database, or the rival's only host.
func newDay(t *testing.T, r *release, e event, s subject, withTenure bool, scale testenv.Scale) *day {
	d := &day{t: t, cast: make(chan struct{})}
	set, count := s.rival, 1
	if withTenure {
		set, count = s.tenure, replicas
		d.db = newDatabase(t, e.standby)
	}
	d.first = time.Now().UTC().Add(scale.Of(startTime) + s.resolution).Truncate(s.resolution)
	d.due = d.first.Add(time.Minute)
	d.begins = d.due.Add(-dueAfter)
	if s.leads && e.outage > 0 {
		d.begins = d.due.Add(-min(e.outage-dueAfter, latestDue))
	}
	d.ledger = newLedger(t, d.work)

	service := set(t, r, d.ledger, d.jobs(d.due))
	service.env = append(service.env, ledgerEnv+"="+d.ledger.address)
	if withTenure {
		service.env = slices.Concat(service.env, r.env(), []string{"TENURE_STORE=" + d.db.url})
	}
	service.smallDisk = e.fillsDisk
	if e.oldDelay > 0 {
		old := service
		old.files = set(t, r, d.ledger, d.jobs(d.due.Add(e.oldDelay))).files
		d.hosts = append(d.hosts, startHost(t, "host0", old))
		d.hosts[0].awaitReady() // it has been up for longest, so it leads
	}
	for i := len(d.hosts); i < count; i++ {
		d.hosts = append(d.hosts, startHost(t, fmt.Sprint("host", i), service))
	}
	for _, h := range d.hosts {
		h.awaitReady()
	}
	return d
}

func (d *day) jobs(due time.Time) []job {
	daily := func(name string, at time.Time) job {
		return job{name, strconv.Itoa(at.Second()), strconv.Itoa(at.Minute()), strconv.Itoa(at.Hour())}
	}
	jobs := []job{daily("daily", due), {"minutely", strconv.Itoa(d.first.Second()), "*", "*"}}
	for i := range firstJobs {
		jobs = append(jobs, daily(fmt.Sprint("first", i), d.first))
	}
	return jobs
}

func (r run) isFirst() bool { return r.job != "daily" && r.job != "minutely" }

// work keeps the first jobs running until they have their roles. The other jobs end at once.
func (d *day) work(ctx context.Context, r run) {
	if !r.isFirst() && time.Now().Before(d.begins) {
		return
	}
	select {
	case <-d.cast:
	case <-ctx.Done():
		return
	}
	for _, h := range d.hosts {
		if h.smallDisk && h.name == r.host && r.job == "minutely" {
			d.filling.Do(h.fillDisk)
		}
	}
	for _, u := range underWay {
		if d.roles[r.job] == u.work {
			sleepUntil(ctx, d.begins.Add(u.ends))
		}
	}
}

// assignRoles finds the host with the most runs, and makes it the first one. So an event meets the same work in every fleet.
func (d *day) assignRoles() error {
	var first []run
	testenv.Eventually(d.t, "the first jobs begin", func() bool {
		first = slices.DeleteFunc(d.ledger.runs(), func(r run) bool { return !r.isFirst() })
		return len(first) >= firstJobs || time.Now().After(d.begins)
	})
	if len(first) > firstJobs {
		return fmt.Errorf("a job has run twice before the event: %v", first)
	}
	if time.Now().After(d.begins) {
		// APScheduler and node-cron skip a time if a busy machine wakes them too late.
		return testenv.Latef("%d of %d runs began before the event\n%v\n%s", len(first), firstJobs, first, d.hosts[0].out.String())
	}
	count := map[string]int{}
	for _, r := range first {
		count[r.host]++
	}
	slices.SortFunc(d.hosts, func(a, b *host) int { return count[b.name] - count[a.name] })
	d.roles = map[string]work{}
	for _, r := range first {
		if r.host == d.hosts[0].name && len(d.roles) < len(underWay) {
			d.roles[r.job] = underWay[len(d.roles)].work
		} else {
			d.spares = append(d.spares, r.job)
		}
	}
	close(d.cast)
	return nil
}

// pass lets the event happen, and returns what became of the work. It fails if the machine was too slow to stage the event.
func (d *day) pass(e event) (outcomes, error) {
	ctx := d.t.Context()
	if time.Now().After(d.first) {
		return nil, testenv.Latef("the hosts were not ready when the first jobs were due")
	}
	sleepUntil(ctx, d.first)
	if err := d.assignRoles(); err != nil {
		return nil, err
	}
	sleepUntil(ctx, d.begins)
	if delay := time.Since(d.begins); delay > dueAfter/2 {
		return nil, testenv.Latef("the event began %v late", delay)
	}
	if e.hosts != nil {
		e.hosts(d.hosts)
	} else if e.database != nil && d.db != nil {
		e.database(d.db, e.outage)
		if lasted := time.Since(d.begins); lasted > e.outage+slack {
			return nil, testenv.Latef("the outage lasted %v instead of %v", lasted, e.outage)
		}
	}
	sleepUntil(ctx, d.begins.Add(observed))
	for _, h := range d.hosts {
		h.checkAlive()
	}
	if e.fillsDisk {
		d.filling.Do(func() { d.t.Error("no disk was filled") })
	}
	all := d.outcomes()
	for _, w := range e.spared {
		if d.db != nil && all[w].harm != late {
			d.t.Errorf("%s: %v; want one complete run", w, all[w])
		}
	}
	return all, nil
}

// expectNoDoubleRun judges a day that has ended early, and so has no outcomes.
func (d *day) expectNoDoubleRun() {
	// The other jobs have several times, which only some schedulers tell apart.
	got := tallyOf(slices.DeleteFunc(d.ledger.runs(), func(r run) bool { return !r.isFirst() && r.due.IsZero() }))
	for _, r := range got.overlapped {
		d.t.Errorf("this run began beside another one of its job: %v", r)
	}
	for _, r := range got.repeated {
		d.t.Errorf("a finished run was repeated:\n%v\n%v", r.first, r.again)
	}
}

// expectDifferenceShown checks that an operator can learn of an old crontab.
func (d *day) expectDifferenceShown(r *release, s subject) {
	if !slices.ContainsFunc(d.hosts, func(h *host) bool { return strings.Contains(h.out.String(), "while hosts disagree") }) {
		d.t.Error("no replica has logged that the schedules differ")
	}
	if s.name != tenureCron {
		return
	}
	out, err := testenv.Command(r.command, "jobs", "--store", d.db.url).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "differs") {
		d.t.Errorf("tenure jobs does not show that the crontabs differ: %v\n%s", err, out)
	}
}

func (d *day) outcomes() outcomes {
	runs := d.ledger.runs()
	of := func(job string) []run {
		return slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.job != job })
	}
	// These runs began before the event, so it has not delayed them.
	ofFirst := func(job string) outcome { return outcomeOf(of(job)[0].began, of(job)) }
	ofMinute := func(due time.Time) outcome {
		return outcomeOf(due, slices.DeleteFunc(of("minutely"), func(r run) bool {
			if r.due.IsZero() { // the scheduler does not say, so the run counts for the latest time
				return r.began.Before(due) || !r.began.Before(due.Add(time.Minute))
			}
			return !r.due.Equal(due)
		}))
	}

	all := outcomes{dailyJob: outcomeOf(d.due, of("daily")), thisMinute: ofMinute(d.due), nextMinute: ofMinute(d.due.Add(time.Minute))}
	for job, role := range d.roles {
		all[role] = ofFirst(job)
	}
	all[earlierRun] = outcome{harm: late}
	for _, job := range d.spares {
		if o := ofFirst(job); o.worseThan(all[earlierRun]) {
			all[earlierRun] = o
		}
	}
	return all
}
