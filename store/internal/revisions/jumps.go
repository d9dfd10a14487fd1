package revisions

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// After a failover, the driver skips ahead by many revisions (a "jump"), so a handle cannot detect lost commits by a falling revision.
// These keys record the skipped ranges instead. A handle that has seen a revision in such a range has seen a lost commit (rule F6 of
// package failover).
const (
	// FailoverJump is the least number of revisions that a driver skips when it writes FailoverKey; see JumpTo.
	FailoverJump = keyspace.FailoverJump
	// JumpKey holds the underlying store's last revision before the latest jump, in decimal.
	JumpKey = keyspace.JumpKey

	// jumpsKey holds the last few ranges of skipped revisions, for handles that missed a failover. The handle that starts the wait after a
	// failover appends to it.
	jumpsKey = keyspace.JumpsKey
	maxJumps = 4
)

// Jump returns the writes that record a failover. Its argument is the store's last revision before it skipped ahead. The driver must also
// rewrite RecordKey.
func Jump(before store.Revision) []store.Op {
	return []store.Op{store.Put(FailoverKey, nil, store.NoLease), putJump(before)}
}

// JumpWithoutWait is like Jump, but starts no wait. Use it only if the failover lost no acknowledged commit, and no earlier wait is
// running.
func JumpWithoutWait(before store.Revision) []store.Op {
	return []store.Op{store.Delete(FailoverKey), putJump(before)}
}

func putJump(before store.Revision) store.Op {
	return store.Put(JumpKey, strconv.AppendInt(nil, int64(before), 10), store.NoLease)
}

// jump is the range (From, To] of the store's own revisions that a failover skipped.
type jump struct {
	From  store.Revision `json:"from"`
	To    store.Revision `json:"to"`
	Timer store.LeaseID  `json:"timer"` // tells apart two promoted replicas that skip the same range
}

func jumpOf(e store.Entry) jump {
	before, err := strconv.ParseInt(string(e.Value), 10, 64)
	if err != nil {
		return jump{}
	}
	return jump{From: store.Revision(before), To: e.Modified - 1}
}

func jumpsOf(e store.Entry) (jumps []jump) {
	if json.Unmarshal(e.Value, &jumps) != nil {
		return nil
	}
	return jumps
}

// putJumps returns the write that appends the latest jump to jumpsKey. It doesn't append the jump twice if the timer is restarted.
func (k known) putJumps(timer store.LeaseID) store.Op {
	jumps := k.jumps
	if !slices.ContainsFunc(jumps, func(j jump) bool { return j.To == k.jump.To }) {
		jumps = append(slices.Clip(jumps), jump{k.jump.From, k.jump.To, timer})
	}
	value, _ := json.Marshal(jumps[max(len(jumps)-maxJumps, 0):]) // numbers always encode
	return store.Put(jumpsKey, value, store.NoLease)
}

// neverFailedOver reports whether the store has recorded no jump. A wait under FailoverKey is then that of a new store; see Server.Volatile.
func (k known) neverFailedOver() bool { return k.jump.To == 0 }

// skipped reports whether rev, which includes the revision offset, belongs to a commit that was lost in a failover.
func (k known) skipped(rev store.Revision) bool {
	within := func(j jump) bool { return j.From < rev-k.Base && rev-k.Base <= j.To }
	return within(k.jump) || slices.ContainsFunc(k.jumps, within)
}

// missesFailover reports whether k is missing the last failover that an earlier snapshot shows. If so, k comes from a replica that never
// received the record of that failover.
func (k known) missesFailover(earlier known) bool {
	return len(earlier.jumps) > 0 && !slices.Contains(k.jumps, earlier.jumps[len(earlier.jumps)-1])
}

// checkJumps calls noteFork if the failovers in k, which was read at rev, show that the handle has seen lost commits. The caller holds
// s.mu.
func (s *Store) checkJumps(k known, rev store.Revision) {
	if k.Base == s.known.Base && (k.skipped(s.high) || s.known.skipped(rev) || rev >= s.from && k.missesFailover(s.known)) {
		s.noteFork()
	}
}
