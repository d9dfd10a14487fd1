package once

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/batch"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// A Scheduler starts one call for each scheduled time of each task. The calls share one member, and their reads are batched. At most 64
// calls campaign concurrently (fewer if the store holds less than 512 KiB), not counting campaigns that have taken more than a second. In a
// small store the calls advance in lockstep, so that their commits can be combined into one write.
//
// If all replicas campaigned for every run, most of their requests would be wasted. So each scheduler announces itself with a key on its
// lease, until it stops, and the undrained schedulers are ranked for each job: first by the job's recent failures (record_failures.go),
// then by a hash of the job and the member. The first campaigns immediately, and each of the others waits until the seat has been vacant
// for another 2 s, so they take over from a scheduler that is slow or cut off. They also watch the keys, and take over immediately when a
// lease is revoked. The ranking only saves requests. The election still decides who runs the job.
//
// scheduler_time.go chooses the times to run, scheduler_reconcile.go names and retires jobs, and scheduler_restore.go and
// scheduler_vouch.go recover from a store that lost data. scheduler_census.go, scheduler_fleet.go and scheduler_runs.go keep a replica from
// reading other services' jobs. scheduler_succession.go links renamed jobs, and scheduler_stop.go starts the jobs that were already due at
// shutdown. scheduler_inorder.go and scheduler_ledgers.go handle Task.InOrder, and scheduler_ahead.go reads jobs before their time.

// maxAuditReads limits how many of a scheduler's checks for missed times read the store concurrently.
const maxAuditReads = 2

// replica holds the state of a Scheduler during one call of Run.
type replica struct {
	*Scheduler
	stop              context.Context // canceled when the scheduler stops
	shutdown          jobapi.Shutdown
	poller            *poller
	trouble           *readTrouble
	reads             batch.Queue[store.Query, store.Listing]
	starts, registers chan struct{} // semaphores that limit concurrent campaigns and schedule writes
	firstPolls        chan struct{} // semaphore for awaitFirstPoll
	calls             sync.WaitGroup
	watches           sync.WaitGroup // the watch goroutines that reconcileLoop starts
	member            *tenure.Member // set before the first task table is published
	runs              sync.Map       // job name to *taskCall, for the jobs running on this replica

	detached atomic.Int64  // number of runs whose work has outlived their term
	idle     chan struct{} // closed when startCalls has returned

	left      chan struct{} // closed when reconcileLoop has returned
	withdrawn bool          // the published list of jobs was deleted; valid once r.left is closed

	taskTables         chan *taskTable // from reconcileLoop to startCalls
	changed, requested chan struct{}   // the watches use these to wake reconcileLoop and startCalls, respectively

	announced  atomic.Pointer[peer]                 // this replica's published list of jobs, as of the last reconciliation
	versions   atomic.Pointer[map[string][]version] // by job, as of the last reconciliation
	ledgers    sync.Map                             // job name to *ledger; see knownLedger
	fleet      fleetView
	restored   atomic.Pointer[restorePoint]
	memory     memory
	latest     latestRuns
	startID    string // see peer.Start
	failures   jobFailures
	audits     audits
	auditReads chan struct{} // semaphore that enforces maxAuditReads
}

func newReplica(stop context.Context, s *Scheduler) *replica {
	trouble := &readTrouble{direct: troubleOf(s.sessionless, s.opts.Member, "", warn.RequestReadRuns)}
	poller := newPoller(s.st, s.opts.Member, s.opts.Clock, store.Prefix(keyspace.PausePrefix, keyspace.DrainPrefix), trouble.report)
	w := batchSizesOf(s.st)
	poller.persistent, poller.gather = true, w.gather
	poller.listed = func(*store.Listing) { trouble.direct.answered() }
	r := &replica{
		Scheduler: s, stop: stop, shutdown: jobapi.NewShutdown(stop, s.opts.private.Hurry), poller: poller, trouble: trouble,
		starts: make(chan struct{}, w.starts), registers: make(chan struct{}, w.registers), firstPolls: make(chan struct{}, maxFirstPolls),
		left: make(chan struct{}), taskTables: make(chan *taskTable), changed: make(chan struct{}, 1), requested: make(chan struct{}, 1),
	}
	r.reads.Send, r.reads.Size = r.listTogether, func(store.Query) float64 { return 1 / float64(w.turns) }
	r.fleet.replicas, r.fleet.requests = map[string]replicaKeys{}, map[string]bool{}
	poller.changing = func() []string { return r.fleet.keysOfRivals(keyspace.ReplicasPrefix) }
	r.restored.Store(new(restorePoint))
	r.versions.Store(new(map[string][]version))
	r.idle = make(chan struct{})
	r.memory.last, r.memory.requested = map[string]rememberedRun{}, map[string]bool{}
	r.latest.byJob, r.latest.versions = map[string]Record{}, map[string][]string{}
	r.startID, poller.losses.changed = rand.Text()[:8], r.changed
	r.audits.causes = map[string]knownCauses{}
	r.audits.possibleMisses, r.auditReads = map[string]possibleMiss{}, make(chan struct{}, maxAuditReads)
	return r
}

// listTogether merges the queries into one request, and returns the same combined listing for each of them.
func (r *replica) listTogether(ctx context.Context, queries []store.Query) ([]store.Listing, error) {
	var all store.Query
	for _, q := range queries {
		all.Keys, all.Prefixes = append(all.Keys, q.Keys...), append(all.Prefixes, q.Prefixes...)
	}
	slices.Sort(all.Keys)
	slices.Sort(all.Prefixes)
	all.Keys, all.Prefixes = slices.Compact(all.Keys), slices.Compact(all.Prefixes)
	l, _, err := r.poller.losses.list(ctx, r.st, all)
	return slices.Repeat([]store.Listing{l}, len(queries)), err
}

func setMember(set map[string]bool, key string, in bool) {
	if in {
		set[key] = true
	} else {
		delete(set, key)
	}
}

// rank returns how many of the rivals have priority over this one for a job. All replicas compute the same order. When a replica leaves, only
// the jobs for which it was first get a new first choice (rendezvous hashing).
func (r *replica) rank(job string, rivals []replicaInfo) (before int) {
	if len(rivals) == 0 {
		return 0
	}
	weight := func(member string) []byte {
		sum := sha256.Sum256([]byte(job + "\x00" + member))
		return sum[:]
	}
	own := weight(r.opts.Member.ID)
	failed, self := r.failures.of(job, r.opts.Clock()), contender{r.opts.Host, r.opts.Member.ID}
	for _, p := range rivals {
		if cmp.Or(r.clockOrder(p.Member), failed.order(self, contender{p.Host, p.Member}), bytes.Compare(weight(p.Member), own)) > 0 {
			before++
		}
	}
	return before
}

// contenders returns the other replicas in the listing that may have the job and are not drained.
func (r *replica) contenders(job string, l *store.Listing) (others []replicaInfo) {
	for _, e := range l.Entries {
		var p replicaInfo
		if !strings.HasPrefix(e.Key, keyspace.ReplicasPrefix) || json.Unmarshal(e.Value, &p) != nil {
			continue
		}
		if known := r.fleet.announcementOf(p.Member); known != nil && !known.has(job) {
			continue
		}
		if !p.isDrained(l) {
			others = append(others, p)
		}
	}
	return others
}
