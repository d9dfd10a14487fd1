package jobapi

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure/store"
)

// JobReader is like once.Jobs, but limits its memory use so that it works for stores of any size. The result, jobs, is a []once.Job.
//
// It passes each fully read job to the callback trim, as a *once.Job, so that the caller can drop the runs that it does not need. If trim
// is nil, all runs are dropped. The argument total is the approximate number of jobs. Calls to trim never overlap, but may continue after
// the JobReader has returned an error. Use it through snapshot.JobReader.
type JobReader func(ctx context.Context, st store.Store, trim func(job any, total int)) (jobs any, err error)

// NewJobReader returns a JobReader. If follow is true, the reader caches the jobs between calls, so every call must read the same store.
// Package once sets this variable.
var NewJobReader func(follow bool) JobReader

// ErrJobsLoading means that a caching JobReader (see NewJobReader) ran out of time, and is still reading in the background.
var ErrJobsLoading = errors.New("still reading the records of many jobs; try again in a moment")
