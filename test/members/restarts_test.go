package members_test

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the restarts and promotions of a store, under members without a given TTL.

var readOnly = faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpAll &^ (faultstore.OpList | faultstore.OpWatch)}

// outlasts takes the store away for 20 s.
func outlasts(f faultstore.Fault) func(*cell) string {
	return func(c *cell) string {
		c.memberTTL = 0
		term := *c.startWork().term.Load()
		heal := c.inject(f)
		c.pass(20 * time.Second)
		heal()
		if c.pass(5 * time.Second); !term.Held() {
			return "loses its term"
		}
		return c.outcome()
	}
}

// endsInAnOutage lets a piece of work end well while the store is away for longer than any lease. The store returns to the
// worker later than to the other host, after the operator has done something.
func endsInAnOutage(f faultstore.Fault, lag time.Duration, operate func(*cell)) func(*cell) string {
	return func(c *cell) string {
		c.memberTTL = 0
		h := c.startWork()
		token := (*h.term.Load()).Token()
		healWorker, healAll := h.link.Inject(f), c.inject(f)
		c.pass(time.Second)
		c.mishaps <- func() error { return nil }
		c.pass(piece - time.Second)
		operate(c)
		healAll()
		c.pass(lag)
		healWorker()
		c.pass(2 * time.Second)
		if j, isJob := c.job(); isJob && (j.Runs[0].State != once.Done || j.Runs[0].Token != token) {
			return fmt.Sprintf("the run is %s, in try %d", j.Runs[0].State, j.Runs[0].Tries)
		}
		c.operate(func(st store.Store) error { return c.unpause(st) })
		if result := c.outcome(); h.said("goes on after its term")+h.said("drain time") == 0 {
			return result
		}
		return "blames the work"
	}
}

func leaveAlone(*cell) {}

func pauseIt(c *cell) {
	c.operate(func(st store.Store) error {
		return tenure.NewView(st, election).Pause(c.Context(), tenure.Reason{})
	})
}

func (c *cell) unpause(st store.Store) error {
	return store.Await(c.Context(), func(ctx context.Context) error { return tenure.NewView(st, election).Unpause(ctx) }, nil)
}

// promotedAtAScheduledTime has an outage of 15 s that ends with a failover. It begins just before a job is due.
func promotedAtAScheduledTime(c *cell) string {
	c.memberTTL = 0
	c.startWork()
	c.pass(period - offset - time.Second)
	heal := c.inject(away)
	c.pass(15 * time.Second)
	failOver(c)
	heal()
	if !c.worksWithin(period - 15*time.Second) {
		return "misses a time"
	}
	return c.outcome()
}
