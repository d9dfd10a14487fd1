// Package clustertest is a conformance suite for cluster.Node. The same cases run against standalone nodes and against nodes backed by each
// store. They wait for events and make no assumptions about how long a step takes.
package clustertest

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// patience is how long a case waits for an event. It is generous because the machine may be busy.
const patience = 20 * time.Second

// TTL is a lease TTL that is long enough for a busy machine, but short enough for a test to wait for it to expire.
const TTL = 6 * time.Second

// Harness describes the environment in which a case runs.
type Harness struct {
	// Open returns a new handle to the same store on each call, as if from another process. If Open is nil, the nodes are standalone.
	Open func() store.Store
	// TTL is the TTL of the nodes.
	TTL time.Duration
}

// Case is a test of one rule.
type Case struct {
	Name string
	Rule string
	Run  func(context.Context, testenv.Reporter, Harness) error
}

// check is the internal form of a case.
type check struct {
	name, rule string
	run        func(*env)
}

// Standalone returns the single-node cases. They apply to both standalone and store-backed nodes.
func Standalone() []Case { return cases(oneChecks) }

// Clustered returns all cases, including those in which several nodes share a store.
func Clustered() []Case { return cases(slices.Concat(oneChecks, manyChecks)) }

// overRegisters maps each case that does not apply to stores built on package regstore to the reason.
var overRegisters = map[string]string{
	"many/record-deleted": "a watch does not tell why a node has gone",
	"many/join-and-leave": "the same",
	"one/limits":          "values have 64 kB at most",
	"one/concurrent":      "a watch may combine changes",
}

// OverRegisters returns the cases that apply to stores built on package regstore.
func OverRegisters() []Case {
	return slices.DeleteFunc(Clustered(), func(c Case) bool { return overRegisters[c.Name] != "" })
}

// Sample returns the subset of cases that CI runs against every real store, or all of them if [testenv.FullBreadth] is true. The etcd and
// NATS tests always run every case, to represent full stores and small stores respectively.
func Sample(all []Case) []Case {
	if testenv.FullBreadth() {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(c Case) bool {
		return !slices.Contains([]string{"one/limits", "many/state", "many/watch", "many/death"}, c.Name)
	})
}

func cases(checks []check) []Case {
	cases := make([]Case, len(checks))
	for i, c := range checks {
		cases[i] = Case{Name: c.name, Rule: c.rule, Run: func(ctx context.Context, t testenv.Reporter, h Harness) error {
			if err := play(ctx, t, h, c.run); err != nil {
				return fmt.Errorf("%s: %w\n\trule: %s", c.name, err, c.rule)
			}
			return nil
		}}
	}
	return cases
}

// env holds the state of a running case. A failed check aborts the case with a panic, which play recovers.
type env struct {
	ctx   context.Context
	t     testenv.Reporter
	h     Harness
	st    store.Store // the case's own store handle; nil for standalone nodes
	wg    sync.WaitGroup
	nodes []cluster.Node
	after []func() error
}

type failure struct{ err error }

func play(ctx context.Context, t testenv.Reporter, h Harness, run func(*env)) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	e := &env{ctx: ctx, t: t, h: h}
	if h.Open != nil {
		e.st = h.Open()
		e.after = append(e.after, e.st.Close)
	}
	defer func() {
		if v := recover(); v != nil {
			f, ok := v.(failure)
			if !ok {
				panic(v)
			}
			err = f.err
		}
		for _, n := range e.nodes {
			// Ignore ErrDrainTimeout: on a busy machine, a routine can take longer to stop than a short DrainTimeout allows.
			if closed := n.Close(); err == nil && closed != nil && !errors.Is(closed, tenure.ErrDrainTimeout) {
				err = fmt.Errorf("close: %w", closed)
			}
		}
		cancel()
		e.wg.Wait()
		for _, f := range e.after {
			if closed := f(); err == nil && closed != nil {
				err = closed
			}
		}
	}()
	run(e)
	return nil
}

func (e *env) fail(format string, args ...any) { panic(failure{fmt.Errorf(format, args...)}) }

func (e *env) ok(err error) {
	if err != nil {
		panic(failure{err})
	}
}

func (e *env) check(ok bool, format string, args ...any) {
	if !ok {
		e.fail(format, args...)
	}
}

// node creates a node without starting it.
func (e *env) node(id string, opts cluster.Options) cluster.Node {
	var n cluster.Node
	var err error
	if e.st == nil {
		n, err = cluster.NewStandalone(id, opts)
	} else {
		st := e.h.Open()
		e.after = append(e.after, st.Close)
		opts.TTL, opts.NeverExit = e.h.TTL, true // all nodes share the test's process
		n, err = cluster.New(st, clusterName, id, opts)
	}
	e.ok(err)
	e.nodes = append(e.nodes, n)
	return n
}

const clusterName = "a cluster/of 100%"

// start returns a running node.
func (e *env) start(id string, opts cluster.Options) cluster.Node {
	n := e.node(id, opts)
	e.run(n)
	return n
}

// run starts n. On a busy machine a store request can time out, so run retries, as a real program would. It ignores the Scale, because the
// request timeout is set by the store driver.
func (e *env) run(n cluster.Node) {
	e.ok(testenv.Retry(e.t, func(testenv.Scale) error {
		err := n.Start(e.ctx)
		if errors.Is(err, store.ErrUnavailable) {
			return testenv.Latef("start of %s: %w", n.ID(), err)
		}
		return err
	}))
}

// await calls f every few milliseconds until it returns true.
func (e *env) await(what string, f func() (bool, error)) {
	deadline := time.Now().Add(patience)
	for {
		ok, err := f()
		e.ok(err)
		if ok {
			return
		}
		if time.Now().After(deadline) {
			e.fail("waited %v for: %s", patience, what)
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-e.ctx.Done():
			e.ok(e.ctx.Err())
		}
	}
}

// leads waits until n is the leader.
func (e *env) leads(n cluster.Node) {
	e.await(n.ID()+" leads", func() (bool, error) { return n.Self().Role == cluster.Leader, nil })
}

// receive returns the next value from a channel. The case fails if none arrives in time.
func receive[T any](e *env, from <-chan T) T {
	select {
	case v := <-from:
		return v
	case <-time.After(patience):
		e.fail("no value after %v", patience)
	}
	panic("not reached")
}

// stream buffers the events of a watch until the case reads them.
type stream[T any] struct {
	e    *env
	news chan result[T]
}

type result[T any] struct {
	value T
	err   error
}

// watch reads a sequence in its own goroutine until the case ends.
func watch[T any](e *env, seq func(context.Context) iter.Seq2[T, error]) *stream[T] {
	s := &stream[T]{e: e, news: make(chan result[T], 1000)}
	e.wg.Go(func() {
		defer close(s.news)
		for v, err := range seq(e.ctx) {
			select {
			case s.news <- result[T]{v, err}:
			case <-e.ctx.Done():
				return
			}
		}
	})
	return s
}

// take returns the next event.
func (s *stream[T]) take() T {
	r := s.end()
	s.e.ok(r.err)
	return r.value
}

// end returns the next result, which is either an event or the error that ended the watch.
func (s *stream[T]) end() result[T] {
	select {
	case r, ok := <-s.news:
		s.e.check(ok, "the watch ended without an error")
		return r
	case <-time.After(patience):
		s.e.fail("no event after %v", patience)
	}
	return result[T]{}
}

// describe returns an event as text, for comparison.
func describe(ev cluster.Event) string {
	switch ev.Kind {
	case cluster.Ready, cluster.Gap:
		return ev.Kind.String()
	case cluster.Deleted:
		return fmt.Sprintf("%v %s %s: %q", ev.Kind, ev.Node, ev.Key, ev.Old)
	case cluster.Modified:
		return fmt.Sprintf("%v %s %s: %q to %q", ev.Kind, ev.Node, ev.Key, ev.Old, ev.Value)
	default:
		return fmt.Sprintf("%v %s %s: %q", ev.Kind, ev.Node, ev.Key, ev.Value)
	}
}

func (e *env) expect(s *stream[cluster.Event], want ...string) {
	for _, w := range want {
		if got := describe(s.take()); got != w {
			e.fail("got the event %q, want %q", got, w)
		}
	}
}

func (e *env) expectNodes(s *stream[cluster.NodeEvent], want ...string) {
	for _, w := range want {
		ev := s.take()
		got := ev.Kind.String() + " " + ev.Node.ID
		if got != w {
			e.fail("got the event %q (%+v), want %q", got, ev, w)
		}
	}
}
