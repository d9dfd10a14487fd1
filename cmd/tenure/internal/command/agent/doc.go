// Package agent implements "tenure agent", which lets programs in any language take part in elections without reimplementing the algorithm.
// A client exchanges JSON lines with the agent, and the agent runs the Go library on its behalf. docs/agent-protocol.md specifies the
// protocol and its four rules.
//
// Each connection is one member or one call to once.Do, and all connections share one store. For each term, the member's work function
// calls client.hold. The library keeps the seat and the lease until that function returns, so a client's safety depends only on when hold
// returns.
//
// # Terminology
//
//	ask      a client's request for how much longer it may work
//	promise  the answer to an ask: the agent will keep the seat for at least that long
//	silent   describes a client that has not asked in time
//	patient  describes a job call whose job may block the client, so that silence alone does not end its run
//	hasty    describes a client that repeatedly resigns right after being elected
//
// # Connection states
//
//	state    next     event
//	new      joining  a valid "lead"
//	joining  queued   the store is open, and the member has a session
//	queued   silent   a promise has expired, or "elected" was not followed by an ask in time
//	silent   queued   any line, once the terms have ended
//	queued   backoff  the client has resigned immediately, several times in a row
//	backoff  queued   the backoff has elapsed
//	new      trying   a "lead" with "try"
//	trying   joining  the election is free; the agent keeps polling it until Member.TryLead takes over
//	new      calling  a "once"
//	new      reading  a "leader"; the connection is over after the answer
//	new      sharing  a "share" over stdio; the agent accepts connections until this one ends
//	any      over     "taken", "finished", or the end of a try's term: like failed, but without an error
//	any      leaving  a signal, or the store rejects the member: terms stop gracefully, asks are answered
//	any      failed   a bad line, a half-close, an I/O error or a full queue: only "done" and a close count
//	any      closed   the client has closed: all terms end immediately, as failures if a "bye" was expected
//
// In the states over, leaving, failed and closed, the member leaves once its terms have ended. The agent then closes its end of the
// connection.
//
// # Term states
//
//	state     next      event
//	offered   promised  an ask; later asks extend the promise, even while the term is stopping
//	either    stopping  the term ends gracefully: the client is sent "stop"
//	any       lost      the term is lost, or the promise expires: the client is sent "stop" with "lost"
//	lost      ended     the last promise and the Margin have elapsed
//	any       ended     the client sends "done" or closes
//
// # Job runs
//
// Each run is a term. The first matching row gives its result:
//
//	how the term ended                            result
//	--------------------------------------------  ----------------------------------------------------------
//	in any way, before the client was told of it  none: the job's record is restored
//	patient: client silent at the time limit      timed out, and not retried
//	patient: "done" with "complete", after a      done, or failed with its error; timed out if past the limit
//	  promise
//	patient: closed or silent before any ask      none; a silent client's next line restarts the call
//	patient: in any way, after "bye"              interrupted gracefully, and the call ends
//	client closed or silent, without "done"       lost, and the call ends
//	"done", after the agent began to shut down    interrupted gracefully, which does not count as a try
//	"done", after any other "stop"                as in once.Do: lost, interrupted, or timed out
//	"done" with "lost", or without a promise      lost
//	"done" with an error                          failed
//	"done"                                        done
//
// Unless the request has a retry policy, a lost or interrupted run is repeated only if it got no promise, or if its "done" has "yielded".
//
// # Invariants
//
//   - A1. A promise never extends past Term.Until, as read after the ask arrived.
//   - A2. hold returns only after "done", after the client has closed, or when the last promise and the Margin have elapsed. The member is
//     closed only after all calls to hold have returned.
//   - A3. No further promise is made for a lost term, or for any term of a failed connection.
//   - A4. An event is queued under client.mu, atomically with the change that it reports. So a "valid" covers exactly the terms whose
//     "elected" precedes it and whose "stop" with "lost" does not.
//   - A5. A socket counts as closed only if its input has ended and a write finds no peer. The agent never shuts down either direction
//     during a term, because that would make this test succeed falsely.
//   - A6. No goroutine waits for a client while holding a lock, and the memory used per client is bounded.
//   - A7. If the agent dies, its leases are left to expire: members set OutlivesProcess, and have no guard.
//   - A8. A try is either elected or refused, never both, and gets at most one term. It is never refused because of a client of the same
//     agent that had already closed.
//   - A9. A run succeeds only after a promise and a "done" that is plain or "complete". Closing after that "done" does not undo it.
//   - A10. The approach of the next scheduled time cancels a call only if its client has not been offered a run, or if that run's
//     success has been recorded.
//   - A11. The agent exits without waiting for the store only if its input has ended and no terms remain. If the result of a job's last try
//     is not recorded yet, it also takes a TERM or INT after the end of the input, or the expiry of longestStay.
//   - A12. An expired promise ends a patient call's run only after the time limit, a connection failure, or a loss that was not caused by a
//     store outage. After an outage the call waits for the client's "done", but other hosts may declare the run lost.
//   - A13. After a request with "stay", no catchable signal ends the agent or a term. TERM and INT cancel calls that are merely waiting,
//     unless they are waiting only for the store. They also count as "bye" for a client that then dies.
//   - A14. A "leader" request does not join the election. It is answered from a read that is in flight or finished within lookupMaxAge, and
//     that began after any client of this agent was last elected in that election.
//   - A15. The agent signals no process but its parent, only with --stdio, and only while a lost run that named that process is not done.
//   - A16. A call with "in_order" begins no further scheduled time after a "done" with "last", after its client has left, or after the TERM
//     or INT of invariant A13. Those times stay outstanding.
package agent
