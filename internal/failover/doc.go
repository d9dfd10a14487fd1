// Package failover decides which commits wait after a store may have lost some. It links members to their handle on the store
// (store/internal/revisions), which enforces the wait. The link is the context of a request, because every wrapper passes that on.
//
// A lost commit may have seated a leader that the store does not know: a hidden holder. A wait has a timer, a lease of the store's
// longest TTL. The timer starts when the old primary acknowledges nothing any more. Its ID is random, and names the wait.
//
// # Invariant
//
// During a wait, a commit that gives, ends or uses a seat takes effect only if that seat has no hidden holder, and can get none.
// These rules keep it:
//
//	F1  A commit waits for the longest TTL of the elections whose keys it names, counted from the timer's start. A handle records
//	    that TTL before it writes a seat or a candidate, and when it reads one. Sessions, places in line, orders and the history
//	    give no seat, and pass.
//	F2  A member that has seen the timer of a failover, and still holds its term afterwards, clears the election. No other member
//	    can hold a term then, and the old primary can give none. The commit requires the seat and its copy at the token.
//	F3  The commits of a cleared election pass. Those that write a group's keys or choose the names of jobs do not: a leader knows
//	    nothing of a grant whose commit and reply were lost. A shard's holder vouches for each of its commits, as in F2.
//	F4  Each commit that passes requires the same wait. So a second failover voids all clearances.
//	F5  A handle renews its leases, and a successor's, on the new primary before a seat can rest on them. The failover may have
//	    lost renewals, and an observer that still counts from the resurrected pulse would end the lease early.
//	F6  A handle that has seen a revision which a failover has skipped, or a failover which the primary lacks, reports a loss.
//	F7  A member that has read nothing for a TTL passes on its offers. It may have been deposed and outlived on the old primary.
//	F8  A deputy may only use an appointment from after the timer's start. The dismissal of an older one may be lost.
//	F9  A holder changes an older appointment, or clears an election, only after its deputy has given that appointment up. The old
//	    primary may live some seconds longer than assumed, and the deputy could end the lease there. This rule only
//	    narrows that risk.
//	F10 After a loss, no term survives, so nobody clears. A handle refuses all requests until its own leases have run out: with the
//	    new base, their seats would look like offers. Then F1 applies.
//	F11 The result of a run passes the wait after a failover, because it begins no work. It does not pass the wait after a loss.
//	F12 A commit that raises the store's longest TTL also prolongs or resumes the wait of the last failover, which may have lost that
//	    TTL. It does not if the wall clock shows that the TTL and an hour have passed.
//	F13 A loss under F6 begins no hold if the timer has outlasted every TTL that the handle remembers, and no session of the handle
//	    has survived. Hidden holders have stopped by then, and tokens have risen.
//
// F2 and F7 are in internal/protocol, F9 is in internal/peer, and the handle keeps the others.
package failover
