package shard_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

var errSimFailed = errors.New("a failure of the simulation")

// simHost is one process, from its start to its end.
type simHost struct {
	w      *simWorld
	id     string
	link   *simLink
	st     *faultstore.Store
	member atomic.Pointer[tenure.Member]
	stop   context.CancelFunc // ends the context of Run
	done   chan struct{}
	writes latewrites.Checker

	asked    atomic.Bool  // to end
	harmed   atomic.Bool  // it has had a fault that can cost a lease
	robbedAt atomic.Int64 // when somebody last took its lease or a seat away

	// These last until the time that they hold.
	sick, failing, hanging atomic.Int64
}

func simUntil(v *atomic.Int64) time.Duration { return time.Until(time.Unix(0, v.Load())) }

func simFor(v *atomic.Int64, d time.Duration) { v.Store(max(v.Load(), time.Now().Add(d).UnixNano())) }

// robbed reports whether the host may not know yet that it has lost a term, or has functions that
// hang since then.
func (h *simHost) robbed() bool {
	return h.robbedAt.Load() != 0 && simUntil(&h.robbedAt) > -simNotice-simLongest
}

func (w *simWorld) start(id string) *simHost {
	h := &simHost{w: w, id: id, link: &simLink{Store: latewrites.Wrap(w.open()), w: w}, done: make(chan struct{})}
	h.writes.Arrived = func(t tenure.Term, tookEffect bool) {
		if tookEffect {
			w.failf(simOrdered, "an abandoned write of %s with token %d has taken effect after a later one", id, t.Token())
		}
	}
	h.st = faultstore.New(h.link)
	if w.slow { // so that faults fall between the steps of a hand-over
		h.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: w.upTo(simTTL / 40)})
	}
	var ctx context.Context
	ctx, h.stop = context.WithCancel(context.Background())
	w.all = append(w.all, h)
	go func() {
		defer close(h.done)
		defer h.st.Close()
		for !h.asked.Load() {
			h.run(ctx)
			_ = simSleep(ctx, simTTL/4)
		}
	}()
	return h
}

// run returns early if Join fails, or if an earlier process with the ID has come back.
func (h *simHost) run(ctx context.Context) {
	m, err := tenure.Join(ctx, h.st, tenure.Options{
		ID: h.id, Endpoint: h.id + ":80", TTL: simTTL, HealthGrace: simTTL / 4, FlapLimit: h.w.flapLimit, NeverExit: true,
		Health: func(context.Context) error {
			if simUntil(&h.sick) > 0 {
				return errSimFailed
			}
			return nil
		},
	})
	if err != nil {
		return
	}
	defer m.Close()
	if h.member.Store(m); h.asked.Load() {
		return
	}
	opts := h.w.options
	if h.id == "a" && h.w.flaw.max > 0 {
		opts.Max = h.w.flaw.max
	}
	err = shard.Run(ctx, m, simGroup, opts, h.work)
	h.w.logf("%s: Run returns %v", h.id, err)
	if !h.asked.Load() && !errors.Is(err, tenure.ErrDuplicateMember) {
		h.w.failf(simRuns, "%s: %v", h.id, err)
	}
}

// work writes once in a while, and at its end. A pause or a hang delays its return.
func (h *simHost) work(ctx context.Context, term *shard.Term) (err error) {
	t := h.w.begin(h, term)
	defer func() {
		if late := h.w.flaw.worksOn; late > 0 {
			h.w.after(late, func() { h.w.leave(t, nil) })
			return
		}
		h.w.leave(t, err)
	}()
	for ctx.Err() == nil {
		if simUntil(&h.w.badShards) > 0 && term.Index()%3 == 0 {
			return errSimFailed
		}
		if simUntil(&h.failing) > 0 {
			switch t.id % 3 {
			case 0:
				panic(errSimFailed)
			case 1:
				return errSimFailed
			}
			return nil
		}
		h.write(ctx, t)
		_ = simSleep(ctx, simTTL)
	}
	if h.w.slow {
		_ = simSleep(context.Background(), time.Duration(t.id%4)*simTTL/20)
	}
	if t.id%2 == 0 {
		_ = simSleep(context.Background(), simUntil(&h.hanging))
	}
	h.link.awake()
	_ = h.writes.Write(context.Background(), term, latewrites.Checkpoint(term, t.write())) // as in write
	return ctx.Err()
}

// write ignores the outcome: simLink checks the writes that take effect.
func (h *simHost) write(ctx context.Context, t *simTerm) {
	_ = h.writes.Write(ctx, t.Term, latewrites.Commit(t.Term, t.write()))
}

func (t *simTerm) write() store.Tx {
	return store.Tx{Then: []store.Op{store.Put(simKey, []byte(strconv.Itoa(t.id)), store.NoLease)}}
}

// inject begins a fault of the link, and ends it after d.
func (h *simHost) inject(d time.Duration, f faultstore.Fault) {
	h.harmed.Store(true)
	h.w.after(d, h.st.Inject(f))
}

// end ends the process by the context of Run, or by Close.
func (h *simHost) end(byClose bool) {
	h.asked.Store(true)
	if m := h.member.Load(); byClose && m != nil {
		if h.w.options.DrainTimeout > 0 && simUntil(&h.hanging) > 0 {
			h.harmed.Store(true) // Close stops waiting, and the lease runs out
		}
		h.w.after(0, func() {
			_ = m.Close() // fails if the link does
			h.stop()
		})
		return
	}
	h.stop()
}

// crash cuts the process off for good. Its terms stay held until their deadline, which is the worst case.
func (h *simHost) crash() {
	h.harmed.Store(true)
	h.asked.Store(true)
	h.st.Inject(faultstore.Fault{Kind: faultstore.Partition})
	h.w.after(2*simTTL, h.stop)
}

// restart replaces a host after a time, with its ID or a new one.
func (w *simWorld) restart(h *simHost) {
	id := h.id
	if w.random.IntN(2) == 0 {
		id = fmt.Sprint(id[:1], len(w.all))
	}
	w.pass(w.upTo(simTTL) * time.Duration(w.random.IntN(2)))
	for i := range w.hosts {
		if w.hosts[i] == h {
			w.hosts[i] = w.start(id)
		}
	}
}
