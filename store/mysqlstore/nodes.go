package mysqlstore

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/tenure-go/tenure/store"
)

// A cluster such as TiDB has several writable SQL nodes, each with a name of its own. A client cannot tell them from primaries that
// replicate each other asynchronously. So each change of node must count as a failover, and elections would wait for ever.

const useOneNode = "send all members to one node, and use the others only when it fails"

// probeRounds is the number of pairs of logins that look behind an address. A random choice between two nodes escapes one start in 256.
const probeRounds = 4

// refuseSeveralNodes fails if the host of c also leads to a writable server other than own. It ignores logins that fail or are slow.
func (r *registers) refuseSeveralNodes(ctx context.Context, c *conn, own string) error {
	survey, cancel := withSurveyTime(ctx)
	defer cancel()
	for range probeRounds {
		var found [2]string // two at once, so a balancer that counts connections also changes the node
		var probes sync.WaitGroup
		for i := range found {
			probes.Go(func() { found[i] = r.otherPrimary(survey, c, own) })
		}
		probes.Wait()
		other := cmp.Or(found[:]...)
		if other == "" {
			continue
		}
		// In a switchover, the first server has stopped taking writes by now.
		if still, err := r.ask(ctx, c, "0", new(int)); err != nil || still != own {
			return err
		}
		return refusal(store.ErrUnsupported, "one address leads to two writable servers, %s and %s, as with the SQL nodes of TiDB; "+
			"each change between them would count as a failover: %s", own, other, useOneNode)
	}
	return nil
}

// otherPrimary logs in at the host of like. It returns the name of the server if that is not own, is writable, and shows no replication.
func (r *registers) otherPrimary(ctx context.Context, like *conn, own string) string {
	raw, err := r.pool.hosts[like.host].Conn(ctx)
	if err != nil {
		return ""
	}
	c := &conn{Conn: raw}
	defer c.discard()
	var server string
	if c.QueryRowContext(ctx, "SELECT "+like.server()+" FOR UPDATE").Scan(&server) != nil || server == own || c.setUp(ctx, r.pool.borrowed) != nil {
		return ""
	}
	if _, err := r.refuseReplica(ctx, c, row{server: server}); err != nil {
		return ""
	}
	if again, err := r.ask(ctx, c, "0", new(int)); err != nil || again != server {
		return ""
	}
	return server
}

// moves are the times at which the book last got another writer, the oldest first.
type moves [4]time.Time

func (m *moves) add(now time.Time) {
	copy(m[:], m[1:])
	m[len(m)-1] = now
}

// frequent reports whether the writer changes more often than failovers explain.
func (m *moves) frequent(now time.Time) bool { return now.Sub(m[0]) < 2*time.Minute }

// nodesWarning covers the clusters that a start cannot notice: those that grow later, and those that keep each client at one node.
func (r *registers) nodesWarning() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.moves.frequent(time.Now()) {
		return ""
	}
	return "mysql: several servers take turns writing the store, as the SQL nodes of TiDB do, and each turn counts as a failover: " + useOneNode
}
