// Package once runs scheduled jobs in a program with several replicas. Each job runs once for each scheduled time, on one of the hosts.
//
// Start a [Scheduler] with the same tasks in every replica, as the example does. If your program already has a scheduler, call [Do] from it
// on every host instead:
//
//	record, err := once.Do(ctx, st, "report", once.Every(time.Hour), report, once.Options{})
//
// [Parse] parses crontab schedules. [Now], [Again] and [Request] run a job manually, and [Jobs] reports past runs. The commands "tenure
// cron", "tenure once" and "tenure jobs" do the same without Go.
//
// # Runs
//
// Each job has an election with the job's name. A host runs the job only while it leads that election, so each run has a term and a fencing
// token. The store keeps a [Record] for each scheduled time. A run is done if your function returns nil, and failed if it returns an error.
// A run is lost if it was interrupted, so that nobody knows how much of its work it did. If a job runs several times for one scheduled
// time, each run is called a try.
//
// # Guarantees
//
//   - Two runs of a job do not overlap, as long as the guarantees of package tenure hold and your function returns when its context ends.
//     If a host loses its term, for example because it is frozen or cannot reach the store, the next run does not wait for the function on
//     that host. So fence your writes with the token of [Run.Term].
//   - As long as the store has the record of a successful run, no host runs the job again for that scheduled time, unless you start it
//     manually.
//   - The first try begins before the next scheduled time, or not at all. If several scheduled times pass during a long run, the job runs
//     only for the last of them.
//   - If hosts disagree about the schedule or the time zone, the job runs once in each period, at the earlier time. The later time is
//     recorded as [Covered].
//
// # Lost runs
//
// A run is lost in these cases:
//
//   - Its host dies before it has recorded the end of the run, or cannot reach the store while the other hosts can.
//   - The program shuts down and cancels the run, or an operator uses Drain, Depose or Transfer on the member that runs the job.
//   - The store is unavailable for so long that the run's term ends. With the default TTL of 33 s, a term survives an outage of 22 s. If
//     the run finishes before its term ends, its host records the result when the store is back.
//
// A lost run may have done its work, so it is reported like a failure, and not repeated. [Again] makes it up. The exception is a function
// that returns the error of its canceled context, because it has said that it is not done. To end a run without a repeat, use "tenure jobs
// NAME --stop". To repeat other runs, set [Options.Retry] or [Options.Retries]. Retries and later runs prefer a different host.
//
// A job can also run twice if the store loses its record, for example in a restore from a backup, and no host can know of that.
//
// # Draining a host
//
// Call [tenure.Drain] with the name of the host ([Options.Host]). No scheduled run begins there until the drain ends. A run in progress
// continues. To stop that run too, drain its member ([Record.Member]).
//
// # Limits
//
// The store keeps the records of a job's last 50 scheduled times, and a few others; see [Job.Runs]. A store with a size limit deletes older
// records when it runs low on space, but keeps the last two and the last success. If it has no room for a new job, that job fails with
// [store.ErrTooLarge].
package once
