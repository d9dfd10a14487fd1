package bench

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// pausing says how often the host of etcd's leader is paused.
type pausing struct{ clusters, each int }

const (
	// A former leader of etcd proposes its first 16 revocations to itself, and they time out after revocationsAfter. It forwards the others
	// to its successor. So the contenders' leases must come after some others.
	otherLeases      = 20
	revocationsAfter = 7 * time.Second
	// stopTime is how long the work takes to stop. It is within Tenure's default margin.
	stopTime = 500 * time.Millisecond
)

// pausedElection is one system's election during one pause.
type pausedElection struct {
	name           string
	begun, working atomic.Int32 // the number of terms so far, and of those that work
	overlapped     atomic.Bool
}

// work is the work of one term, which ends when over is closed.
func (e *pausedElection) work(over <-chan struct{}) {
	if e.working.Add(1) > 1 {
		e.overlapped.Store(true)
	}
	e.begun.Add(1)
	<-over
	time.Sleep(stopTime)
	e.working.Add(-1)
}

func (e *pausedElection) inFirstTerm() bool { return e.begun.Load() == 1 && e.working.Load() == 1 }

// pausedSystem is one row of the table of pauses.
type pausedSystem struct {
	title string
	// campaign runs a candidate until ctx ends.
	campaign func(ctx context.Context, endpoints []string, ttl time.Duration, e *pausedElection) error

	lostInPause, endedEarly, overlaps atomic.Int32
}

// pauses freezes the host of etcd's leader for longer than a TTL, and counts the overlaps of work that follow.
func (b *bench) pauses(t *testing.T) *table {
	ours := &pausedSystem{title: "Tenure", campaign: campaignWithTenure}
	systems := []*pausedSystem{ours, {title: concurrencyTitle, campaign: campaignWithConcurrency}}
	trials(t, "cluster", b.pausing.clusters, func(t *testing.T, _ int) {
		c := etcdtest.New(t, etcdtest.Options{Members: 3, Partitions: true, ElectionTimeout: time.Second})
		for range b.pausing.each {
			b.pause(t, c, systems)
		}
	})
	if n := ours.overlaps.Load(); n > 0 {
		t.Errorf("Tenure's terms have overlapped in %d pauses", n)
	}
	if b.timed && ours.endedEarly.Load() == 0 {
		t.Error("no pause has made etcd revoke a valid lease, so the table would show nothing")
	}
	method := fmt.Sprintf("%d clusters of three servers are each paused %d times, for %s. The TTL is %s, and work takes %s to stop.",
		b.pausing.clusters, b.pausing.each, asSetting(b.pauseLength()), asSetting(b.ttl), asSetting(stopTime))
	tab := newTable(method, "election", "pauses", "term lost during the pause", "term ended early after it", "two leaders worked")
	for _, s := range systems {
		tab.row(s.title, b.pausing.clusters*b.pausing.each, s.lostInPause.Load(), s.endedEarly.Load(), s.overlaps.Load())
	}
	return tab
}

func (b *bench) pauseLength() time.Duration { return b.ttl + 3*time.Second }

// pause makes one pause. Each system has a leader before it, and gets a standby during it, whose lease the frozen server does not know.
func (b *bench) pause(t *testing.T, c *etcdtest.Cluster, systems []*pausedSystem) {
	testenv.Check(t, c.Await(t.Context(), c.Members...))
	var candidates sync.WaitGroup
	defer candidates.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	elections := make([]*pausedElection, len(systems))
	for i := range elections {
		elections[i] = &pausedElection{name: newName()}
	}
	enter := func(endpoints []string) {
		for i, s := range systems {
			candidates.Go(func() {
				for ctx.Err() == nil {
					_ = s.campaign(ctx, endpoints, b.ttl, elections[i]) // a program tries again, too
					drain(ctx, 100*time.Millisecond)
				}
			})
		}
	}
	allWork := func() bool {
		return !slices.ContainsFunc(elections, func(e *pausedElection) bool { return e.working.Load() == 0 })
	}
	enter(c.Endpoints())
	testenv.Eventually(t, "each system has a leader", allWork)

	frozen, err := c.Leader(ctx)
	testenv.Check(t, err)
	grantOtherLeases(t, frozen.Endpoint, b.ttl/2)
	c.Isolate(frozen, true, true) // a paused host receives no packets
	testenv.Check(t, frozen.Stop())
	resumes := time.Now().Add(b.pauseLength())
	_, err = c.Leader(ctx, frozen)
	testenv.Check(t, err)
	enter(slices.DeleteFunc(c.Endpoints(), func(e string) bool { return e == frozen.Endpoint }))
	time.Sleep(time.Until(resumes))

	survived := make([]bool, len(systems))
	for i, e := range elections {
		survived[i] = e.inFirstTerm()
	}
	testenv.Check(t, frozen.Cont())
	time.Sleep(time.Second) // until the other servers retransmit
	c.Rejoin()
	time.Sleep(revocationsAfter + time.Second)
	testenv.Eventually(t, "each system has a leader again", allWork)
	for i, e := range elections {
		switch {
		case !survived[i]:
			systems[i].lostInPause.Add(1)
		case !e.inFirstTerm():
			systems[i].endedEarly.Add(1)
		}
		if e.overlapped.Load() {
			systems[i].overlaps.Add(1)
		}
	}
}

// grantOtherLeases stands for another application of the cluster.
func grantOtherLeases(t *testing.T, endpoint string, ttl time.Duration) {
	client, err := newClient([]string{endpoint})
	testenv.Check(t, err)
	defer client.Close() //nolint:errcheck // no request is in flight
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	testenv.Check(t, each(otherLeases, func(int) error {
		_, err := client.Grant(ctx, int64(ttl/time.Second))
		return err
	}))
}

func campaignWithTenure(ctx context.Context, endpoints []string, ttl time.Duration, e *pausedElection) error {
	st, err := etcdstore.Open(ctx, etcdstore.Config{Endpoints: endpoints, Prefix: e.name})
	if err != nil {
		return err
	}
	defer st.Close() //nolint:errcheck // the trial is over
	m, err := tenure.Join(ctx, st, tenure.Options{ID: newName(), TTL: ttl, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer func() { _ = m.Close() }() // the lease may have ended already
	return m.Lead(ctx, "x", func(ctx context.Context, _ tenure.Term) error {
		e.work(ctx.Done())
		return nil
	}, tenure.LeadOptions{})
}

func campaignWithConcurrency(ctx context.Context, endpoints []string, ttl time.Duration, e *pausedElection) error {
	client, err := newClient(endpoints)
	if err != nil {
		return err
	}
	defer client.Close() //nolint:errcheck // the session is over
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(ttl/time.Second)), concurrency.WithContext(ctx))
	if err != nil {
		return err
	}
	if err := concurrency.NewElection(session, "concurrency/"+e.name).Campaign(ctx, ""); err != nil {
		return err
	}
	e.work(session.Done()) // the end of ctx ends the session, too
	return nil
}
