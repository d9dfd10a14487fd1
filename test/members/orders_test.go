package members_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the situations with a pause or a drain.

// order is the command with which an operator keeps all hosts from working.
type order string

const (
	pause order = "pause"
	drain order = "drain"
)

// subject returns the name to which the order of a host applies.
func (o order) subject(h *host) string {
	if o == pause {
		return election
	}
	return h.c.kind.drainPrefix + h.name
}

func (o order) give(c *cell) {
	for _, h := range c.hosts {
		name := o.subject(h)
		c.operate(func(st store.Store) error {
			if o == pause {
				return tenure.NewView(st, name).Pause(c.Context(), tenure.Reason{})
			}
			return tenure.Drain(c.Context(), st, name, tenure.Reason{})
		})
	}
}

func (o order) lift(c *cell) {
	for _, h := range c.hosts {
		name := o.subject(h)
		c.operate(func(st store.Store) error {
			if o == pause {
				return tenure.NewView(st, name).Unpause(c.Context())
			}
			return tenure.Undrain(c.Context(), st, name)
		})
	}
}

// event happens while an order holds. older is a backup from before the order.
type event func(c *cell, o order, older []byte)

func emptied(c *cell, _ order, _ []byte) { c.restore(nil) }

func restored(c *cell, _ order, older []byte) { c.restore(older) }

// intact ends all sessions by an outage, and loses nothing.
func intact(c *cell, _ order, _ []byte) {
	defer c.inject(faultstore.Fault{Kind: faultstore.Fail})()
	c.pass(2 * ttl)
}

// inBackup loses a commit, but not the order.
func inBackup(c *cell, _ order, _ []byte) {
	newer := c.backup()
	c.operate(func(st store.Store) error { return c.put(st, "lost", 1) })
	c.pass(ttl)
	c.restore(newer)
}

func lifted(c *cell, o order, _ []byte) {
	o.lift(c)
	c.pass(ttl)
}

// liftedAndCompacted also drops the history of watches, as a busy store does.
func liftedAndCompacted(c *cell, o order, _ []byte) {
	o.lift(c)
	st := c.server.open()
	c.check(errors.Join(st.Compact(c.Context()), st.Close()))
}

// ordered gives an order to members at work, and lets the events happen when the work has stopped.
func ordered(o order, events ...event) func(*cell) string {
	return func(c *cell) string {
		c.startWork()
		older := c.backup()
		o.give(c)
		drain.give(c) // a pause alone lets the leader go on
		c.pass(period)
		if o == pause {
			drain.lift(c)
			c.pass(ttl)
		}
		return o.after(c, older, events)
	}
}

// orderedFirst gives an order before any member has used the store.
func orderedFirst(o order, events ...event) func(*cell) string {
	return func(c *cell) string {
		o.give(c)
		c.start()
		return o.after(c, nil, events)
	}
}

// after lets the events happen. The result says whether the order holds, and whether the hosts have warned of its loss.
func (o order) after(c *cell, older []byte, events []event) string {
	if c.worker() != nil {
		return "disobeys"
	}
	for _, happen := range events {
		happen(c, o, older)
	}
	works := c.worksWithin(period)
	intact(c, o, nil) // a later session must repeat no warning
	works = c.worksWithin(2*ttl) || works
	warned := 0
	for _, h := range c.hosts {
		if o.warned(h) {
			warned++
		}
	}
	switch {
	case works && warned == 0:
		return "works"
	case warned == 0:
		return "holds"
	case !works:
		return "restores"
	}
	return fmt.Sprintf("works: %v, hosts that warn: %d", works, warned)
}

// warned reports whether a host says that it has restored an order, and checks the warnings.
func (o order) warned(h *host) bool {
	logged := h.said("the store had lost an order")
	h.c.mu.Lock()
	traced := slices.Clone(h.lost)
	h.c.mu.Unlock()
	if logged != len(slices.Compact(slices.Sorted(slices.Values(traced)))) {
		h.c.Errorf("%s has %d warnings in its log, and these in its trace: %q; want one in each for an order", h.name, logged, traced)
	}
	for _, text := range traced {
		if !strings.Contains(text, fmt.Sprintf("the %s of", o)) || !strings.Contains(text, fmt.Sprintf("run: tenure un%s ", o)) {
			h.c.Errorf("%s warns: %s; want the order, and the command that ends it", h.name, text)
		}
	}
	return logged > 0
}
