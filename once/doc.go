// Package once runs scheduled jobs in a program with several replicas. Each job runs once for each
// scheduled time, on one of the hosts.
//
// Start a [Scheduler] with the same tasks in every replica, as the example does. If your program already
// has a scheduler, call [Do] from it on every host instead:
//
//	record, err := once.Do(ctx, st, "report", once.Every(time.Hour), report, once.Options{})
//
// [Parse] reads the schedules of a crontab. [Now], [Again] and [Request] run a job by hand, and [Jobs] reports
// past runs. The commands "tenure cron", "tenure once" and "tenure jobs" do the same without Go.
//
// # Guarantees
//
//   - Two runs of a job never overlap, as long as the guarantees of package tenure hold.
//   - After a recorded success, no host runs the job again for that time, except by hand.
//   - The first try begins before the next scheduled time, or not at all. If a run outlasts several
//     times, only the last of them gets a run.
//
// # When a job can run twice
//
// Make your job safe to repeat. It can run again for the same time in these cases:
//
//   - A host dies before it has recorded the end of its run, or it alone loses the store. Another host then runs
//     the job, unless [Options.Retry] refuses. The same holds if a stop or an operator cuts the run off.
//   - The store is away during a run for longer than its lease lasts: 22 s by default. A run that ends
//     before that is not repeated, however long the outage goes on.
//   - The store loses the record, for example in a restore from a backup, and a host has not seen the run.
//   - The clock of a host is so far behind that the store no longer has the record of its time.
//
// By default, a job that returns an error is not tried again; see [Options.Retries]. Retries and later times prefer a host
// on which the job has not just failed.
//
// # Draining a host
//
// Call [tenure.Drain] with the name of the host ([Options.Host]). No scheduled run begins there until the drain
// ends. A run that has begun goes on. To stop that run too, drain its member ([Record.Member]).
//
// # Limits
//
// The store keeps the last 50 records of each job. A store with a size limit deletes older ones when room
// is short, but keeps the last two and the last success. If it has no room for a new job, that job fails
// with [store.ErrTooLarge].
package once
