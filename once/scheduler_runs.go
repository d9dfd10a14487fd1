package once

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/follow"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A replica follows its own jobs' run records, so that it can restore them after a data loss, rank replicas by failures, and notice
// requested runs. Thousands of jobs have too many records for one request. So it lists the jobs one page at a time, reading the header with
// each page, and starts watching after the first page.
//
//	job      event                                                       next state
//	-------  ----------------------------------------------------------  ----------
//	unknown  a reconciliation finds it among the tasks, or in the scope  pending
//	pending  its page is read                                            listed
//	listed   the record that the replica remembers is deleted            pending
//	any      a reconciliation no longer finds it                         unknown
//
// Events from separate watches are not ordered, so a watch cannot tell an ordinary deletion from the loss of all data. Only the header in a
// page can, which is why a deletion causes another read. The replica starts over, with all jobs pending, when:
//
//   - A reconciliation or a page finds a different epoch, or a page has a lower revision than the previous one.
//   - The store has compacted the history that a watch needs.
//   - The number of prefixes crosses maxWatches.
//
// Invariants:
//
//   - A job's watch starts at or before the revision of its page, so no change is missed.
//   - A single goroutine applies pages and changes, and skips changes that a page already included. So a job's state never goes backward.
//   - A pending job's last run stays in memory until its page is read, because the replica may have to restore that run.

const (
	// maxWatches is the maximum number of prefixes that a replica watches individually. Beyond that, it watches the records of all jobs.
	maxWatches = 32
	// runPageJobs is the maximum number of jobs in a page. Each job adds three operations to the request, which must fit in one etcd
	// transaction.
	runPageJobs = 32
)

// runSelection says which jobs' records a replica follows, and which store epoch it expects.
type runSelection struct {
	scope string
	jobs  map[string]bool // the tasks' jobs, and all other known jobs under the scope's prefix
	epoch string
}

func (s runSelection) has(job string) bool { return s.jobs[job] || underScope(s.scope, job) }

func allRunPrefixes() []string {
	return []string{keyspace.DataPrefix + keyspace.JobRuns, keyspace.DataPrefix + keyspace.JobNotes}
}

func runPrefixesOf(job string) []string {
	return []string{keyspace.DataPrefix + keyspace.RunsOf(job), keyspace.DataPrefix + keyspace.HandRunsOf(job)}
}

// prefixes returns the prefixes to watch, and whether they cover all jobs of the store.
func (s runSelection) prefixes() (watched []string, all bool) {
	if s.scope != "" {
		for _, prefix := range allRunPrefixes() {
			watched = append(watched, prefix+keyspace.ScopeStart(s.scope))
		}
	}
	for job := range s.jobs {
		if !underScope(s.scope, job) {
			watched = append(watched, runPrefixesOf(job)...)
		}
	}
	if len(watched) > maxWatches {
		return allRunPrefixes(), true
	}
	return watched, false
}

// selectRuns makes the replica follow the records of the jobs in a scan.
func (g *reconciler) selectRuns(found *scan, epoch string) {
	s := runSelection{scope: g.opts.Scope, jobs: map[string]bool{}, epoch: epoch}
	for job := range found.tasks {
		s.jobs[job] = true
	}
	for job := range found.stored {
		if underScope(s.scope, job) {
			s.jobs[job] = true
		}
	}
	if g.selections == nil {
		g.selections = make(chan runSelection, 1)
		f := &runFollower{replica: g.replica, selection: s, selections: g.selections}
		g.watches.Go(func() { f.run(g.stop) })
		return
	}
	select {
	case <-g.selections: // discard an unread selection; only the latest matters
	default:
	}
	g.selections <- s
}

// runFollower follows the records of a replica's jobs. Only the goroutine that calls run modifies it.
type runFollower struct {
	*replica
	selection  runSelection
	selections <-chan runSelection

	// The remaining fields are reset when the follower starts over.
	pending  map[string]bool
	listedAt map[string]store.Revision // the revision of each job's page
	epoch    string                    // store epoch in which the pages were read
	revision store.Revision            // revision of the last page
	paged    bool                      // at least one page has been read
	unwatch  map[string]func()         // by prefix; each func stops a watch and waits for it to exit
	updates  chan runUpdate
}

// runUpdate is a batch of events from a watch, or the news that its history was compacted.
type runUpdate struct {
	events    []store.Event
	compacted bool
}

// run follows the selected records until ctx is done or the store is closed.
func (f *runFollower) run(ctx context.Context) {
	pauses := retry.Backoff{Min: shortestPause, Max: time.Second, Jitter: retry.Around}
	for f.follow(ctx, &pauses) && retry.Sleep(ctx, pauses.Next()) {
	}
}

// follow lists all selected jobs and then applies their changes. When it returns, it reports whether the follower must start over.
func (f *runFollower) follow(ctx context.Context, pauses *retry.Backoff) (again bool) {
	f.pending, f.listedAt, f.paged = maps.Clone(f.selection.jobs), map[string]store.Revision{}, false
	f.unwatch, f.updates = map[string]func(){}, make(chan runUpdate)
	defer f.keepWatches(nil)
	nextPage := time.After(0)
	for {
		select {
		case <-ctx.Done():
			return false
		case s := <-f.selections:
			if !f.reselect(s) {
				return true
			}
		case u := <-f.updates:
			if u.compacted {
				return true
			}
			f.noteEvents(u.events)
		case <-nextPage:
			nextPage = nil
			jobs, q := f.nextPage()
			l, err := listWithin(ctx, f.st, q)
			switch {
			case errors.Is(err, store.ErrClosed):
				return false
			case err != nil: // no warning here, because the member already reports store errors
				nextPage = time.After(pauses.Next())
			case !f.notePage(jobs, &l):
				return true
			default:
				pauses.Reset()
				f.startWatches(ctx, l.Revision)
			}
		}
		if nextPage == nil && len(f.pending) > 0 {
			nextPage = time.After(0)
		}
	}
}

// reselect switches to following another set of jobs. It returns false if the replica must start over.
func (f *runFollower) reselect(s runSelection) bool {
	old := f.selection
	f.selection = s
	_, watchedAll := old.prefixes()
	prefixes, all := s.prefixes()
	if s.epoch != old.epoch || all != watchedAll {
		return false
	}
	f.keepWatches(prefixes)
	maps.DeleteFunc(f.listedAt, func(job string, _ store.Revision) bool { return !s.jobs[job] })
	maps.DeleteFunc(f.pending, func(job string, _ bool) bool { return !s.has(job) })
	for job := range s.jobs {
		if _, listed := f.listedAt[job]; !listed {
			f.pending[job] = true
		}
	}
	if f.paged {
		f.replace(func(job string) bool { return !s.has(job) }, nil, &store.Listing{})
	}
	return true
}

// nextPage returns some of the jobs whose records have yet to be read, and the query for those records.
func (f *runFollower) nextPage() (jobs map[string]bool, q store.Query) {
	q = store.Keys(headerKey)
	if f.isSmall() && len(f.pending) > runPageJobs { // a small store transfers all keys in each request, so paging saves nothing
		q.Prefixes = allRunPrefixes()
		return maps.Clone(f.pending), q
	}
	jobs = map[string]bool{}
	for _, job := range slices.Sorted(maps.Keys(f.pending))[:min(len(f.pending), runPageJobs)] {
		jobs[job] = true
		q.Keys, q.Prefixes = append(q.Keys, keyspace.DataPrefix+keyspace.OlderRunsKey(job)), append(q.Prefixes, runPrefixesOf(job)...)
	}
	return jobs, q
}

// notePage applies the listing of one page of jobs. It returns false if the replica must start over.
func (f *runFollower) notePage(jobs map[string]bool, l *store.Listing) bool {
	epoch, first := headerOf(l.Entry(headerKey)).Epoch, !f.paged
	if !first && (epoch != f.epoch || l.Revision < f.revision) {
		return false
	}
	f.epoch, f.revision, f.paged = epoch, l.Revision, true
	var records []storedRecord
	for _, e := range l.Entries {
		if record, selected := f.selection.recordOf(store.Event{Entry: e}); selected && jobs[record.job] {
			records = append(records, record)
			f.rememberStored(record)
		}
	}
	// The first page also clears the jobs that are not in any page, because we may have missed changes to them.
	f.replace(func(job string) bool { return jobs[job] || first && !f.pending[job] }, records, l)
	for job := range jobs {
		f.listedAt[job] = l.Revision
		delete(f.pending, job)
	}
	if len(f.memory.requestedRuns()) > 0 {
		signal(f.requested)
	}
	return true
}

// replace discards what the replica knows about each job for which the function covers returns true, and loads records instead.
func (f *runFollower) replace(covers func(job string) bool, records []storedRecord, l *store.Listing) {
	f.memory.replace(covers, f.epoch, f.restored.Load().epoch, records)
	f.failures.replace(covers, records, l)
}

// startWatches starts the watches that the selection needs, unless they are running.
func (f *runFollower) startWatches(ctx context.Context, after store.Revision) {
	prefixes, _ := f.selection.prefixes()
	for _, prefix := range prefixes {
		if f.unwatch[prefix] != nil {
			continue
		}
		ctx, cancel := context.WithCancel(ctx)
		var watch sync.WaitGroup
		watch.Go(func() { f.watch(ctx, prefix, after) })
		f.unwatch[prefix] = func() {
			cancel()
			watch.Wait() // so that its events cannot arrive after those of a later watch
		}
	}
}

// keepWatches stops every watch whose prefix is not in prefixes.
func (f *runFollower) keepWatches(prefixes []string) {
	for prefix, unwatch := range f.unwatch {
		if !slices.Contains(prefixes, prefix) {
			unwatch()
			delete(f.unwatch, prefix)
		}
	}
}

func (f *runFollower) watch(ctx context.Context, prefix string, after store.Revision) {
	for batch, err := range follow.From(ctx, f.st, prefix, store.Listing{Revision: after}, follow.Fail, nil) {
		select {
		case f.updates <- runUpdate{batch.Events, errors.Is(err, store.ErrCompacted)}:
		case <-ctx.Done():
			return
		}
	}
}

// storedRecord is a write or deletion of a selected job's run record.
type storedRecord struct {
	store.Event
	job string
	run Record // zero if the record was deleted, or cannot be read
}

func (s runSelection) recordOf(ev store.Event) (r storedRecord, selected bool) {
	job, isRecord := recordIn(ev.Entry.Key)
	if !isRecord || !s.has(job) {
		return r, false
	}
	run, _ := decode(job, asData(ev.Entry))
	return storedRecord{ev, job, run}, true
}

// rememberStored remembers r if it is the record of a scheduled time.
func (f *runFollower) rememberStored(r storedRecord) {
	if r.run.State != "" && r.Entry.Key == scheduledPlace(r.job, r.run.At).key() {
		f.remember(r.job, r.run)
	}
}

func (f *runFollower) noteEvents(events []store.Event) {
	for _, ev := range events {
		record, selected := f.selection.recordOf(ev)
		switch {
		case !selected:
			continue
		case ev.Entry.Modified <= f.listedAt[record.job]: // already included in the job's page
		case ev.Deleted && f.memory.has(record):
			f.pending[record.job] = true
		default:
			f.failures.note(record)
			f.rememberStored(record)
			if requestsChanged := f.memory.note(record); requestsChanged {
				signal(f.requested)
				f.poller.pollSoon()
			}
		}
		if record.run.isUnsuccessful() { // this replica may be next in line to retry
			f.poller.pollSoon()
		}
	}
}
