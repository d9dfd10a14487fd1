package revisions

import (
	"math"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A commit that takes a free seat trusts that the last holder has stopped, because its lease has ended. etcd can end a lease early, so its
// driver checks such commits. This file tells the driver what it needs to know about elections for that.

// The keys of etcd's witness leases; see package keyspace.
const (
	ReservedPrefix  = reserved
	UnlistedPrefix  = keyspace.UnlistedPrefix
	WitnessesPrefix = keyspace.WitnessesPrefix
	WitnessedKey    = keyspace.WitnessedKey
)

// WitnessKeys returns the key on a lease that has witnesses, and the key on one of them, which begins with the former.
func WitnessKeys(lease, witness store.LeaseID) (onLease, onWitness string) {
	return keyspace.WitnessesOf(lease), keyspace.WitnessKey(lease, witness)
}

// Take describes a commit that takes a free seat, or free shards of one group.
type Take struct {
	Stamp string // the seat's keyspace.TakenKey
	// Longest is the longest TTL of any earlier holder. It is valid whenever the commit's conditions hold.
	Longest time.Duration
}

// TakeOf reports whether tx takes a free seat. tx is a transaction that s has passed to its underlying store.
func TakeOf(s *Store, tx store.Tx) (Take, bool) {
	seat, ok := takenSeat(tx)
	if !ok {
		return Take{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	take := Take{Stamp: keyspace.TakenKey(seat), Longest: math.MaxInt64}
	if k := s.known; k.at != 0 && slices.Contains(tx.If, k.unchanged()) { // otherwise the record may have a longer TTL by now
		take.Longest = k.ttlOf(failover.Scope(seat))
	}
	return take, true
}

// takenSeat returns the seat of the election or group in which tx gives out a seat, if tx takes an absent key as proof that the last holder
// has stopped. That key is the seat itself, or the candidate key of a deposed leader. A hand-over needs no such proof.
func takenSeat(tx store.Tx) (seat string, ok bool) {
	for _, op := range tx.Then {
		if !givesSeat(store.Tx{Then: []store.Op{op}}) {
			continue
		}
		_, seat := keyspace.RoleOf(op.Key)
		if slices.ContainsFunc(tx.If, func(c store.Cond) bool {
			role, of := keyspace.RoleOf(c.Key)
			return c.Kind == store.CondAbsent && (c.Key == op.Key || role == keyspace.RoleCandidate && of == seat)
		}) {
			return seat, true
		}
	}
	return "", false
}

// EarlyEndError returns the error for a take that must wait, because a lease with the given TTL has ended early. Its holder may work for the
// time left.
func EarlyEndError(ttl, left time.Duration) error {
	return &failover.Error{Cause: failover.CauseLease, Length: ttl, Left: left}
}
