package once

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/follow"
	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// A replica follows the records of its own jobs, for its memory, for failures and for requested runs. It lists them together with the header, and
// then watches each prefix from that revision. Watches have no order among each other, and so cannot tell a deletion from the loss of
// all data. Only a listing can. So the replica lists again after these events:
//
//   - A reconciliation has found another epoch, or jobs under other prefixes.
//   - A record that the replica remembers is deleted.
//   - The store lacks the history that a watch needs.

// maxWatches is the most prefixes that a replica watches one by one. With more, it watches the records of all jobs.
const maxWatches = 32

// runSelection says which records a replica follows, and in which epoch it expects them.
type runSelection struct {
	scope string
	jobs  []string // besides those under the scope
	epoch string
}

func (s runSelection) equal(other runSelection) bool {
	return s.scope == other.scope && s.epoch == other.epoch && slices.Equal(s.jobs, other.jobs)
}

func (s runSelection) has(job string) bool {
	_, found := slices.BinarySearch(s.jobs, job)
	return found || underScope(s.scope, job)
}

// prefixes returns the prefixes to list, and those to watch.
func (s runSelection) prefixes() (listed, watched []string) {
	all := []string{keyspace.DataPrefix + keyspace.JobRuns, keyspace.DataPrefix + keyspace.JobNotes}
	if len(s.jobs) > maxNamed {
		return all, all
	}
	if s.scope != "" {
		listed = []string{all[0] + keyspace.ScopeStart(s.scope), all[1] + keyspace.ScopeStart(s.scope)}
	}
	for _, job := range s.jobs {
		listed = append(listed, keyspace.DataPrefix+keyspace.RunsOf(job), keyspace.DataPrefix+keyspace.HandRunsOf(job))
	}
	if len(listed) > maxWatches {
		return listed, all
	}
	return listed, listed
}

// selectRuns makes the replica follow the records of tasks.
func (g *reconciler) selectRuns(tasks map[string]Task, epoch string) {
	s := runSelection{scope: g.opts.Scope, jobs: outsideOf(g.opts.Scope, slices.Collect(maps.Keys(tasks))), epoch: epoch}
	if g.unselect != nil {
		if s.equal(g.selection) {
			return
		}
		g.unselect()
	}
	ctx, cancel := context.WithCancel(g.stop)
	ended := make(chan struct{})
	g.selection = s
	g.unselect = func() {
		cancel()
		<-ended // so that no older event follows the next listing
	}
	g.watches.Go(func() {
		defer close(ended)
		g.followRuns(ctx, s)
	})
}

// followRuns follows a selection until ctx ends.
func (r *replica) followRuns(ctx context.Context, s runSelection) {
	listed, watched := s.prefixes()
	keys := []string{headerKey}
	if len(s.jobs) <= maxNamed { // otherwise the prefixes cover these keys
		for _, job := range s.jobs {
			keys = append(keys, keyspace.DataPrefix+keyspace.OlderRunsKey(job))
		}
	}
	pauses := retry.Backoff{Min: shortestPause, Max: time.Second, Jitter: retry.Around}
	for {
		l, err := listWithin(ctx, r.st, store.Query{Keys: keys, Prefixes: listed})
		if err == nil {
			pauses.Reset()
			r.noteListing(s, &l)
			r.watchRuns(ctx, s, watched, l.Revision)
		}
		if errors.Is(err, store.ErrClosed) || !retry.Sleep(ctx, pauses.Next()) { // the member reports the store's trouble
			return
		}
	}
}

// watchRuns returns when ctx ends, or when the replica must list again.
func (r *replica) watchRuns(ctx context.Context, s runSelection, prefixes []string, after store.Revision) {
	ctx, relist := context.WithCancel(ctx)
	defer relist()
	var watches sync.WaitGroup
	defer watches.Wait()
	for _, prefix := range prefixes {
		watches.Go(func() {
			for batch, err := range follow.From(ctx, r.st, prefix, store.Listing{Revision: after}, follow.Fail, nil) {
				if errors.Is(err, store.ErrCompacted) || err == nil && !r.noteEvents(s, batch.Events) {
					relist()
				}
			}
		})
	}
	<-ctx.Done()
}

// storedRecord is a change of the record of a selected job.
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

func (r *replica) noteListing(s runSelection, l *store.Listing) {
	var records []storedRecord
	for _, e := range l.Entries {
		if record, selected := s.recordOf(store.Event{Entry: e}); selected {
			records = append(records, record)
		}
	}
	r.memory.replace(headerOf(l.Entry(headerKey)).Epoch, r.restored.Load().epoch, records)
	r.failures.replace(records, l)
	signal(r.requested)
}

// noteEvents reports whether the events suffice, without a new listing.
func (r *replica) noteEvents(s runSelection, events []store.Event) bool {
	for _, ev := range events {
		record, selected := s.recordOf(ev)
		if !selected {
			continue
		}
		if ev.Deleted && r.memory.has(record) {
			return false
		}
		r.failures.note(record)
		if record.run.isUnsuccessful() { // the next try may be for this replica
			r.poller.pollSoon()
		}
		if requestsChanged := r.memory.note(record); requestsChanged {
			signal(r.requested)
			r.poller.pollSoon()
		}
	}
	return true
}
