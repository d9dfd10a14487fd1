package tenure

import (
	"maps"
	"os"
	"strings"
	"sync"

	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/election/protocol"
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

// moveMarks remembers which elections have moved to another store, in case this store loses that fact. It belongs to the opened store
// rather than to the member, so it carries over to later sessions and later members (each call of once.Do creates its own member, for
// example). See internal/election/protocol/moved.go for how the marks are used.
type moveMarks struct {
	mu    sync.Mutex
	marks map[string]protocol.Mark // by election
}

// put records that an election has moved, unless another session has already stored a newer mark for it.
func (mm *moveMarks) put(election string, mark protocol.Mark) {
	mm.mu.Lock()
	defer mm.mu.Unlock()
	if mm.marks == nil {
		mm.marks = map[string]protocol.Mark{}
	}
	if mark.Newer(mm.marks[election]) {
		mm.marks[election] = mark
	}
}

func (mm *moveMarks) all() map[string]protocol.Mark {
	mm.mu.Lock()
	defer mm.mu.Unlock()
	return maps.Clone(mm.marks)
}

// markRestored logs that the store had lost the record of an election's move, and that this member has written it again.
func (m *Member) markRestored(election string) {
	m.notify(func() {
		m.opts.Logger.Warn("the store had forgotten that the election has moved to another store; it is paused again",
			"election", election, "member", m.opts.ID)
	})
}

// warnOfNameClashes warns if a node from package cluster and an ordinary member compete in the same election. A cluster uses its own name
// as an election name, so only one of the two programs would get a leader. Nodes can be recognized only by their ID prefix, which any
// member could also use, so this is just a warning and the campaign continues.
func (m *Member) warnOfNameClashes(heartbeat store.Listing) {
	for _, e := range heartbeat.Entries {
		name, isSeat := strings.CutPrefix(e.Key, keyspace.LeadersPrefix)
		if !isSeat {
			continue
		}
		election := keyspace.Unescape(name)
		if !m.noteSeat(election, e.Modified) {
			continue
		}
		isNode := func(id string) bool { return strings.HasPrefix(id, keyspace.NodeIDPrefix(election)) }
		seat, err := keyspace.DecodeSeat(e.Value)
		if err == nil && seat.Vacancy == nil && isNode(seat.Member) != isNode(m.opts.ID) {
			m.logWarning("a cluster and another election seem to have the same name, so only one of them has a leader; rename one",
				"election", election, "leader", seat.Member)
		}
	}
}

// noteSeat records that a waiting candidate has seen the term with this token, so that each term is checked only once. It returns false if
// the term was seen before, or if this member is not waiting in the election.
func (m *Member) noteSeat(election string, token Token) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.candidates[election]
	if c == nil || !c.waiting() || token <= c.checkedSeat {
		return false
	}
	c.checkedSeat = token
	return true
}
