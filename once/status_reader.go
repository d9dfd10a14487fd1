package once

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Jobs loads all records of all jobs into memory, which takes a gigabyte for 10,000 jobs. So the command, the web UI and the metrics use a
// jobReader instead. It reads the records in pages, and lets its caller trim each job before reading more. In follow mode it also caches
// the jobs, and watches the store to learn which of them to read again.
//
//	state      event                                          action                                      next state
//	---------  ---------------------------------------------  ------------------------------------------  ----------
//	empty      a read finds at most pageJobs jobs             call Jobs                                   few
//	empty      the same, but that call of Jobs fails                                                      few
//	empty      a read finds more jobs                         start the watch, and read all pages         following
//	few        a read                                         call Jobs                                   few
//	few        that call fails, or finds more jobs                                                        empty
//	following  a read                                         list the replicas; read the outdated jobs   following
//	following  the caller gives up during the pages           finish them in the background               following
//	following  the watch ends, or disagrees with a listing    drop the cache                              empty
//	following  a request fails or hangs                       end the watch, and drop the cache           empty
//	following  no read for watchIdle                          end the watch, and drop the cache           empty
//
// Without follow mode, the state is always empty. A small store is always read with Jobs.
//
// Invariants:
//   - A job's records, notes and seat are read at the same revision. Different jobs may be read at different revisions.
//   - The cache holds keys, not results. Each read lists the seats, pauses, drains and replicas, and recomputes each job's status, unless
//     isSettled allows a shortcut.
//   - A cache is used only if its watch has run without a gap since before the first page. So a read misses only the changes that the watch
//     is about to deliver. That lag never makes a job look late or lost; see cachedJob.
//   - Only the goroutine that holds the turn semaphore uses the cache. There are at most two background goroutines: the watch, and one that
//     reads pages. Both end when the store is closed, and also time out, because a metrics collector has no Close method.

// longestList is how long a listing may go unanswered before a reader assumes an outage, even if its caller gives up first.
const longestList = 2 * time.Second

func init() { //nolint:gochecknoinits // package memberapi cannot import this one
	jobapi.NewJobReader = func(follow bool) jobapi.JobReader {
		r := &jobReader{follow: follow, turn: make(chan struct{}, 1)}
		return func(ctx context.Context, st store.Store, trim func(any, int)) (any, error) {
			if trim == nil {
				return r.read(ctx, st, nil)
			}
			return r.read(ctx, st, func(j *Job, total int) { trim(j, total) })
		}
	}
}

type jobReader struct {
	follow bool
	turn   chan struct{}
	few    atomic.Bool
	paging atomic.Bool
	cache  atomic.Pointer[jobCache] // nil unless a watch is running
}

type jobCache struct {
	watch *jobWatch
	jobs  map[string]*cachedJob
}

// read implements jobapi.JobReader.
func (r *jobReader) read(ctx context.Context, st store.Store, trim func(*Job, int)) ([]Job, error) {
	counts := st != nil && st.Capabilities().MaxTotal == 0 && !r.few.Load()
	if counts {
		jobs, few, err := r.readMany(ctx, st, trim)
		if err != nil {
			return nil, &tenure.Error{Op: "list jobs", Err: err}
		}
		if !few {
			return jobs, sortJobs(jobs)
		}
	}
	jobs, err := Jobs(ctx, st)
	// Counting the jobs and then calling Jobs takes two requests, which a slow store may not answer in time. So the next read reuses a
	// count that was just taken, even if Jobs failed.
	r.few.Store(r.follow && (jobs != nil || counts) && len(jobs) <= pageJobs)
	for i := range jobs {
		jobs[i].trim(trim, len(jobs))
	}
	return jobs, err
}

func (j *Job) trim(with func(*Job, int), total int) {
	if with == nil {
		j.Runs = nil
	} else {
		with(j, total)
	}
}

// readMany reads the jobs in pages, and returns them unsorted. If the store has at most pageJobs jobs, it returns few = true instead.
func (r *jobReader) readMany(ctx context.Context, st store.Store, trim func(*Job, int)) (jobs []Job, few bool, err error) {
	select {
	case r.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, false, r.timedOut(ctx)
	}
	p, err := r.begin(ctx, st)
	if p == nil {
		<-r.turn
		return nil, err == nil, err
	}
	p.trim, p.abandoned = trim, ctx.Err
	if !r.follow {
		defer func() { <-r.turn }()
		err := p.run(ctx)
		return p.jobs, false, cmp.Or(err, ctx.Err())
	}
	done := make(chan error, 1)
	r.paging.Store(true)
	go func() {
		err := p.run(context.WithoutCancel(ctx))
		if err != nil {
			p.cache.watch.end()
		}
		r.paging.Store(false)
		<-r.turn
		done <- err
	}()
	select {
	case err := <-done:
		if ctx.Err() == nil { // once ctx is done, the pass skips jobs, so p.jobs may be incomplete
			return p.jobs, false, err
		}
	case <-ctx.Done():
	}
	return nil, false, r.timedOut(ctx)
}

func (r *jobReader) timedOut(ctx context.Context) error {
	if r.paging.Load() {
		return fmt.Errorf("%w: %w", jobapi.ErrJobsLoading, ctx.Err())
	}
	return ctx.Err()
}

// begin plans a read. It returns nil after an error, or if the store has few jobs.
func (r *jobReader) begin(ctx context.Context, st store.Store) (*jobPass, error) {
	q := store.Prefix(append(fleetPrefixes(), keyspace.LeadersPrefix, keyspace.PausePrefix)...)
	if c := r.cache.Load(); c != nil {
		c.watch.idle.Reset(watchIdle)
		known, _ := c.watch.state()
		q, began := q, time.Now()
		if known.Entry.Key != "" {
			q.Keys = []string{known.Entry.Key}
		}
		l, err := listWithin(ctx, st, q)
		if err != nil {
			if ctx.Err() == nil || time.Since(began) >= longestList {
				c.watch.end()
			}
			return nil, err
		}
		if c.watch.explains(known, &l) && r.cache.Load() == c {
			return &jobPass{st: st, cache: c, fleet: fleetIn(&l), began: began, total: len(c.jobs), outdated: c.watch.takeChanged()}, nil
		}
		c.watch.end()
	}
	q.Prefixes = append(q.Prefixes, keyspace.DataPrefix+keyspace.JobNotes)
	l, err := listWithin(ctx, st, q)
	if err != nil {
		return nil, err
	}
	named, rest := map[string]bool{}, store.Listing{}
	for _, e := range l.Entries {
		if job, ok := jobOf(e.Key); ok {
			named[job] = true
		} else {
			rest.Entries = append(rest.Entries, e)
		}
	}
	if len(named) <= pageJobs {
		return nil, nil
	}
	p := &jobPass{st: st, fleet: fleetIn(&rest), total: len(named), outdated: map[string]bool{}}
	if r.follow {
		c := &jobCache{jobs: map[string]*cachedJob{}}
		r.cache.Store(c) // before starting the watch, which clears r.cache when it ends
		c.watch, p.cache = watchJobs(st, l.Revision, func() { r.cache.CompareAndSwap(c, nil) }), c
	}
	p.pages = pagesOfAll(slices.Collect(maps.Keys(named)), p.scale())
	return p, nil
}

// jobPass is one read of many jobs.
type jobPass struct {
	st        store.Store
	cache     *jobCache // nil unless the reader is in follow mode
	fleet     fleetKeys
	began     time.Time // when the replicas were listed; used as "now" for cached jobs
	total     int
	pages     []jobPage       // all pages of the store; empty if the cache is already filled
	outdated  map[string]bool // the jobs to read by name
	trim      func(*Job, int)
	abandoned func() error // returns an error once the caller has given up

	jobs []Job
}

// scale returns the factor for the size of a page and for its timeout. The timeout must grow with the size, because a driver may need many
// round trips for one page: Redis returns 200 keys in each.
func (p *jobPass) scale() int {
	if p.cache == nil {
		return oneTimeScale
	}
	return 1
}

func (p *jobPass) run(ctx context.Context) error {
	p.jobs = make([]Job, 0, p.total)
	if p.cache != nil {
		p.judgeCached()
	}
	if err := p.readPages(ctx, p.pages); err != nil {
		return err
	}
	return p.readPages(ctx, pagesOf(slices.Sorted(maps.Keys(p.outdated))))
}

// judgeCached adds the cached jobs that are still up to date to the result, and the others to p.outdated.
func (p *jobPass) judgeCached() {
	for job, c := range p.cache.jobs {
		if p.abandoned() != nil {
			return
		}
		if p.outdated[job] || c.isOutdated(p.fleet.listing, p.began) {
			p.outdated[job] = true
			continue
		}
		k := c.keys
		k.listing, k.pause = p.fleet.listing, p.fleet.listing.Entry(keyspace.PauseKey(job))
		k.paused = k.pause != nil
		p.fleet.describe(&k)
		if c.settled != nil && p.trim == nil {
			p.add(c.refreshed(&k, p.began))
			continue
		}
		k.runs = c.runs.unpack()
		if j := k.job(p.began); j.Late && !c.late {
			p.outdated[job] = true
		} else {
			p.add(j)
		}
	}
}

func (p *jobPass) readPages(ctx context.Context, pages []jobPage) error {
	for _, page := range pages {
		l, err := within(ctx, time.Duration(p.scale())*requestTimeout, p.st.List, page.query())
		if err != nil {
			return err
		}
		if p.cache != nil {
			p.cache.watch.idle.Reset(watchIdle)
			p.cache.watch.noteRead(&l)
			for _, job := range page.jobs {
				delete(p.cache.jobs, job)
			}
		}
		now := time.Now()
		for job, k := range jobsIn(&l) {
			if !slices.Contains(page.jobs, job) { // an unknown job: this page lacks its leader and metadata, so read it by name
				p.outdated[job] = true
				continue
			}
			bare := *k
			p.fleet.describe(k)
			j := k.job(now)
			if p.cache != nil {
				p.cache.jobs[job] = newCachedJob(bare, j, now)
			}
			p.add(j)
		}
	}
	return nil
}

func (p *jobPass) add(j Job) {
	if p.abandoned() == nil {
		j.Missed = slices.Clone(j.Missed) // release the backing array, which was sized for all expected times
		j.trim(p.trim, p.total)
		p.jobs = append(p.jobs, j)
	}
}

// cachedJob holds a job's cached keys. Because the watch can lag, the job is also read again when its leader changes, when its next run or
// retry is due, and before it is reported as late. The same happens when a member whose work outlived its run comes or goes.
type cachedJob struct {
	keys     jobKeys // with runs, listing, pause and the replica fields unset
	runs     packedRuns
	detached map[string]bool // whether each member whose work outlived its run was alive
	awaited  time.Time       // when the next run or retry is due; zero if none is expected
	late     bool
	settled  *Job // the computed status, without Runs; nil unless isSettled was true
}

// newCachedJob returns a cache entry for the keys k, from which j was computed at the time now.
func newCachedJob(k jobKeys, j Job, now time.Time) *cachedJob {
	c := &cachedJob{runs: pack(k.runs), late: j.Late}
	for _, r := range k.runs {
		if r.marks.Detached != "" {
			if c.detached == nil {
				c.detached = map[string]bool{}
			}
			c.detached[r.Member] = r.marks.DetachedAlive
		}
	}
	for _, t := range []time.Time{j.Due, j.RetryAt} {
		if t.After(now) && (c.awaited.IsZero() || t.Before(c.awaited)) {
			c.awaited = t
		}
	}
	if k.isSettled(j, now) {
		j.Runs, j.Missed = nil, slices.Clone(j.Missed)
		c.settled = &j
	}
	k.runs, k.listing, k.pause = nil, nil, nil
	c.keys = k
	return c
}

// isSettled reports whether the status j can be reused until the job is due, because only the job's replicas or a pause can change that
// status. That is true of most jobs, and recomputing thousands of them would take most of a scrape's time.
func (k *jobKeys) isSettled(j Job, now time.Time) bool {
	open := func(r Record) bool {
		return r.State == Running || r.State == Lost || r.ByHand || r.isUnfinished() || r.marks.Detached != "" || r.At.After(now)
	}
	marked := slices.ContainsFunc([]time.Time{k.spec.Since, k.spec.Trimmed, k.spec.LastMissed, k.spec.lastCarried().Add(maxAllowance)}, now.Before)
	return j.Owed == 0 && j.Due.After(now) && j.Due.Equal(j.Next) && j.LastMissed.IsZero() && !marked && !slices.ContainsFunc(j.Runs, open)
}

// refreshed returns the cached status, updated with the current replicas and pause from k.
func (c *cachedJob) refreshed(k *jobKeys, now time.Time) Job {
	j := *c.settled
	j.Paused, j.Replicas, j.Refused = k.paused, k.replicas, k.refused
	if len(k.replicas) == 0 && !k.lastSeen.IsZero() { // isUnattended needs the runs only if there is no replica
		k.runs = c.runs.unpack()
	}
	k.judgeFleet(&j, now)
	return j
}

// isOutdated reports whether the job must be read again, given a current listing of the leaders and members.
func (c *cachedJob) isOutdated(l *store.Listing, now time.Time) bool {
	for member, alive := range c.detached {
		if alive != (l.Entry(keyspace.MemberKey(member)) != nil) {
			return true
		}
	}
	return c.keys.leading != leadingToken(l, c.keys.name) || !c.awaited.IsZero() && !now.Before(c.awaited)
}
