package bench

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// hosting is a plan for the table of services.
type hosting struct {
	services []int // in rising order
	jobs     int   // of each service
	rounds   int   // runs of each job of one service
}

// services counts what services cost each other in one store. Each row has a store of its own, and all rows run at once.
func (b *bench) services(t *testing.T) *table {
	p, most := b.hosting, slices.Max(b.hosting.services)
	pasts := map[int]store.Listing{}
	for _, n := range p.services {
		var names []string
		for i := range n {
			names = append(names, jobsOf(scopeOf(i), p.jobs)...)
		}
		pasts[n] = b.pastOf(t, names)
	}
	var jobs []job
	for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.RedisFull} {
		for _, n := range p.services {
			jobs = append(jobs, job{fmt.Sprint(kind, "-", n), func(t *testing.T) []any {
				s := storeenv.Shared(t, kind)
				c := b.host(t, s, addrOf(s), n, pasts[n]).count(t)
				return []any{titles[kind], n, c.connections, whole(c.idle.requests), inKilobytes(c.idle.bytes()),
					inKilobytes(c.run.store.bytes()), inKilobytes(c.run.bystander.bytes())}
			}})
		}
	}
	jobs = append(jobs, job{"pgbouncer", func(t *testing.T) []any { return b.pooledServices(t, most, pasts[most]) }})
	method := fmt.Sprintf("Each service has one replica and %d jobs. Idle services are counted for %s. A run is the mean of %d runs.",
		p.jobs, asSetting(b.idling), p.rounds*p.jobs)
	return newTable(method, "store", "services", "connections of all services", "requests of a service in an idle minute", "its traffic in that minute",
		"traffic of a run, at the store", "traffic of a run, at each other service").fill(t, true, jobs)
}

// pooledServices puts PgBouncer in transaction mode before the server. The services run their jobs as in the other rows.
// Their polls vary by more than that costs, so those cells have no figure.
func (b *bench) pooledServices(t *testing.T, n int, past store.Listing) []any {
	s := storeenv.Own(t, storeenv.Postgres)
	server := s.Server.(*pgtest.Server)
	pooler := testenv.Own(t, server.Pool)
	c := b.host(t, s, pooler.Addr, n, past).count(t)
	const hidden = "hidden by the polls"
	return []any{"PgBouncer", n, c.connections, whole(c.idle.requests), inKilobytes(c.idle.bytes()), hidden, hidden}
}

func scopeOf(service int) string { return fmt.Sprint("service", service) }

// service is one scheduler with a scope and connections of its own.
type service struct {
	*schedulers
	link *watched
	st   store.Store
}

// company has the services of one store. The first one runs jobs, and the others stand by.
type company struct {
	*bench
	services []*service
	operator store.Store // is not counted
	began    time.Time
}

// host gives a store its past, and starts services that reach it at an address. No job is due.
func (b *bench) host(t *testing.T, s *storeenv.Store, addr string, n int, past store.Listing) *company {
	c := &company{bench: b, operator: open(t, s, addr)}
	age(t, c.operator, past)
	c.began = time.Now()
	for i := range n {
		link := &watched{Store: s}
		link.addr = metered(t, addr, &link.sent, &link.received)
		c.services = append(c.services, &service{link: link})
		c.start(t, i)
	}
	return c
}

// start starts a service, and waits until the store lists it as a replica.
func (c *company) start(t *testing.T, i int) {
	s := c.services[i]
	s.st = open(t, s.link.Store, s.link.addr)
	s.schedulers = schedule(t, []store.Store{s.st}, scopeOf(i), c.hosting.jobs, 0)
	s.every(t, never)
	testenv.Eventually(t, "a service has started", func() bool {
		drain(t.Context(), 100*time.Millisecond) // each question costs the server some reads
		job, err := once.ReadJob(t.Context(), c.operator, jobsOf(scopeOf(i), 1)[0])
		return err == nil && len(job.Replicas) > 0
	})
}

// burden is the load of all services together, and the mean load of a bystander.
type burden struct{ store, bystander load }

func (b burden) minus(o burden) burden {
	return burden{b.store.minus(o.store), b.bystander.minus(o.bystander)}
}

func (b burden) times(f float64) burden { return burden{b.store.times(f), b.bystander.times(f)} }

// median returns the burden in the middle, by the bytes of the store. Of two it returns the lower one.
func median(all []burden) burden {
	slices.SortFunc(all, func(a, b burden) int { return int(a.store.bytes() - b.store.bytes()) })
	return all[(len(all)-1)/2]
}

// total returns the burden so far.
func (c *company) total() burden {
	var others load
	for _, s := range c.services[1:] {
		others = others.plus(s.link.total())
	}
	return burden{others.plus(c.services[0].link.total()), others.times(1 / float64(len(c.services)-1))}
}

// periods returns the burden of some periods, which all have three heartbeats.
func (c *company) periods(t *testing.T, n int) (all []burden) {
	for range n {
		before, end := c.total(), time.Now().Add(c.ttl)
		drain(t.Context(), time.Until(end))
		all = append(all, c.total().minus(before))
	}
	return all
}

// companyCosts are the figures of a row. Those of a run come on top of the idle load.
type companyCosts struct {
	connections int64
	idle        load
	run         burden
}

func (c *company) count(t *testing.T) (costs companyCosts) {
	p, first := c.hosting, c.services[0]
	drain(t.Context(), c.jobsSettle) // for two TTLs after its start, a member checks the leases that it has listed
	before, n := c.total(), max(int(c.idling/c.ttl), 1)
	quiet := median(c.periods(t, n)) // lacks the check of the settings, which comes once a minute
	costs.idle = c.total().minus(before).store.times(1 / (float64(n) * c.ttl.Minutes() * float64(len(c.services))))
	for _, s := range c.services {
		costs.connections += s.link.sent.connections.Load()
	}

	first.inTurn(t, c.ttl)
	drain(t.Context(), c.ttl/4) // until the store has the new schedules
	before, runs := c.total(), -first.runs.Load()
	c.periods(t, p.rounds)
	runs += first.runs.Load()
	costs.run = c.total().minus(before).minus(quiet.times(float64(p.rounds))).times(1 / float64(max(runs, 1)))
	if want := int64(p.rounds * p.jobs); c.timed && (runs < want-1 || runs > want+1) { // a run at an edge may count or not
		t.Fatalf("%d runs; want %d", runs, want)
	}
	first.every(t, never)
	drain(t.Context(), c.ttl/4)
	c.checkAllWork(t)
	return costs
}

// checkAllWork asks each service to run a job. It asks one at a time, because all rows together would overload the machine.
func (c *company) checkAllWork(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for i := range c.services {
		job := jobsOf(scopeOf(i), 1)[0]
		if r, err := once.Request(ctx, c.operator, job, true); err != nil || r.State != once.Done {
			t.Fatalf("a run of %s on request has the state %q, and the error %v", job, r.State, err)
		}
		c.checkOld(t, c.operator, job, c.began)
	}
}
