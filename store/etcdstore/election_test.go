package etcdstore

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/tenuretest"
)

// These elections run in real time, over clusters of their own.

const (
	election    = "x"
	electionTTL = 2 * time.Second
	// progress is the time within which a member must lead after a crash, or after etcd has elected a
	// new leader of its own. It allows for a busy host.
	progress = 20 * time.Second
)

// poll has three members that always want to lead, and write while they do.
type poll struct {
	*tenuretest.Arena
	t       *testing.T
	cluster *etcdtest.Cluster
	nodes   []*tenuretest.Node
	elected chan *tenure.Leadership // each new term
	stop    context.CancelFunc
	done    chan error // one result for each node, when its Lead has returned
	leads   int
	ttl     time.Duration
}

func newPoll(t *testing.T, wrap func(store.Store) store.Store) *poll {
	t.Helper()
	return newPollOver(t, electionTTL, etcdtest.Options{Members: 3}, wrap)
}

func newPollOver(t *testing.T, ttl time.Duration, opts etcdtest.Options, wrap func(store.Store) store.Store) *poll {
	t.Helper()
	p := &poll{t: t, ttl: ttl, cluster: etcdtest.New(t, opts), elected: make(chan *tenure.Leadership, 1000), done: make(chan error, 100)}
	p.Arena = tenuretest.NewArenaWith(tenuretest.ArenaOptions{Wrap: wrap, Open: handlesOn(t, configOf(t, p.cluster, opts))})
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	p.stop = stop
	t.Cleanup(func() {
		stop()
		p.close(nil)
	})
	for _, id := range []string{"a", "b", "c"} {
		p.join(ctx, id)
	}
	p.Observe("eve", election, nil)
	return p
}

// handlesOn returns a function that opens handles on a part of a cluster that no other test uses.
func handlesOn(t *testing.T, conf Config) func() store.Store {
	conf.Prefix = "poll-" + rand.Text()
	return func() store.Store {
		s, err := openOnceLed(context.WithoutCancel(t.Context()), conf)
		if err != nil {
			t.Error(err)
			panic(err) // an arena needs a store
		}
		s.quiet = time.Second
		return s
	}
}

// join adds a member that leads whenever it can.
func (p *poll) join(ctx context.Context, id string) {
	p.t.Helper()
	n := joinPatiently(p.t, func() (*tenuretest.Node, error) {
		return p.Join(ctx, tenure.Options{ID: id, TTL: p.ttl})
	})
	p.nodes = append(p.nodes, n)
	p.leads++
	go func() {
		for { // again after each resignation
			if err := n.Lead(ctx, election, p.work(n), tenure.LeadOptions{}); err != nil || ctx.Err() != nil {
				p.done <- err
				return
			}
		}
	}()
}

// work writes through the term for as long as the term lasts.
func (p *poll) work(n *tenuretest.Node) func(context.Context, tenure.Term) error {
	return func(ctx context.Context, term tenure.Term) error {
		l := term.(*tenure.Leadership)
		p.elected <- l
		for ctx.Err() == nil {
			_ = n.Write(ctx, l, "key") // fails while the store cannot be reached
			select {
			case <-ctx.Done():
			case <-time.After(20 * time.Millisecond):
			}
		}
		return nil
	}
}

// next waits for a term of any member that is not in except. It returns the term and its node.
func (p *poll) next(except ...string) (*tenuretest.Node, *tenure.Leadership) {
	p.t.Helper()
	timeout := time.After(p.ttl + progress)
	for {
		select {
		case l := <-p.elected:
			for _, id := range except {
				if l.Member() == id {
					l = nil
					break
				}
			}
			if l == nil || !l.Held() {
				continue
			}
			for _, n := range p.nodes {
				if n.ID() == l.Member() {
					return n, l
				}
			}
		case <-timeout:
			_ = p.History().WriteText(p.t.Output(), nil) // the test fails anyway
			p.t.Fatalf("no member was elected for %v; %d of %d calls of Lead have returned", p.ttl+progress, len(p.done), p.leads)
		}
	}
}

// lost waits for the end of a term.
func (p *poll) lost(l *tenure.Leadership, want error) {
	p.t.Helper()
	timeout := time.After(p.ttl + progress)
	for l.Context().Err() == nil {
		select {
		case <-l.Context().Done():
		case <-timeout:
			p.t.Fatalf("the term of %s goes on", l.Member())
		}
	}
	if !errors.Is(l.Cause(), want) {
		p.t.Errorf("the term of %s ended with %v, want %v", l.Member(), l.Cause(), want)
	}
}

// finish ends everything, and checks the history.
func (p *poll) finish(x tenuretest.Expect) error {
	p.t.Helper()
	p.Heal()
	p.Pass(electionTTL)
	if err := p.Check(x); err != nil {
		return err
	}
	p.stop()
	p.close(p.t)
	x.Finished = true
	return p.Check(x)
}

// close ends all members. It reports errors to t, unless t is nil.
func (p *poll) close(t *testing.T) {
	for ; p.leads > 0; p.leads-- {
		select {
		case err := <-p.done:
			if t != nil && err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("Lead: %v", err)
			}
		case <-time.After(progress):
			p.t.Error("Lead does not return")
		}
	}
	if err := p.Close(); t != nil && err != nil {
		t.Errorf("Close: %v", err)
	}
}

// wrote returns the number of successful guarded writes.
func (p *poll) wrote() int {
	n := 0
	for _, e := range p.History().Events() {
		if e.Kind == tenuretest.Wrote {
			n++
		}
	}
	return n
}

func (p *poll) mustFinish(x tenuretest.Expect) {
	p.t.Helper()
	if err := p.finish(x); err != nil {
		p.t.Error(err)
	}
	if p.wrote() == 0 {
		p.t.Error("no guarded write took effect")
	}
}

// polled lists the clusters over which the elections run. In CI, each test takes another one.
var polled = map[string]etcdtest.Options{
	"one node":            {},
	"three nodes":         {Members: 3},
	"client certificates": {ClientCerts: true},
	"password":            {Password: password, TokenTTL: tokenTTL},
}

func TestElectionsHandOver(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, opts := range polled {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "client certificates")
			t.Parallel()
			mustHandOver(t, newPollOver(t, electionTTL, opts, nil))
		})
	}
}

func mustHandOver(t *testing.T, p *poll) {
	last := tenure.Token(0)
	for range 20 {
		_, l := p.next()
		if l.Token() <= last {
			t.Errorf("token %d after %d", l.Token(), last)
		}
		last = l.Token()
		if err := l.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		p.lost(l, tenure.ErrResigned)
	}
	p.mustFinish(tenuretest.Expect{Progress: progress})
}

func TestElectionsFailOver(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, opts := range polled {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "three nodes")
			t.Parallel()
			mustFailOver(t, newPollOver(t, electionTTL, opts, nil))
		})
	}
}

func mustFailOver(t *testing.T, p *poll) {
	n, l := p.next()
	n.Crash() // it can no longer reach any server
	successor, second := p.next(n.ID())
	p.lost(l, tenure.ErrLost) // either its session has expired, or no read has proved the term
	end := successor.Partition()
	_, third := p.next(successor.ID())
	p.lost(second, tenure.ErrLost)
	end()
	if hits := p.Hits(); hits["crash"] != 1 || hits["partition"] != 1 {
		t.Errorf("met a leader: %v", hits)
	}
	if l.Token() >= second.Token() || second.Token() >= third.Token() {
		t.Errorf("tokens %d, %d, %d", l.Token(), second.Token(), third.Token())
	}
	// Transactions of the user's own client are fenced by the same seat.
	own := p.Store().(*Store)
	_, err := own.List(t.Context(), store.Query{}) // logs in again if necessary
	if err != nil {
		t.Fatal(err)
	}
	ctx, _, err := own.login.sign(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for l, current := range map[*tenure.Leadership]bool{l: false, second: false, third: true} {
		res, err := own.client.Txn(ctx).If(own.Compare(l.Guard().Cond())).Then(clientv3.OpPut("outside", l.Member())).Commit()
		if err != nil || res.Succeeded != current {
			t.Errorf("a transaction fenced by token %d: %v, %v", l.Token(), res, err)
		}
	}
	p.mustFinish(tenuretest.Expect{Progress: progress})
}

// Another client ends the leader's lease, which is against the rules. The leader must step down.
func TestElectionsSurviveARevokedLease(t *testing.T) {
	t.Parallel()
	p := newPoll(t, nil)
	for range 3 {
		_, l := p.next()
		listing, err := p.Store().List(t.Context(), store.Keys("leaders/"+election))
		if err != nil || len(listing.Entries) != 1 || listing.Entries[0].Modified != l.Token() {
			t.Fatalf("the seat: %+v, %v", listing, err)
		}
		if err := p.Store().Revoke(t.Context(), listing.Entries[0].Lease); err != nil {
			t.Fatal(err)
		}
		p.lost(l, tenure.ErrLost)
	}
	p.next()
	p.mustFinish(tenuretest.Expect{Progress: progress, Interfered: true})
}

// etcd's own leader is killed or frozen while a member leads. Terms may be lost, but must never
// overlap.
func TestElectionsOutliveServers(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, fault := range map[string]struct{ strike, mend func(*etcdtest.Member) error }{
		"killed":  {func(m *etcdtest.Member) error { m.Kill(); return nil }, (*etcdtest.Member).Start},
		"stopped": {(*etcdtest.Member).Stop, (*etcdtest.Member).Cont},
	} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "stopped")
			t.Parallel()
			p := newPoll(t, nil)
			p.next()
			for range 3 {
				server, err := p.cluster.Leader(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				p.inOffice() // otherwise the fault would hit no leader
				p.History().Record(tenuretest.Event{Kind: tenuretest.FaultBegan, Text: "etcd's leader " + name})
				if err := fault.strike(server); err != nil {
					t.Fatal(err)
				}
				if _, err := p.cluster.Leader(t.Context(), server); err != nil {
					t.Fatal(err)
				}
				p.Pass(2 * electionTTL)
				p.inOffice()
				if err := fault.mend(server); err != nil {
					t.Fatal(err)
				}
				if err := p.cluster.Await(t.Context(), p.cluster.Members...); err != nil {
					t.Fatal(err)
				}
				p.History().Record(tenuretest.Event{Kind: tenuretest.FaultEnded, Text: "etcd's leader " + name})
			}
			p.mustFinish(tenuretest.Expect{Progress: progress})
		})
	}
}

// The wall clocks of all servers are set forwards and backwards. etcd measures leases on its
// monotonic clock, so this has no effect.
func TestElectionsWhileTheServersClocksJump(t *testing.T) {
	t.Parallel()
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error { return jumpClocks(t, scale) }))
}

func jumpClocks(t *testing.T, scale testenv.Scale) error {
	// Each jump is far longer than any TTL, so the test needs no short one, which a busy host would miss.
	p := newPollOver(t, scale.Of(10*time.Second), etcdtest.Options{Members: 3, SettableClocks: true}, nil)
	n, l := p.next()
	for _, ahead := range []time.Duration{time.Hour, -time.Hour, 1000 * 24 * time.Hour, -30 * 24 * time.Hour} {
		p.setClocks(ahead)
		p.inOffice()
		p.Pass(scale.Of(electionTTL))
		// A busy machine may lose a term, too. But if setting the clock caused the loss, it would happen
		// every time.
		if !l.Held() {
			p.mustFinish(tenuretest.Expect{})
			return testenv.Latef("with a TTL of %v and clocks set by %v, the term was lost: %w", p.ttl, ahead, l.Cause())
		}
	}
	n.Crash()
	p.lost(l, tenure.ErrLost) // either its session has expired, or no read has proved the term
	_, next := p.next(n.ID())
	if next.Token() <= l.Token() {
		t.Errorf("token %d after %d", next.Token(), l.Token())
	}
	p.mustFinish(tenuretest.Expect{Progress: p.ttl + progress})
	return nil
}

// setClocks sets the wall clocks of all servers. The last one is set half as far.
func (p *poll) setClocks(ahead time.Duration) {
	p.t.Helper()
	for i, m := range p.cluster.Members {
		of := ahead
		if i == 2 {
			of /= 2
		}
		if err := m.SetClock(p.t.Context(), of); err != nil {
			p.t.Fatal(err)
		}
	}
	p.History().Record(tenuretest.Event{Kind: tenuretest.FaultBegan, Text: "clocks set by " + ahead.String()})
}

// inOffice waits until the store confirms that a member leads.
func (p *poll) inOffice() {
	p.t.Helper()
	before := p.wrote()
	testenv.Eventually(p.t, "a guarded write", func() bool { return p.wrote() > before })
}

// brief grants shorter leases than it reports.
type brief struct{ store.Store }

func (b brief) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	l, err := b.Store.Grant(ctx, ttl)
	l.TTL *= 4
	return l, err
}

func (b brief) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	d, err := b.Store.Renew(ctx, id)
	return 4 * d, err
}

// This test shows that the checks above would find two leaders.
func TestElectionsOverLeasesThatLieAreFound(t *testing.T) {
	t.Parallel()
	p := newPoll(t, func(st store.Store) store.Store { return brief{st} })
	n, _ := p.next()
	end := n.Inject("cut off", faultstore.Fault{Kind: faultstore.Partition})
	p.next(n.ID())
	p.Pass(electionTTL)
	end()
	var v *tenuretest.Violation
	if err := p.finish(tenuretest.Expect{}); !errors.As(err, &v) || v.Rule != tenuretest.OneHolder {
		t.Errorf("got %v, want a violation of %q", err, tenuretest.OneHolder)
	}
}

func TestNow(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"password", "client certificates"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := handlesOn(t, configOf(t, etcdtest.New(t, polled[name]), polled[name]))()
			testenv.CloseAtEnd(t, st)
			testenv.Check(t, operatetest.TellsTime(t.Context(), st))
		})
	}
}

func TestOperatingOnElections(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, opts := range polled {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, name == "password")
			t.Parallel()
			open := handlesOn(t, configOf(t, etcdtest.New(t, opts), opts))
			if err := operatetest.Run(t.Context(), open, 4*time.Second); err != nil {
				t.Error(err)
			}
		})
	}
}
