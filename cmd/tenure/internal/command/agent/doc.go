// Package agent is "tenure agent": it takes part in elections for clients in any language.
// docs/agent-protocol.md specifies the protocol and its four rules.
//
// Each connection is one member or one call of once.Do, and all share one store. The function that the member runs
// for a term calls client.hold. The library keeps the seat and the lease until that function returns,
// so the safety of a client depends only on when hold returns.
//
// # Words of the protocol
//
//	ask      a client's request for the time that it may still work
//	promise  the answer to an ask: the agent keeps the seat for at least that time
//	silent   of a client: it has not asked in time
//	patient  of a call for a job: the job may block the client, so silence alone does not end its run
//	hasty    of a client: it resigns at once, again and again
//
// # States of a connection
//
//	state     next     event
//	new       joining  a valid lead
//	joining   in line  the store is open, and the member has a session
//	in line   silent   a promise has run out, or no ask has followed elected in time
//	silent    in line  any line, once the terms have ended
//	in line   pausing  the client has resigned at once, several times in a row
//	pausing   in line  the pause is over
//	new       trying   a lead with try
//	trying    joining  the election is free; the agent goes on reading it until Member.TryLead takes over
//	new       calling  a once
//	new       reading  a leader: the connection is over after the answer
//	new       sharing  a share over stdio: the agent accepts connections until this one ends
//	any       over     taken, finished, or the end of a try's term: like failed, without an error
//	any       leaving  a signal, or a store that refuses the member: terms stop cleanly, asks are answered
//	any       failed   a bad line, a half-close, an I/O error or a full queue: only done and a close count
//	any       closed   the client has closed: all terms end at once, as failed if it owed a bye
//
// From the states over, leaving, failed and closed the member leaves when its terms have ended. Then the agent
// closes its end.
//
// # States of a term
//
//	state     next      event
//	offered   promised  an ask, which also extends the promise of a promised or stopping term
//	either    stopping  a clean end: the client gets a stop
//	any       lost      a loss, or the end of the promise: the client gets a stop with lost
//	lost      ended     the last promise and the Margin are over
//	any       ended     done, or the client has closed
//
// # Runs of a job
//
// Each run is a term. The first row that applies gives its result:
//
//	the term has ended by                       result
//	------------------------------------------  ----------------------------------------------
//	anything, before the client was told of it  none: the record is restored
//	patient: a silent client at the time limit  timed out, and no try follows
//	patient: done with complete, and a promise  done, or failed with its error; timed out after the limit
//	patient: closed or silent before any ask    none; the next line of a silent client begins the call again
//	patient: anything after bye                 cut off in order, and the call ends
//	a closed or silent client, without done     lost, and the call ends
//	done, after the agent has begun to stop     cut off in order, which costs no try
//	done, after another stop                    as in once.Do: lost, cut off, or timed out
//	done with lost, or without a promise        lost
//	done with an error                          failed
//	done                                        done
//
// # Invariants
//
//   - A1. A promise ends no later than Term.Until, as read after the ask has arrived.
//   - A2. hold returns only after done, after the client has closed, or when the last promise and the
//     Margin are over. The member is closed only after all calls of hold have returned.
//   - A3. A lost term, or any term of a failed connection, gets no further promise.
//   - A4. Lines enter the queue under client.mu, together with the change that they report. So a valid
//     covers exactly the terms whose elected is before it, and whose stop with lost is not.
//   - A5. A socket counts as closed only if reading has ended and a write finds no peer. The agent
//     shuts down neither direction while a term lasts, because that would fake this proof.
//   - A6. Nothing waits for a client while it holds a lock, and the memory for a client is bounded.
//   - A7. The death of the agent ends no lease: members set OutlivesProcess, and have no guard.
//   - A8. A try gets elected or its last line, never both, and at most one term. It is never refused for a
//     client of the same agent that had closed before.
//   - A9. A run is a success only after a promise and a plain or complete done. A close after that done does not undo it.
//   - A10. The next scheduled time ends only a call whose client has not been offered a run.
//   - A11. The agent exits without waiting for the store only if its input has ended and no term is left. If the last try of
//     a job has no record yet, a TERM or INT must also have come after that end, or longestStay must be over.
//   - A12. The end of a promise ends the run of a patient call only after its time limit, a failure of the connection, or a
//     loss that is not due to a store outage. After one, the call waits for the client's done, but other hosts may repeat the run.
//   - A13. After stay, no signal that can be caught ends the agent or a term. TERM and INT cancel the calls that only
//     wait, unless the store delays their run. They also stand for the bye of a client that dies.
//   - A14. A request for the leader joins nothing. Its answer comes from a read that was under way, or had ended within lookupLasts.
//     That read began after the last client of this agent was elected there.
package agent
