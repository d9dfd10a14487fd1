package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// leaveTimeout limits the final commit, which marks a node as leaving.
const leaveTimeout = 5 * time.Second

// Clustered is a Node that coordinates with other nodes through a store. It has two sessions (leases): one holds its record and state, and
// the other its leadership.
type Clustered struct {
	*node
	root store.Store
}

var _ Node = (*Clustered)(nil)

// New returns a node of the named cluster. The caller must close st after closing the node.
//
// The leader is elected in the election with the cluster's name, in which the node has the ID <name>/<id>.
// Operators can pause it, transfer it and so on, like any other election. Give no service or other election
// the same name: its members would compete with the nodes for one leadership. After such a mistake, the
// waiting nodes or members log a warning.
//
// Errors: tenure.ErrInvalid.
func New(st store.Store, name, id string, opts Options) (*Clustered, error) {
	n, err := newClustered(st, name, id, opts)
	if err != nil {
		return nil, &Error{Op: "new node", Cluster: name, Err: err}
	}
	return n, nil
}

func newClustered(st store.Store, name, id string, opts Options) (*Clustered, error) {
	if st == nil {
		return nil, invalid("nil store; open one first, or use NewStandalone")
	}
	if err := errors.Join(checkName("cluster name", name, MaxName), checkName("node id", id, MaxName)); err != nil {
		return nil, err
	}
	opts, err := opts.withDefaults(st.Capabilities())
	if err != nil {
		return nil, err
	}
	c := &Clustered{node: newNode(name, id, opts), root: st}
	c.open = c.join
	return c, nil
}

// membership is the state of a clustered node from Start to Stop.
type membership struct {
	r          *run
	member     *tenure.Member // its session holds the record and the state
	leadership *tenure.Member // the member that campaigns; nil if the node never leads

	pub    *publisher
	ctx    context.Context // used by the publisher goroutine
	cancel context.CancelFunc
}

// join sets up r for a clustered node: it opens the sessions, publishes the node's record and starts the background goroutines.
func (c *Clustered) join(ctx context.Context, r *run) (err error) {
	r.view = NewView(c.root, c.cluster)
	// Checking for dead nodes adds a request to each read. A running node watches the others anyway, so within four TTLs it has expired any
	// that were dead when it started. After that, reads can skip the check.
	r.view.self, r.view.watchedBy = c.id, time.Now().Add(4*c.opts.NodeTTL)
	r.view.report = func(err error) { r.notes.trouble("watch", err) }
	m := &membership{r: r}
	m.member, err = tenure.Join(ctx, r.view.st, c.opts.membership(c.id))
	if err != nil {
		return err
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.pub = newPublisher(r.view.st, newRecord(c.id, c.opts), c.opts.NodeTTL, r.notes)
	r.state, r.parts = m.pub, m
	go m.publish()
	if err := m.appear(ctx); err != nil {
		m.leave()
		return err
	}
	r.wg.Go(m.follow)
	r.wg.Go(m.observe)
	if m.leadership != nil {
		r.roles.wg.Go(m.campaign)
	}
	return nil
}

// appear publishes the node's record, and joins the election if the node may lead.
func (m *membership) appear(ctx context.Context) error {
	first, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err := m.pub.write(first, func(*record) {})
	if err != nil && first.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: no answer within %v: %w", store.ErrUnavailable, requestTimeout, err)
	}
	if n := m.r.n; err == nil && !n.opts.NeverLead {
		m.leadership, err = tenure.Join(ctx, m.r.view.root, n.opts.leadership(n.cluster, n.id))
	}
	return err
}

// publish keeps the node's record and state in the store, and stops the node if the member can't open another session.
func (m *membership) publish() {
	if err := m.pub.run(m.ctx, m.member); m.ctx.Err() == nil {
		m.r.shut(err)
	}
}

// campaign competes in the cluster's election, and runs the leader's routine in each term that the node wins.
func (m *membership) campaign() {
	s, c := m.r.roles, m.r.n.opts.Campaign
	err := m.leadership.Lead(s.ctx, m.r.n.cluster, s.leadElected, tenure.LeadOptions{
		Priority: c.Priority, PreemptAfter: c.PreemptAfter, Policy: c.Policy, Health: c.Health, If: c.If, Confirm: c.Confirm,
		ExitIfLate: c.ExitIfLate, DrainTimeout: m.r.n.opts.DrainTimeout, Requeue: true, Retry: true,
	})
	if s.ctx.Err() == nil {
		m.r.shut(err)
	}
}

// observe watches the cluster's election, and passes each new leader on so that the node can change its role.
func (m *membership) observe() {
	for m.r.ctx.Err() == nil {
		for ev, err := range tenure.NewView(m.r.view.root, m.r.n.cluster).Observe(m.r.ctx) {
			switch {
			case err != nil && m.r.ctx.Err() == nil:
				m.r.notes.trouble("observe", err)
			case ev.Kind == tenure.Elected:
				m.r.roles.sees(m.r.view.nodeOf(ev.Leader.Member), ev.Leader.Token)
			case ev.Kind == tenure.Vacant:
				m.r.roles.sees("", 0)
			}
		}
		retry.Sleep(m.r.ctx, retryMax)
	}
}

// follow watches the records of all nodes. It tells the publisher when this node's own record changes, and reports nodes that have a
// different Tick.
func (m *membership) follow() {
	odd := map[string]string{} // ID -> incarnation of the nodes already reported for a different Tick
	for batch, err := range store.Follow(m.r.ctx, m.r.view.st, keyspace.NodesPrefix, m.r.view.report) {
		if err != nil {
			if m.r.ctx.Err() == nil {
				m.r.notes.trouble("watch", err)
			}
			return
		}
		for i := range batch.Events {
			e := &batch.Events[i].Entry
			id := nodeOf(e.Key)
			switch r, err := decode(e); {
			case id == m.r.n.id:
				m.pub.saw(e.Modified)
			case batch.Events[i].Deleted:
				delete(odd, id)
			case err == nil && r.Tick != m.r.n.opts.Tick && odd[id] != r.Incarnation:
				odd[id] = r.Incarnation
				m.r.notes.tickDiffers(r.info(e.Modified))
			}
		}
	}
}

func (m *membership) drain() error {
	return m.r.roles.drain(func() error {
		if m.leadership == nil {
			return nil
		}
		return m.leadership.Close()
	})
}

// leave marks the node as leaving, so that others do not report it as expired. Then it deletes
// everything that the node has published, in one commit.
func (m *membership) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), min(m.r.n.opts.NodeTTL, leaveTimeout))
	defer cancel()
	absence := memberapi.MemberOf(m.member).Absence
	if m.leadership != nil {
		absence.Continue(memberapi.MemberOf(m.leadership).Absence)
	}
	absence.Do(ctx, func(ctx context.Context) {
		if err := m.pub.write(ctx, func(r *record) { r.Leaving = true }); err != nil {
			m.r.notes.trouble("leave", err)
		}
	})
	m.cancel()
	<-m.pub.ended
	_ = m.member.Close() // can't fail: this member leads no election, so it has no work to wait for
}

func (m *membership) healthy() error {
	if err := m.member.Healthy(); err != nil {
		return err
	}
	if !m.pub.isAlive() {
		return tenure.ErrSessionExpired
	}
	return nil
}
