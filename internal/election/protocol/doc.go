// Package protocol is Tenure's election protocol as a pure state machine.
//
// An election must stay safe when replies are lost, requests arrive late or a process freezes, and such races are hard to reproduce against
// a real store. So this package has no goroutines, clock, store or randomness, and tests can replay any order of events. Events go in with
// the time at which they happened, and actions come out:
//
//	actions := session.Step(now, event)
//
// The "shell" (package tenure) owns the goroutines, timers and store calls. It turns replies, watch events and the user's calls into
// events, and carries out the actions in the given order.
//
// docs/design.md walks through an election, and gives the reason for each rule. The ten commented transcripts in testdata show events and
// their actions. Start with 01-take-a-free-seat.txt.
//
// # Words
//
//	session    one lease of a member; "we" and "our" refer to this session
//	seat       the key that names an election's leader; its Modified revision is the term's token
//	copy       a copy of the seat, stored under the leader's session (TermKey); "mirror" in test/model
//	line       the queue of candidates that wait for the seat; to "enrol" is to join it
//	offer      a seat that the previous leader wrote for its successor in a hand-over
//	round      a heartbeat: one renewal of the lease, then one read that proves the session's terms; see also Overlapping
//	look       one read of an election: its seat, all candidates, pauses and drains
//	move       one transaction or read of the protocol; see Move
//	evidence   the latest read or commit that showed that the seat is ours
//	near, far  whether or not a session is among the first Config.Near candidates in line
//	midpoint   the candidate half-way between a far session and the head of the line
//	vacancy    the record that replaces a deposed leader in the seat
//	order      an operator's pause, drain or transfer
//	moved      package move has taken the election to another store, and left a Mark
//	Mono       a time on the monotonic clock; see Instant
//
// "Mark" has two meanings. A candidate key is marked by setting its state to Withdrawn (P3). The mark of a moved election is a special
// pause (P4).
//
// # What one Session knows
//
// A Session has a deadline, which renewals extend, and any number of elections. For each election it keeps a phase, three facts about the
// store, and at most one request in flight:
//
//	phase      outside    we have no term that the user knows of
//	           leading    we hold a term, as long as neither deadline has passed (P2)
//	           stopping   the term has ended, but the user's function is still running
//
//	seat       free, ours at a token, another member's, or vacant; as of a revision
//	candidate  our own key: absent, or its state; and its last Modified revision
//	queue      the waiting candidates, as of the last look
//
// Facts come from looks, rounds, watches, and replies to our own commits. A fact from an older revision never replaces a newer one. After a
// lost reply or a failed condition, the facts count as unknown until the next look. Nothing is guessed. The first look may be replaced by
// an earlier read that has found the election empty (Campaign.EmptyAt).
//
// # What a Session watches
//
// Watches only make the protocol faster. If a watch misses a change, a later round or look finds it.
//
// The leader and the near candidates watch the seats of their elections (WatchSeats), which also reveals offers, and the operators' orders
// (WatchOrders); see watches.go. Drained members watch the orders too. Far candidates watch only their own copies, to detect offers. In
// each round they read their midpoint's key, and look again once it is gone. A candidate also looks after enrolling if other candidates may
// have taken the first places since its last look.
//
// Once its term has lasted a moment, a leader also watches the line (WatchLine), for a few elections at a time, so that it can hand over
// without a look. That watch ends after the hand-over. A hand-over skips candidates that have missed their heartbeats; see late.go.
//
// # What it does
//
// Outside a term, this table decides the next step (Session.advance). The first matching row applies, unless a request is in flight or a
// delay is still running:
//
//	facts unknown                          look
//	seat ours at a new token; we want      begin the term
//	  to lead, and may                       (with Config.VisibleEarly, confirm first)
//	seat ours                              hand over to the named candidate or the first in line;
//	                                       release if the line is empty or the election is paused
//	not wanted; our candidate key has      withdraw (delete the key, or mark it: P3)
//	  no mark, and exists or may still
//	  appear
//	not wanted                             done
//	a try                                  take, wait for a vacancy, or give up
//	seat free, or its vacancy may be       take
//	  taken; election not paused; our
//	  turn
//	not enrolled                           enrol, as waiting, aside, ineligible or draining
//	enrolled as aside                      wait until the back-off ends
//	enrolled as waiting; seat vacant;      wait until the vacancy may be taken, and then for
//	  election not paused                  place in line x grace
//	any other state                        wait for a watch event or a round
//
// We are "enrolled" while our candidate key has the right state and priority, and no unresolved request (one whose outcome is unknown) can
// change it. Likewise, a Withdrawn mark counts only if no unresolved request can change it. It is "our turn" if we may lead, are not
// backing off, and are either enrolled or have no candidate ahead of us. When a look shows an enrolled candidate that the seat is free or
// vacant, it first waits Config.Grace for each candidate ahead of it, so that the candidates don't all try at the same time. An election
// also backs off after a failed request.
//
// A vacancy that names us counts as our seat. Its token has ended, so we pass the seat on. Depose and Transfer need no session. While an
// election is paused, no member gets its seat, and a leader releases the seat instead of handing it over; see control.go. An election also
// counts as paused while the session remembers that it has moved.
//
// # Invariants
//
//	P1  The seat is the source of truth. A term begins only after a commit, a read
//	    or an offer has shown that the seat is ours. Its token must be above every
//	    token that has ended in this session, and above every revision seen before
//	    the campaign began. If the store shows commits before they are replicated,
//	    only an acknowledged commit of ours counts; see confirm.go.
//	P2  Held is true only while two deadlines are in the future, each on two clocks:
//	    the session's and the evidence's. Each counts from before its request was
//	    sent. A reply extends a deadline only if that deadline has not passed yet.
//	P3  Each write is conditional on the state that it replaces: our candidate key
//	    at its last known Modified, and the seat absent or at its token. So a
//	    request whose reply was lost applies to the state that it was meant for, or
//	    not at all. The exception is a write that requires our key to be absent,
//	    because the key can become absent again. While such a write is unresolved, a
//	    leaving member marks its key as Withdrawn instead of deleting it. Also, a
//	    place in line counts only if no unresolved request can still change it: a
//	    member that campaigns again while its withdrawal is unresolved enrols again.
//	P4  A member that has seen that an election has moved takes no seat in it, hands
//	    none over and begins no term, until a receipt shows that the mark was deleted
//	    on purpose. If the store loses the mark, the member restores it; see moved.go.
//	P5  The write with which a member enters an election requires that the keys in
//	    Campaign.Unless are absent. This ensures that only a shard group's planners
//	    campaign in the election that has the group's name.
//	P6  A try (a single attempt to lead) never enrols, so nobody hands it a seat. It
//	    ends when its facts or a failed take show another leader; see try.go.
package protocol
