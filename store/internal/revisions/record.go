package revisions

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Keys of this package. Callers do not see them.
const (
	reserved  = keyspace.ReservedPrefix
	RecordKey = keyspace.BaseKey
	HoldKey   = keyspace.HoldKey
)

// format is the version of the record's format. A reader refuses a newer version.
const format = 1

// record is the value of RecordKey. It holds the offset that keeps revisions rising, and the TTLs that decide how long to wait after a
// loss.
type record struct {
	Format int            `json:"v"`
	Life   string         `json:"life"` // a random ID that changes with each new Base, since two offsets may be equal by chance
	Base   store.Revision `json:"base"` // added to the store's revisions
	TTL    time.Duration  `json:"ttl"`  // in nanoseconds; the longest TTL of any lease so far

	// A stored record may be missing these fields.
	Floor  time.Duration  `json:"floor,omitempty"`  // the TTL assumed for elections not in Scopes; see record.floor
	Scopes scopeTTLs      `json:"scopes,omitempty"` // the longest TTL of each scope (roughly, an election), if above Floor
	Origin string         `json:"origin,omitempty"` // the original Life, if RenameLife has replaced it
	From   store.Revision `json:"from,omitempty"`   // the first revision of this Life, if that is above Base; see record.rebased
	First  bool           `json:"first,omitempty"`  // the store was founded with this Life, so any earlier Life was deleted
}

// life returns the random ID of the current revision offset. Unlike the field Life, it is not affected by RenameLife.
func (r record) life() string { return cmp.Or(r.Origin, r.Life) }

// reborn returns a copy of r with the given revision offset, and a new random ID in Life.
func (r record) reborn(base store.Revision) record {
	r.Life, r.Origin, r.Base, r.First = rand.Text(), "", base, false
	return r
}

// start returns a revision above all that were seen with earlier offsets, as far as the handle that set this offset knew.
func (r record) start() store.Revision { return max(r.Base, r.From) }

// rebased returns a copy of r with a new Life, and an offset with which revisions continue above floor. rev is the store's own revision.
//
// The offset does not simply become floor. Failovers make rev as large as the store's age in microseconds, so each loss would put tokens
// that much further ahead of the clock. The next failover could then no longer get above them by jumping to the clock.
//
// Handles tell histories apart by their offsets. So the margin is random, or two losses that return to one snapshot would get the same.
func (r record) rebased(rev, floor store.Revision) record {
	return r.continuedAt(rev, max(floor, r.Base+rev)+baseMargin+mathrand.N[store.Revision](baseMargin))
}

// continuedAt returns a copy of r with a new Life, and the offset that turns the store's own revision rev into from.
func (r record) continuedAt(rev, from store.Revision) record {
	r = r.reborn(from - rev)
	r.From = from
	return r
}

func (r record) encode() []byte {
	r.Format = format
	value, err := json.Marshal(r)
	if err != nil {
		panic(err) // unreachable: every field can be encoded
	}
	return value
}

func decode(value []byte) (record, error) {
	var r record
	if err := json.Unmarshal(value, &r); err != nil && r.Format <= format { // a newer format may have other types
		return r, fmt.Errorf("%w: key %q is corrupt: %w; restore or delete it", store.ErrUnavailable, RecordKey, err)
	}
	switch {
	case r.Format > format:
		return r, fmt.Errorf("%w: key %q has format %d, but this program reads format %d; upgrade this program",
			store.ErrUnsupported, RecordKey, r.Format, format)
	case r.Format < 1 || r.Base < 0 || r.TTL < 0 || r.Floor < 0:
		return r, fmt.Errorf("%w: key %q is corrupt: impossible values; restore or delete it", store.ErrUnavailable, RecordKey)
	}
	return r, nil
}

// NewLife takes the value of RecordKey, and returns a copy with a new random ID but the same revision offset and TTL. A driver writes the
// copy when it knows that the store may have lost commits. Each running handle then raises the offset, while a new handle continues from
// the old one.
func NewLife(value []byte) ([]byte, error) {
	r, err := decode(value)
	return r.reborn(r.Base).encode(), err
}

// RenameLife is like NewLife, but only handles of 0.4.0 and earlier see a change. They don't implement rules F6 and F7 of package
// failover. So on a store without Capabilities.VisibleEarly, their terms must end at a failover.
func RenameLife(value []byte) ([]byte, error) {
	r, err := decode(value)
	r.Origin, r.Life = r.life(), rand.Text()
	return r.encode(), err
}

// known is a snapshot of this package's keys from one read: the record, its revision, and the state of any waits.
type known struct {
	record
	at             store.Revision // the underlying store's revision of the record's last Put; 0 if there is no record
	rev            store.Revision // the underlying store's revision at the read, if it was a listing
	hold, failover wait
	jump           jump
	jumps          []jump
	waited         waited
	lostAt         time.Time         // see failover.Safety
	undated        bool              // see failover.Safety
	lostMark       string            // the value of LostKey, which changes with each loss
	timers         map[string][]byte // the keys under timersPrefix
}

// findIn extracts the record from a listing.
func findIn(l *store.Listing) (known, error) {
	k, err := find(l.Entries)
	k.rev = l.Revision
	return k, err
}

// find extracts the record from the entries of a listing or of a refused transaction.
func find(entries []store.Entry) (known, error) {
	var k known
	var hold, failedOver, lastTimer, lost store.Entry
	for _, e := range entries {
		switch e.Key {
		case RecordKey:
			r, err := decode(e.Value)
			if err != nil {
				return k, err
			}
			k.record, k.at = r, e.Modified
		case HoldKey:
			hold = e
		case FailoverKey:
			failedOver = e
		case JumpKey:
			k.jump = jumpOf(e)
		case jumpsKey:
			k.jumps = jumpsOf(e)
		case waitedKey:
			lastTimer = e
		case LostKey:
			lost = e
		}
		if strings.HasPrefix(e.Key, timersPrefix) {
			if k.timers == nil {
				k.timers = map[string][]byte{}
			}
			k.timers[e.Key] = e.Value
		}
	}
	k.waited = waitedOf(lastTimer, k.jump)
	k.hold = wait{waitID: waitID{hold.Modified, hold.Lease}, loss: true, length: k.TTL, timed: hold.Lease != store.NoLease}
	if failedOver.Key != "" {
		k.failover = failoverOf(failedOver, k.TTL)
	}
	k.lostAt, k.undated = k.lastLoss(lost, lastTimer)
	k.lostMark = string(lost.Value)
	return k, nil
}

// unchanged returns a condition that holds as long as the record has not changed.
func (k known) unchanged() store.Cond {
	if k.at == 0 {
		return store.Absent(RecordKey)
	}
	return store.ModifiedAt(RecordKey, k.at)
}

// own translates a caller's revision into the underlying store's revision. The offset changes by more than a million, so a revision
// from before a change matches no entry.
func (k known) own(rev store.Revision) store.Revision {
	if rev == 0 {
		return 0
	}
	return max(rev-k.Base, -1)
}

// visible removes the entries of this package, and adds the revision offset to the other entries.
func (k known) visible(entries []store.Entry) []store.Entry {
	shown := entries[:0]
	for _, e := range entries {
		if !isReserved(e.Key) {
			shown = append(shown, k.raise(e))
		}
	}
	return shown
}

func (k known) raise(e store.Entry) store.Entry {
	if e.Created != 0 { // a deletion has no Created
		e.Created += k.Base
	}
	e.Modified += k.Base
	return e
}

func isReserved(key string) bool { return strings.HasPrefix(key, reserved) }
