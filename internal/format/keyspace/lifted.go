package keyspace

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/store"
)

// LiftedKey holds the tombstones of the pauses and drains that were lifted last. Without them, a lifted order would look like one that the
// store has lost, or that was never given. They share one key, so that orders for short-lived names leave nothing behind.
const LiftedKey = "lifted/orders"

const maxTombstones = 32

// Lifted is the value of LiftedKey.
type Lifted struct {
	Format int `json:"v"`
	// Orders maps the hash of an order's key to a revision. Whatever was written to that key up to that revision has been lifted.
	Orders map[uint32]store.Revision `json:"orders"`
}

// DecodeLifted decodes the entry of LiftedKey, which may be nil. An unreadable value has no tombstones, which keeps orders in force.
func DecodeLifted(e *store.Entry) (l Lifted) {
	if e == nil || json.Unmarshal(e.Value, &l) != nil || checkFormat(l.Format) != nil {
		return Lifted{}
	}
	return l
}

func hashOrder(key string) uint32 { return crc32.ChecksumIEEE([]byte(key)) }

// Covers reports whether the order that was written to key at rev has been lifted.
func (l Lifted) Covers(key string, rev store.Revision) bool {
	lifted, ok := l.Orders[hashOrder(key)]
	return ok && rev <= lifted
}

// Overflowed reports whether so many orders have been lifted since rev that the tombstone of another one may have been dropped.
func (l Lifted) Overflowed(rev store.Revision) bool {
	return len(l.Orders) >= maxTombstones && slices.Min(slices.Collect(maps.Values(l.Orders))) >= rev
}

// Add adds a tombstone for the order that key had at rev.
func (l *Lifted) Add(key string, rev store.Revision) {
	l.Merge(Lifted{Orders: map[uint32]store.Revision{hashOrder(key): rev}})
}

// Copy gives the order under the key to the same tombstone as the one under the key from.
func (l *Lifted) Copy(from, to string) { l.Add(to, l.Orders[hashOrder(from)]) }

// Merge adds the tombstones of other, keeps the newest ones, and reports whether that has changed l.
func (l *Lifted) Merge(other Lifted) (changed bool) {
	all := map[uint32]store.Revision{}
	maps.Copy(all, l.Orders)
	for hash, rev := range other.Orders {
		all[hash] = max(all[hash], rev)
	}
	if excess := len(all) - maxTombstones; excess > 0 {
		byAge := func(a, b uint32) int { return cmp.Or(cmp.Compare(all[a], all[b]), cmp.Compare(a, b)) }
		for _, hash := range slices.SortedFunc(maps.Keys(all), byAge)[:excess] {
			delete(all, hash)
		}
	}
	changed = !maps.Equal(all, l.Orders)
	*l = Lifted{format, all}
	return changed
}

// CutOrder splits the key of a pause or a drain into the prefix that store.Sub has added, and the rest. It reports false for other keys.
func CutOrder(key string) (prefix, order string, ok bool) {
	folder, _ := CutLast(key)
	for _, orders := range [...]string{PausePrefix, DrainPrefix} {
		if prefix, ok := strings.CutSuffix(folder, orders); ok && !MayBeData(key) {
			return prefix, key[len(prefix):], true
		}
	}
	return "", "", false
}

// IsOperatorOrder reports whether e, which may be nil, is a permanent pause or drain from an operator. Two kinds don't count: a pause that
// package move maintains while moving an election between stores, and an order that is attached to a lease and so is meant to expire.
func IsOperatorOrder(e *store.Entry) bool {
	if e == nil || e.Lease != store.NoLease {
		return false
	}
	c, _ := DecodeControl(e.Value) // a pause or drain applies even if it cannot be decoded
	return c.Move == ""
}
