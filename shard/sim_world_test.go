package shard_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

const (
	simGroup   = "orders"
	simShards  = 12 // at most
	simSteps   = 20
	simTTL     = 4 * time.Second
	simLongest = 2 * simTTL // of a fault
	simNotice  = 2 * simTTL // how long a term whose seat was taken away may be held beside the next
	// simRecovery covers the longest back-off of a member and of a function, a minute each.
	simRecovery = 3 * time.Minute
)

// simKind is a kind of store.
type simKind string

const (
	simFull       simKind = "memstore"
	simReplicated simKind = "memstore with a replica"
	simSmall      simKind = "regstore"
)

// simFlaw is a mistake of the store or of the program, which the checks must find.
type simFlaw struct {
	shortLeases   time.Duration // leases end so much too early
	unguarded     bool          // the store ignores the conditions of a function's write
	unordered     bool          // it ignores only the condition that orders such writes
	hidesReplicas bool          // the store does not admit VisibleEarly
	goesBack      bool          // revisions go back in a restore
	worksOn       time.Duration // work goes on for so long after its function has returned
	max           int           // of member a, unknown to the checks
	cutAtEnd      bool          // no member reaches the store when it closes
}

// simWorld runs the schedule of a seed. The seed determines the setting and the faults. Goroutines that
// wake at the same time run in any order, so two runs of a seed can differ.
type simWorld struct {
	simLedger
	random    *rand.Rand // for the goroutine of the schedule alone
	kind      simKind
	flaw      simFlaw
	faults    []simFault
	named     bool
	deposes   bool         // it has that fault
	badShards atomic.Int64 // until this time some shards fail on every host
	slow      bool         // requests and the ends of functions take time
	flapLimit int
	options   shard.Options
	spec      shard.Spec

	memory    *memstore.Store
	registers *simRegisters
	truth     store.Store // without faults
	operator  store.Store
	reader    *faultstore.Store // of the Map
	primary   sync.RWMutex      // guards detached
	detached  bool              // the replica gets no writes

	hosts, all []*simHost
	timers     sync.WaitGroup
}

// newSimWorld takes the faults of these names, or a part of all faults. A part lets rare pairs meet.
func newSimWorld(seed uint64, flaw simFlaw, only ...string) *simWorld {
	r := rand.New(rand.NewPCG(seed, 0))
	w := &simWorld{
		random: r, flaw: flaw, kind: []simKind{simFull, simReplicated, simFull, simSmall}[seed%4],
		named: r.IntN(3) == 0, slow: r.IntN(4) > 0, flapLimit: -r.IntN(2),
	}
	for len(w.faults) == 0 {
		for _, f := range simFaults {
			if slices.Contains(only, f.name) || len(only) == 0 && r.IntN(5) < 2 {
				w.faults = append(w.faults, f)
			}
		}
	}
	w.deposes = slices.ContainsFunc(w.faults, func(f simFault) bool { return f.name == "depose" })
	w.spec = w.anySpec()
	w.options = shard.Options{Count: w.spec.Count, Names: w.spec.Names, Settle: time.Millisecond + w.upTo(3*simTTL)}
	if more := rand.New(rand.NewPCG(seed, 1)); len(only) == 0 {
		w.options.Max = max(more.IntN(12)-8, 0)
		w.options.DrainTimeout = time.Duration(more.IntN(2)) * simTTL / 2
		if !w.named && more.IntN(4) == 0 {
			w.options.Slots, w.options.Count, w.options.Max = w.spec.Count, 0, 1
		}
	}
	return w
}

func (w *simWorld) upTo(d time.Duration) time.Duration {
	return time.Duration(w.random.Int64N(int64(d)))
}

func (w *simWorld) pass(d time.Duration) {
	_ = simSleep(context.Background(), d)
	synctest.Wait()
}

func (w *simWorld) after(d time.Duration, f func()) {
	w.timers.Go(func() {
		_ = simSleep(context.Background(), d)
		f()
	})
}

func (w *simWorld) open() store.Store {
	if w.kind == simSmall {
		return regstore.New(w.registers, regstore.Options{Name: "registers"})
	}
	return w.memory.Open()
}

// run must be called in a bubble, which also fails if a goroutine stays behind.
func (w *simWorld) run() {
	w.began, w.broken = time.Now(), map[simRule]string{}
	if w.kind == simSmall {
		w.registers = &simRegisters{Memory: regstore.NewMemory(), names: map[string]bool{}}
	} else {
		w.memory = memstore.NewWith(memstore.Options{MaxOps: 12 * w.random.IntN(2)})
	}
	w.truth, w.operator = w.open(), &simLink{Store: w.open(), w: w}
	w.reader = faultstore.New(&simLink{Store: w.open(), w: w})
	defer w.truth.Close()
	defer w.operator.Close()
	defer w.reader.Close()
	w.logf("over %s with %+v", w.kind, w.options)
	for i := range 2 + w.random.IntN(3) {
		w.hosts = append(w.hosts, w.start(string(rune('a'+i))))
	}
	defer w.closeAll()
	w.pass(simTTL)
	mirror, err := shard.Follow(context.Background(), w.reader, simGroup)
	if err != nil {
		w.failf(simProgress, "no group after a TTL: %v", err)
		return
	}
	defer mirror.Close()
	for range simSteps {
		f, h, d := w.faults[w.random.IntN(len(w.faults))], w.victim(), w.upTo(simLongest)
		w.logf("FAULT %s: %s, %v", f.name, h.id, d.Round(time.Millisecond))
		f.strike(w, h, d)
		w.pass(w.upTo([]time.Duration{simTTL / 20, simTTL / 3, simTTL}[w.random.IntN(3)]))
		w.sample()
	}
	w.pass(2*simLongest + 2*simTTL) // the last late request has arrived, and the last lease of it has ended
	for _, h := range w.hosts {     // a loss of commits can bring a drain or a pause back
		w.operate(func(ctx context.Context) error { return tenure.Undrain(ctx, w.operator, h.id) })
	}
	w.operate(w.view().Unpause)
	w.logf("the faults are over")
	w.recovers(mirror)
}

func (w *simWorld) view() *tenure.View { return tenure.NewView(w.operator, simGroup) }

// victim prefers the planner.
func (w *simWorld) victim() *simHost {
	h := w.hosts[w.random.IntN(len(w.hosts))]
	if w.random.IntN(3) == 0 {
		s, _ := shard.Read(context.Background(), w.truth, simGroup) // no planner after an error
		if i := slices.IndexFunc(w.hosts, func(h *simHost) bool { return h.id == s.Planner }); i >= 0 {
			return w.hosts[i]
		}
	}
	return h
}

// recovers waits until the group is even, and checks that it then stays as it is.
func (w *simWorld) recovers(mirror *shard.Map) {
	for end := time.Now().Add(simRecovery); w.uneven(mirror) != nil; w.pass(simTTL) {
		if time.Now().After(end) {
			w.failf(simProgress, "%v", w.uneven(mirror))
			return
		}
	}
	before, _ := w.sample()
	w.pass(w.options.Settle + simTTL)
	if after, _ := w.sample(); !slices.Equal(before, after) {
		w.failf(simSticky, "%v became %v", before, after)
	}
}

// uneven returns nil if each shard that fits has a function at work, the counts differ by at most one, and both
// the status and the map name the holders.
func (w *simWorld) uneven(mirror *shard.Map) error {
	status, err := shard.Read(context.Background(), w.truth, simGroup)
	held, working := w.sample()
	shards := w.spec.Len()
	if w.options.Slots > 0 && status.Spec.Len() == w.options.Slots { // a member that starts lowers their number
		shards = min(shards, w.options.Slots)
	}
	want := min(shards, cmp.Or(w.options.Max, simShards)*len(w.hosts))
	// With a Max, a shard that has failed may have no holder to clear its record.
	const keys = "data/.shards/" + simGroup
	hints, _ := w.truth.List(context.Background(), store.Prefix(keys+"/f/", keys+"/o/")) // Read has shown the error
	if len(status.Free) == 0 && len(status.Troubles)+len(hints.Entries) > 0 {
		return fmt.Errorf("%d failure records and orders are left: %+v", len(hints.Entries), status)
	}
	if err != nil || len(held) != want || working != want || len(status.Members) != len(w.hosts) {
		return errors.Join(err, fmt.Errorf("%d of %d shards are held, and %d at work: %+v", len(held), want, working, status))
	}
	counts := map[*simHost]int{}
	for _, h := range w.hosts {
		counts[h] = 0
	}
	for _, t := range held {
		counts[t.host]++
		listed := slices.ContainsFunc(status.Members, func(m shard.MemberStatus) bool { return m.ID == t.host.id && slices.Contains(m.Shards, t.Name()) })
		if h, _ := mirror.Holder(t.Name()); !listed || h != (shard.Holder{Member: t.host.id, Endpoint: t.host.id + ":80", Token: t.Token()}) {
			return fmt.Errorf("%v is held; the map has %+v, and the status %+v", t, h, status)
		}
	}
	if n := slices.Collect(maps.Values(counts)); slices.Max(n)-slices.Min(n) > 1 {
		return fmt.Errorf("the counts differ by more than one: %+v", status)
	}
	return nil
}

// closeAll ends all hosts. No key of a member may need its lease to run out.
func (w *simWorld) closeAll() {
	w.logf("all members end")
	for i, h := range w.hosts {
		if w.flaw.cutAtEnd {
			h.st.Inject(faultstore.Fault{Kind: faultstore.Fail})
		}
		h.end(i%2 == 0)
	}
	for _, h := range w.all {
		select {
		case <-h.done:
		case <-time.After(simRecovery):
			w.failf(simRuns, "%s does not end", h.id)
		}
	}
	all, err := w.truth.List(context.Background(), store.Prefix(""))
	var lasting []string
	for _, e := range all.Entries {
		if e.Lease != store.NoLease {
			w.failf(simNothing, "the key %s is still on lease %d", e.Key, e.Lease)
		} else if strings.Contains(e.Key, simGroup) && e.Key != keyspace.LiftedKey && keyspace.GroupHint(e.Key) == "" { // see uneven
			lasting = append(lasting, e.Key)
		}
	}
	if err != nil || len(lasting) > 3 { // the spec, the plan and the homes
		w.failf(simNothing, "the keys %q stay; %v", lasting, err)
	}
	w.timers.Wait()
	if held, _ := w.sample(); len(held) > 0 {
		w.failf(simNothing, "%v are still held", held)
	}
}
