package once

import (
	"context"
	"encoding/json"
	"time"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/store"
)

// No read tells a lone process from one of a crowd that has not written yet. So one call at a time may skip its stagger. It takes
// the fast path with one conditional write, which only one process of a crowd wins. The others do not try again.
//
//	state     event                                                          next state
//	--------  -------------------------------------------------------------  ----------
//	free      a call replaces the key as it has read it in its first poll    taken
//	taken     the run of that call has a record, or fastPathTimeout passes   free
//
// The fast path only saves time: the election decides who runs. After any error the call waits for its stagger.

const (
	fastPathKey = keyspace.DataPrefix + keyspace.JobFastPath
	// fastPathTimeout is how long a call that begins no run keeps the fast path.
	fastPathTimeout = 10 * time.Second
)

// fastPathClaim is the value under fastPathKey.
type fastPathClaim struct {
	Format int       `json:"v"`
	Record string    `json:"record"` // the key of the run that the call is for
	Taken  time.Time `json:"taken"`
}

// claimFastPath reports whether the call may campaign at once. seen is the entry of fastPathKey, or nil.
func (c *call) claimFastPath(ctx context.Context, seen *store.Entry) bool {
	if seen != nil && !c.isFastPathFree(ctx, seen) {
		return false
	}
	cond := unchanged(fastPathKey, seen)
	value := keyspace.Encode(fastPathClaim{Format: format, Record: c.planned.key(), Taken: c.now()})
	res, err := commitWithin(ctx, c.st, store.Tx{If: []store.Cond{cond}, Then: []store.Op{store.Put(fastPathKey, value, store.NoLease)}})
	return err == nil && res.Committed
}

func (c *call) isFastPathFree(ctx context.Context, e *store.Entry) bool {
	var last fastPathClaim
	if json.Unmarshal(e.Value, &last) != nil || c.now().Sub(last.Taken).Abs() >= fastPathTimeout {
		return true
	}
	l, err := listWithin(ctx, c.st, store.Keys(last.Record))
	return err == nil && len(l.Entries) > 0
}
