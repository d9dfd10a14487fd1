// Package failover prevents two leaders after a store may have lost commits.
//
// Say the old primary gives a seat to member A, and fails before any standby has received that commit. The new primary shows a vacant seat,
// but A keeps leading until its lease expires. So B must not get the seat for one TTL.
//
// This package decides which commits must wait. The store handle (store/internal/revisions) enforces the wait. Members communicate with the
// handle through a request's context, because every store wrapper passes the context along.
//
// # Terms
//
//	handle         one opened store.Store in one process
//	seat           the key that makes a member the leader of an election, or the holder of a shard
//	hidden holder  a member that believes it has a seat, although the store has lost that commit; A in the example
//	failover       a change of primary, a restart or a restore, which may have lost commits
//	loss           proof, seen by a handle, that commits are gone, for example after a restore from a backup
//	wait           the time after a failover or a loss during which some commits are refused
//	hold           the wait after a loss
//	timer          a lease with the store's longest TTL, used to time a wait. It starts once the old primary can no longer
//	               acknowledge renewals. Its ID is random, and identifies the wait.
//	offer          a seat that the previous leader has written for its successor, and that the successor has not used yet
//	pulse          the store's evidence of a lease's last renewal. Other handles end a lease whose pulse stays the same for a TTL.
//	appointment    a key that allows a member's deputy to end that member's lease early; see package peer
//
// # Invariant
//
// During a wait, a commit that grants, ends or relies on a seat takes effect only if that seat has no hidden holder and cannot get one
// later.
//
// # Rules
//
// Which commits wait:
//
//	F1  A commit waits for the longest TTL of the elections whose keys it touches, counted from the timer's start. By then every
//	    hidden holder has stopped. A handle records that TTL before it writes a seat or a candidate, and when it reads one.
//	    Sessions, queue entries, orders and the history grant no seat, so they don't wait.
//	F11 A run's result is exempt from the wait after a failover, because it starts no work. It is not exempt from the hold.
//	F12 A commit that raises the store's longest TTL also extends or resumes the wait for the last failover, which may have lost
//	    the record of that TTL. This is skipped if, by the wall clock, the failover is older than that TTL plus an hour.
//
// How a leader whose term survived the failover ends the wait early:
//
//	F2  If a member sees a failover's timer and afterwards still holds its term, it is the only leader, because by then the old
//	    primary cannot elect anyone else. So the member records that its election is "cleared". That commit requires the seat and
//	    its copy to have the member's token.
//	F3  Commits for a cleared election don't wait, unless they write a group's keys or assign job names. A leader cannot know
//	    about such a commit if both the commit and its reply were lost. A shard's holder makes the F2 check before each of its
//	    commits, and marks the commit with Unaffected so that it doesn't wait.
//	F4  A commit that skips the wait is conditional on the timer still existing. A second failover has a new timer, so each
//	    election must be cleared again.
//	F5  Before a seat may be written on a lease, the handle renews that lease on the new primary. The failover may have lost
//	    renewals, so the store may show an old pulse again. Another handle that has timed this pulse would end the lease early.
//	F7  A member that has not read the store for a TTL passes its offers on to the next candidate. During that time it may have
//	    been deposed on the old primary, and another member may have taken the seat there.
//
// Additional rules for peers:
//
//	F8  A deputy may only use an appointment that was written after the timer's start. The member may have deleted an older one in
//	    a commit that was lost.
//	F9  A member changes an older appointment, or clears an election, only after its deputy has confirmed that it will not use that
//	    appointment. The old primary may live a few seconds longer than assumed, and the deputy could end the lease there. This
//	    rule only reduces that risk.
//
// What happens after a loss:
//
//	F6  A handle reports a loss if it has seen a revision that the new primary skipped, or a failover that the primary has no
//	    record of.
//	F10 No term survives a loss, so nobody clears an election. A handle refuses all requests until its own leases have expired.
//	    Otherwise its members would mistake their old seats for offers, because all revisions have been raised. Then F1 applies.
//	F13 A loss detected by F6 starts no hold if the timer has run for longer than every TTL that the handle remembers, and none of
//	    the handle's sessions has survived. By then hidden holders have stopped, and tokens have increased.
//	F14 A handle that may have connected after the loss, and less than a TTL ago, ends its leases at their next renewal if they
//	    exist in the store, because its members may be leading concurrently with hidden holders. All other terms last until their
//	    deadlines.
//	F15 The store records when it last lost commits, or may have. A job's time before that may have run, even if it has no record.
//	F16 A handle writes back the pauses and drains that it remembers, before it serves a request.
//
// What holds if no process has seen the loss:
//
//	F17 A restart or a restore that the server shows counts as a failover, and so does the founding of a store on a server that can
//	    come back empty. Each raises revisions to the time in microseconds.
//
// F2 and F7 are implemented in internal/election/protocol, F9 in internal/election/peer, F15 with package once, and the others in the handle. The handle uses
// keyspace.RoleOf to find the election that a key belongs to.
package failover
