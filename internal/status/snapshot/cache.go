package snapshot

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/unstopped"
	"github.com/tenure-go/tenure/internal/status/electionhealth"
	"github.com/tenure-go/tenure/internal/status/shardhealth"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

const (
	// restFactor limits the load on the store: if an expensive read took time t, the next one waits at least restFactor*t.
	restFactor = 10
	// quietPause is the additional delay between expensive reads while no leader changes.
	quietPause = 5 * time.Second
)

// Cache takes snapshots cheaply for a caller that polls every second. Each snapshot costs one request for the elections, and one for the
// groups if they haven't changed. Jobs, outages, drains and unstopped work need their own requests, and are refreshed less often. A part
// that cannot be read keeps its previous state.
//
// The zero value is ready to use. A Cache is not safe for concurrent use.
type Cache struct {
	Jobs *JobReader // optional; may be shared with other readers
	Keep KeepRuns

	summaries map[string]Summary      // summaries of jobs.found, by job name
	tokens    map[string]tenure.Token // each election's leader token at the last read
	jobs      cachedRead[once.Job]
	outages   cachedRead[electionhealth.Finding]
	groups    shardhealth.Cache

	unstopped cachedRead[unstopped.Work]
	drains    cachedRead[Drain]
}

// Read is like the package-level [Read] with All parts. It also has entries for elections that have stopped recently.
func (c *Cache) Read(ctx context.Context, st store.Store) (Snapshot, error) {
	noticing, waits := failover.Notice(ctx, st)
	elections, err := tenure.Survey(noticing, st)
	if !Readable(err) {
		return Snapshot{}, err
	}
	tokens := make(map[string]tenure.Token, len(elections))
	for _, s := range elections {
		tokens[s.Election] = LeaderToken(s)
	}
	changed := !maps.Equal(tokens, c.tokens)
	c.tokens = tokens
	r := results{elections: elections, withFailing: true}
	r.outages, r.outagesErr = c.outages.get(ctx, st, changed, electionhealth.FindWithStopped)
	r.jobs, r.jobsErr = c.jobs.get(ctx, st, changed, c.readJobs)
	r.summaries = c.summaries
	r.groups, r.groupsErr = c.groups.Read(ctx, st, slices.Collect(maps.Keys(tokens)))
	r.unstopped, r.unstoppedErr = c.unstopped.get(ctx, st, changed, unstopped.Read)
	r.drains, r.drainsErr = c.drains.get(ctx, st, changed, ReadDrains)
	return r.merge().withWaits(waits()), err
}

func (c *Cache) readJobs(ctx context.Context, st store.Store) ([]once.Job, error) {
	summaries, keep := map[string]Summary{}, c.Keep
	jobs, err := c.Jobs.List(ctx, st, func(j once.Job, total int) []once.Record {
		summaries[j.Name] = summarize(j)
		if keep == nil {
			return nil
		}
		return keep(j, total)
	})
	if Readable(err) {
		c.summaries = summaries
	}
	return jobs, err
}

// LeaderToken returns the current leader's token, or 0 if the election has no leader.
func LeaderToken(s tenure.Status) tenure.Token {
	if s.Leader == nil {
		return 0
	}
	return s.Leader.Token
}

// cachedRead caches the result of an expensive read, such as listing all jobs.
type cachedRead[T any] struct {
	found     []T   // result of the last successful read
	err       error // error from the last read
	notBefore time.Time
	changed   bool // an election has changed since the last read
}

// get returns the cached result, and first refreshes it with the function read if a refresh is due. The flag changed says that an election
// has changed, which makes the refresh due sooner.
func (c *cachedRead[T]) get(ctx context.Context, st store.Store, changed bool, read func(context.Context, store.Store) ([]T, error)) ([]T, error) {
	c.changed = c.changed || changed
	due := c.notBefore
	if !c.changed && Readable(c.err) {
		due = due.Add(quietPause)
	}
	began := time.Now()
	if began.Before(due) {
		return c.found, c.err
	}
	found, err := read(ctx, st)
	if errors.Is(ctx.Err(), context.Canceled) {
		return c.found, c.err // the client disconnected; don't cache its error
	}
	if Readable(err) {
		c.found = found
	}
	c.err, c.changed, c.notBefore = err, false, time.Now().Add(restFactor*time.Since(began))
	if errors.Is(err, jobapi.ErrJobsLoading) {
		c.notBefore = time.Time{} // the read continues in the background, so poll for its result without delay
	}
	return c.found, c.err
}
