package tenure

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// Verdict is the answer of a Policy.
type Verdict int

// The verdicts.
const (
	// Unknown means that the policy cannot tell at the moment, or has panicked. The previous verdict then stays in force for one TTL; see
	// Policy.
	Unknown Verdict = iota
	Yes
	No
)

// String returns the verdict's name.
func (v Verdict) String() string {
	switch v {
	case Yes:
		return "yes"
	case No:
		return "no"
	default:
		return "unknown"
	}
}

// Identity names the member about which a Policy is asked.
type Identity struct {
	Member   string
	Endpoint string
}

// Policy decides which members may lead an election. Each campaign calls the policy's methods one at a time. The methods must not block, so
// they should answer from local state. The policy is consulted when Changed signals, when the leader changes, and about once per heartbeat.
//
// After the verdict Unknown, a member keeps following the previous verdict for one TTL. A member that has just begun to campaign has no
// previous verdict, so it waits for a Yes. If ShouldCampaign still returns Unknown after the TTL, the member stops campaigning, and its
// term ends with [ErrIneligible]. Unknown never causes another leader to be deposed.
type Policy interface {
	// ShouldCampaign returns whether this member may lead. After the answer No, the member cannot be elected. If it is leading, its term
	// ends with ErrIneligible, and it hands over when its function has returned.
	ShouldCampaign(self Identity) Verdict
	// IsValidLeader returns whether the current leader may keep leading. If the answer has been No for a third of the TTL, the eligible
	// candidates depose the leader. The delay gives the leader time to hand over by itself. A member also asks this about itself, and does
	// not campaign if the answer is No.
	IsValidLeader(leader Identity) Verdict
	// Changed returns a channel that signals when the answers may have changed. It may return
	// nil. It is called once.
	Changed() <-chan struct{}
}

// followPolicy consults a policy repeatedly and applies its verdicts, until ctx ends.
func (m *Member) followPolicy(ctx context.Context, c *candidacy, policy Policy) {
	leaders := make(chan Leader)
	observed := make(chan struct{})
	go func() {
		defer close(observed)
		m.sendLeaders(ctx, c.election, leaders)
	}()
	defer func() { <-observed }()
	ticker := time.NewTicker(protocol.PollPeriod(m.opts.TTL, m.opts.round(m.opts.TTL)))
	defer ticker.Stop()
	p := policyState{m: m, c: c, policy: policy, self: m.identity()}
	var changed <-chan struct{}
	if err := catchAndLog(p.panicLog(), func() { changed = policy.Changed() }); err != nil {
		m.trouble(c.election, warn.RequestAskPolicy, err)
	}
	for {
		p.ask(ctx)
		select {
		case p.leader = <-leaders:
		case _, ok := <-changed:
			if !ok {
				changed = nil
				if b, is := policy.(*beside); is {
					changed = b.Changed()
				}
			}
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// sendLeaders sends each new leader of the election to the channel. It sends the zero Leader when nobody leads.
func (m *Member) sendLeaders(ctx context.Context, election string, leaders chan<- Leader) {
	for ev, err := range NewView(m.st, election).Observe(ctx) {
		if err != nil {
			if ctx.Err() == nil {
				m.trouble(election, warn.RequestObserve, err)
			}
			return
		}
		if ev.Kind == Gap {
			continue
		}
		select {
		case leaders <- ev.Leader:
		case <-ctx.Done():
			return
		}
	}
}

// policyState is the state of a goroutine that follows a policy.
type policyState struct {
	m      *Member
	c      *candidacy
	policy Policy
	self   Identity
	leader Leader // the current leader, or the zero value if there is none

	unknownSince time.Time // when the verdict on this member became Unknown, or zero
	invalidSince time.Time // when the leader with p.token was first judged invalid, or zero
	token        Token
}

// ask consults the policy about this member and about the current leader. It updates this member's eligibility, and may depose the leader.
func (p *policyState) ask(ctx context.Context) {
	should, err := mayCampaign(p.policy, p.self, p.panicLog())
	p.m.setIneligible(p.c, &p.c.ineligible, p.verdict(should))
	valid := Yes
	if p.leader.Token != 0 && p.leader.Member != p.self.Member {
		var panicked error
		valid, panicked = verdictOf(p.policy.IsValidLeader, Identity{p.leader.Member, p.leader.Endpoint}, p.panicLog())
		err = errors.Join(err, panicked)
	}
	if err != nil {
		p.m.trouble(p.c.election, warn.RequestAskPolicy, err)
	}
	if valid != No || p.token != p.leader.Token {
		p.token, p.invalidSince = p.leader.Token, time.Time{}
	}
	if valid == No && p.invalidSince.IsZero() {
		p.invalidSince = time.Now()
	}
	// An invalid leader gets a third of the TTL to hand over by itself.
	overdue := valid == No && time.Since(p.invalidSince) >= p.m.opts.TTL/3
	if !overdue || should != Yes {
		return
	}
	err = NewView(p.m.st, p.c.election).Depose(ctx, p.leader.Token, Reason{By: p.self.Member, Why: "not a valid leader by its policy"})
	if err != nil && ctx.Err() == nil {
		p.m.trouble(p.c.election, "depose", err)
	}
}

func (p *policyState) panicLog() panics.Log { return p.m.panicLog("election", p.c.election) }

func (m *Member) identity() Identity { return Identity{m.opts.ID, m.opts.Endpoint} }

// mayCampaign asks a policy whether this member should campaign. The answer is also No if the member would not be a valid leader, because
// it would only be deposed again.
func mayCampaign(p Policy, self Identity, log panics.Log) (Verdict, error) {
	should, err := verdictOf(p.ShouldCampaign, self, log)
	if should == No || err != nil {
		return should, err
	}
	valid, err := verdictOf(p.IsValidLeader, self, log)
	if valid == No {
		return No, nil
	}
	return should, err
}

// verdictOf calls a method of a policy. If that panics, the verdict is Unknown.
func verdictOf(ask func(Identity) Verdict, of Identity, log panics.Log) (v Verdict, err error) {
	err = catchAndLog(log, func() { v = ask(of) })
	return v, err
}

// verdict converts v into the reason why this member must not lead, or nil if it may.
func (p *policyState) verdict(v Verdict) error {
	if v != Unknown {
		p.unknownSince = time.Time{}
		if v == No {
			return ErrIneligible
		}
		return nil
	}
	if p.unknownSince.IsZero() {
		p.unknownSince = time.Now()
	}
	if since := time.Since(p.unknownSince); since >= p.m.opts.TTL {
		return fmt.Errorf("%w: for %v, its policy could not tell whether it may lead", ErrIneligible, since)
	}
	p.m.mu.Lock()
	defer p.m.mu.Unlock()
	return p.c.ineligible // keep the previous verdict
}

// Electing is one server of a cluster that has its own leader election, such as a Raft cluster. [Beside]
// uses it to learn which server leads. If your program embeds etcd, the field Server of embed.Etcd
// implements Electing.
type Electing interface {
	// Lead returns the ID of the leader, or 0 while this server knows none.
	Lead() uint64
	// LeaderChangedNotify returns a channel that is closed at the next change.
	LeaderChangedNotify() <-chan struct{}
}

// Beside is for programs in which each process embeds one server of a cluster, such as etcd. It returns a Policy that lets a member lead
// only while the server in its process leads that cluster. id is the ID of the server in this process:
//
//	e, err := embed.StartEtcd(conf)
//	...
//	policy := tenure.Beside(e.Server, uint64(e.Server.MemberID())) // ID() in etcd 3.5
//	err = m.Lead(ctx, "placement", work, tenure.LeadOptions{Policy: policy})
//
// When the servers elect another leader, this member's term ends with [ErrIneligible], and the member in the new leader's process takes
// over. While this server knows of no leader, nothing changes for one TTL.
//
// Run a member with this policy in every server's process, because the election has no leader while the leading server has no member.
// Connect each member's store only to its own server. A server whose disk hangs still believes that it leads, but a member that uses only
// that server cannot renew its session, so its term ends.
//
// For a server started by package embedded, use that server's Policy instead.
func Beside(server Electing, id uint64) Policy { return &beside{server: server, id: id} }

type beside struct {
	server Electing
	id     uint64
	self   atomic.Pointer[Identity] // the member that uses this policy; nil until ShouldCampaign is first called
}

// ShouldCampaign implements Policy.
func (b *beside) ShouldCampaign(self Identity) Verdict {
	b.self.Store(&self)
	return b.leads()
}

// IsValidLeader implements Policy. Only the member in the leading server's process knows the answer. That member considers every leader but
// itself invalid.
func (b *beside) IsValidLeader(leader Identity) Verdict {
	here := b.leads()
	self := b.self.Load()
	switch {
	case here != Yes || self == nil:
		return Unknown
	case leader.Member == self.Member:
		return Yes
	default:
		return No
	}
}

// Changed implements Policy. The channel is closed at the next change, after which followPolicy calls Changed again for a new one.
func (b *beside) Changed() <-chan struct{} { return b.server.LeaderChangedNotify() }

// leads reports whether the server of this process leads.
func (b *beside) leads() Verdict {
	switch b.server.Lead() {
	case b.id:
		return Yes
	case 0:
		return Unknown
	default:
		return No
	}
}
