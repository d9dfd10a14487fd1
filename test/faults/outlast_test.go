//go:build unix

package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// storeOutage is a way in which a store stops answering.
type storeOutage struct {
	name  string
	needs feature
	// prepare returns the URL for the members, and a function that keeps the store away until wait returns.
	prepare func(t *testing.T, s *storeenv.Store) (url string, away func(wait func()))
}

var storeOutages = []storeOutage{
	{"frozen", ownServer, func(t *testing.T, s *storeenv.Store) (string, func(func())) {
		return s.URL, func(wait func()) {
			defer freezeServer(t, s)()
			wait()
		}
	}},
	// The data that was held back arrives at the end.
	{"cut", network, func(_ *testing.T, s *storeenv.Store) (string, func(func())) {
		link := s.Link()
		return link.URL, func(wait func()) {
			link.Cut()
			wait()
			link.Heal()
		}
	}},
	// No connection from before the end ever answers again, as behind a load balancer that gets another server.
	{"silent", network, func(_ *testing.T, s *storeenv.Store) (string, func(func())) {
		link := s.Link()
		return link.URL, func(wait func()) {
			defer link.Proxy.Swallow()()
			wait()
		}
	}},
	// The time that a server needs to start varies. So it starts early, and the link refuses connections until the end.
	{"restart", ownServer | network, func(_ *testing.T, s *storeenv.Store) (string, func(func())) {
		link := s.Link()
		return link.URL, func(wait func()) {
			accept := link.Proxy.Refuse()
			s.Stop()
			s.Restart()
			wait()
			accept()
		}
	}},
	{"failover", failover, func(_ *testing.T, s *storeenv.Store) (string, func(func())) {
		return s.URL, func(wait func()) {
			s.Stop()
			wait()
			s.Replicas.FailOver()
		}
	}},
}

// freezeServer stops all processes of a server. Over SQLite it blocks all writers.
func freezeServer(t *testing.T, s *storeenv.Store) (thaw func()) {
	var pids []int
	switch server := s.Server.(type) {
	case *storeenv.File:
		s.Stop()
		return s.Restart
	case *etcdtest.Cluster:
		pids = []int{server.Members[0].Process().Cmd.Process.Pid}
	case *pgtest.Server:
		testenv.Check(t, server.Process().Freeze(t.Context())) // now it starts no process that the list lacks
		pids = server.Processes()
	case interface{ Process() *testenv.Process }:
		pids = []int{server.Process().Cmd.Process.Pid}
	}
	if server, ok := s.Server.(*kubetest.Server); ok {
		t.Cleanup(func() {
			if log, _ := os.ReadFile(server.File("log")); server.Process().HasEnded() {
				t.Logf("the API server has ended:\n%s", log[max(0, len(log)-3000):])
			}
		})
	}
	signal := func(sig syscall.Signal) {
		for _, pid := range pids {
			if err := syscall.Kill(pid, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
				t.Error(os.NewSyscallError("kill", err))
			}
		}
	}
	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}

// TestALeaderOutlastsAnOutage takes the store away from a leader and a candidate, for longer than the default heartbeat allows.
// A busy machine can cost the term, so CI has only TestALeaderWithAHeartbeatOutlastsAnOutage, in virtual time.
func TestALeaderOutlastsAnOutage(t *testing.T) {
	round.Only(t, "faults/outages")
	t.Parallel()
	const ttl, length = 120 * time.Second, 110 * time.Second
	var control sync.WaitGroup
	defer control.Wait()
	control.Go(func() {
		t.Run("control", func(t *testing.T) { // a heartbeat of a third of the TTL, with all times halved
			err := storeOutages[0].outlast(t, storeenv.Own(t, storeenv.RedisFull), ttl/2, ttl/6, length/2)
			if !errors.Is(err, tenure.ErrLost) {
				t.Errorf("got %v, want a lost term", err)
			}
		})
	})
	eachOutage(t, ttl/120, func(t *testing.T, o storeOutage, s *storeenv.Store) error {
		return o.outlast(t, s, ttl, ttl/40, length)
	})
}

// eachOutage runs a subtest for each outage of each store. A leader has little time at the end of an outage. So all servers start before
// the first subtest, and the subtests begin a step apart.
func eachOutage(t *testing.T, step time.Duration, test func(*testing.T, storeOutage, *storeenv.Store) error) {
	var cells sync.WaitGroup
	defer cells.Wait()
	var servers sync.WaitGroup
	var turns atomic.Int64
	servers.Add(1)
	defer servers.Done()
	starting := make(chan struct{}, 3)
	for _, s := range setups {
		for _, o := range storeOutages {
			if !o.appliesTo(s) {
				continue
			}
			starting <- struct{}{}
			servers.Add(1)
			started := sync.OnceFunc(func() { <-starting; servers.Done() })
			cells.Go(func() {
				defer started()
				t.Run(o.name+"/"+s.name, func(t *testing.T) {
					needs := o.needs
					if s.kind != storeenv.Kube { // the held-back logins of one cell would delay another
						needs |= ownServer
					}
					st := s.start(t, needs)
					started()
					servers.Wait()
					time.Sleep(time.Duration(turns.Add(1)) * step) // its turn
					testenv.Check(t, test(t, o, st))
				})
			})
		}
	}
}

func (o storeOutage) appliesTo(s setup) bool {
	if s.replication == "" {
		return s.offers.has(o.needs)
	}
	// The servers of the other replications fail over by themselves, or lose commits.
	manual := s.replication == storeenv.PostgresSync || s.replication == storeenv.RedisFullQuorum
	return manual && o.needs == failover
}

// outlaster is a member in this process, with a handle of its own.
type outlaster struct {
	*tenure.Member
	st       store.Store
	renewed  chan tenure.RoundInfo // the answered heartbeats for which the test waits
	sessions atomic.Int64
	heartbeatLog
}

// heartbeatLog shows whether a term was lost because the process ran late, or because the store was slow or failed.
type heartbeatLog struct {
	mu     sync.Mutex
	rounds map[time.Time]tenure.RoundInfo // by their end
}

func (l *heartbeatLog) add(r tenure.RoundInfo) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.rounds == nil {
		l.rounds = map[time.Time]tenure.RoundInfo{}
	}
	l.rounds[time.Now()] = r
}

// since describes the first heartbeats that have ended after a moment.
func (l *heartbeatLog) since(moment time.Time) (text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	ends := slices.DeleteFunc(slices.SortedFunc(maps.Keys(l.rounds), time.Time.Compare), moment.After)
	for _, end := range ends[:min(len(ends), 8)] {
		r := l.rounds[end]
		text += fmt.Sprintf("%6.2f s after the outage: began %v late, took %v: %v\n", end.Sub(moment).Seconds(), r.Late, r.Took, r.Err)
	}
	return text
}

func joinOutlaster(ctx context.Context, url string, opts tenure.Options) (*outlaster, error) {
	m := &outlaster{renewed: make(chan tenure.RoundInfo)}
	opts.Trace = &tenure.Trace{
		SessionStarted: func(tenure.SessionInfo) { m.sessions.Add(1) },
		Round: func(r tenure.RoundInfo) {
			m.add(r)
			if r.Err == nil {
				select {
				case m.renewed <- r:
				default:
				}
			}
		},
	}
	return m, store.Await(ctx, func(ctx context.Context) (err error) {
		if m.st, err = open(ctx, url); err != nil {
			return err
		}
		if m.Member, err = tenure.Join(ctx, m.st, opts); err != nil {
			return errors.Join(err, m.st.Close())
		}
		return nil
	}, nil)
}

func (m *outlaster) close() {
	_ = m.Close() // fails if the store is still away
	_ = m.st.Close()
}

// outlast returns an error unless the term and both sessions last, and a hand-over works afterwards.
func (o storeOutage) outlast(t *testing.T, s *storeenv.Store, ttl, heartbeat, length time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*ttl+2*testenv.Patience)
	var campaigning sync.WaitGroup
	defer campaigning.Wait()
	defer cancel()
	url, away := o.prepare(t, s)
	var members [2]*outlaster
	for i, id := range []string{"a", "b"} {
		m, err := joinOutlaster(ctx, url, tenure.Options{ID: id, TTL: ttl, Heartbeat: heartbeat, Margin: time.Second}) // as in the command
		if err != nil {
			return fmt.Errorf("%s does not join: %w", id, err)
		}
		defer m.close()
		members[i] = m
	}
	a, b := members[0], members[1]
	term, err := a.Campaign(ctx, election, tenure.CampaignOptions{})
	if err != nil {
		return fmt.Errorf("a does not lead: %w", err)
	}
	next := make(chan error, 1)
	campaigning.Go(func() {
		_, err := b.Campaign(ctx, election, tenure.CampaignOptions{})
		next <- err
	})
	renewal := func() (r tenure.RoundInfo, err error) {
		select {
		case r = <-a.renewed:
		case <-term.Context().Done():
			err = fmt.Errorf("the term has ended: %w", term.Cause())
		case <-ctx.Done():
			err = ctx.Err()
		}
		return r, err
	}

	var last tenure.RoundInfo
	for range 2 { // time for b to get in line, and to read the pulse of a
		if last, err = renewal(); err != nil {
			return err
		}
	}
	time.Sleep(heartbeat*29/30 - last.Took) // the worst moment is just before a renewal
	began, sessions := time.Now(), b.sessions.Load()
	var left time.Duration
	away(func() {
		time.Sleep(length - time.Since(began)) // the time is a part of the fault
		left = time.Until(term.Until())
	})
	back := time.Now()
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w; it had %v left at the end of the outage\nheartbeats of a:\n%sheartbeats of b:\n%s", err, left, a.since(back), b.since(back))
		}
	}()
	if left > ttl-length {
		return fmt.Errorf("the outage has not stopped the renewals: the term has %v left", left)
	}
	if _, err := renewal(); err != nil {
		return err
	}
	t.Logf("away for %.1f s, with %.1f s of the term left; a heartbeat was answered %.2f s later",
		back.Sub(began).Seconds(), left.Seconds(), time.Since(back).Seconds())
	for time.Since(began) < ttl+2*heartbeat { // by then a lease that counted from before the outage has ended
		if _, err := renewal(); err != nil {
			return err
		}
	}
	switch {
	case len(next) > 0 && term.Held():
		t.Fatalf("b has ended its campaign during the term of a: %v", <-next)
	case b.sessions.Load() != sessions:
		return errors.New("b has lost its session")
	case s.Replicas != nil && s.Replicas.Lag != nil: // a replica may lack commits, so hand-overs wait for a TTL
		return nil
	}
	if err := term.Resign(ctx); err != nil {
		return fmt.Errorf("a does not hand over: %w", err)
	}
	return <-next
}
