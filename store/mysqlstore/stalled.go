package mysqlstore

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/store/regstore"
)

// With Options.Synchronous only one server can write. The old one may still answer logins and reads, and look writable, while its
// writes hang. Without that option a handle stays with such a server: it may acknowledge the writes of other members again, as when
// semisynchronous replication gives up waiting.

// stallTime is how long a failed write must have taken to count as one that has hung. Members give a request at least a second.
const stallTime = 500 * time.Millisecond

// noteStall takes the result of a write. c is its last connection, or nil.
func (r *registers) noteStall(c *conn, took time.Duration, err error) {
	hung := err != nil && !errors.Is(err, regstore.ErrRefused) && took >= stallTime
	if hung && c != nil && len(r.pool.hosts) > 1 && r.losesNoCommit(c) {
		r.stalled.Store(c)
	}
}

// leaveStalled sends later requests to another writable server, if a write has hung since the last call.
func (r *registers) leaveStalled(ctx context.Context) {
	c := r.stalled.Swap(nil)
	if c == nil || r.pool.first.Load() != c.host { // the pool has left that host meanwhile
		return
	}
	own := r.latest().server
	for i, server := range r.primaries(ctx) {
		if server != "" && server != own && r.pool.first.CompareAndSwap(c.host, int64(i)) {
			r.pool.retire(r.pool.generation())
			return
		}
	}
}
