package unstopped

import (
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/leasedkey"
	"github.com/tenure-go/tenure/store"
)

const (
	// MaxReason is the length at which a reason is truncated, in bytes.
	MaxReason = 200
	// Size limits for one member's report, in bytes. smallRoom applies in a small store, where reports take space from elections.
	room, smallRoom = 16 << 10, 2 << 10
)

// Reporter tracks the work that one member has failed to stop, and copies the list to the store while the member has a session. It starts
// no goroutine and sends no request until the first failure.
//
// The zero value is ready. The methods are safe for concurrent use, and only Close blocks.
type Reporter struct {
	key leasedkey.Writer

	mu   sync.Mutex
	work map[string]failure
}

// SetStore sets the store. Call it once the store is open.
func (r *Reporter) SetStore(st store.Store) { r.key.SetStore(st) }

// SetSession sets the member's ID and current lease. lease is store.NoLease while the member has no session.
func (r *Reporter) SetSession(member string, lease store.LeaseID) { r.key.SetSession(member, lease) }

// Close stops the background writes and waits for them to return. The key remains until its lease ends.
func (r *Reporter) Close() { r.key.Close() }

// Set records why an election's work has not stopped, and reports whether the reason changed. An empty reason withdraws the report.
// Changing the reason keeps the time of the first failure.
func (r *Reporter) Set(election, reason string) (changed bool) {
	return r.SetSince(election, reason, time.Now())
}

// SetSince is like Set, for work that should have stopped at the given time.
func (r *Reporter) SetSince(election, reason string, since time.Time) (changed bool) {
	reason = cut.Ellipsis(reason, MaxReason)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch f, known := r.work[election]; {
	case reason == f.Reason:
		return false
	case reason == "":
		delete(r.work, election)
	case known:
		r.work[election] = failure{reason, f.Since}
	default:
		if r.work == nil {
			r.work = map[string]failure{}
		}
		r.work[election] = failure{reason, since.UTC().Truncate(time.Millisecond)}
	}
	r.key.Set(report(record{Work: r.work}.list()))
	return true
}

// List returns the member's unstopped work, the oldest first.
func (r *Reporter) List() []Work {
	r.mu.Lock()
	defer r.mu.Unlock()
	return record{Member: r.key.Member(), Work: r.work}.list()
}

// report is the leasedkey.Report of a member's unstopped work, the oldest first.
type report []Work

func (report) Key(member string) string { return keyspace.UnstoppedKey(member) }

func (r report) Empty() bool { return len(r) == 0 }

func (r report) Encode(member string, c store.Capabilities) ([]byte, error) {
	if c.MaxTotal > 0 {
		return encode(member, r, smallRoom)
	}
	return encode(member, r, room)
}
