package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// standalone is the cluster name that a Standalone node uses.
const standalone = "standalone"

// Standalone is a Node that forms a cluster alone. It calls both the leader's and the follower's routine on
// each tick, one at a time, because no other node would do the follower's work. It needs no store. Use it
// in tests, and in programs that sometimes run alone.
type Standalone struct{ *node }

var _ Node = (*Standalone)(nil)

// NewStandalone returns a node that forms a cluster alone. The node has no session and no election, so it
// ignores these options: TTL, NodeTTL, Heartbeat, PeerListen, PeerAdvertise, PeerTimeout, Drift, Margin,
// NeverExit, Campaign, Trace.Leadership and Trace.Membership. It logs a warning if Campaign sets Policy, Health, If,
// Confirm or ExitIfLate, because you might rely on their protection.
//
// Errors: tenure.ErrInvalid.
func NewStandalone(id string, opts Options) (*Standalone, error) {
	err := checkName("node id", id, MaxName)
	if err == nil {
		opts, err = opts.withDefaults(store.Capabilities{})
	}
	if err != nil {
		return nil, &Error{Op: "new node", Cluster: standalone, Err: err}
	}
	if c := opts.Campaign; c.Policy != nil || c.Health != nil || len(c.If) > 0 || c.Confirm != nil || c.ExitIfLate {
		opts.Logger.Warn("Options.Campaign has no effect on a standalone node; to use its checks, call cluster.New with a memstore", "node", id)
	}
	s := &Standalone{node: newNode(standalone, id, opts)}
	s.open = s.play
	return s, nil
}

// The type alone is the state of a Standalone node from Start to Stop. It has a private in-memory store with the same keys that a clustered
// node would write, so reads and watches work the same way.
type alone struct {
	r  *run
	st store.Store

	mu     sync.Mutex
	record record
	rev    store.Revision
}

func (s *Standalone) play(_ context.Context, r *run) error {
	a := &alone{r: r, st: memstore.New(), record: newRecord(s.id, s.opts)}
	r.view = NewView(a.st, standalone)
	r.view.report = func(err error) { r.notes.trouble("watch", err) }
	r.state, r.parts = a, a
	if err := a.write(r.ctx, func(*record) {}); err != nil {
		return err
	}
	if s.opts.NeverLead {
		r.roles.alone(Follower)
	} else {
		r.roles.wg.Go(a.lead)
	}
	if routine := s.opts.Follower; routine != nil {
		r.roles.wg.Go(func() { r.roles.tickOn(r.roles.ctx, Follower, routine) })
	}
	return nil
}

// lead runs the leader's routine until the node stops. It starts a new term whenever the routine resigns.
func (a *alone) lead() {
	ctx, n := a.r.roles.ctx, a.r.n
	for ctx.Err() == nil {
		seat := keyspace.NewSeat("", memberID(standalone, n.id), n.opts.Endpoint, n.opts.TTL)
		res, err := a.st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(keyspace.SeatKey(standalone), keyspace.Encode(seat), store.NoLease)}})
		if err != nil {
			return // the only possible cause: ctx has ended
		}
		t := newTerm(ctx, res.Revision)
		a.r.roles.sees(n.id, t.token)
		_ = a.r.roles.lead(t.ctx, t, a.r.n.opts.Leader) // fails only if a routine overran, which was already reported
		t.cancel(nil)
	}
}

func (a *alone) set(ctx context.Context, key string, value []byte) error {
	op := store.Delete(stateKey(key, a.r.n.id))
	if value != nil {
		op = store.Put(stateKey(key, a.r.n.id), value, store.NoLease)
	}
	_, err := a.r.view.st.Commit(ctx, store.Tx{Then: []store.Op{op}})
	return err
}

func (a *alone) write(ctx context.Context, f func(*record)) error {
	a.mu.Lock()
	defer a.mu.Unlock() // held during the commit, which is fast: the store is in this process
	f(&a.record)
	res, err := a.r.view.st.Commit(ctx, store.Tx{Then: []store.Op{store.Put(nodeKey(a.record.ID), a.record.encode(), store.NoLease)}})
	a.rev = max(a.rev, res.Revision)
	return err
}

func (a *alone) info() Info {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.record.info(a.rev)
}

func (a *alone) drain() error { return a.r.roles.drain(func() error { return nil }) }

func (a *alone) leave() { _ = a.st.Close() }

func (a *alone) healthy() error { return nil }

// term is the tenure.Term of a Standalone node. No other node can take it over.
type term struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	token  tenure.Token
}

var _ tenure.Term = (*term)(nil)

func newTerm(ctx context.Context, token tenure.Token) *term {
	t := &term{token: token}
	t.ctx, t.cancel = context.WithCancelCause(ctx)
	return t
}

func (t *term) Context() context.Context { return t.ctx }
func (t *term) Held() bool               { return t.ctx.Err() == nil }
func (t *term) Token() tenure.Token      { return t.token }
func (t *term) Cause() error             { return context.Cause(t.ctx) }

func (t *term) Until() time.Time {
	now := time.Now()
	if t.Held() {
		return now.Add(tenure.MaxTTL)
	}
	return now
}

func (t *term) Resign(context.Context) error {
	t.cancel(tenure.ErrResigned)
	return nil
}
