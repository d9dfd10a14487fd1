//go:build unix

package job

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guarded"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/once"
)

// maxBackground is how many runs of one job may have background processes at a time. Beyond that, the oldest run's processes are stopped,
// since they have most likely hung.
const maxBackground = 100

var errTooMany = fmt.Errorf("%d later runs also have background processes, which is the limit", maxBackground)

// Background tracks the processes left running by jobs with --background or --overlap. They no longer hold a term, so they may overlap with
// later runs.
type Background struct {
	runner   *guarded.Runner
	shutdown jobapi.Shutdown
	cancel   context.CancelCauseFunc // begins the shutdown
	all      sync.WaitGroup

	mu   sync.Mutex
	jobs map[string][]*context.CancelCauseFunc // cancel functions of each job's runs, oldest first
}

// NewBackground returns a new Background. Once the context stop is done, each job's processes get the job's grace period to finish. Closing
// the channel hurry cuts that period short.
func NewBackground(stop context.Context, hurry <-chan struct{}, r *guarded.Runner) *Background {
	stop, cancel := context.WithCancelCause(stop)
	return &Background{runner: r, shutdown: jobapi.NewShutdown(stop, hurry), cancel: cancel, jobs: map[string][]*context.CancelCauseFunc{}}
}

// Jobs returns the sorted names of the jobs that have background processes.
func (b *Background) Jobs() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.jobs))
}

// Wait blocks until all background processes have exited. Call it after the last run.
func (b *Background) Wait() { b.all.Wait() }

// adopt runs wait in a goroutine, and returns a value through which package once can stop the background processes or wait for them. The
// result full is true if the job's oldest run had to be canceled to stay within maxBackground.
func (b *Background) adopt(job string, grace time.Duration, wait func(context.Context) jobapi.End) (_ *jobapi.Detached, full bool) {
	end := make(chan jobapi.End, 1)
	ctx, stop := context.WithCancelCause(context.Background())
	b.mu.Lock()
	defer b.mu.Unlock()
	full = len(b.jobs[job]) == maxBackground
	if full {
		(*b.jobs[job][0])(errTooMany)
		b.jobs[job] = b.jobs[job][1:]
	}
	b.jobs[job] = append(b.jobs[job], &stop)
	b.all.Go(func() {
		defer stop(nil)
		defer b.shutdown.AfterGrace(ctx, grace, stop)()
		end <- wait(ctx)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.jobs[job] = slices.DeleteFunc(b.jobs[job], func(f *context.CancelCauseFunc) bool { return f == &stop })
		if len(b.jobs[job]) == 0 {
			delete(b.jobs, job)
		}
	})
	return &jobapi.Detached{Stop: stop, Wait: func(shutdown context.Context) jobapi.End {
		defer context.AfterFunc(shutdown, func() { b.cancel(context.Cause(shutdown)) })() // the scheduler can also shut down on an error, without a signal
		return <-end
	}}, full
}

// runWithBackground runs a job with --background, and returns when its main process exits. s is closed once the background processes have
// exited too.
func (e *Executor) runWithBackground(ctx context.Context, j Job, r once.Run, s *streams) (guard.Exit, *jobapi.Detached, error) {
	j.Command.Background = true
	exit, waitBackground, err := e.Background.runner.RunMain(ctx, j.term(r), j.Command, s.Streams, j.Grace)
	if waitBackground == nil {
		s.close()
		return exit, nil, err
	}
	for _, pipe := range s.pipes {
		pipe.Sync() // the run's record must include the last output
	}
	at := r.At.Format(time.RFC3339)
	background, full := e.Background.adopt(j.Name, j.Grace, func(ctx context.Context) jobapi.End {
		killed, cause := waitBackground(ctx).Killed, context.Cause(ctx)
		s.close()
		switch {
		case cause != nil:
			e.Warn("background", j.Name, "stopped the background processes of %s: %v", at, cause)
		case killed != guard.NotKilled:
			e.Warn("background", j.Name, "killed the background processes of %s: %s", at, killed)
		default:
			e.Info("background", j.Name, "the background processes of %s have ended", at)
		}
		return jobapi.End{Kind: jobapi.Ended}
	})
	if full {
		r.Note("background processes of an earlier run were killed")
	}
	return exit, background, nil
}
