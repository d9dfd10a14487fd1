package members_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the situations in which the store, a host or the work fails.

var (
	away    = faultstore.Fault{Kind: faultstore.Fail}
	silent  = faultstore.Fault{Kind: faultstore.Partition}
	refusal = faultstore.Fault{Kind: faultstore.Fail, Err: store.ErrDenied}

	errWork = errors.New("the work is broken")
)

// nameOf returns the name under which a program tests for an error.
func nameOf(err error) string {
	_, panicked := errors.AsType[*tenure.PanicError](err)
	switch {
	case err == nil:
		return "nil"
	case panicked:
		return "PanicError"
	case errors.Is(err, errWork):
		return "its error"
	case errors.Is(err, tenure.ErrRefused):
		return "ErrRefused"
	case errors.Is(err, store.ErrDenied):
		return "ErrDenied"
	case errors.Is(err, store.ErrClosed):
		return "ErrClosed"
	case errors.Is(err, store.ErrUnavailable):
		return "ErrUnavailable"
	case errors.Is(err, store.ErrTooLarge):
		return "ErrTooLarge"
	case errors.Is(err, context.Canceled):
		return "Canceled"
	}
	return err.Error()
}

// outcome lets the members recover. It returns the errors of the programs that have ended, and otherwise "works". If a program
// still runs and no work begins, the result has "idle".
func (c *cell) outcome() string {
	c.pass(period)
	works := c.worksWithin(period) || c.worksWithin(ttl) // on a slow store, a run can begin later in its period than the one before
	var results []string
	for _, h := range c.hosts {
		if ended, err := h.result(); ended {
			results = append(results, nameOf(err))
		} else if !works {
			results = append(results, "idle")
		}
	}
	if len(results) == 0 {
		return "works"
	}
	slices.Sort(results)
	return strings.Join(slices.Compact(results), ", ")
}

// atStart starts the hosts during a fault.
func atStart(f faultstore.Fault) func(*cell) string {
	return func(c *cell) string {
		heal := c.inject(f)
		c.start()
		heal()
		return c.outcome()
	}
}

// storeStarts starts the hosts during an outage. The store then refuses them for a moment, because it has not loaded its users yet.
func storeStarts(c *cell) string {
	endOutage := c.inject(away)
	c.start()
	endRefusal := c.inject(faultstore.Fault{Err: coldstart.RefusalError{Err: store.ErrDenied}})
	endOutage()
	c.pass(5 * time.Second)
	endRefusal()
	return c.outcome()
}

// later strikes all hosts for a time, while one works.
func later(f faultstore.Fault, lasts time.Duration) func(*cell) string {
	return func(c *cell) string {
		c.startWork()
		heal := c.inject(f)
		if c.pass(lasts); lasts > ttl && c.worker() != nil {
			return "works without a lease"
		}
		heal()
		return c.outcome()
	}
}

func closedStore(c *cell) string {
	c.startWork()
	for _, h := range c.hosts {
		c.check(h.st.Close())
	}
	return c.outcome()
}

// replaced lets d pass, and reports whether another host than h works then.
func (c *cell) replaced(h *host, d time.Duration) bool {
	c.pass(d)
	next := c.worker()
	return next != nil && next != h
}

func contextEnds(c *cell) string {
	h := c.startWork()
	if h.stop(); !c.replaced(h, ttl*2/3) { // earlier than the lease could end
		return "no hand-over"
	}
	return c.outcome()
}

func cutOff(c *cell) string {
	c.retry = retryLost
	h := c.startWork()
	heal := h.link.Inject(silent)
	if !c.replaced(h, 3*ttl) {
		return "no takeover"
	}
	heal()
	return c.outcome()
}

// wrapped gives the members a user's wrapper, which hides the optional methods of the store.
func wrapped(situation func(*cell) string) func(*cell) string {
	return func(c *cell) string {
		for _, h := range c.hosts {
			h.st = struct{ store.Store }{h.st}
		}
		return situation(c)
	}
}

// workEnds ends one piece of work with a mishap, which must reach the log or the program.
func workEnds(mishap func() error) func(*cell) string {
	return func(c *cell) string {
		h := c.startWork()
		c.mishaps <- mishap
		result := c.outcome()
		if h.said(errWork.Error()) == 0 {
			return result + " silently"
		}
		return result
	}
}

// workHangs stops a host whose work ignores its context. The other host must wait until that work has returned.
func workHangs(c *cell) string {
	h := c.startWork()
	hanging, release := context.WithCancel(c.Context())
	defer release()
	c.mishaps <- func() error {
		<-hanging.Done()
		return nil
	}
	h.stop()
	if c.pass(tenure.DefaultDrainTimeout + time.Second); h.said("drain time") == 0 {
		return "hangs silently"
	}
	c.pass(ttl)
	ended, _ := h.result()
	if !ended {
		c.pass(2 * period)
	}
	release() // a program that has ended exits, and takes its work along
	switch {
	case !c.worksWithin(period):
		return "idle"
	case ended:
		return "gives up"
	}
	return "waits"
}

// lostReplies loses the replies to the first commits of a hand-over.
func lostReplies(c *cell) string {
	h := c.startWork()
	c.inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpCommit, Count: 3, Name: "lost"})
	name := drain.subject(h)
	c.operate(func(st store.Store) error { return tenure.Drain(c.Context(), st, name, tenure.Reason{}) })
	if !c.replaced(h, period+ttl) {
		return "no hand-over"
	}
	if h.link.Hits("lost") == 0 {
		c.Error("no reply was lost")
	}
	return c.outcome()
}

func fullAtStart(c *cell) string {
	c.fill()
	c.start()
	return c.outcome()
}

func fullLater(c *cell) string {
	c.startWork()
	c.fill()
	return c.outcome()
}
