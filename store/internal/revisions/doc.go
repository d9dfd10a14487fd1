// Package revisions keeps a store's revisions rising even when the store itself goes back in time: after a restore from a backup, after its
// data was deleted, or after a failover that lost commits. Fencing tokens are revisions, so they keep rising, too. Drivers of such stores
// wrap themselves in this package.
//
// A "handle" is one opened Store, and a "loss" is a loss of commits that a handle has noticed. A "seat" is the key that names a leader. F1
// to F17 are the rules in the documentation of internal/election/failover, which this package enforces.
//
// # How it works
//
// The revision that callers see is the store's own revision plus an offset, the "base". The base is kept in the store, in the "record"
// under RecordKey, and only rises. In a server's store it begins at the clock (see server.go), and in a local file at zero. The
// record also holds a random ID, its "life", which the first member writes and which changes with each new base.
//
// Every handle remembers the highest revision that it has seen. A reply shows that the store went back in two cases: its revision is lower
// than the highest one that the handle knew before it sent the request; or the record has a different life, and a base or TTL below what
// the handle remembers.
//
// New commits can push the revision past the remembered one before the handle asks again. So a handle also remembers the state of up to
// 1024 keys that it has read or written, and the revisions at which they had that state. A reply that shows a different state at one of
// these revisions comes from a diverged history, and also proves a loss. A late reply or a lagging watch never does that.
//
// A "gap" is a failed request, or half the longest TTL without a reply. After a gap, the next listings also read the remembered keys, even
// if their callers did not ask for them. A commit with revision conditions directly after a gap reads the keys of those conditions first.
//
// After a loss, the handle raises the base so that new revisions exceed all that it remembers, with a compare-and-swap on the record. If two handles
// notice the loss at the same time, one of the commits is refused, and its sender reads again. If another handle remembers an even higher
// revision, it raises the base once more.
//
// # No two leaders
//
// After a loss, a seat may look free although a leader holds it, because its entry was lost. That leader stops at most one TTL after the
// last reply from before the loss. So each loss is followed by a waiting period, the "hold", which the key HoldKey marks. That key is
// attached to a lease with the longest TTL that the store has had, so it disappears by itself even if the handle that wrote it dies.
//
// During the hold, a handle first refuses all requests of members. Later it admits the commits of each election whose own TTL has passed.
//
// # Failovers
//
// Having a majority confirm each write does not make a failover safe. The promoted replica may be missing confirmed commits, and the other
// replicas may keep confirming the old primary's writes. A new process cannot notice that loss. So a driver records which server wrote
// last. Before the first commit on a different server, it does these things atomically:
//
//   - It skips to the revision that JumpTo returns, and drops the history for watches.
//   - It puts FailoverKey and JumpKey at the next revision, without a lease, and LostKey if it can date the loss.
//   - It rewrites the record, if there is one, so that the store refuses commits from handles that have not seen FailoverKey.
//
// If the failover lost no acknowledged commit, a driver may omit FailoverKey. Otherwise the key goes through these states:
//
//	untimed   it has no lease; the old primary may still confirm writes
//	timed     a majority confirmed a write of the new primary, and then a handle put the key on a lease of the longest TTL
//	gone      that lease has ended, and so has every term that depended on the old primary
//
// While the key exists, commits fail with store.ErrUnavailable if they could conflict with a leader whose seat was lost. Renewals and
// listings are allowed, so a term that the new primary knows about continues, and ends the wait for its own election. A handle that
// remembers a lost commit raises the base, as after any other loss. If the key is already gone, the handle only reports the loss once, and
// forgets the lost history.
//
// A commit that raises the longest TTL soon after a failover puts the key again, to cover the time by which the first wait was too short.
//
// # States of a handle
//
//	new       it has not read the record
//	steady    it knows the record; requests pass
//	held      a loss was noticed; requests fail with store.ErrWentBack
//
//	new    -> steady, held   the first read of the record
//	steady -> held           a reply shows a loss, or a record with another base
//	steady -> steady         a reply shows commits lost in a failover whose wait has ended (F13)
//	held   -> steady         a read does not find HoldKey, or the handle's leases have run out (F10)
//
// # Invariants
//
//   - A handle never returns a revision lower than one that it returned to an earlier call.
//   - A commit takes effect only if it was sent under the store's current base, because the record's revision is one of its conditions. If
//     a transaction has no room for one more condition, only the revision of its result can show a loss.
//   - After a base is raised, no handle that uses this package writes a seat until the longest TTL of that election has passed.
//   - A watch that began under another base ends with store.ErrCompacted, so that its consumer lists again.
//
// # Limits
//
// If the server does not show a loss, a process that never saw the store before it can take a seat that looks free. It steps down once a
// process that remembers the past reaches the store (F14). After such a restore, tokens continue from the backup unless a process
// remembers. A loss goes unnoticed if new
// commits have passed the remembered revision, and have also written or deleted each remembered key that differed. By then, tokens are
// above the remembered ones again.
package revisions
