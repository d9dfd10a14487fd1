package once

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/memberapi"
)

// The files of this package form five groups, and the first word of a file's name is its group:
//
//	record     the stored formats: runs, schedules and replicas. This file and schedule.go belong here, too.
//	status     reads and judges jobs, and takes the orders of operators: Jobs, Delete and Request
//	call       handles one scheduled time on one host: it waits (call_loop), leads (call_turn) and runs the job (call_run)
//	do         Do, Now and Again: one call with a member of its own
//	scheduler  Scheduler: many calls that share one member
//
// Each group uses only the groups above it, and scheduler does not use do. A test in test/repo keeps that order.
// Package internal/schedule parses schedules and finds their times. The design begins in call.go.

// Errors of Do.
var (
	// ErrMissed: the job has not begun in time, here or elsewhere.
	ErrMissed = errors.New("once: the job has not begun in time")
	// ErrLost: the run was cut off, and the job does not run again for this scheduled time. It may
	// have done some of its work, or all of it. Only one of the calls for this time returns it.
	ErrLost = errors.New("once: the run was lost")
	// ErrUnable is for the function given to Do: it has done nothing, because this host cannot do
	// the job. The run is recorded as failed, and the next host that waits tries it, whatever Options.Retry says.
	ErrUnable = errors.New(jobrecord.UnableTag)
	// ErrTimeout is the cause of the function's context after Options.Timeout. The run has failed.
	ErrTimeout = errors.New("once: the run has reached its time limit")
)

// MaxOutput is the most bytes of ExitError.Output that are kept: the last ones.
const MaxOutput = 2048

// ExitError is a failure with details. If the function given to Do returns one, also wrapped, the
// details are recorded.
type ExitError struct {
	Code int // the exit code of a command
	// Output is the end of what the job has written. Everybody who may read the store can read it,
	// so leave it empty if it may hold secrets.
	Output string
}

// Error names the exit code, and never the output.
func (e *ExitError) Error() string { return fmt.Sprintf("exit code %d", e.Code) }

// Run describes one run to the function that does the job.
type Run struct {
	At time.Time // the scheduled time, in UTC
	// Term is the term in which the job runs. Give its token to the systems that the job writes to,
	// so that they can refuse a host that was paused.
	Term tenure.Term
	Job  string // the name of the job in the store; a [Scheduler] may choose another one than Task.Name
	Try  int    // 1 for the first run for this time; see Record.Tries

	note *atomic.Pointer[string]
}

// Note sets Record.Note of this run. A later call replaces the text, and a call after the function has returned has no
// effect. Everybody who may read the store can read the text.
func (r Run) Note(text string) {
	if r.note != nil {
		r.note.Store(&text)
	}
}

// Options are the settings of Do. The zero value works.
type Options struct {
	// Retry says whether the job runs again for the same scheduled time, after the given run was
	// lost or has failed. The next host that waits asks it. By default the job runs again after a run
	// that was lost, and after one that has failed only with Retries. Retry must be safe for concurrent use.
	Retry func(Record) bool
	// Retries is how many further tries a scheduled time gets, on any host, if Retry agrees. With 0, each host
	// tries once after a failure, and the time is given up after 3 lost tries. A try does not count if the
	// end of ctx, a drain or a transfer has cut it off. No retry of a failed run begins after the next time.
	Retries int
	// RetryDelay is the pause between the end of a try and the next one. With 0, the pauses between Retries
	// double from 1 s up to a minute, but the retry after the first lost try begins at once.
	RetryDelay time.Duration
	// Finished, if not nil, gets the final record of a scheduled time or of a run by hand, with its output: the
	// job is done, or has failed or was lost for good. Only the host that has made the record final calls it,
	// at most once, after it has given the seat back. Its context does not end with that of the call, so Finished
	// must limit its own time. The call waits for it. If other hosts may still try a failed job, the call first
	// gives them a heartbeat and a few seconds.
	Finished func(context.Context, Record)
	// WaitTimeout is how long the job may take to begin, on any host. By default it has until the
	// next scheduled time, which is the limit in any case. If a dead host holds the job's seat, the
	// call may wait a TTL longer: see store.AwaitOverdue.
	WaitTimeout time.Duration
	// Timeout is how long a run may take; 0: no limit. Then the context of the function ends with
	// the cause [ErrTimeout], and the run has failed, whatever the function returns. If the function
	// does not return, it keeps the job from running elsewhere, and Job.Failed reports it after 5 s.
	Timeout time.Duration
	// Previous is the record that an earlier call of Do has returned for this job, or zero. If it is an ended run for
	// the same scheduled time, and the store has lost it, it still counts, and the call writes it again.
	Previous Record
	// Host names this host, in records and for drains: after tenure.Drain with this name the call
	// leaves the job to other hosts, but a run that has begun goes on. All calls on a host can share
	// the name. The default is os.Hostname.
	Host string
	// Warn, if not nil, gets problems that do not stop the job: other hosts have another schedule or
	// zone, the store has no room for the schedule or the output, or it has lost a pause or a drain.
	// It must be safe for concurrent use. Without it, the member's Logger gets these problems.
	Warn func(error)
	// Waiting, if not nil, is called once, when the call has read the store and has found that the
	// job may still need this host.
	Waiting func()
	// Member has the settings of the member that campaigns and runs the job for this call. The member
	// exists only for that time. Its ID must not be that of another call that may still run, so it is
	// best left empty. With History, only terms in which the job has run are recorded.
	// Without a TTL, the member has one of 30 s and a heartbeat of 3.3 s, so a run outlasts an outage of the store of 22 s.
	//
	// A call that waits has no session, so it is no deputy, and PeerListen gives a warning. It takes the seat only after Health has
	// succeeded. If the store refuses its first read, the call returns the store's error, whatever the RefusalLimit.
	// After a crash, the ID or the LockFile frees the seat at once. The repeat still waits about half a TTL for a late result.
	Member tenure.Options
	// Clock, if not nil, replaces the clock of this host, for tests.
	Clock func() time.Time

	private memberapi.Call // only the command sets it
}

// withJob adds the name of the job to an error.
func withJob(job string, err error) error {
	if _, has := errors.AsType[*tenure.Error](err); err == nil || has {
		return err
	}
	return &tenure.Error{Op: "run", Election: job, Err: err}
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %w", tenure.ErrInvalid, fmt.Errorf(format, args...))
}
