package redisstore

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// waitTime limits the wait for replicas. It must be shorter than readTime, after which the client times out.
const waitTime = 4 * time.Second

// confirmation says which replicas have to confirm a command.
type confirmation int

const (
	byNone confirmation = iota
	// byMajority waits for a majority of the servers, which proves that no other master can be confirming writes.
	byMajority
	// byAll also waits for the remaining replicas, for up to revisions.ReplicaGrace, so that a planned failover loses no acknowledged
	// commit.
	byAll
)

// quorum decides how many replicas must confirm a write. Redis replicates asynchronously, so without confirmation a master that is cut off
// could keep renewing one leader's lease while its replacement elects another. The number is either set by the user, or is a majority that
// adapts as replicas come and go.
type quorum struct {
	automatic bool // the number is a majority that adapts, not one set by the user
	explicit  bool // the user has set the number, even if to zero
	inCluster bool // replicas are counted by a Redis Cluster node, not by sentinels
	noCensus  bool // the sentinels are unknown, so the master's own replica count is used

	settings recheck.Settings            // the latest result of examine
	synced   atomic.Value                // a string, also from examine; see the method disk
	last     atomic.Pointer[serverState] // the server's state at the last write

	mu        sync.Mutex
	master    string                // address of the master whose replicas were last counted
	known     int                   // its replicas, including those that are down
	number    int                   // confirmations required for that master; never drops back to zero
	highest   int                   // highest value of number so far; applies to any other master, which may be stale
	followers map[string]*followers // by master address
}

func newQuorum(opts Options, sentinel bool) *quorum {
	n := max(opts.Replicas, 0)
	return &quorum{automatic: sentinel && opts.automatic(), explicit: !opts.automatic(), number: n, highest: n, followers: map[string]*followers{}}
}

// majority returns how many replicas, together with the master, make a majority of all servers.
func majority(replicas int) int { return (replicas + 1) / 2 }

// needed returns how many replicas have to confirm each write of a master.
func (q *quorum) needed(master string) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	if master == q.master {
		return q.number
	}
	return q.highest
}

// waits reports whether writes wait for replicas now.
func (q *quorum) waits() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.highest > 0
}

// mayWait reports whether writes wait for replicas, now or later.
func (q *quorum) mayWait() bool { return q.automatic || q.waits() }

// duty returns the "duty" argument for promotion.lua, which tells the script whether writes wait for replicas and whether it may call INFO.
func (q *quorum) duty() string {
	switch {
	case q.waits():
		return "waits"
	case q.settings.Forgetful(): // skip INFO: every denied call would appear in the server's ACL LOG
		return ""
	}
	return "asynchronous"
}

// disk returns the argument "seen" for promotion.lua, which tells the script whether a server process syncs each write.
func (q *quorum) disk() string {
	seen, _ := q.synced.Load().(string) // empty before the first check
	return seen
}

// learn updates the required majority from a new count of a master's replicas. Writes start waiting only once there are two replicas: a
// failover would promote a sole replica, and leave no server to confirm writes. Only healthy replicas raise the majority, and only replicas
// that are certainly gone lower it.
func (q *quorum) learn(master string, c census) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if master != q.master {
		q.master, q.followers[master] = master, &followers{count: c.following}
	}
	q.known = c.known
	if q.automatic && (c.known >= 2 || q.number > 0) {
		most := majority(max(c.present, 1))
		q.number = min(max(cmp.Or(q.number, most), majority(c.healthy)), most)
		q.highest = max(q.highest, q.number)
	}
}

// wait appends WAIT commands to the pipeline p, so that it waits for m's replicas. After the pipeline has run, call the returned function
// to learn whether enough replicas have the writes.
func (q *quorum) wait(ctx context.Context, p redis.Pipeliner, m *master, by confirmation) (confirmed func() error) {
	all := q.listed(m.conf.Addr, int(m.online.Load()))
	needed, others := q.needed(m.conf.Addr), q.followersOf(m.conf.Addr)
	if by != byNone {
		q.notice(serverState{m, m.online.Load(), needed})
	}
	if needed == 0 || by == byNone {
		return func() error { return nil }
	}
	began, limit := time.Now(), waitTime
	if m.conf.ReadTimeout > 0 { // the user set a ReadTimeout
		limit = min(limit, m.conf.ReadTimeout*9/10)
	}
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)*9/10) // return before the deadline, so the error can give the count
	}
	beyond := by == byAll && all > needed
	if beyond {
		grace := min(max(others.grace.Left(), 0), limit*3/4)
		p.Do(ctx, "WAIT", all, grace.Milliseconds()+1)
		limit -= grace
	}
	copies := p.Do(ctx, "WAIT", needed, max(1, limit.Milliseconds())) // the reply is the total confirmed, which may exceed needed
	return func() error {
		n, err := copies.Int()
		switch {
		case answered(err, unknownCommand), answered(err, noPermission):
			return errclass.LastingError{Err: fmt.Errorf("%w: redis: the server refuses WAIT, so %s", store.ErrUnavailable, withoutWait)}
		case err != nil:
			return fmt.Errorf("%w: redis: no replica has confirmed a write: %w", store.ErrUnavailable, err)
		case n < needed:
			return fmt.Errorf("%w: redis: %s confirmed a write, but %d must confirm it%s", store.ErrUnavailable, replicasText(n), needed, q.origin())
		case beyond && !others.enough(n, began):
			return fmt.Errorf("%w: redis: %d of %d replicas confirmed a write; waiting up to %v for the others, because a failover may have begun",
				store.ErrUnavailable, n, all, revisions.ReplicaGrace)
		}
		return nil
	}
}

// listed records how many replicas a master reports as online, and returns how many to wait for if a write should reach all replicas. When
// a replica joins, listed also raises the required majority in cases that the method learn misses: in a Redis Cluster, where replicas are
// only counted when connecting, when the sentinels are unknown, and when they have yet to report a second replica.
func (q *quorum) listed(master string, online int) (all int) {
	all, joined := q.followersOf(master).expect(online)
	q.mu.Lock()
	defer q.mu.Unlock()
	if online >= 2 && q.automatic && (q.highest == 0 || joined && (q.inCluster || q.noCensus)) {
		q.number = max(q.number, majority(online))
		q.highest = max(q.highest, q.number)
	}
	return all
}

func (q *quorum) followersOf(master string) *followers {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.followers[master] == nil {
		q.followers[master] = new(followers)
	}
	return q.followers[master]
}

// origin returns a suffix for messages that explains where the required number of replicas comes from. It returns "" if the user set the
// number.
func (q *quorum) origin() string {
	if !q.automatic {
		return ""
	}
	if q.noCensus {
		return " (a majority of the replicas that the master has had; a failover may be in progress; if replicas are permanently gone, set Options.Replicas)"
	}
	if q.inCluster {
		return " (a majority of the shard; a failover may be in progress; if replicas are permanently gone, run CLUSTER FORGET, or set replicas=N)"
	}
	return " (a majority of the replicas known to the sentinels; a failover may be in progress; if replicas are permanently gone, run SENTINEL RESET, or set replicas=N)"
}

// risk returns a risk if a failover is automatic, but writes wait for no replica. online is the number of replicas that the master reports.
func (q *quorum) risk(online int) string {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.automatic || q.highest > 0 || max(online, q.known) == 0 {
		return ""
	}
	return "redis: the master has only one replica, so writes cannot wait for a majority, and two members may lead after a failover: " +
		"add a second replica, or set replicas=1, with which nobody leads while either server is down"
}

// warning returns a warning if the required number of confirmations doesn't suit the number of replicas that a master has online, and ""
// otherwise.
func (q *quorum) warning(master string, online int) string {
	switch needed := q.needed(master); {
	case needed > online:
		return fmt.Sprintf("redis: the server has %s, and %d must confirm each write%s", replicasText(online), needed, q.origin())
	case needed == 0 && online > 0 && !q.automatic:
		return fmt.Sprintf("redis: the server has %s, which may lack the newest writes after a failover, so two members may lead if the old master keeps running: "+
			"run at least %d replicas, and add replicas=%d to the URL",
			replicasText(online), majority(online)+1, majority(online))
	}
	return ""
}

func replicasText(n int) string {
	if n == 1 {
		return "1 replica"
	}
	return fmt.Sprintf("%d replicas", n)
}
