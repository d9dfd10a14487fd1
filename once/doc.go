// Package once runs a job once for each scheduled time, on one of several hosts. It is for programs
// that have a scheduler, and run on every host:
//
//	hourly := once.Every(time.Hour)
//	for range time.Tick(time.Hour) { // or the scheduler that the program has
//		_, err := once.Do(ctx, st, "report", hourly, report, once.Options{})
//	}
//
// A [Scheduler] keeps the time itself, for many jobs. [Now] and [Again] run a job by hand, and [Jobs] tells
// what has happened. The commands "tenure once", "tenure cron" and "tenure jobs" do the same.
//
// # Words
//
//	scheduled time   identifies a run. Each host computes it from the schedule and its own clock.
//	run              one call of the function that does the job
//	record           what the store has about a scheduled time: one key, which is on no lease
//	call             sees to one scheduled time on one host: a call of Do, or a part of a Scheduler
//	turn             what a member does in its term as the leader of the job's election
//
// # How it works
//
// Each job has an election with its name. A call that waits has no session and no watch. It polls the record, the seat,
// the pause and the drain in one request: 50 ms after a change, then less and less often, down to once per
// heartbeat. It has a member only while the seat is free or its own, the election is not paused, and the host is not drained.
// It ends when the record is final, or when the job has not begun in time. The file loop.go has all states and events.
//
// The seat of a dead host becomes free on every store, because a handle observes the leases of the keys that
// it reads. In its turn a call reads the record, and takes the first row that applies:
//
//	record                          step
//	------------------------------  -------------------------------------------------------------
//	that of a run of this call      write how the run has ended
//	  whose end is not recorded
//	none; it is too late to begin   end with ErrMissed
//	none                            write "running"; call the function; write "done" or "failed"
//	running, in an earlier term     the run is lost. If a try is left and due, run the job again.
//	                                  Otherwise write "lost"; without a try left, end with ErrLost
//	failed, or lost                 if a try is left, give the seat back until it is due, and run
//	                                  the job again. Otherwise close the record, and end
//	done                            end
//
// A call remembers the last record that it has written or read. If the store has lost that record, the
// remembered one counts, and the call writes it again. Options.Previous passes that memory on to the next call.
// But if later runs may have displaced the record, the call ends, because it may have missed a success.
//
// # Tries
//
// The record counts the tries of its time, so the limits hold across hosts and restarts. The first row that applies says
// whether a try is left:
//
//	the last run                                a try is left
//	------------------------------------------  -----------------------------------------------------
//	could not start (ErrUnable)                 for each call that was not unable itself, at once
//	may go on in a silent client of the agent   no
//	is refused by Options.Retry                 no
//	was cut off by a stop, drain or transfer    yes, at once, and with the same number
//	any other, with Options.Retries             up to that number, after RetryDelay, also on this host.
//	                                              After the next time only for fewer than 3 losses
//	any other                                   for each call that has not run, below 3 losses
//
// A record is open while it announces a retry, or while its host leaves the job to others that may wait. The commit that
// closes it names its own term in the record. Only a call that finds its term there calls Options.Finished, and later
// runs for that time keep the name.
//
// # Drains
//
// After tenure.Drain with the name of a host (Options.Host), no scheduled run begins there. Its calls wait
// on, and take the job if the drain ends in time. A run that has begun goes on to its end. To stop it, drain
// its member, which Record.Member names.
//
// # The scheduler
//
// A Scheduler starts a call for each time of each task. Its calls share one member, and their reads share
// requests. At most 64 campaign at a time (fewer in a store below 512 KiB), unless a campaign takes more than a second.
// In a small store they take each step together, so that their commits share a write.
//
// Each scheduler announces itself with a key on its lease, until it stops. A hash of the job and the member
// puts the schedulers that are not drained in an order. The first one campaigns at once, and each further one
// when the seat has been free for 2 s more. So the others step in for a scheduler that is slow or cut
// off. They watch the keys, and step in at once when a lease is revoked. The order only saves
// requests: the election decides who runs.
//
// When a scheduler starts, gets a task, or wakes up after a time has passed, it looks at the latest time alone:
//
//	the time                                          the scheduler
//	------------------------------------------------  ---------------------------------------------
//	has a run without an end, or awaits a retry       sees to it
//	has no record, and the store did not have the     skips it
//	  job with this schedule then
//	is less than a minute ago                         sees to it as usual
//	was skipped by a step of the clock of under 3 h   sees to it if a crontab names its hour and minute
//	has no record                                     sees to it with Task.CatchUp; otherwise skips it
//
// If that time has no record, a new task also sees to the job's last run, if that has no end or awaits a retry.
//
// Set stops all calls that wait. Each goes on with the new task of its job, unless the task is gone, or its time has
// neither a record nor a place in the new schedule.
//
// # Names and retirement
//
// A scheduler reconciles its tasks with the store after each Set, in each new session, and when other schedulers come, go
// or change. It reads all jobs, chooses a job for each task (see chooseJobs), and writes only the differences: its
// announcement with digests of its jobs, the retirements, and the Source of each job. Each such commit requires and
// replaces one guard key. So of two schedulers that decide at once, one reads again.
//
//	job      event                                                             next state
//	-------  ----------------------------------------------------------------  ----------
//	live     no live scheduler has it, and one has dropped it or has its scope  retired
//	retired  any host records its schedule                                     live
//	retired  7 days have passed, or a small store needs the room               deleted
//
// Retiring marks the source and deletes the schedule. So readers of earlier releases do not find the job late either,
// and the times before a revival are not missed.
//
// A [Request] is a key on the lease of its caller. Each scheduler that has the job starts a call by hand for it.
// Each one also follows the run, and closes its record if it is lost.
//
// # An emptied store
//
// The guard key has a random life. A scheduler remembers the pause and the last ended run of each job. When it finds
// another life, it writes both again, and begins no run in a term from before that. The guard lists the restored jobs, so
// only the first scheduler restores a job. A backup has the same life, so a pause since the backup stays lost.
//
// No host writes a drain again. A scheduler, or a call that waits, warns once of each pause and drain that stays lost: in Warn, and
// in the Logger and the Trace of its member. A call that begins after the loss knows of no order.
//
// # Invariants
//
//   - Only the leader writes records, except for restored ones. Each write requires that the seat is
//     still at the token of the term, and that the record is as it was read. So a request that comes
//     late has no effect, and a host that was paused cannot record a run that another has done.
//   - The function is called only after "running" was written, and in the same term. So no two runs
//     overlap, whatever their scheduled times, if the guarantees of package tenure hold.
//   - The commit that writes "running" for a scheduled run requires that the host is not drained.
//   - "running" takes as much room as any end, so a full store still records the end. It may lose the output,
//     and all but the beginning of the error.
//   - "done" is final, also for Again. So there is one recorded success for each scheduled time.
//   - A function that returns after the end of its context has not done the job. The record stays
//     "running", with a mark if the stop was orderly, and the next leader finds a run that was lost.
//   - No call holds the seat between two tries, and no run begins with a task that Set has replaced.
//   - Options.Finished is called at most once for a time, unless the store forgets the record.
//   - The commit that begins a requested run requires and deletes the request, so it runs at most once.
//   - No commit retires a job that an announcement has, or gives a Source.ID a second job.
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
// # Small stores
//
// A store with store.Capabilities.MaxTotal deletes old records and outputs of all jobs when room is short. It keeps
// at least the last two records of each job, and its last success. A time whose record is gone neither runs
// again nor shows as missed. If the members of other jobs take all the room, a call waits until some have left. If
// the store has no room for one more job, the calls of the new job fail with store.ErrTooLarge.
//
// # What fails
//
//	what fails                       what happens
//	-------------------------------  ------------------------------------------------------------
//	host dies, or is cut off,        another host has the next turn after the time that
//	during the job                   tenure.Bounds.Crash tells, and up to a heartbeat
//	                                 more; see Options.Retry
//	host dies after the job, before  the same: nobody knows that the job was done
//	the record
//	store is away after the job      the call waits to record the end. If another host has begun by
//	                                 then, its run counts
//	store is away when the job       the call waits, until the next scheduled time at most
//	should begin
//	job takes longer than the        the next run begins when the job has ended. Times that have
//	interval                         passed by then are missed, except for the last one
//	operator transfers or drains     the run is lost, as if its host had died
//	the member that runs the job
//	store is away while the job      the call waits on. It gives up if a read at the end of its
//	runs on another host             wait timeout still fails after 10 minutes
//	store is restored from a backup  times since the backup have no record. Calls that have seen a
//	or emptied                       run count it, as lost if they have not seen its end. A host
//	                                 that has not seen it can run the job again
package once
