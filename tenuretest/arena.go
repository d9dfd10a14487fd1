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

// Arena has a store, the processes that use it, and the history of what happens. The store is
// in memory unless the options say otherwise. Its methods are safe for concurrent use. Close
// ends all goroutines of the arena.
type Arena struct {
	opts ArenaOptions
	open func() store.Store // returns another handle on the store, without faults
	st   store.Store        // a handle from open
	h    *History
	rec  *recorder

	mu        sync.Mutex
	nodes     []*Node
	links     []*Link
	observers []*Observer
	step      time.Duration // between samples of Pass
	closed    bool
}

// ArenaOptions are the settings of an arena. NewArena uses the zero value.
type ArenaOptions struct {
	// Open, if not nil, returns another handle on the store to use in place of one in memory.
	// The arena closes the handles. The store must have no keys of Tenure at the start, its
	// watch must show every change, and it must not compact changes during the test. If the
	// store is a server, the arena works only in real time. If others write to the store, too,
	// Check and Close may take a second longer, and write a temporary key.
	Open func() store.Store
	// Wrap, if not nil, wraps the store of each process, below the faults. Use it to break the
	// store in ways that no fault does.
	Wrap func(store.Store) store.Store
	// Quiet turns off automatic samples. Without it, the arena calls Sample whenever a seat
	// changes hands. With it, only the test does.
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
		st := memstore.NewWith(memstore.Options{History: 1 << 20}) // long enough for every recording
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

// Store returns the arena's store without faults. Use it to read the store, to compact it, or
// to interfere with its keys. Unless the options say otherwise, it is a *memstore.Store, which
// can be read after Close, too.
func (a *Arena) Store() store.Store { return a.st }

// Link returns a connection to the store for a process with the given name. It is for programs
// that make their own Member, as package service does. Give each of their terms to [Link.Track], or
// Check and Hits see no leader. For Expect.Progress, also record a [Wanted] event for each candidate.
func (a *Arena) Link(name string) *Link {
	var st store.Store = &ledger{Store: a.open(), rec: a.rec}
	if a.opts.Wrap != nil {
		st = a.opts.Wrap(st)
	}
	l := newLink(a.h, name, st)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.links = append(a.links, l)
	return l
}

// Join makes a member with a connection of its own to the store. The Trace in opts is called
// after each event was recorded. The errors are those of tenure.Join.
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

// JoinOver is like Join, but uses a link that was made before, so that faults can begin before
// the member does. The name of the link becomes the ID.
func (a *Arena) JoinOver(ctx context.Context, l *Link, opts tenure.Options) (*Node, error) {
	n := &Node{Link: l, calls: map[string]int{}, releases: map[tenure.Token]bool{}}
	opts.ID = l.name
	opts.Trace = n.trace(opts.Trace)
	opts.Logger = cmp.Or(opts.Logger, slog.New(slog.DiscardHandler)) // the faults of a test are no danger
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

// Sample records whether each term is held. It leaves out terms that ended long ago.
func (a *Arena) Sample() {
	a.mu.Lock()
	links := slices.Clone(a.links)
	a.mu.Unlock()
	for _, l := range links {
		l.sample()
	}
}

// Pass waits for a time. Meanwhile it samples twenty times in the shortest TTL.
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

// Hits returns how often each kind of fault has met a leader, by its text in the history. A
// fault that met no leader has tested nothing.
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

// Check checks the history, after it has recorded everything that is in the store by now. It
// returns nil or a *Violation.
//
// After a lost term, the next leader does not wait for the old function. So Check passes if that
// function ignores its context and works beside its successor. Check your program's data for that.
func (a *Arena) Check(x Expect) error {
	x.Reduced = x.Reduced || !a.Store().Capabilities().EveryChange
	a.mu.Lock()
	closed := a.closed
	a.mu.Unlock()
	if closed {
		return a.h.Check(x)
	}
	a.Sample()
	if x.Progress != 0 { // that rule looks no further than the last event, and an election without a leader has no events
		a.h.Record(Event{Kind: Note, Text: "the history is checked"})
	}
	upto, err := a.rec.catchUp()
	if err != nil {
		return err
	}
	events := a.h.Events()
	for i, e := range events {
		// Members keep running, and confirm writes that the recorder has not seen yet.
		if e.Kind == Confirmed && e.Revision > upto {
			events[i].Kind = Note
		}
	}
	return check(events, x)
}

// Close ends all faults, closes every node and observer, and waits for all goroutines of the
// arena. It returns the errors of closing the nodes, except for those that have crashed.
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
				_ = n.st.Close() // its calls hang forever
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
