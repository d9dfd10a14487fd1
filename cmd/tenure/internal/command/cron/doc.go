// Package cron has the command "tenure cron": it gives the jobs of a crontab to a once.Scheduler, and
// runs their commands under one guard.
//
// # States
//
//	state      event                     step
//	---------  ------------------------  ------------------------------------------------------
//	opening    the store answers         running
//	opening    HUP or USR2               remembered until the store answers
//	running    HUP or USR2               read the file; replace all jobs, or none
//	running    the file changes          the same, when it has stayed unchanged for a while
//	any        TERM, INT or QUIT         stopping: only jobs that were already due may begin; running ones may finish, and background processes get the grace
//	stopping   systemd shuts down        without --grace: running jobs have 30 s more
//	stopping   the last process is gone  write the remaining output, and exit with 0
//	stopping   another of these          exit at once; the guard kills the jobs
//
// # Invariants
//
//   - One goroutine writes the output of all jobs, one line in each write. So lines do not mix.
//   - The member's callbacks never wait for that goroutine. They also tell the guard of each renewal,
//     so a slow reader of the output would otherwise get jobs killed.
//   - A command waits for a slow reader, as it would in a pipe. A command that has ended does not, so
//     its run is recorded.
//   - The waiting output is bounded. Output beyond the bound is dropped, and its size is logged.
package cron
