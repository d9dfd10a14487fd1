package tenuretest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// Arena is a test environment: a store, the simulated processes that use it, and a History of what they do. The store is in memory unless
// the options say otherwise. Its methods are safe for concurrent use. Close stops all of the arena's goroutines.
type Arena struct {
	opts ArenaOptions
	open func() store.Store // returns a new connection to the store, without faults
	st   store.Store        // a connection returned by the function open
	h    *History
	rec  *recorder

	mu        sync.Mutex
	nodes     []*Node
	links     []*Link
	observers []*Observer
	step      time.Duration // the interval between samples in Pass
	closed    bool
}

// ArenaOptions are the settings of an arena. NewArena uses the zero value.
type ArenaOptions struct {
	// Open, if not nil, returns a new handle to a store of your own, which replaces the in-memory store. The arena closes the handles. The
	// store must start without any Tenure keys, its watch must report every change, and it must not compact its history during the test. If
	// the store is a server, the arena works only in real time. If other programs also write to the store, Check and Close may take a
	// second longer and write a temporary key.
	Open func() store.Store
	// Wrap, if not nil, wraps each process's store, underneath the layer that injects faults. Use it to break the store in ways that the
	// built-in faults cannot.
	Wrap func(store.Store) store.Store
	// Quiet turns off automatic sampling, so that only the test calls Sample. By default, the arena calls Sample whenever an election's
	// leader changes.
	Quiet bool
}

// NewArena returns an empty arena.
func NewArena() *Arena { return NewArenaWith(ArenaOptions{}) }

// NewArenaWith returns an empty arena with the given options.
func NewArenaWith(opts ArenaOptions) *Arena {
	a := &Arena{opts: opts, h: NewHistory(), step: tenure.DefaultTTL / 20}
	until := untilListed
	a.open = opts.Open
	if a.open == nil {
		until = untilWatching
		st := memstore.NewWith(memstore.Options{History: 1 << 20}) // large enough that no test loses changes to compaction
		a.open = func() store.Store { return st.Open() }
	}
	a.st = a.open()
	a.rec = newRecorder(a.open(), a.h)
	if !opts.Quiet {
		a.rec.changed = a.Sample
	}
	a.rec.start(until)
	return a
}

// History returns the arena's history. You may record more events in it.
func (a *Arena) History() *History { return a.h }

// Store returns the arena's store, without any faults. Use it to read the store, compact it, or tamper with its keys. Unless the options
// say otherwise, it is a *memstore.Store, which remains readable after Close.
func (a *Arena) Store() store.Store { return a.st }

// Link returns a connection to the store for a process with the given name. It is for programs that create their own Member, as package
// service does. Pass each of their terms to [Link.Track], or Check and Hits will see no leader. To use Expect.Progress, also record a
// [Wanted] event for each candidate.
func (a *Arena) Link(name string) *Link {
	var st store.Store = &releaseSpy{Store: a.open(), rec: a.rec}
	if a.opts.Wrap != nil {
		st = a.opts.Wrap(st)
	}
	l := newLink(a.h, name, st)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.links = append(a.links, l)
	return l
}

// Join creates a member with its own connection to the store. opts.Trace is called after each event has been recorded. The errors are those
// of tenure.Join.
//
// To restart a member that has crashed, call Join again with its ID.
func (a *Arena) Join(ctx context.Context, opts tenure.Options) (*Node, error) {
	if opts.ID == "" {
		a.mu.Lock()
		opts.ID = fmt.Sprintf("m%d", len(a.nodes)+1)
		a.mu.Unlock()
	}
	return a.JoinOver(ctx, a.Link(opts.ID), opts)
}

// JoinOver is like Join, but uses an existing link, so that you can start faults before the member joins. The link's name becomes the
// member's ID.
func (a *Arena) JoinOver(ctx context.Context, l *Link, opts tenure.Options) (*Node, error) {
	n := &Node{Link: l, calls: map[string]int{}, releases: map[tenure.Token]bool{}}
	opts.ID, opts.NeverExit = l.name, true
	opts.Trace = n.trace(opts.Trace)
	opts.Logger = cmp.Or(opts.Logger, slog.New(slog.DiscardHandler)) // warnings about injected faults would only be noise
	m, err := tenure.Join(ctx, l.Store(), opts)
	if err != nil {
		return nil, err
	}
	n.Member = m
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, other := range a.links {
		if other != l && other.name == l.name {
			other.replaced()
		}
	}
	a.nodes = append(a.nodes, n)
	if opts.TTL > 0 {
		a.step = min(a.step, opts.TTL/20)
	}
	return n, nil
}

// Sample records, for each tracked term, whether it is currently held. It skips terms that ended long ago.
func (a *Arena) Sample() {
	a.mu.Lock()
	links := slices.Clone(a.links)
	a.mu.Unlock()
	for _, l := range links {
		l.sample()
	}
}

// Pass sleeps for d, and meanwhile calls Sample twenty times per TTL, using the shortest TTL in the arena.
func (a *Arena) Pass(d time.Duration) {
	for end := time.Now().Add(d); ; {
		a.Sample()
		left := time.Until(end)
		if left <= 0 {
			return
		}
		a.mu.Lock()
		step := a.step
		a.mu.Unlock()
		time.Sleep(min(left, step))
	}
}

// Heal ends every fault except crashes, and records that all faults are over.
func (a *Arena) Heal() {
	a.mu.Lock()
	links := slices.Clone(a.links)
	a.mu.Unlock()
	for _, l := range links {
		l.heal()
	}
	a.h.Record(Event{Kind: FaultsOver})
}

// Hits returns the number of faults that affected a leader, keyed by the fault's name in the history. A fault that never hit a leader has
// tested nothing.
func (a *Arena) Hits() map[string]int {
	a.mu.Lock()
	defer a.mu.Unlock()
	hits := map[string]int{}
	for _, l := range a.links {
		l.mu.Lock()
		for text, n := range l.hits {
			hits[text] += n
		}
		l.mu.Unlock()
	}
	return hits
}

// Check waits until all changes in the store so far have been recorded, and then checks the history. It returns nil or a *Violation, or
// another error if the recording failed.
//
// After a term is lost, the next leader does not wait for the old leader's function. So Check passes even if that function ignores its
// context and runs concurrently with its successor. To catch that, check your program's own data.
func (a *Arena) Check(x Expect) error {
	x.Reduced = x.Reduced || !a.Store().Capabilities().EveryChange
	a.mu.Lock()
	closed := a.closed
	a.mu.Unlock()
	if closed {
		return a.h.Check(x)
	}
	a.Sample()
	if x.Progress != 0 { // progress is checked only up to the last event, so add one in case nobody leads
		a.h.Record(Event{Kind: Note, Text: "the history is checked"})
	}
	upto, err := a.rec.catchUp()
	if err != nil {
		return err
	}
	events := a.h.Events()
	for i, e := range events {
		// Members are still running, and may confirm writes that the recorder has not seen yet. Ignore those.
		if e.Kind == Confirmed && e.Revision > upto {
			events[i].Kind = Note
		}
	}
	return check(events, x)
}

// Close ends all faults, closes every node and observer, and waits for all of the arena's goroutines. It returns the errors from closing
// the nodes that have not crashed.
func (a *Arena) Close() error {
	a.mu.Lock()
	nodes, links, observers := slices.Clone(a.nodes), slices.Clone(a.links), slices.Clone(a.observers)
	done := a.closed
	a.closed = true
	a.mu.Unlock()
	if done {
		return nil
	}
	for _, l := range links {
		l.heal()
	}
	errs := make([]error, len(nodes)+2)
	var closing sync.WaitGroup
	for i, n := range nodes {
		closing.Go(func() {
			if n.isCrashed() {
				_ = n.st.Close() // otherwise the crashed node's calls would hang forever
				_ = n.Close()
			} else {
				errs[i] = n.Close()
			}
		})
	}
	closing.Wait()
	for _, o := range observers {
		o.Stop()
	}
	a.Sample()
	for _, l := range links {
		_ = l.st.Close()
	}
	errs[len(nodes)] = a.rec.stop()
	if a.opts.Open != nil {
		errs[len(nodes)+1] = a.st.Close()
	}
	return errors.Join(errs...)
}
