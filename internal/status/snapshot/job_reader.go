package snapshot

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// KeepRuns selects which of a job's runs to keep in memory during a listing. The argument total is the approximate number of jobs listed.
// The function must return a new slice. A nil KeepRuns keeps no runs. Job.Last and the job's other fields are unaffected.
type KeepRuns func(j once.Job, total int) []once.Record

// ListJobs is like once.Jobs, but keeps only the runs that the KeepRuns function selects, so that it never has all jobs' records in memory.
func ListJobs(ctx context.Context, st store.Store, keep KeepRuns) ([]once.Job, error) {
	return (*JobReader)(nil).List(ctx, st, keep)
}

// JobReader lists one store's jobs repeatedly. If there are many jobs, it watches the store and rereads only those that have changed. There
// is no Close method: the watch ends when the store is closed, or a few minutes after the last call. A JobReader is safe for concurrent
// use. A nil *JobReader reads all jobs on every call.
type JobReader struct{ read jobapi.JobReader }

// NewJobReader returns a JobReader. It does nothing until it is used.
func NewJobReader() *JobReader { return &JobReader{jobapi.NewJobReader(true)} }

// List is like ListJobs. If it returns an error, calls to the KeepRuns function may still be in progress.
func (r *JobReader) List(ctx context.Context, st store.Store, keep KeepRuns) ([]once.Job, error) {
	if r == nil {
		r = &JobReader{jobapi.NewJobReader(false)}
	}
	var trim func(any, int)
	if keep != nil {
		trim = func(job any, total int) {
			j := job.(*once.Job)
			j.Runs = keep(*j, total)
		}
	}
	found, err := r.read(ctx, st, trim)
	return found.([]once.Job), err
}

// Read is like the package-level [Read] with only the Jobs part.
func (r *JobReader) Read(ctx context.Context, st store.Store) Snapshot {
	ctx, waits := failover.Notice(ctx, st)
	var found results
	found.jobs, found.jobsErr = r.List(ctx, st, nil)
	return found.merge().withWaits(waits())
}

// Summary holds facts that are computed from all of a job's runs, for a listing that keeps only some of them.
type Summary struct {
	Pace       Pace
	OutputHint string
	// LastFailure is the scheduled time of the latest run that failed or was lost, and FailureBegan is when that run began. Both are zero
	// if there is no such run, or if it is Job.Last.
	LastFailure, FailureBegan time.Time
}

func summarize(j once.Job) Summary {
	s := Summary{Pace: PaceOf(j), OutputHint: OutputHint(j)}
	for _, r := range j.Runs {
		if r.State != once.Failed && r.State != once.Lost {
			continue
		}
		s.LastFailure, s.FailureBegan = r.At, r.Began
		if j.Last != nil && j.Last.Token == r.Token {
			s.LastFailure, s.FailureBegan = time.Time{}, time.Time{}
		}
	}
	return s
}
