// Package once runs a job once for each scheduled time, on one of several hosts. It is for programs
// that have a scheduler, and run on every host:
//
//	hourly := once.Every(time.Hour)
//	for range time.Tick(time.Hour) { // or the scheduler that the program has
//		_, err := once.Do(ctx, st, "report", hourly, report, once.Options{})
//	}
//
// The command "tenure once" does the same for cron and systemd.
//
// # Words
//
//	scheduled time   identifies a run. Each host computes it from the schedule and its own clock.
//	run              one call of the function that does the job
//	record           what the store has about a scheduled time: one key, which is on no lease
//	turn             what a member does in its term as the leader of the job's election
//
// # How it works
//
// All calls for a scheduled time campaign in the election with the name of the job. Whoever has the
// seat reads the record, and takes the first row that applies:
//
//	record                          step
//	------------------------------  -------------------------------------------------------------
//	that of a run of this call      write how the run has ended
//	  whose end is not recorded
//	none; it is too late to begin   end with ErrMissed
//	none                            write "running"; call the function; write "done" or "failed"
//	running, in an earlier term     the run is lost. Options.Retry: run the job again, as above.
//	                                  Otherwise write "lost", and end with ErrLost
//	failed, or lost                 Options.Retry: run the job again. Otherwise end
//	done                            end
//
// A call remembers the last record that it has written or seen, and watches the record while it waits.
// If the store has lost that record, the remembered one counts, and the call writes it again.
//
// Then the seat goes to the next call, which reads the record in its turn. A call that finds "done"
// at its start ends at once.
//
// # Invariants
//
//   - Only the leader writes records. Each write requires that the seat is still at the token of the
//     term, and that the record is as it was read. So a request that comes late has no effect, and a
//     host that was paused cannot record a run that another has done.
//   - The function is called only after "running" was written, and in the same term. So no two runs
//     overlap, whatever their scheduled times, if the guarantees of package tenure hold.
//   - "running" takes as much room as any end, so a full store still records the end.
//   - "done" is final. So there is one recorded success for each scheduled time.
//   - A function that returns after the end of its context has not done the job. Nothing is written,
//     and the next leader finds a run that was lost.
//   - A job begins before the next scheduled time, or not at all. So a program that is started at each
//     scheduled time has at most one call that waits for its job to begin, however long a run takes.
//
// # Clocks
//
// Clocks decide what a run is for, and never who runs. Two hosts whose clocks differ compute the same
// times, and the later one finds the record. A host whose clock is a year ahead does the job for times
// of the next year. This neither blocks the present times nor removes their records: the 50 records
// that were written last are kept, whatever their times. So a host runs a job again only if its clock
// is so far behind that the record of its time is gone.
//
// # What fails
//
//	what fails                       what happens
//	-------------------------------  ------------------------------------------------------------
//	host dies, or is cut off,        another host has the next turn after the time that
//	during the job                   tenure.Bounds.Crash tells; see Options.Retry
//	host dies after the job, before  the same: nobody knows that the job was done
//	the record
//	store is away after the job      the call waits to record the end. If another host has begun by
//	                                 then, its run counts
//	store is away when the job       the call waits, until the next scheduled time at most
//	should begin
//	job takes longer than the        the next run begins when the job has ended. Times that have
//	interval                         passed by then are missed, except for the last one
//	operator transfers or drains     the run is lost, as if its host had died
//	the leader
//	store is away while the job      the call waits on. It gives up if a read at the end of its
//	runs on another host             wait timeout still fails after 10 minutes
//	store is restored from a backup  times since the backup have no record. Calls that have seen a
//	or emptied                       run count it; a host that comes later can run the job again
package once
