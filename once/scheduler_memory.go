package once

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/lostorder"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// guard is the value under guardKey. Nothing deletes that key, so another life means that the store was emptied.
type guard struct {
	Life     string `json:"life"`
	Restored []byte `json:"restored,omitempty"` // a jobHash for each job that a replica has restored in this life

	cond store.Cond // holds while no other replica commits
}

// guardOf decodes the guard. Without one, e is nil and the life is empty.
func guardOf(e *store.Entry) (g guard) {
	if e == nil {
		return guard{cond: store.Absent(guardKey)}
	}
	_ = json.Unmarshal(e.Value, &g) // the next commit replaces a value that cannot be read
	g.cond = store.ModifiedAt(guardKey, e.Modified)
	return g
}

// after returns the guard that a commit of changes writes.
func (g guard) after(changes []change) guard {
	if g.Life == "" {
		g.Life = rand.Text()[:10]
	}
	for _, c := range changes {
		if h := hashJob(c.job); c.restores {
			g.Restored = slices.Concat(g.Restored, h[:])
		}
	}
	return g
}

func (g guard) hasRestored(job string) bool {
	h := hashJob(job)
	return slices.ContainsFunc(slices.Collect(slices.Chunk(g.Restored, len(h))), func(b []byte) bool { return slices.Equal(b, h[:]) })
}

// memory has the last ended run of each job, as a replica's watch has shown it.
type memory struct {
	mu   sync.Mutex
	life string
	last map[string]rememberedRun
}

type rememberedRun struct {
	store.Entry
	token tenure.Token
	life  string // in which the store had it
}

// recordIn returns the job of a key under keysOf or handKeys.
func recordIn(key string) (job string, ok bool) {
	parts := strings.SplitN(strings.TrimPrefix(key, protocol.DataPrefix), "/", 3)
	if len(parts) < 3 {
		return "", false
	}
	job = protocol.Unescape(parts[1])
	return job, strings.HasPrefix(key, protocol.DataPrefix+keysOf(job)) || strings.HasPrefix(key, protocol.DataPrefix+handKeys(job))
}

// noteLife takes the guard from a batch of events. It comes before noteRun, so that a loss does not count as a deletion.
func (m *memory) noteLife(events []store.Event) {
	i := slices.IndexFunc(events, func(ev store.Event) bool { return ev.Entry.Key == guardKey })
	if i < 0 {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.life = guardOf(&events[i].Entry).Life
	for job, run := range m.last {
		if run.life == "" { // it is older than the guard
			run.life = m.life
			m.last[job] = run
		}
	}
}

// noteRun takes a change of a record. r is zero if the record was deleted, or cannot be read.
func (m *memory) noteRun(job string, e store.Entry, r Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch old, ended := m.last[job], r.State != "" && r.State != Running; {
	case ended && (old.life != m.life || r.Token >= old.token):
		m.last[job] = rememberedRun{e, r.Token, m.life}
	case old.Key == e.Key && old.life == m.life: // the calls for a time remember its running record
		delete(m.last, job)
	}
}

func (m *memory) lastRun(job, life string) (store.Entry, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.last[job].Entry, m.last[job].life == life
}

// settlement is the life of the store for which a replica has restored its jobs, and the revision by which it had.
type settlement struct {
	life     string
	revision store.Revision
}

// mayBegin reports whether a run may begin in a term. One from before the restoration may have passed a lost pause.
func (r *replica) mayBegin(js jobState, term tenure.Token) bool {
	s := r.settled.Load()
	if guardOf(js.guard).Life != s.life {
		signal(r.changed)
		return false
	}
	return term > s.revision
}

// watchOrders makes the replica reconcile, and so remember its orders, when a pause or the drain of its host begins or ends.
func (r *replica) watchOrders(ctx context.Context) {
	drain := protocol.DrainKey(r.opts.Host)
	applies := func(ev store.Event) bool {
		return ev.Entry.Key == drain || strings.HasPrefix(ev.Entry.Key, protocol.PausePrefix)
	}
	for batch, err := range store.Follow(ctx, r.st, protocol.ControlPrefix, nil) {
		if err != nil {
			return // the polls still show each order
		}
		if slices.ContainsFunc(batch.Events, applies) {
			signal(r.changed)
		}
	}
}

// restorations returns the changes that bring back the pauses and last runs of an earlier life. Only the first replica
// restores a job, so a late one undoes no order that has come since.
func (g *registrar) restorations(ctx context.Context, now guard, life string, tasks map[string]Task) (changes []change, err error) {
	l, err := listWithin(ctx, g.st, store.Prefix(protocol.DataPrefix+protocol.JobRuns, protocol.DataPrefix+protocol.JobNotes, protocol.PausePrefix))
	if err != nil {
		return nil, err
	}
	for _, job := range slices.Sorted(maps.Keys(tasks)) {
		c := change{job: job, restores: true, loss: "the store has lost its data, and the pause and the last run of the job are not restored"}
		restore := func(e store.Entry) {
			if l.Entry(e.Key) == nil {
				c.conds, c.ops = append(c.conds, store.Absent(e.Key)), append(c.ops, store.Put(e.Key, e.Value, store.NoLease))
			}
		}
		if pause := g.before.Entry(protocol.PauseKey(job)); lostorder.ByOperator(pause) {
			restore(*pause)
		}
		if now.hasRestored(job) {
			if c.ops != nil && g.isNews(job, "unpaused "+life) {
				memberapi.MemberOf(g.member).OrderLost(lostorder.Pause("job", job))
			}
			continue
		}
		if c.ops != nil {
			g.warnOnce(job, "paused "+life, errors.New("the store has lost its data, so this host restores the pause of the job; "+
				"a host that has started since the loss may have run the job"))
		}
		if run, ok := g.memory.lastRun(job, life); ok {
			restore(run)
		}
		changes = append(changes, c)
	}
	return changes, nil
}
