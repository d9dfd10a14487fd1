package members_test

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/regstore"
)

const (
	election = "x" // also the name of the group, the job and the cluster
	ttl      = 10 * time.Second
	// period is the interval of jobs. Rows let whole periods pass, so that they strike every kind at work.
	period = time.Minute
	// offset is the time from the start of a period to a strike.
	offset = 10*time.Second + 123*time.Millisecond
	// piece is the length of a piece of work. It outlasts a strike and a takeover, so work that does not stop overlaps.
	piece = 40 * time.Second
)

// cell is one situation for one kind: a store and two hosts.
type cell struct {
	*testing.T
	kind            kind
	server          server
	noLogger        bool
	retry           func(once.Record) bool // the job's policy; nil is the default
	folder          string                 // see file
	memberTTL       time.Duration          // 0: the default of the kind
	interval, piece time.Duration          // of the job, and of a piece of work
	hosts           []*host
	mishaps         chan func() error // to the work that runs
	live            sync.WaitGroup
	over            atomic.Bool // ends even the work whose context a faulty member never ends

	mu      sync.Mutex
	working []*host
	pieces  int // how many have begun
}

func newCell(t *testing.T, k kind) *cell {
	c := &cell{T: t, kind: k, memberTTL: ttl, interval: period, piece: piece, server: server{regstore.NewMemory()}, mishaps: make(chan func() error)}
	for _, name := range []string{"a", "b"} {
		link := faultstore.New(c.server.open())
		c.refuseUnlistedKeys(link)
		c.hosts = append(c.hosts, &host{c: c, kind: k, name: name, link: link, st: link})
	}
	t.Cleanup(c.close)
	c.pass(period - ttl)
	return c
}

// close runs after the end of the test's context.
func (c *cell) close() {
	c.pass(period)
	for _, h := range c.hosts {
		if ended, _ := h.result(); !ended && h.stop != nil {
			c.Errorf("%s still runs %v after the end of its context", h.name, period)
		}
		c.check(h.link.Close())
	}
	c.over.Store(true)
	c.live.Wait()
	if c.Failed() {
		for _, h := range c.hosts {
			for _, line := range h.words {
				c.Logf("%s: %s", h.name, line)
			}
		}
	}
}

func (c *cell) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *cell) pass(d time.Duration) {
	time.Sleep(d) // in virtual time
	synctest.Wait()
}

// start starts all hosts, and returns at the time for the first strike.
func (c *cell) start() {
	for _, h := range c.hosts {
		h.start()
	}
	c.pass(ttl + offset)
}

// startWork is start, and returns the host that works.
func (c *cell) startWork() *host {
	c.Helper()
	c.start()
	h := c.worker()
	if h == nil {
		c.Fatal("no member works after the start")
	}
	return h
}

// inject puts a fault between all hosts and the store.
func (c *cell) inject(f faultstore.Fault) (heal func()) {
	var removals []func()
	for _, h := range c.hosts {
		removals = append(removals, h.link.Inject(f))
	}
	return func() {
		for _, remove := range removals {
			remove()
		}
	}
}

// beginWork checks the rule of all cells: no two members work at once.
func (c *cell) beginWork(h *host) (end func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.working) > 0 {
		c.Errorf("%s begins to work at %s, while %s works", h.name, time.Now().UTC().Format(time.TimeOnly), c.working[0].name)
	}
	c.working = append(c.working, h)
	c.pieces++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.working = slices.DeleteFunc(c.working, func(other *host) bool { return other == h })
	}
}

// worker returns the host that works now, or nil.
func (c *cell) worker() *host {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.working) == 0 {
		return nil
	}
	return c.working[0]
}

// worksWithin lets d pass, and reports whether a piece of work has begun meanwhile.
func (c *cell) worksWithin(d time.Duration) bool {
	count := func() int {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.pieces
	}
	before := count()
	c.pass(d)
	return count() > before
}
