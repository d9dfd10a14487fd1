package expiry

import (
	"cmp"
	"context"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/storectx/handlestate"
	"github.com/tenure-go/tenure/store"
)

// world is a server with leases, and processes that hold and observe them. It runs in virtual time.
type world struct {
	t *testing.T

	mu        sync.Mutex
	leases    map[store.LeaseID]*held
	observers []*Observer
	state     int64
	marks     int
	rows      int   // the number of leases and pulses that the server has sent
	reads     int   // the number of calls of Pulses
	refuse    error // the answer to End
	ends      int   // the number of calls of End
}

// held is a lease on the server.
type held struct {
	Pulse
	renewed, ended time.Time
}

func newWorld(t *testing.T) *world {
	t.Helper()
	return &world{t: t, leases: map[store.LeaseID]*held{}, state: 1}
}

func (w *world) Leases(_ context.Context, known int64) (all []store.Lease, state int64, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.leases {
		if l.ended.IsZero() && known != w.state {
			all = append(all, l.Lease)
		}
	}
	w.rows += 1 + len(all)
	return all, w.state, nil
}

func (w *world) Pulses(_ context.Context, ids []store.LeaseID) ([]Pulse, error) {
	w.mu.Lock()
	w.reads++
	w.mu.Unlock()
	return w.pulsesOf(ids), nil
}

func (w *world) pulsesOf(ids []store.LeaseID) (all []Pulse) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range ids {
		if l := w.leases[id]; l.ended.IsZero() {
			all = append(all, l.Pulse)
		}
	}
	w.rows += len(ids)
	return all
}

func (w *world) End(_ context.Context, p Pulse) (bool, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ends++
	l := w.leases[p.ID]
	switch {
	case w.refuse != nil:
		return false, w.refuse
	case !l.ended.IsZero():
		return true, nil
	case l.Mark != p.Mark:
		return false, nil
	case time.Since(l.renewed) < l.TTL:
		w.t.Errorf("a lease of %v was ended %v after its last renewal", l.TTL, time.Since(l.renewed))
	}
	l.ended = time.Now()
	w.state++
	return true, nil
}

// observer returns a handle without a lease.
func (w *world) observer(readOnly bool) *Observer { return w.observerWith(w, readOnly) }

func (w *world) observerWith(d Driver, readOnly bool) *Observer {
	o := New(d, readOnly)
	w.t.Cleanup(o.Close)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.observers = append(w.observers, o)
	return o
}

// kind describes a process.
type kind struct {
	ttl     time.Duration
	beat    time.Duration // between two renewals; zero: a third of the TTL
	leases  int           // beside the first
	skew    time.Duration // of its wall clock
	place   int64         // in the ring; zero: any
	carries bool          // its renewals read pulses, and follow the observer's suggestions
}

// process renews its leases until it dies.
type process struct {
	*Observer
	ids []store.LeaseID
	die func()
}

func (w *world) start(k kind) process { return w.startWith(w, k) }

func (w *world) startWith(d Driver, k kind) process {
	p := process{Observer: w.observerWith(d, false)}
	if k.place != 0 {
		p.first = store.LeaseID(k.place << handleBits)
	}
	for range 1 + k.leases {
		p.ids = append(p.ids, p.NewID())
	}
	w.renew(p, k)
	w.mu.Lock()
	w.state++
	observers := w.observers
	w.mu.Unlock()
	for _, o := range observers {
		for _, id := range p.ids {
			o.Saw(store.Lease{ID: id})
		}
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	var renewing sync.WaitGroup
	p.die = func() { cancel(); renewing.Wait(); p.Close() }
	renewing.Go(func() {
		beat := cmp.Or(k.beat, k.ttl/3)
		for next := time.Now().Add(beat); retry.Sleep(ctx, time.Until(next)); {
			next = time.Now().Add(beat)
			if k.carries {
				ids, found := p.Along(handlestate.WithBeat(ctx, &handlestate.Beat{
					Interval: beat, Read: func(map[store.LeaseID]handlestate.Pulse) {}, Hasten: func(at time.Time) { next = at },
				}))
				found(w.pulsesOf(ids))
			}
			w.renew(p, k)
		}
	})
	w.t.Cleanup(p.die)
	return p
}

func (w *world) renew(p process, k kind) {
	for _, id := range p.ids {
		pulse := Pulse{ID: id, TTL: k.ttl, Written: time.Now().Add(k.skew)}
		w.mu.Lock()
		if l := w.leases[id]; l != nil && !l.ended.IsZero() {
			w.t.Error("the lease of a live process has ended")
		}
		w.marks++
		pulse.Mark = strconv.Itoa(w.marks)
		w.leases[id] = &held{Pulse: pulse, renewed: time.Now()}
		w.mu.Unlock()
		p.Renewed(pulse)
	}
}

// outlived returns for how many TTLs the leases of a process have outlived their last renewal, at most.
func (w *world) outlived(p process) (ttls float64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, id := range p.ids {
		l := w.leases[id]
		end := l.ended
		if end.IsZero() {
			end = time.Now()
		}
		ttls = max(ttls, float64(end.Sub(l.renewed))/float64(l.TTL))
	}
	return ttls
}

// count returns the rows and the calls of End during a time.
func (w *world) count(d time.Duration) (rows, ends int) {
	w.mu.Lock()
	w.rows, w.ends = 0, 0
	w.mu.Unlock()
	time.Sleep(d) // virtual
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.rows, w.ends
}

// list tells a handle that its user has listed entries of processes, by a prefix.
func list(o *Observer, of ...process) {
	var entries []store.Entry
	for _, p := range of {
		entries = append(entries, store.Entry{Key: "k", Lease: p.ids[0]})
	}
	o.Listed(store.Prefix(""), entries)
}
