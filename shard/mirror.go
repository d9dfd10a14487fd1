package shard

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// mirror is a local copy of the group's keys, kept up to date by a watch. Each call of Run has one.
//
// A watch can stall without an error. To detect that, the mirror compares a few keys with the store once per heartbeat. If it knows of a
// change that the watch doesn't deliver in time, it reads the whole group again.
//
// A stale mirror can delay the holder and the planner, but safety never depends on it.
type mirror struct {
	r                     *runner
	forHolder, forPlanner signal

	mu         sync.Mutex
	state      *state
	version    int                 // incremented for each listing or non-empty batch
	changed    map[string]struct{} // shards whose assignments changed since holder.look; nil means all
	arrived    map[arrival]time.Time
	crashes    crashes
	corrupt    string     // last corruption warning, to avoid repeating it
	remembered specRecord // latest edition of the spec that this member has seen
	forgotten  bool       // the store has an earlier edition than m.remembered

	due      store.Revision // revision of our last commit, which the watch must reach
	stale    bool           // a store reply showed that state is out of date
	restart  func()         // cancels the watch; nil while the group is being read
	restarts int            // watch restarts since the watch last delivered a change
	timer    *time.Timer    // calls m.restart; nil unless we are waiting for a known change
}

// arrival identifies one join of a member. A member that leaves and rejoins on the same lease is a new arrival.
type arrival struct {
	lease   store.LeaseID
	created store.Revision
}

// signal wakes one goroutine.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default: // a wake-up is already pending
	}
}

func newMirror(r *runner) *mirror {
	return &mirror{
		r: r, forHolder: make(signal, 1), forPlanner: make(signal, 1),
		state: newState(r.group), arrived: map[arrival]time.Time{},
	}
}

// follow keeps the state current until ctx ends.
func (m *mirror) follow(ctx context.Context) {
	pauses := m.r.pauses()
	for ctx.Err() == nil {
		if m.followOnce(ctx) {
			pauses.Reset()
		}
		retry.Sleep(ctx, pauses.Next())
	}
}

// followOnce reads the group, and then watches it until m.restart is called. It reports whether the watch delivered anything.
func (m *mirror) followOnce(ctx context.Context) (watched bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	report := func(err error) {
		m.r.Trouble(m.r.group, warn.RequestWatchShards, err)
		if errors.Is(err, store.ErrCompacted) {
			cancel() // reload everything: Follow would only compare revisions, which can repeat after a failover
		}
	}
	m.mu.Lock()
	due := m.due
	m.mu.Unlock()
	for b, err := range store.Follow(ctx, tenure.Data(m.r.Store), keyspace.GroupOf(m.r.group), report) {
		if err != nil {
			if ctx.Err() == nil {
				report(err)
			}
			break
		}
		watched = watched || !b.Listed
		m.mu.Lock()
		if b.Listed && m.due == due {
			m.due = 0 // this listing began after our last commit, so trust it even if revisions went back
		}
		m.restart = cancel
		m.apply(b)
		m.mu.Unlock()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.restart = nil
	m.restarts++
	m.disarm()
	return watched
}

// apply applies a batch from the watch, and wakes the holder and the planner. m.mu must be held.
func (m *mirror) apply(b store.Batch) {
	s := m.state
	spec := s.specRev
	m.crashes.note(s, b.Events, m.r.m.ID())
	s.apply(b)
	if b.Listed || s.specRev != spec {
		m.changed = nil
		m.forgotten = m.remember()
	}
	if m.changed != nil {
		prefix := seatsPrefix(s.group)
		for _, ev := range b.Events {
			if shard, ok := strings.CutPrefix(ev.Entry.Key, prefix); ok {
				m.changed[keyspace.Unescape(shard)] = struct{}{}
			}
		}
	}
	if !b.Listed && len(b.Events) > 0 {
		m.restarts = 0
	}
	if b.Listed || len(b.Events) > 0 {
		m.version++
		m.stale = false
		m.disarm()
		m.noteArrivals()
		m.noteCorruption()
	}
	m.arm()
	m.forHolder.raise()
	m.forPlanner.raise()
}

// noteArrivals records when this process first saw each member, which determines when the member counts as settled (see Options.Settle).
// The age of the members in the first listing is unknown, so those that hold shards count as settled. Otherwise a newly started planner
// would rebalance immediately, in the middle of a rolling restart.
func (m *mirror) noteArrivals() {
	members := m.state.members
	maps.DeleteFunc(m.arrived, func(a arrival, _ time.Time) bool {
		now := members[a.lease]
		return now == nil || now.created != a.created || now.Leaving
	})
	for _, member := range members {
		if a := (arrival{member.lease, member.created}); !member.Leaving && m.arrived[a].IsZero() {
			m.arrived[a] = time.Now()
			if m.version == 1 && m.state.holdingOf(member.lease).current > 0 {
				m.arrived[a] = time.Now().Add(-m.r.opts.Settle)
			}
		}
	}
}

func (m *mirror) noteCorruption() {
	if err := m.state.err(); err == nil {
		m.corrupt = ""
	} else if err.Error() != m.corrupt {
		m.corrupt = err.Error()
		m.r.warn("a key of the group cannot be read", err)
	}
}

// arm starts the stall timer if the mirror is known to be behind the store, and stops it otherwise. m.mu must be held.
func (m *mirror) arm() {
	switch {
	case !m.stale && m.state.rev >= m.due:
		m.disarm()
	case m.timer == nil && m.restart != nil:
		m.timer = time.AfterFunc(m.stallTimeout(), m.restart)
	}
}

// stallTimeout returns how long to wait for an expected change before restarting the watch. It doubles with each consecutive restart,
// because the watch may only be slow, and repeated listings would slow a busy store further.
func (m *mirror) stallTimeout() time.Duration {
	first := min(max(m.r.heartbeat()/2, 100*time.Millisecond), time.Second)
	return min(first<<min(m.restarts, 8), max(first, m.r.TTL))
}

func (m *mirror) disarm() {
	if m.timer != nil {
		m.timer.Stop()
		m.timer = nil
	}
}

// expect tells the mirror that one of the group's keys was written at rev. The watch is restarted if it doesn't get there in time.
func (m *mirror) expect(rev store.Revision) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.due = max(m.due, rev)
	m.arm()
}

// markStale tells the mirror that its state at the given version differs from the store. It has no effect if the mirror has changed since.
func (m *mirror) markStale(version int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stale = m.stale || m.version == version
	m.arm()
}

// check reads q from the store, and marks the local copy as stale if the function agrees returns false for the result.
func (m *mirror) check(ctx context.Context, q store.Query, agrees func(*state, *store.Listing) bool) (store.Listing, error) {
	m.mu.Lock()
	version := m.version
	m.mu.Unlock()
	l, err := m.r.list(ctx, q)
	if err != nil {
		if ctx.Err() == nil {
			m.r.Trouble(m.r.group, "check shards", err)
		}
		return l, err
	}
	m.mu.Lock()
	ok := agrees(m.state, &l)
	m.mu.Unlock()
	if !ok {
		m.markStale(version)
	}
	return l, nil
}

// audit detects a stalled watch by comparing the plan's revision with the store once per heartbeat. That is enough because every commit
// that assigns a shard, sets a quota or changes the spec writes the plan. It also restores a spec that the store has lost.
func (m *mirror) audit(ctx context.Context) {
	key := storeKey(planKey(m.r.group))
	q := store.Keys(key, keyspace.PauseKey(m.r.group)) // the store's handle can restore a lost pause only if it has seen it
	for retry.Sleep(ctx, m.r.heartbeat()) {
		_, _ = m.check(ctx, q, func(s *state, l *store.Listing) bool { return revisionOf(l.Entry(key)) == s.planRev }) // it reports errors
		if err := m.repair(ctx); err != nil && ctx.Err() == nil {
			m.r.Trouble(m.r.group, "repair group", err)
		}
	}
}

// repair restores the spec if the store has lost it, and otherwise deletes obsolete failure records and orders. Usually there is nothing to
// do, and it sends no request.
func (m *mirror) repair(ctx context.Context) error {
	m.mu.Lock()
	forgotten, obsolete := m.forgotten, m.state.obsolete()
	m.mu.Unlock()
	if forgotten {
		return m.r.restore(ctx)
	}
	for part := range slices.Chunk(obsolete, m.r.maxOps()) {
		if res, err := m.r.commit(ctx, deletions(part)); !res.Committed { // another member may have deleted them first
			return err
		}
	}
	return nil
}

// revisionOf returns the revision of an entry's last Put, or 0 for nil.
func revisionOf(e *store.Entry) store.Revision {
	if e == nil {
		return 0
	}
	return e.Modified
}
