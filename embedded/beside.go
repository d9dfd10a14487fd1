package embedded

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/tenure-go/tenure"
)

// Co-location. What can happen, and what follows:
//
//	etcd's leader moves here         the policies are asked again: this server's
//	                                 members campaign, and depose a leader elsewhere
//	etcd's leader moves elsewhere    the policies are asked again: terms here end, and
//	                                 the seats are handed over to candidates there
//	etcd has no known leader         the policies return Unknown; nothing follows for a
//	                                 TTL
//	an election has no leader        a server whose member waits takes over etcd's
//	for long                         leadership: the server that had it may have no
//	                                 member, or no healthy one. The wait doubles each
//	                                 time that did not help
//	the member here flaps            etcd's leadership moves to another server
//	a server has a higher priority   it takes over etcd's leadership; once in 5 minutes,
//	                                 so that it does not work against the two above
//	the server or member is not fit  it never takes over etcd's leadership
//	this server's disk hangs         the server still believes that etcd's leader is where
//	                                 it was, and so do its policies. But it answers no
//	                                 request that its members need to continue: see Store
//
// This does not prevent two members from leading at the same time. The seat does that, as
// everywhere.

// Options completes the options of a member that is to lead on the server that is etcd's
// leader. The member must join over Store, and campaign with Policy.
//
// The member's ID becomes the server's name. If the member backs off from an election because
// its terms ended too often (tenure.Options.FlapLimit), etcd's leadership moves to another
// server, and this server does not claim it back by priority for 5 minutes. While the member
// backs off, or while its Health check fails, the server does not ask for etcd's leadership.
func (s *Server) Options(opts tenure.Options) tenure.Options {
	opts.ID = s.conf.Name
	trace := tenure.Trace{}
	if opts.Trace != nil {
		trace = *opts.Trace
	}
	told := trace.StoodBack
	trace.StoodBack = func(election string, flaps int, during time.Duration) {
		s.beside.flapped(during)
		if told != nil {
			told(election, flaps, during)
		}
	}
	opts.Trace = &trace
	if check := opts.Health; check != nil {
		opts.Health = func(ctx context.Context) error {
			well := false // also after a panic
			defer func() { s.beside.unwell.Store(!well) }()
			err := check(ctx)
			well = err == nil
			return err
		}
	}
	return opts
}

// Policy keeps the leader of an election on the server that is etcd's leader. For that, every
// candidate needs the Policy of its own server, and must be a member with the Options of that
// server. A policy is for one election and one candidate. While etcd has no known leader, the
// policy returns tenure.Unknown. Its answers may be late, as those of Leader are. That is safe,
// because the seat, not the policy, keeps two members from leading.
//
// If the election has no leader for 10 election timeouts or more, a server with a waiting
// candidate takes over etcd's leadership: the server that had it may have no candidate, or no
// healthy one. Therefore each election of the cluster needs a candidate on every server. Two
// elections without a common server would move etcd's leadership back and forth.
func (s *Server) Policy() tenure.Policy {
	p := &policy{s: s, changed: make(chan struct{}, 1)}
	p.base = 10 * s.conf.ElectionTimeout
	p.base += rand.N(p.base) // so that the servers do not act at the same time
	p.patience = p.base
	s.beside.add(p)
	return p
}

type policy struct {
	s       *Server
	changed chan struct{}

	mu sync.Mutex // a new campaign may begin before the last candidacy has quite ended
	// The policy learns of a leader only from IsValidLeader, which is called after
	// ShouldCampaign. So it knows only up to the last ShouldCampaign that the election had no
	// leader.
	led            bool      // a member on another server has led since the last ShouldCampaign
	lead           string    // etcd's leader at the last ShouldCampaign
	asked          time.Time // time of the last ShouldCampaign
	since          time.Time // since then the election has had no leader, and etcd's leader has not changed
	base, patience time.Duration
	pulled         time.Time
}

// ShouldCampaign implements tenure.Policy.
func (p *policy) ShouldCampaign(tenure.Identity) tenure.Verdict {
	lead := p.s.Leader()
	if p.leaderlessTooLong(lead, time.Now()) {
		ask(p.s.beside.leaderless)
	}
	switch lead {
	case p.s.conf.Name:
		return tenure.Yes
	case "":
		return tenure.Unknown
	default:
		return tenure.No
	}
}

// leaderlessTooLong reports whether the election has had no leader for too long, while etcd's leader
// was the same.
func (p *policy) leaderlessTooLong(lead string, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	alone := p.asked.Sub(p.since)
	changed := lead != p.lead
	p.asked, p.lead = now, lead
	switch {
	case p.led:
		p.led, p.since, p.patience = false, now, p.base
		return false
	case changed || lead == "" || lead == p.s.conf.Name: // every new leader of etcd gets the full wait
		p.since = now
		return false
	case alone <= p.patience:
		return false
	}
	// If moving etcd's leader does not help, it is moved less and less often: the election may
	// be paused, and each move disturbs other clients.
	p.patience *= 2
	if now.Sub(p.pulled) > 10*p.patience {
		p.patience = p.base
	}
	p.since, p.pulled = now, now
	return true
}

// IsValidLeader implements tenure.Policy.
func (p *policy) IsValidLeader(leader tenure.Identity) tenure.Verdict {
	if leader.Member != p.s.conf.Name {
		p.mu.Lock()
		p.led = true
		p.mu.Unlock()
	}
	switch p.s.Leader() {
	case leader.Member:
		return tenure.Yes
	case "":
		return tenure.Unknown
	default:
		return tenure.No
	}
}

// Changed implements tenure.Policy.
func (p *policy) Changed() <-chan struct{} { return p.changed }

// beside moves etcd's leadership to the right server, and notifies the policies when it moves.
type beside struct {
	s          *Server
	leaderless chan struct{} // asks for etcd's leadership: an election has no leader
	flaps      chan struct{} // asks to pass etcd's leadership on: the member here flaps
	unwell     atomic.Bool   // the member's health check fails

	mu       sync.Mutex
	policies []weak.Pointer[policy] // weak, because no call says that a policy is no longer needed
	aside    time.Time              // until when the member here backs off
	modest   time.Time              // until when the priority is not claimed
	settled  bool                   // the priority is in the store
}

func newBeside(s *Server) *beside {
	return &beside{s: s, leaderless: make(chan struct{}, 1), flaps: make(chan struct{}, 1)}
}

// ask never blocks: a request that is already waiting need not be repeated.
func ask(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

func (b *beside) add(p *policy) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.policies = append(slices.DeleteFunc(b.policies, gone), weak.Make(p))
}

func gone(p weak.Pointer[policy]) bool { return p.Value() == nil }

func (b *beside) tell() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range b.policies {
		if p := w.Value(); p != nil {
			ask(p.changed)
		}
	}
}

// standBack is how long a server does not claim etcd's leadership by priority, after it has
// done so or after its member has flapped.
const standBack = 5 * time.Minute

func (b *beside) flapped(during time.Duration) {
	now := time.Now()
	b.mu.Lock()
	b.aside, b.modest = now.Add(during), now.Add(standBack)
	b.mu.Unlock()
	ask(b.flaps)
}

// fit reports whether this server's member could lead, as far as the server knows.
func (b *beside) fit() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return !b.unwell.Load() && time.Now().After(b.aside)
}

func (b *beside) run() {
	var watch sync.WaitGroup
	watch.Go(b.watch)
	defer watch.Wait()
	ticker := time.NewTicker(10 * b.s.conf.ElectionTimeout)
	defer ticker.Stop()
	for {
		select {
		case <-b.s.ctx.Done():
			return
		case <-b.leaderless:
			b.pull("the election has no leader")
		case <-b.flaps:
			b.push()
		case <-ticker.C:
			b.settle()
			if b.outranks() && b.pull("its priority") {
				b.setModest(time.Now().Add(standBack))
			}
		}
	}
}

// watch notifies the policies of each change of etcd's leader, also during a move. Etcd does
// not report that the leader is lost. That does no harm, because nothing has to be done then.
func (b *beside) watch() {
	last := ""
	for {
		changed := b.s.raft().LeaderChangedNotify()
		if now := b.s.Leader(); now != last {
			b.s.conf.Logger.Info("etcd's leader", "server", b.s.conf.Name, "leader", now)
			last = now
		}
		b.tell()
		select {
		case <-b.s.ctx.Done():
			return
		case <-changed:
		}
	}
}

// pull moves etcd's leadership to this server, and reports whether that worked.
func (b *beside) pull(why string) bool {
	from := b.s.Leader()
	if from == "" || from == b.s.conf.Name || !b.fit() {
		return false
	}
	return b.move(b.s.takeLeader, from, why)
}

// push moves etcd's leadership to another server.
func (b *beside) push() {
	if from := b.s.Leader(); from == b.s.conf.Name {
		b.move(b.s.moveAway, from, "the member there flaps")
	}
}

func (b *beside) move(move func(context.Context) error, from, why string) bool {
	ctx, cancel := context.WithTimeout(b.s.ctx, b.s.raft().RequestTimeout())
	defer cancel()
	if err := move(ctx); err != nil {
		b.s.conf.Logger.Warn("etcd's leader does not move", "server", b.s.conf.Name, "from", from, "because", why, "error", err)
		return false
	}
	b.s.conf.Logger.Info("etcd's leader has moved", "server", b.s.conf.Name, "from", from, "because", why)
	return true
}

func (b *beside) setModest(until time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.modest = until
}

func (b *beside) isModest() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return time.Now().Before(b.modest)
}
