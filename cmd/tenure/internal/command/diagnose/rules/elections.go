package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/scratch"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storetest"
	"github.com/tenure-go/tenure/tenuretest"
)

// ElectionOptions configures Elections.
type ElectionOptions struct {
	TTL   time.Duration // TTL of the members' sessions, as granted by the store
	Slack time.Duration // how far an event may overshoot its time bound
}

// trial tests one rule in one election.
type trial struct {
	name, rule string
	run        func(*ballot) error
}

var trials = []trial{
	{"election/vacant-seat", "A candidate is elected if there is no leader.", (*ballot).vacantSeat},
	{"election/hand-over", "A leader that resigns hands over to the next candidate, within Bounds.Clean.", (*ballot).handOver},
	{"election/transfer", "A transfer gives the leadership to the member that was named.", (*ballot).transfer},
	{
		"election/depose", "A leader that is deposed loses its term, and another is elected, within Bounds.Crash.",
		(*ballot).depose,
	},
	{"election/fencing", "A commit under an old term is refused; one under the current term is not.", (*ballot).fencing},
	{
		"election/fail-over", "When a leader falls silent, another is elected, within Bounds.Crash.",
		(*ballot).failOver,
	},
}

// kept lists the invariants that are checked against the recorded history once all election tests have run.
var kept = []struct {
	rule tenuretest.Rule
	name string
	text string
}{
	{tenuretest.OneHolder, "election/one-holder", "No two terms of an election are held at the same time."},
	{tenuretest.TokensRise, "election/tokens-rise", "From each term of an election to the next the token rises."},
	{tenuretest.FencedWrites, "election/fenced-writes", "A guarded write takes effect only while its term is the current one."},
	{tenuretest.OneEnd, "election/one-end", "A term begins once and ends once, with a cause."},
	{tenuretest.ObserversAgree, "election/observers-agree", "An observer gets every change of the leader, in order."},
}

const needsRule = "The store can do what an election needs."

// Elected returns how many rules Elections checks.
func Elected() int { return 1 + len(trials) + len(kept) }

// elections holds the state that all election tests share, including their three members.
type elections struct {
	opts    ElectionOptions
	bounds  tenure.Bounds
	arena   *tenuretest.Arena
	a, b, c *tenuretest.Node

	slowdowns *slowdownMonitor
	unopened  error // error from connecting to the store, if any
}

// Elections runs elections among three members, and returns a result for each rule. It takes a few TTLs and makes a few hundred requests.
// The caller must cut off the space some time after ctx ends; see Space.CutAfter.
func Elections(ctx context.Context, space *scratch.Space, opts ElectionOptions, tell Tell) []Result {
	var results []Result
	outage := space.WatchOutages() // one watch for all tests: they share members, so an outage affects later tests
	add := func(r Result) {
		results = append(results, r)
		tell(r)
	}
	note := func(name, rule string, err error) {
		r := resultOf(ctx, space, name, rule, err, outage())
		if r.Obstacle != nil {
			space.Await(ctx)
		}
		add(r)
	}
	e := &elections{opts: opts, slowdowns: newSlowdownMonitor(opts.TTL)}
	defer e.slowdowns.end()
	lacks := e.begin(ctx, space)
	note("election/needs", needsRule, lacks)
	if lacks != nil {
		lacks = fmt.Errorf("%w: no election can be held", storetest.ErrNotExercised)
	}
	for _, t := range trials {
		err := lacks
		if err == nil {
			err = e.try(ctx, t)
		}
		if errors.Is(err, errLate) { // the remaining tests would time out, too
			lacks = fmt.Errorf("%w: an earlier election test timed out", storetest.ErrNotExercised)
		}
		note(t.name, t.rule, err)
	}
	if e.arena != nil {
		if err := e.arena.Close(); err != nil && lacks == nil {
			lacks = fmt.Errorf("%w: the record of the elections is not complete: %w", storetest.ErrNotExercised, err)
		}
	}
	for _, k := range kept {
		err := e.keeps(k.rule, lacks)
		if k.rule == tenuretest.OneHolder || k.rule == tenuretest.TokensRise || k.rule == tenuretest.FencedWrites {
			add(resultOf(ctx, space, k.name, k.text, err, nil)) // safety rules must hold even during an outage
			continue
		}
		note(k.name, k.text, err)
	}
	return results
}

// begin joins the three members to the store.
func (e *elections) begin(ctx context.Context, space *scratch.Space) (err error) {
	e.bounds, err = times.Of(tenure.Options{TTL: e.opts.TTL}).Bounds()
	if err != nil {
		return err
	}
	e.arena = tenuretest.NewArenaWith(tenuretest.ArenaOptions{Open: func() store.Store {
		st, err := space.Open(ctx)
		if err != nil {
			e.unopened = err
			closed := memstore.New()
			_ = closed.Close()
			return closed // Open cannot return an error, so return a store whose calls all fail
		}
		return st
	}})
	for id, n := range map[string]**tenuretest.Node{"a": &e.a, "b": &e.b, "c": &e.c} {
		ctx, cancel := context.WithTimeout(ctx, e.within())
		*n, err = e.arena.Join(ctx, times.Of(tenure.Options{ID: id, TTL: e.opts.TTL, Trace: e.slowdowns.trace()}))
		cancel()
		if err = cmp.Or(e.unopened, err); err != nil {
			return err
		}
	}
	return nil
}

// within returns the timeout for a test, or for a step that has no time bound of its own.
func (e *elections) within() time.Duration { return 10*time.Second + 2*e.bounds.Crash }

var errLate = errors.New("not within")

// try runs one test in its own election.
func (e *elections) try(ctx context.Context, t trial) error {
	ctx, cancel := context.WithTimeout(ctx, e.within())
	defer cancel()
	e.arena.Observe("observer of "+t.name, t.name, nil)
	e.slowdowns.reset()
	b := newBallot(ctx, e, t.name)
	err := t.run(b)
	b.end()
	if slow := e.slowdowns.beyond(e.bounds); err != nil && slow != nil {
		return fmt.Errorf("%w: %w", storetest.ErrNotExercised, slow)
	}
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w %v: %w", errLate, e.within(), err)
	}
	return err
}

// keeps checks the recorded history of the tests against rule. Arena.Check reports only the first violation, so if another rule was broken,
// this rule counts as not exercised. If the lacks error is non-nil, the history is unusable, and that error is returned.
func (e *elections) keeps(rule tenuretest.Rule, lacks error) error {
	if lacks != nil {
		return lacks
	}
	err := e.arena.Check(tenuretest.Expect{Finished: true})
	v, ok := errors.AsType[*tenuretest.Violation](err)
	switch {
	case !ok:
		return err
	case v.Rule != rule:
		return fmt.Errorf("%w: cannot be checked because another rule was broken: %s", storetest.ErrNotExercised, v.Rule)
	}
	return errors.New(v.Text)
}
