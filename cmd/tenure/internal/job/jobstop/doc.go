// Package jobstop has the operator's order to stop the run of a job for good.
//
// The order is one commit. It gives the run's record the mark Final, and an error that names the operator and the reason. If the
// run has the seat, the commit also asks that term to end in order, as a transfer does. It never changes the state of a record.
// Members of earlier releases know the mark and the transfer, so they obey too.
//
// [Stop] reads the record and the seat, takes the first row that applies, and reads again after each write:
//
//	the read shows                                       step
//	---------------------------------------------------  ---------------------------------------------------
//	done                                                 end: Finished
//	no record                                            write the last one that was read, with the order
//	no Final; running, or it awaits a retry              write the order
//	no Final; failed or lost                             write only the mark, because other hosts may try
//	running with the seat, and no request to its term    write the request
//	running with the seat                                wait
//	only the mark, from this call                        end: Finished
//	its host has confirmed the end of the work           end: Stopped
//	no try was running                                   end: Cancelled
//	anything else                                        end: Unconfirmed
//
// These events can meet an order:
//
//	event                                effect
//	-----------------------------------  ----------------------------------------------------------------------
//	the run ends by itself               a success replaces the order; a failure takes it over (once/call_run_stop.go)
//	a retry begins                       the commit fails, and the next one is for the new try
//	the host is dead, frozen or cut off  its lease ends, and the record counts as lost, with the order
//	a reply is lost                      Stop writes again, with the record as it reads it then
//	a second order comes                 it finds the mark, changes nothing, and waits for the same end
//	an earlier release drops the mark    it does so with an outcome that it had ready; Stop writes the mark again
//
// Invariants:
//
//   - Each commit requires the record and the seat as they were read. So a late request stops no other run.
//   - No try begins after a record with Final, because the commit that begins one requires the record as it was read.
//   - No term gets the request unless its record has the mark.
//   - The order pauses nothing, and touches no other time of the job.
//   - Stopped needs a word from the run's own host, which comes only after the work has returned.
package jobstop
