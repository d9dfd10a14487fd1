package keyspace

import (
	"fmt"
	"hash/crc32"

	"github.com/tenure-go/tenure/store"
)

// The keys of etcd's witness leases; store/etcdstore/witness.go describes them. They sort behind all other reserved keys, so that a
// heartbeat can leave them out by reading only up to UnlistedPrefix.
const (
	UnlistedPrefix  = ReservedPrefix + "~"
	WitnessesPrefix = UnlistedPrefix + "witnesses/"
	WitnessedKey    = UnlistedPrefix + "witnessed" // rewritten with each new witness
)

// takenKeys limits the number of keys that TakenKey returns, because they are never deleted.
const takenKeys = 256

// WitnessesOf is a key on a lease that has witnesses, and the prefix of their keys.
func WitnessesOf(lease store.LeaseID) string { return WitnessesPrefix + SessionID(lease) }

// WitnessKey is a key on one witness of a lease. Its value is the lease's TTL in seconds.
func WitnessKey(lease, witness store.LeaseID) string {
	return WitnessesOf(lease) + "/" + SessionID(witness)
}

// TakenKey is rewritten whenever the given seat is taken while there are witnesses. Several seats share one key.
func TakenKey(seat string) string {
	return fmt.Sprintf("%staken/%02x", UnlistedPrefix, crc32.ChecksumIEEE([]byte(seat))%takenKeys)
}
