//go:build unix

package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// cell is one attempt at a fault on a store.
//
// Two members at work and a lower token fail the test at once: no load excuses them. All other promises
// hold only if requests are answered within a part of the TTL, which a busy machine does not ensure. A cell
// that misses one of them is tried again with twice the TTL, and fails if its last attempt misses, too.
type cell struct {
	t       *testing.T
	store   *storeenv.Store
	ttl     time.Duration
	shards  bool // members hold shards, too
	members []*member
	started func()
	excused func(judge.Term) bool // see terms

	mu    sync.Mutex
	notes []note
	grown chan struct{} // has a value after a new note
}

func newCell(t *testing.T, st *storeenv.Store, ttl time.Duration) *cell {
	return &cell{t: t, store: st, ttl: ttl, excused: func(judge.Term) bool { return false }, grown: make(chan struct{}, 1)}
}

// missed is the panic with which an attempt ends early.
type missed string

// runCell calls started when the first member works.
func runCell(t *testing.T, f fault, s setup, started func()) {
	var r result
	defer func() {
		if r.failed = t.Failed(); !t.Skipped() && (r.failed || r.passed) {
			results.add(f, s, r)
		}
	}()
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
		r.ttl, r.repeated = scale.Of(cmp.Or(f.ttl, shortTTL)), scale > 1
		c := newCell(t, s.start(t, f.needs), r.ttl)
		c.shards, c.started = f.shards, started
		miss := c.run(f)
		all := terms(c.notes, c.excused)
		r.gap = judge.LongestGap(all)
		if err := errors.Join(judge.Check(all)...); err != nil {
			return fmt.Errorf("%w\n%s", err, story(c.notes))
		}
		if miss != "" {
			return testenv.Latef("with a TTL of %v: %s\n%s", r.ttl, miss, story(c.notes))
		}
		r.passed = true
		return nil
	}))
}

// run causes the fault, waits until a leader and the holders of all shards are back, and kills all members.
func (c *cell) run(f fault) missed {
	defer func() {
		for _, m := range c.members {
			m.process.Kill()
		}
	}()
	return try(func() {
		f.run(c)
		c.leader()
		c.allShardsWork()
	})
}

// try returns the reason if f ends with a miss.
func try(f func()) (miss missed) {
	defer func() {
		if p := recover(); p != nil {
			var ok bool
			if miss, ok = p.(missed); !ok {
				panic(p)
			}
		}
	}()
	f()
	return ""
}

func (c *cell) miss(format string, args ...any) { panic(missed(fmt.Sprintf(format, args...))) }

// check fails the test for an error of the test's own tools.
func (c *cell) check(err error) {
	c.t.Helper()
	testenv.Check(c.t, err)
}

func (c *cell) ttls(n float64) time.Duration { return time.Duration(n * float64(c.ttl)) }

// limit bounds each wait. It is far more than any promise, and leaves servers time to elect their own leader.
func (c *cell) limit() time.Duration { return min(c.ttls(5)+15*time.Second, testenv.Patience) }

// pass lets a fault last for so many TTLs.
func (c *cell) pass(ttls float64) { time.Sleep(c.ttls(ttls)) } // the time is a part of the fault

func (c *cell) add(n note) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.notes = append(c.notes, n)
	select {
	case c.grown <- struct{}{}:
	default:
	}
}

func (c *cell) all() []note {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.notes
}

// await returns the first note that matches.
func (c *cell) await(what string, match func(note) bool) note {
	return c.awaitWithin(c.limit(), what, match)
}

func (c *cell) awaitWithin(limit time.Duration, what string, match func(note) bool) note {
	timeout := time.After(limit)
	for seen := 0; ; {
		notes := c.all()[seen:]
		if i := slices.IndexFunc(notes, match); i >= 0 {
			return notes[i]
		}
		seen += len(notes)
		select {
		case <-c.grown:
		case <-timeout:
			c.miss("not within %v: %s", limit, what)
		}
	}
}

// leader waits until any member does a new piece of work.
func (c *cell) leader() note { return c.after(note{}) }

// after waits until any member does a new piece of work, with a higher token than this one has.
func (c *cell) after(work note) note {
	since := time.Now()
	return c.await(fmt.Sprint("a member works with a token above ", work.Token), func(n note) bool {
		return n.Kind == worked && n.Token > work.Token && n.At.After(since)
	})
}

// handOver makes the leader resign, and returns the work of the next term.
func (c *cell) handOver() note {
	work := c.leader()
	work.by.order(resign)
	return c.after(work)
}

// nobodyWorks checks that no member works for so many TTLs.
func (c *cell) nobodyWorks(ttls float64) {
	since := time.Now()
	c.pass(ttls)
	if slices.ContainsFunc(c.all(), func(n note) bool { return n.Kind == worked && n.At.After(since) }) {
		c.miss("a member works") // after a stall, another term may have begun just before the fault
	}
}

// somebodyNotices waits until a member reports trouble with this cause.
func (c *cell) somebodyNotices(cause error) {
	c.await(fmt.Sprintf("a member reports %q", cause), func(n note) bool { return n.Kind == troubled && n.is(cause) })
}

// lead starts the first member, and waits until it works.
func (c *cell) lead(s spec) *member {
	m := c.start(s)
	m.works()
	c.started()
	c.allShardsWork()
	return m
}

// queue starts a member, and waits until it is in line. Only a reader can tell that. The reader is
// closed before the fault, so that it cannot help to end a lease.
func (c *cell) queue(s spec) *member {
	m := c.start(s)
	m.says(joined)
	m.holdsShard()
	c.operate(func(ctx context.Context, st store.Store) error {
		for {
			if found, err := inLine(ctx, st, m); found || err != nil {
				return err
			}
			time.Sleep(tick / 2) // each question costs the server a read
		}
	})
	return m
}

// pair starts a leader and a member that waits, both with this URL. Empty means that of the store.
func (c *cell) pair(url string) (a, b *member) {
	return c.lead(spec{ID: "a", URL: url}), c.queue(spec{ID: "b", URL: url})
}

func inLine(ctx context.Context, st store.Store, m *member) (bool, error) {
	line, err := tenure.NewView(st, election).Candidates(ctx)
	return slices.ContainsFunc(line, func(c tenure.Candidate) bool { return c.Member == m.ID }), err
}

// operate is an operator's command: it opens the store, uses it, and closes it.
func (c *cell) operate(use func(context.Context, store.Store) error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), c.limit())
	defer cancel()
	if err := store.Await(ctx, func(ctx context.Context) error {
		st, err := open(ctx, c.store.URL)
		if err != nil {
			return err
		}
		defer st.Close()
		err = use(ctx, st)
		if errors.Is(err, store.ErrUnavailable) { // it may be the wait after a failover, which nobody else ends without members
			_, _ = store.AwaitOverdue(ctx, st)
		}
		return err
	}, nil); err != nil {
		c.miss("an operator's command: %v", err)
	}
}

// write is an operator's commit.
func (c *cell) write(op store.Op) {
	c.operate(func(ctx context.Context, st store.Store) error {
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{op}})
		return err
	})
}

// harmed checks that a gateway has had an effect.
func (c *cell) harmed(g *storeenv.Gateway, atLeast int) {
	if g.Hits() < atLeast {
		c.miss("the gateway has harmed %d messages, want %d: does it still know the requests of the driver?", g.Hits(), atLeast)
	}
}
