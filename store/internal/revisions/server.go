package revisions

import (
	"context"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
)

// A server can lose its data while no process is left to remember the tokens that it gave out. Only the clock remembers. So the revisions
// of a server's store begin at the Unix time in microseconds, and return to it after each loss and each failover. That time rises faster
// than any store commits, and stays below 2^53, the limit of many JSON parsers, until the year 2255. If the clock is behind the revisions,
// they still rise by baseMargin.

// Server describes a store that is kept by a server.
type Server struct {
	ReadOnly bool // see New
	// Reader is true if the caller only reads, although the handle could write. It then leaves an empty store alone, but unlike a ReadOnly
	// handle it still raises the revisions after a loss.
	Reader bool
	// Volatile is true if the server can come back empty on an ordinary day. Its new store then looks like one whose leaders still work, so
	// it begins with the wait of a failover.
	Volatile bool
	// Settings has the verdict on the server's settings, if the driver checks them. While that is a refusal, no term can begin.
	Settings *recheck.Settings
	// Names is the *lookup.Resolver of the driver's connections, or nil.
	Names interface{ Recheck() }
}

// NewServer is like New, but the revisions of the returned Store follow the clock.
func NewServer(raw store.Store, server Server) *Store {
	s := New(raw, server.ReadOnly)
	s.server = &server
	return s
}

func clockRevision() store.Revision { return store.Revision(time.Now().UnixMicro()) }

// clock returns the lowest revision for a new offset.
func (s *Store) clock() store.Revision {
	if s.server == nil {
		return 0
	}
	return clockRevision()
}

// JumpTo returns the revision to which a driver skips in a failover. before is the store's own last revision, and value is that of
// RecordKey, or nil. A fixed jump would not do: a server that crashes twice and loads the same snapshot would repeat it.
func JumpTo(before store.Revision, value []byte) store.Revision {
	if r, err := decode(value); err == nil { // otherwise the founding will set the offset
		before = max(before, clockRevision()-r.Base)
	}
	return before + FailoverJump
}

// needsFounding reports whether k is from a server's store that has no record yet.
func (s *Store) needsFounding(k known) bool { return k.at == 0 && s.server != nil && !s.readOnly }

// founding returns the first record of a server's store, whose own revision is rev. Its margin is fixed: with a random one, a store that
// is emptied soon after its founding could begin lower the second time.
func founding(r record, rev store.Revision) record {
	r = r.continuedAt(rev, max(clockRevision(), r.Base+rev)+baseMargin)
	r.First = true
	return r
}

// tryFounding writes the first record before the handle shows any revision to a caller, and reports whether the record must be read
// again. It tries only once, because the user may have no right to write. Store.extend founds the store before the first lease in any case.
func (s *Store) tryFounding(ctx context.Context, k known) bool {
	if !s.needsFounding(k) || s.server.Reader || handlestate.IsJoining(ctx) || !s.triedFounding.CompareAndSwap(false, true) {
		return false
	}
	ctx, cancel := sideWrite(ctx)
	defer cancel()
	_ = s.write(ctx, k, founding(k.record, k.rev), store.Tx{}) // the next read shows whether it took effect
	return true
}

// firstWait returns the write that makes a volatile server's new store wait, if k has no record.
func (s *Store) firstWait(k known) []store.Op {
	if !s.needsFounding(k) || !s.server.Volatile || k.failover.exists() {
		return nil
	}
	return []store.Op{store.Put(FailoverKey, nil, store.NoLease)}
}

// risk returns the risk in the server's settings, even if the user has accepted it.
func (s *Store) risk() string {
	if s.server == nil {
		return ""
	}
	return s.server.Settings.Risk()
}

// checkRisk refuses a commit that gives out a seat while the server's settings are unsafe. Other commits pass, so valid terms continue.
func (s *Store) checkRisk(tx store.Tx) error {
	if risk := s.risk(); risk != "" && !s.server.Settings.Accepted && givesSeat(tx) {
		return &failover.RiskError{Risk: risk, Running: true}
	}
	return nil
}

// givesSeat reports whether tx makes a member the leader of an election, or the holder of a shard.
func givesSeat(tx store.Tx) bool {
	for _, op := range tx.Then {
		role, _ := keyspace.RoleOf(op.Key)
		folder, _ := keyspace.CutLast(op.Key)
		ofShard := role == keyspace.RoleGroup && strings.HasSuffix(folder, "/"+keyspace.GroupSeats)
		if op.Lease != store.NoLease && (role == keyspace.RoleSeat || ofShard) {
			return true
		}
	}
	return false
}
