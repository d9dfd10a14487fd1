package revisions

import (
	"encoding/json"
	"strconv"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A job's run that the store has lost looks like one that never began. So the store remembers when it last lost commits, and package once
// doubts the times before that (rule F15 of package failover).

// LostKey holds a time after which no lost commit was made, as Unix time in microseconds, in decimal. A driver writes it together with
// JumpKey if it knows such a time. Otherwise the start of the wait counts, which can be days later if no member was running.
const LostKey = keyspace.LostKey

// PutLost returns the write of LostKey.
func PutLost(at time.Time) store.Op {
	return store.Put(LostKey, strconv.AppendInt(nil, at.UnixMicro(), 10), store.NoLease)
}

// lastLoss returns LostAt and Undated for failover.Safety, given the entries of LostKey and waitedKey.
func (k known) lastLoss(lost, lastTimer store.Entry) (at time.Time, undated bool) {
	if micros, err := strconv.ParseInt(string(lost.Value), 10, 64); err == nil {
		at = time.UnixMicro(micros)
	}
	if dated := lost.Modified == k.jump.To+1; dated || k.neverFailedOver() {
		return at, false
	}
	// If LostKey is newer than the jump, a running process has seen the loss, so the failover is recent.
	undated = lost.Modified <= k.jump.To
	if k.needsTimer() { // the old primary may still be acknowledging commits
		return time.Now(), undated
	}
	// After a failover without a wait, waitedKey still describes the last one that had a wait.
	var w waited
	if json.Unmarshal(lastTimer.Value, &w) == nil && w.Began.After(at) {
		return w.Began, undated
	}
	return at, false
}
