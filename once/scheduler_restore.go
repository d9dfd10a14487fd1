package once

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// If the store loses all its data, operators would no longer see that a job's last run has failed. So the header key holds a random epoch,
// and each scheduler remembers every job's last finished run, even a manual one. When a scheduler sees a different epoch, it writes the run
// back, and begins no run in a term that started before it did so. The header lists the restored jobs, so only the first scheduler restores
// each one. scheduler_vouch.go keeps runs from being repeated, and the store's handle restores pauses and drains.

// header is the value stored under headerKey, shared by all jobs. Epoch is a random ID. The key is never deleted, so a different epoch
// means that the store lost its data.
type header struct {
	Epoch    string  `json:"life"`
	Restored []byte  `json:"restored,omitempty"` // concatenated jobHash of each job restored in this epoch
	Census   *census `json:"census,omitempty"`

	cond     store.Cond // holds until another replica writes the header
	proposed string     // see nextEpoch
}

// headerOf decodes the header. If the store has none, e is nil and the returned epoch is empty.
func headerOf(e *store.Entry) (g header) {
	if e == nil {
		return header{cond: store.Absent(headerKey)}
	}
	_ = json.Unmarshal(e.Value, &g) // an unreadable value is overwritten by the next commit
	g.cond = store.ModifiedAt(headerKey, e.Modified)
	return g
}

// nextEpoch returns the epoch that the header has after the next commit.
func (g *header) nextEpoch() string {
	g.proposed = cmp.Or(g.Epoch, g.proposed, rand.Text()[:10])
	return g.proposed
}

// after returns the updated header, to be written in the same commit as the given changes.
func (g header) after(changes []change) header {
	g.Epoch = g.nextEpoch()
	for _, c := range changes {
		if h := hashJob(c.job); c.restores {
			g.Restored = slices.Concat(g.Restored, h[:])
		}
	}
	return g
}

// memory holds the last finished run of each of a replica's jobs, so that it can be restored after a data loss. It also tracks the
// requested runs in progress. The runFollower in scheduler_runs.go keeps it up to date.
type memory struct {
	mu        sync.Mutex
	epoch     string // epoch of the last listing
	last      map[string]rememberedRun
	requested map[string]bool // record keys of the requested runs in progress
}

type rememberedRun struct {
	store.Entry
	token tenure.Token
	epoch string // the epoch in which the record was read
}

// recordIn reports whether key is a run record, under keyspace.RunsOf or keyspace.HandRunsOf, and returns its job.
func recordIn(key string) (job string, ok bool) {
	parts := strings.SplitN(strings.TrimPrefix(key, keyspace.DataPrefix), "/", 3)
	if len(parts) < 3 {
		return "", false
	}
	job = keyspace.Unescape(parts[1])
	return job, strings.HasPrefix(key, keyspace.DataPrefix+keyspace.RunsOf(job)) || strings.HasPrefix(key, keyspace.DataPrefix+keyspace.HandRunsOf(job))
}

// replace resets each job for which the function covers returns true. records must be all the records of those jobs in the given epoch.
// Runs remembered from the earlier epoch toRestore are kept, because the replica may still have to restore them.
func (m *memory) replace(covers func(job string) bool, epoch, toRestore string, records []storedRecord) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.epoch = epoch
	maps.DeleteFunc(m.last, func(job string, run rememberedRun) bool {
		return covers(job) && (run.epoch == epoch || run.epoch != toRestore)
	})
	maps.DeleteFunc(m.requested, func(key string, _ bool) bool {
		job, _ := recordIn(key)
		return covers(job)
	})
	for _, r := range records {
		m.apply(r)
	}
}

// note applies a change to a record, and reports whether a requested run began or ended.
func (m *memory) note(r storedRecord) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := len(m.requested)
	m.apply(r)
	return len(m.requested) != before
}

// apply updates m with a change to a record. m.mu must be held.
func (m *memory) apply(r storedRecord) {
	setMember(m.requested, r.Entry.Key, r.run.State == Running && r.run.marks.Request != "")
	switch old, ended := m.last[r.job], r.run.State == Done || r.run.isUnsuccessful(); {
	case ended && r.run.Token >= old.token: // even in a new epoch, where a call may have written back an older run
		m.last[r.job] = rememberedRun{r.Entry, r.run.Token, m.epoch}
	case old.Key == r.Entry.Key && old.epoch == m.epoch: // e.g. a retry began; the calls for that time remember unfinished runs themselves
		delete(m.last, r.job)
	}
}

// has reports whether r is the remembered record of its job.
func (m *memory) has(r storedRecord) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last[r.job].Key == r.Entry.Key
}

func (m *memory) requestedRuns() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Keys(m.requested))
}

func (m *memory) lastRun(job, epoch string) (store.Entry, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last[job].Entry, m.last[job].epoch == epoch
}

// restorePoint identifies the store epoch that a replica is in sync with; the epoch changes when the store loses all its data. It also
// holds the revision at which the replica finished restoring its jobs, if that was needed.
type restorePoint struct {
	epoch    string
	revision store.Revision
	lostAt   time.Time // the last loss after which the replica has written back its runs
}

// mayBegin reports whether a run may begin in a term. The term must have started after the jobs were restored, because an earlier term
// may not have seen the restored record.
func (r *replica) mayBegin(js jobState, term tenure.Token) bool {
	s := r.restored.Load()
	if headerOf(js.header).Epoch != s.epoch {
		signal(r.changed)
		return false
	}
	return term > s.revision
}

// restorations returns the changes that restore the last runs after the store has lost its data. Only the first replica restores
// a job, so that a slower replica cannot undo what an operator has done since, such as deleting the job.
func (g *reconciler) restorations(ctx context.Context, now header, epoch string, tasks map[string]Task) (changes []change, err error) {
	l, err := listWithin(ctx, g.st, store.Prefix(keyspace.DataPrefix+keyspace.JobRuns, keyspace.DataPrefix+keyspace.JobNotes))
	if err != nil {
		return nil, err
	}
	for _, job := range slices.Sorted(maps.Keys(tasks)) {
		if hasJob(now.Restored, job) {
			continue
		}
		c := change{job: job, restores: true, loss: "the store lost its data, and the job's last run could not be restored"}
		if run, ok := g.memory.lastRun(job, epoch); ok && l.Entry(run.Key) == nil {
			c.conds, c.ops = []store.Cond{store.Absent(run.Key)}, []store.Op{store.Put(run.Key, run.Value, store.NoLease)}
		}
		changes = append(changes, c)
	}
	return changes, nil
}
