package shard_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// simFault strikes a host or the store. Most faults last for d, while the next ones begin.
type simFault struct {
	name   string
	strike func(w *simWorld, h *simHost, d time.Duration)
}

var simFaults = []simFault{
	{"crash", func(w *simWorld, h *simHost, _ time.Duration) { h.crash(); w.restart(h) }},
	{"stop", func(w *simWorld, h *simHost, _ time.Duration) { h.end(false); w.restart(h) }},
	{"close", func(w *simWorld, h *simHost, _ time.Duration) { h.end(true); w.restart(h) }},
	{"pause", func(_ *simWorld, h *simHost, d time.Duration) {
		simFor(&h.link.asleep, d)
		h.inject(d, faultstore.Fault{Kind: faultstore.Partition})
	}},
	{"partition", func(_ *simWorld, h *simHost, d time.Duration) {
		h.inject(d, faultstore.Fault{Kind: faultstore.Partition})
	}},
	{"lost-requests", simCalls(faultstore.Fail)},
	{"lost-replies", simCalls(faultstore.LoseReply)},
	{"slow-requests", simCalls(faultstore.Delay)},
	{"late-requests", simCalls(faultstore.Late)},
	{"late-writes", func(w *simWorld, h *simHost, d time.Duration) { // after the function's next write
		w.after(d, h.st.Inject(faultstore.Fault{Kind: faultstore.Late, Match: isSimWrite, Count: 1 + w.random.IntN(3), Delay: simTTL + w.upTo(simTTL/2)}))
	}},
	{"late-replies", func(w *simWorld, h *simHost, d time.Duration) {
		h.harmed.Store(true)
		w.slowDown(&h.link.lag, d)
	}},
	{"lagging-watches", func(w *simWorld, h *simHost, d time.Duration) { w.slowDown(&h.link.behind, d) }},
	{"stalled-watches", func(w *simWorld, h *simHost, d time.Duration) {
		w.after(d, h.st.Inject(faultstore.Fault{Kind: faultstore.Stall}))
	}},
	{"silent-watch", func(_ *simWorld, h *simHost, _ time.Duration) { // for good; a new watch works
		h.st.Inject(faultstore.Fault{Kind: faultstore.Stall, Count: 1, Match: func(c faultstore.Call) bool {
			return strings.HasPrefix(c.Prefix, "data/")
		}})
	}},
	{"compaction", func(w *simWorld, h *simHost, d time.Duration) {
		for _, st := range []*faultstore.Store{h.st, w.reader} {
			heal := st.Inject(faultstore.Fault{Kind: faultstore.Break})
			w.after(d, func() { w.compact(); heal() })
		}
	}},
	{"drain", func(w *simWorld, h *simHost, d time.Duration) {
		w.operate(func(ctx context.Context) error { return tenure.Drain(ctx, w.operator, h.id, tenure.Reason{}) })
		w.after(d, func() {
			w.operate(func(ctx context.Context) error { return tenure.Undrain(ctx, w.operator, h.id) })
		})
	}},
	{"group-paused", func(w *simWorld, _ *simHost, d time.Duration) {
		w.operate(func(ctx context.Context) error { return w.view().Pause(ctx, tenure.Reason{}) })
		w.after(d, func() { w.operate(w.view().Unpause) })
	}},
	{"planner-deposed", func(w *simWorld, _ *simHost, _ time.Duration) {
		w.logf("Depose returns %v", w.view().Depose(context.Background(), 0, tenure.Reason{}))
	}},
	{"sick", func(_ *simWorld, h *simHost, d time.Duration) { simFor(&h.sick, d) }},
	{"functions-fail", func(_ *simWorld, h *simHost, d time.Duration) { simFor(&h.failing, d) }},
	{"functions-hang", func(_ *simWorld, h *simHost, d time.Duration) { simFor(&h.hanging, d) }},
	{"resign", func(w *simWorld, h *simHost, _ time.Duration) { w.resign(h) }},
	{"shard-fails", func(w *simWorld, _ *simHost, d time.Duration) { simFor(&w.badShards, 3*d) }},
	{"transfer", func(w *simWorld, h *simHost, d time.Duration) {
		to := w.hosts[w.random.IntN(len(w.hosts))].id
		w.order(h, d, func(ctx context.Context, name string) error {
			return shard.Transfer(ctx, w.operator, simGroup, name, to)
		})
	}},
	{"depose", func(w *simWorld, h *simHost, d time.Duration) {
		w.order(h, d, func(ctx context.Context, name string) error { return shard.Depose(ctx, w.operator, simGroup, name) })
	}},
	{"new-spec", func(w *simWorld, _ *simHost, _ time.Duration) {
		spec := w.anySpec()
		w.logf("the spec becomes %v", spec)
		w.operate(func(ctx context.Context) error {
			err := shard.Set(ctx, w.operator, simGroup, spec)
			if errors.Is(err, tenure.ErrPaused) {
				return nil
			}
			w.spec = spec
			return err
		})
	}},
	{"lease-revoked", func(w *simWorld, h *simHost, _ time.Duration) {
		w.rob(h, func(ctx context.Context, seat store.Entry) error { return w.truth.Revoke(ctx, seat.Lease) })
	}},
	{"seat-deleted", func(w *simWorld, h *simHost, _ time.Duration) {
		w.rob(h, func(ctx context.Context, seat store.Entry) error {
			_, err := w.truth.Commit(ctx, store.Tx{If: []store.Cond{store.ModifiedAt(seat.Key, seat.Modified)}, Then: []store.Op{store.Delete(seat.Key)}})
			return err
		})
	}},
	{"lost-commits", func(w *simWorld, h *simHost, d time.Duration) {
		if w.kind == simReplicated {
			w.failOver(h, d)
		} else if w.kind == simSmall || w.flaw.goesBack {
			w.restore(h, d)
		}
	}},
}

func isSimWrite(c faultstore.Call) bool {
	return len(c.Tx.Then) > 0 && c.Tx.Then[0].Key == "data/"+simKey
}

// simCalls harms the next few commits, or all calls of some kind.
func simCalls(kind faultstore.Kind) func(*simWorld, *simHost, time.Duration) {
	return func(w *simWorld, h *simHost, d time.Duration) {
		f := faultstore.Fault{Kind: kind, Delay: w.upTo(simLongest), Hang: w.random.IntN(2) == 0}
		switch w.random.IntN(4) {
		case 0:
			f.Ops = faultstore.Op(w.random.IntN(int(faultstore.OpAll)))
		case 1:
			f.Ops = faultstore.OpCommit
		default: // leave out the writes of functions, which would use up the count
			f.Ops, f.Count = faultstore.OpCommit, 1+w.random.IntN(3)
			f.Match = func(c faultstore.Call) bool { return !isSimWrite(c) }
		}
		h.inject(d, f)
	}
}

func (w *simWorld) slowDown(lag *atomic.Int64, d time.Duration) {
	lag.Store(int64(w.upTo(simTTL / 2)))
	w.after(d, func() { lag.Store(0) })
}

// termOf returns a term that the host holds, or nil.
func (w *simWorld) termOf(h *simHost) *simTerm {
	held, _ := w.sample()
	if i := slices.IndexFunc(held, func(t *simTerm) bool { return t.host == h }); i >= 0 {
		return held[i]
	}
	return nil
}

func (w *simWorld) resign(h *simHost) {
	if t := w.termOf(h); t != nil {
		w.after(0, func() { _ = t.Resign(context.Background()) }) // the end of the schedule shows the outcome
	}
}

// order sends an order for a shard of the host, and waits up to d for its outcome. Many are refused, with good reason.
func (w *simWorld) order(h *simHost, d time.Duration, send func(context.Context, string) error) {
	if t := w.termOf(h); t != nil {
		w.after(0, func() {
			ctx, cancel := context.WithTimeout(context.Background(), d)
			defer cancel()
			w.logf("the order for %v returns %v", t, send(ctx, t.Name()))
		})
	}
}

// rob takes a seat away, as an operator must not. Two terms may then be held until the host notices.
func (w *simWorld) rob(h *simHost, take func(context.Context, store.Entry) error) {
	t, ctx := w.termOf(h), context.Background()
	if t == nil {
		return
	}
	all, err := w.truth.List(ctx, store.Keys(t.Guard().Key))
	if err != nil || len(all.Entries) == 0 || all.Entries[0].Modified != t.Token() {
		return
	}
	simFor(&h.robbedAt, 0)
	h.harmed.Store(true)
	w.mu.Lock()
	t.robbed = true
	w.mu.Unlock()
	if take(ctx, all.Entries[0]) == nil {
		w.logf("%v is robbed", t)
	}
}

// failOver loses a hand-over that was visible. The hosts but one may stay with the old primary for d.
// Revisions go on above the lost ones, and watches list again, as the drivers ensure.
func (w *simWorld) failOver(h *simHost, d time.Duration) {
	w.harmAll()
	w.primary.Lock()
	restore := w.memory.Backup()
	w.detached = true
	w.primary.Unlock()
	w.resign(h)
	w.pass(w.upTo(simTTL / 2))
	for _, other := range w.hosts {
		if other != h && w.random.IntN(2) == 0 {
			other.inject(d, faultstore.Fault{Kind: faultstore.Partition})
		}
	}
	w.primary.Lock()
	defer w.primary.Unlock()
	lost := w.revision()
	for restore(); w.revision() <= lost; {
		_, _ = w.memory.Commit(context.Background(), store.Tx{Then: []store.Op{store.Put("data/filler", nil, store.NoLease)}}) // the loop checks it
	}
	w.compact()
	w.detached = false
	w.logf("a replica is promoted; revisions up to %d are lost", lost)
}

// restore goes back to a backup from before a hand-over. A handle that remembers the past reads at once.
func (w *simWorld) restore(h *simHost, d time.Duration) {
	var restore func()
	if w.kind == simSmall {
		restore = w.registers.backup()
	} else {
		restore = w.memory.Backup()
	}
	w.resign(h)
	w.pass(d)
	w.revision()
	w.harmAll()
	restore()
	w.revision()
	w.logf("the store is restored")
}

func (w *simWorld) harmAll() {
	for _, h := range w.all {
		h.harmed.Store(true)
	}
}

// revision returns 0 while the store refuses requests after a restore.
func (w *simWorld) revision() store.Revision {
	all, _ := w.truth.List(context.Background(), store.Prefix(""))
	return all.Revision
}

func (w *simWorld) compact() {
	if w.memory != nil {
		w.memory.Compact(1 << 60)
	}
}

// operate repeats an operator's command until the store answers.
func (w *simWorld) operate(command func(context.Context) error) {
	if err := store.Await(context.Background(), command, nil); err != nil {
		w.failf(simRuns, "an operator's command: %v", err)
	}
}

func (w *simWorld) anySpec() shard.Spec {
	if !w.named {
		return shard.Spec{Count: 1 + w.random.IntN(simShards)}
	}
	var s shard.Spec
	for _, i := range w.random.Perm(simShards)[:1+w.random.IntN(simShards)] {
		s.Names = append(s.Names, fmt.Sprint("tenant-", i))
	}
	return s
}
