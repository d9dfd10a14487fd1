package tenure

import (
	"os"

	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Draining a host is implemented by draining each of its members, so the protocol knows nothing about hosts.
// "tenure drain --host" writes a drain key for the host, lists the members, and drains those on that host. A member that registers
// later drains itself. Registration is conditional on the host's key, which rules out two races:
//
//   - No member is missed. It either registered before the key was written, and is in the list, or it drains itself as it registers.
//   - No drain is left behind. Once the key is deleted, no member drains itself, so a later list shows every drain that must be lifted.

// hostOfMember returns the host name under which the member can be drained, or "" if host drains do not apply to it.
func hostOfMember(forJobs bool) string {
	host, err := os.Hostname()
	if err != nil || checkName("host name", host) != nil || forJobs {
		return ""
	}
	return host
}

// withHostDrain extends a registration transaction so that it also drains the member if the member's host is drained. The argument refused
// is the result of the previous attempt. The first attempt assumes that the host is not drained, so a normal start needs no extra request.
func (m *Member) withHostDrain(tx store.Tx, lease store.LeaseID, refused store.Result) store.Tx {
	if m.host == "" {
		return tx
	}
	hostKey, ownKey := keyspace.HostDrainKey(m.host), keyspace.DrainKey(m.opts.ID)
	tx.Else = append(tx.Else, hostKey, ownKey)
	ofHost, own := refused.Entry(hostKey), refused.Entry(ownKey)
	tx.If = append(tx.If, orders.Unchanged(hostKey, ofHost))
	if ofHost == nil {
		return tx
	}
	tx.If = append(tx.If, orders.Unchanged(ownKey, own))
	if own != nil && own.Lease == store.NoLease {
		// An operator drained this member directly. Keep that drain, because it outlives the session. If it is older than the host's drain,
		// rewrite it. Otherwise a delayed undrain request, sent before the host was drained, could still remove it.
		if own.Modified < ofHost.Modified {
			tx.Then = append(tx.Then, orders.Repeat(own))
		}
		return tx
	}
	given, _ := keyspace.DecodeControl(ofHost.Value) // an unreadable drain record still applies
	drain := keyspace.NewControl(given.Order)
	drain.Host = m.host
	// Attach the drain to the lease. Otherwise a member that gets a new ID on every restart would fill the store with drains.
	tx.Then = append(tx.Then, store.Put(ownKey, keyspace.Encode(drain), lease))
	return tx
}
