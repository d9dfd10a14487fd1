package once

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Many services can share a store, so a replica avoids reading other services' jobs when it reconciles its tasks with the store. It must
// still find every job in its own scope, or it could create a second job for the same task.
//
// Most jobs in a scope are named SCOPE/NAME, so one prefix selects them. The rest are "unprefixed": jobs that the scope adopted under their
// old names, and jobs with no scope. A replica can only ask for those by the names it knows, so it can miss one. The census detects that.
// It is stored in the header, and counts each scope's unprefixed jobs. It also holds the earliest retirement time in the store, which shows
// whether any retired job is due for deletion.
//
// A replica falls back to reading all jobs, and takes a new census, in these cases:
//
//   - The header has no census.
//   - The replica found fewer unprefixed jobs than the census lists for its scope.
//   - A task has no job yet, so it may have to adopt or replace one.
//   - A job replaces one that the replica has not found.
//   - A retired job in any scope is due for deletion.
//   - The store is a small store. Every read transfers all keys anyway, so its header has no census.
//
// Invariants:
//
//   - A count is never too low. A replica creates an unprefixed job only after reading all jobs, and counts it in its first commit.
//   - No job was retired before the time in the census.
//
// After a job is deleted or revived, a count may be too high, or the time too early. That only causes a full read, which corrects the
// census. Package move copies jobs without counting them. The next full read finds those too, and the replica that made it then announces
// its jobs, which makes the other replicas in the scope reconcile again.

// maxNamed is the maximum number of jobs that a replica requests by name. Beyond that, it reads all jobs.
const maxNamed = 256

// census summarizes all jobs in the store, so that a replica can tell whether reading its own jobs is enough.
type census struct {
	Unprefixed map[string]int `json:"strays,omitempty"` // number of unprefixed jobs, by scope
	Retired    time.Time      `json:"retired,omitzero"` // when the oldest retired job was retired
}

func (c *census) equal(other *census) bool {
	if c == nil || other == nil {
		return c == other
	}
	return maps.Equal(c.Unprefixed, other.Unprefixed) && c.Retired.Equal(other.Retired)
}

func (c *census) noteRetirement(at time.Time) {
	if c.Retired.IsZero() || at.Before(c.Retired) {
		c.Retired = at
	}
}

// underScope reports whether the job's name starts with the scope's prefix.
func underScope(scope, job string) bool { return scope != "" && strings.HasPrefix(job, scope+"/") }

// isUnprefixed reports whether a job with source s belongs to a scope, possibly the empty one, but its name lacks that scope's prefix. The
// census counts such jobs. A job with neither a scope nor an ID is not counted, because only a task with the same name can use it.
func isUnprefixed(job string, s Source) bool {
	return (s.Scope != "" || s.ID != "") && !underScope(s.Scope, job)
}

// scan holds what one reconciliation read from the store, and the jobs it chose for its tasks as a result.
type scan struct {
	store.Listing
	whole  bool      // the listing includes every job in the store
	lostAt time.Time // see failover.Safety
	header header
	stored map[string]*jobKeys
	peers  map[string]peer
	tasks  map[string]Task
	own    peer // the list of those tasks that this replica publishes

	lineages map[string]*lineage // by job; set only for the scan that the reconciliation uses
}

// unprefixedOf returns the names of a scope's jobs that lack the scope's prefix.
func (s *scan) unprefixedOf(scope string) (jobs []string) {
	for job, k := range s.stored {
		if k.origin.Scope == scope && isUnprefixed(job, k.origin.Source) {
			jobs = append(jobs, job)
		}
	}
	return jobs
}

func (s *scan) lacksUnprefixed(scope string) bool {
	return s.header.Census != nil && len(s.unprefixedOf(scope)) < s.header.Census.Unprefixed[scope]
}

// suffices reports whether a partial scan is enough, because reading the remaining jobs could not change any decision.
func (s *scan) suffices(now time.Time) bool {
	c, scope := s.header.Census, s.own.Scope
	if c == nil || s.lacksUnprefixed(scope) || isExpired(c.Retired, now) {
		return false
	}
	for job, t := range s.tasks {
		mayBeRenamed := t.Source.Digest != "" && isAbsent(s.stored[job]) // its predecessor may have no scope
		if mayBeRenamed || !isSettled(t, job, s.stored[job]) {
			return false
		}
		if k := s.stored[job]; k != nil && slices.ContainsFunc(k.origin.Follows, func(old string) bool { return s.stored[old] == nil && !underScope(scope, old) }) {
			return false
		}
	}
	return true
}

// isSettled reports whether chooseJobs matched the task to job by a rule that only considers the task's own scope. If so, jobs in other
// scopes cannot change the match. k may be nil.
func isSettled(t Task, job string, k *jobKeys) bool {
	from := t.Source
	inScope := k != nil && k.origin.Scope == from.Scope
	if from.ID != "" {
		return inScope && k.origin.ID == from.ID && !k.isRetired()
	}
	return from.Scope == "" || inScope && (job == t.Name || job == scoped(from.Scope, t.Name))
}

// isExpired reports whether a job retired at the given time is due for deletion. A zero time means not retired.
func isExpired(retired, now time.Time) bool {
	return !retired.IsZero() && now.Sub(retired) > keptRetired
}

// scan reads the jobs that this replica needs to reconcile. It tries narrow reads first, and falls back to reading all jobs.
func (g *reconciler) scan(ctx context.Context) (*scan, error) {
	scope := g.opts.Scope
	known := slices.Concat(g.unprefixed, g.linked, slices.Collect(maps.Keys(g.taskTable.tasks)), slices.Collect(maps.Keys(g.dropped)))
	guessed := slices.Clone(known)
	for _, t := range g.set.tasks {
		guessed = append(guessed, t.Name)
	}
	ledgers := g.linked != nil || slices.ContainsFunc(g.set.tasks, func(t Task) bool { return t.InOrder > 0 })
	tries := [][]string{known, guessed}
	if scope == "" {
		tries = tries[1:]
	}
	for _, jobs := range tries {
		jobs = outsideOf(scope, jobs)
		if len(jobs) > maxNamed || g.isSmall() {
			break
		}
		s, err := g.read(ctx, notesOf(scope, jobs, ledgers))
		if err != nil || s.suffices(g.opts.Clock()) {
			return s, err
		}
		if !s.lacksUnprefixed(scope) {
			break
		}
	}
	s, err := g.read(ctx, store.Prefix(keyspace.DataPrefix+keyspace.JobNotes, groupsPrefix))
	if err == nil {
		s.whole = true
	}
	return s, err
}

func (r *replica) isSmall() bool { return r.st.Capabilities().MaxTotal != 0 }

// outsideOf returns the jobs whose names lack the scope's prefix, sorted and without duplicates.
func outsideOf(scope string, jobs []string) []string {
	jobs = slices.DeleteFunc(slices.Sorted(slices.Values(jobs)), func(job string) bool { return underScope(scope, job) })
	return slices.Compact(jobs)
}

// notesOf returns a query for the sources and schedules of the named jobs and of all jobs under the scope's prefix. It also selects any
// shard groups with the same names, and the ledgers if they may matter.
func notesOf(scope string, jobs []string, ledgers bool) (q store.Query) {
	if scope != "" {
		q = store.Prefix(keyspace.DataPrefix+keyspace.JobNotes+keyspace.ScopeStart(scope), groupsPrefix+keyspace.ScopeStart(scope))
	}
	for _, job := range jobs {
		q.Keys = append(q.Keys, keyspace.DataPrefix+keyspace.JobSourceKey(job), keyspace.DataPrefix+keyspace.JobSpecKey(job), keyspace.GroupKey(job))
		if ledgers {
			q.Keys = append(q.Keys, ledgerKey(job))
		}
	}
	return q
}

// read lists the jobs that q selects, along with the shared header key, the replicas, the pauses and this host's drain. It then chooses a
// job for each task.
func (g *reconciler) read(ctx context.Context, q store.Query) (*scan, error) {
	q.Keys = append(q.Keys, headerKey, keyspace.DrainKey(g.opts.Host))
	q.Prefixes = append(q.Prefixes, keyspace.FleetPrefix, keyspace.PausePrefix)
	l, lostAt, err := g.poller.losses.list(ctx, g.st, q)
	if err != nil {
		return nil, err
	}
	s := &scan{Listing: l, lostAt: lostAt, header: headerOf(l.Entry(headerKey)), stored: jobsIn(&l), peers: peersIn(&l)}
	s.tasks = chooseJobs(g.set.tasks, g.opts.Scope, s.stored, g.taskTable.tasks, g.namer(&s.header))
	s.own = g.announcement(s.tasks)
	s.peers[s.own.Member] = s.own
	return s, nil
}

// nextCensus returns the summary of all jobs to write together with the given changes. The changes may take several commits, so the summary
// must be valid before, between and after those commits.
func (g *reconciler) nextCensus(s *scan, changes []change) *census {
	if g.isSmall() {
		return nil
	}
	var c census
	if s.whole {
		c = s.count()
	} else {
		c = *s.header.Census
	}
	for _, change := range changes {
		if !change.retired.IsZero() {
			c.noteRetirement(change.retired)
		}
	}
	return &c
}

// count computes the summary of all jobs from a full scan. A job that is moving to another scope is counted in both scopes.
func (s *scan) count() census {
	c := census{Unprefixed: map[string]int{}}
	for job, k := range s.stored {
		if isUnprefixed(job, k.origin.Source) {
			c.Unprefixed[k.origin.Scope]++
		}
		if k.isRetired() {
			c.noteRetirement(k.origin.Retired)
		}
	}
	for job, t := range s.tasks {
		k := s.stored[job]
		counted := k != nil && k.origin.Scope == t.Source.Scope && isUnprefixed(job, k.origin.Source)
		if !counted && isUnprefixed(job, t.Source) && s.records(job) {
			c.Unprefixed[t.Source.Scope]++
		}
	}
	return c
}

// records reports whether this replica should write its task's Source for the job.
func (s *scan) records(job string) bool {
	return s.Entry(keyspace.GroupKey(job)) == nil && mayRecord(s.tasks[job].Source, s.stored[job], s.peers)
}
