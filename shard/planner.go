package shard

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// planner assigns shards to members during one term of the group's election. It has at most one commit in flight, and makes its next
// decision once the mirror shows that commit. See plan.go for how it decides.
//
// Invariants (a seat is the key that names a shard's holder):
//
//   - A seat is written only if it doesn't exist, the planner still has its term, and the group is not paused. The spec, the plan and the
//     receiving member's key must be unchanged since the planner read them.
//   - After the count changes, no seat is written until all older seats are gone.
//   - The planner renumbers only slots that have no holder.
type planner struct {
	*runner
	term     tenure.Term
	pauseKey string
	pace     *pace
	wait     store.Revision // revision of our last commit; the watch must reach it before the next decision
	full     bool           // the warning that the store is full was already sent

	// listInDoubt is true if an update of the list got no reply, and may still take effect. The next list is then stored even if it is
	// unchanged, so that the late update fails. Only followList uses this field.
	listInDoubt bool

	mu      sync.Mutex
	paused  bool
	pauseAt store.Revision // revision at which paused was read
}

// plan is the function that runs while this member leads the group's election. It returns as soon as the term ends, so a leaving member can
// hand over the planner role while its own shards are still stopping. It fails only if Options.List keeps failing.
func (r *runner) plan(ctx context.Context, t tenure.Term) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p := &planner{runner: r, term: t, pauseKey: keyspace.PauseKey(r.group)}
	p.pace = newPace(r.opts, r.Store.Capabilities(), r.maxOps()-1) // the pause takes one condition
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { p.followPause(ctx) })
	wg.Go(func() { p.audit(ctx) })
	listed := make(chan error, 1)
	if r.opts.List == nil {
		listed <- nil
	} else {
		wg.Go(func() { // a slow List must not delay assignments
			listed <- p.followList(ctx)
			cancel()
		})
	}
	pauses := r.pauses()
	for ctx.Err() == nil {
		tx, version, again := p.decide()
		if len(tx.Then) > 0 {
			if err := p.send(ctx, tx, version); err != nil {
				p.report(ctx, err)
				retry.Sleep(ctx, pauses.Next())
				continue
			}
			pauses.Reset()
		}
		select {
		case <-r.mirror.forPlanner:
		case <-again:
		case <-ctx.Done():
		}
	}
	return <-listed
}

// decide returns the next transaction, which may be empty, and the mirror version that it is based on. The channel again fires when the
// planner should decide once more, even if nothing has changed in the store.
func (p *planner) decide() (tx store.Tx, version int, again <-chan time.Time) {
	paused, m := p.isPaused(), p.mirror
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	switch {
	case s.rev < p.wait, paused && len(s.quotas) == 0:
		return store.Tx{}, 0, nil
	case paused: // clear the quotas: a shard given up during a pause would get no new holder
		return s.tx(decision{placement: s.placement}).Under(keyspace.DataPrefix), m.version, nil
	}
	tx = p.pace.next(s, m.arrived, time.Now()).Under(keyspace.DataPrefix)
	tx.If = append(tx.If, store.Absent(p.pauseKey))
	if p.pace.soonest > 0 {
		again = time.After(p.pace.soonest)
	}
	return tx, m.version, again
}

// send commits tx, provided that the planner's term is still current. It can't use tenure.Commit, because tx checks the pause key, which is
// outside tenure.Data.
func (p *planner) send(ctx context.Context, tx store.Tx, version int) error {
	tx.If = append(tx.If, store.ModifiedAt(keyspace.SeatKey(p.group), p.term.Token()))
	tx.Else = []string{p.pauseKey}
	res, err := p.commit(ctx, tx)
	switch {
	case errors.Is(err, store.ErrLeaseNotFound): // a member that was to receive a shard is gone
		p.mirror.markStale(version)
		return err
	case errors.Is(err, store.ErrTooLarge) && tx.Then[0].Key == storeKey(homesKey(p.group)):
		p.pace.recorded = p.pace.recording // skip saving the holders; that record is only a hint
	case err != nil:
		return err
	case res.Committed:
		p.wait, p.full = res.Revision, false
		p.mirror.expect(res.Revision)
	case res.Entry(p.pauseKey) != nil:
		p.setPaused(true, res.Revision)
	default:
		p.mirror.markStale(version)
	}
	return nil
}

func (p *planner) report(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	p.Trouble(p.group, "give shards", err)
	if errors.Is(err, store.ErrTooLarge) && !p.full {
		p.full = true
		p.warn("some shards have no holder, because the store is full", err)
	}
}

func (p *planner) isPaused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.paused
}

func (p *planner) setPaused(paused bool, rev store.Revision) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if rev < p.pauseAt {
		return
	}
	if paused != p.paused {
		p.mirror.forPlanner.raise()
	}
	p.paused, p.pauseAt = paused, rev
}

// followPause watches the pause key, so that the planner resumes as soon as the group is unpaused.
func (p *planner) followPause(ctx context.Context) {
	for b, err := range store.Follow(ctx, p.Store, p.pauseKey, nil) {
		if err != nil {
			return // audit still polls the pause once per heartbeat
		}
		if i := slices.IndexFunc(b.Events, func(ev store.Event) bool { return ev.Entry.Key == p.pauseKey }); i >= 0 {
			p.setPaused(!b.Events[i].Deleted, b.Revision)
		} else if b.Since == 0 { // the first listing
			p.setPaused(false, b.Revision)
		}
	}
}

// audit reads the members' keys and the pause once per heartbeat, in case a watch has stalled. A member rewrites its key whenever it gives
// shards back, so this read also reveals whether the watch has missed a freed shard.
func (p *planner) audit(ctx context.Context) {
	prefix := storeKey(membersPrefix(p.group))
	agrees := func(s *state, l *store.Listing) bool {
		found := 0
		for _, e := range l.Entries {
			key := strings.TrimPrefix(e.Key, keyspace.DataPrefix)
			if e.Key == p.pauseKey || s.corrupt[key] != nil {
				continue
			}
			if m := s.members[e.Lease]; m == nil || m.modified != e.Modified {
				return false
			}
			found++
		}
		return found == len(s.members)
	}
	for retry.Sleep(ctx, p.heartbeat()) {
		if l, err := p.mirror.check(ctx, store.Query{Keys: []string{p.pauseKey}, Prefixes: []string{prefix}}, agrees); err == nil {
			p.setPaused(l.Entry(p.pauseKey) != nil, l.Revision)
			p.mirror.forPlanner.raise() // retry a commit that was refused for a reason the mirror can't see, such as a brief pause
		}
	}
}
