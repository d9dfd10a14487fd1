//go:build unix

package agent

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

const (
	// tryTimeout is how long a try waits for the store to open, and then for its answer.
	tryTimeout = 5 * time.Second
	// tryEvery is the time between two reads of a try that campaigns.
	tryEvery = 50 * time.Millisecond
)

// try leads for one term if the election is free. A try that finds a leader writes nothing.
func (c *client) try(ctx context.Context, r Request) error {
	if err := c.awaitStoreFor(ctx, tryTimeout); err != nil {
		return err
	}
	var judging sync.WaitGroup
	defer judging.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	free := make(chan struct{}, 1)
	judging.Go(func() {
		taken, last := c.judge(ctx, r.Election, free)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.offered || ctx.Err() != nil { // A8
			return
		}
		if taken != nil {
			c.sendLocked(*taken)
		}
		c.failLocked(last)
	})
	select {
	case <-free:
		return c.participate(ctx, r)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// judge reads the election until the client has a term, or cannot get one. It notifies free whenever nobody leads, and returns
// the last line of the try.
func (c *client) judge(ctx context.Context, election string, free chan<- struct{}) (taken *Event, last *failure) {
	view, deadline, checked := tenure.NewView(c.st, election), time.Now().Add(tryTimeout), false
	takenBy := func(l tenure.Leader, why string) (*Event, *failure) {
		return &Event{Ev: "taken", Member: &l.Member, Endpoint: l.Endpoint, Token: new(int64(l.Token)), Message: cli.Plain(election) + why}, errOver
	}
	for {
		// Before the read, because the leader's client can go while the reply is on its way.
		clients := c.allClients()
		reading, cancel := context.WithDeadline(ctx, deadline.Add(time.Second)) // the last read has time, too
		status, err := view.Status(reading)
		cancel()
		if err == nil && !checked {
			c.answered(false)
			var dead bool
			dead, err = c.awaitDead(ctx, status)
			if checked, deadline = true, time.Now().Add(tryTimeout); dead {
				continue
			}
		}
		late, drained := !time.Now().Before(deadline), c.drainedIn(status)
		switch l := status.Leader; {
		case err != nil && !isAway(err):
			return nil, failureOf(err)
		case err != nil && late:
			return nil, unanswered(tryTimeout, err)
		case err != nil:
		case l != nil && slices.ContainsFunc(clients, func(o *client) bool { return o.leadsWithoutWork(l.Member) }):
			// A client of this agent is about to get its term, or has finished it. It may be the previous call of the same program.
		case l != nil:
			return takenBy(*l, " is led by "+cli.Plain(l.Member))
		case status.Paused != nil:
			return takenBy(tenure.Leader{}, fmt.Sprintf(" is paused; see \"tenure status %s\", or end the pause with \"tenure unpause %[1]s\"", cli.Plain(election)))
		case drained != "":
			return takenBy(tenure.Leader{}, fmt.Sprintf(" is free, but member %s is drained; \"tenure undrain %[1]s\" ends the drain", cli.Plain(drained)))
		case status.Vacancy != nil && late:
			return takenBy(tenure.Leader{}, " waits for its deposed leader to stop")
		default:
			notify(free)
		}
		if late {
			return nil, &failure{"unreachable", fmt.Sprintf("the store has elected nobody within %v; see \"tenure status %s\"", tryTimeout, cli.Plain(election))}
		}
		if !retry.Sleep(ctx, tryEvery) || c.is(func(c *client) bool { return c.offered }) {
			return nil, errOver
		}
	}
}

// leadsWithoutWork reports whether this is the client of the leader, and has no term or has closed.
func (c *client) leadsWithoutWork(leader string) bool {
	if !c.is(func(c *client) bool { return c.member == leader }) {
		return false
	}
	// In this order: the agent closes its own end only when no term is left.
	return !c.stdio && hasHungUp(c.conn) || c.is(func(c *client) bool { return len(c.terms) == 0 })
}

// drainedIn returns the ID of the client's member if an operator has drained it, and otherwise "".
func (c *client) drainedIn(status tenure.Status) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.ContainsFunc(status.Candidates, func(o tenure.Candidate) bool { return o.Member == c.member && o.State == "draining" }) {
		return c.member
	}
	return ""
}

// awaitDead reports whether members that looked dead have ended. Most stores end a lease only when somebody has observed it
// for a TTL, so tries alone would find a dead leader for ever.
func (c *client) awaitDead(ctx context.Context, status tenure.Status) (bool, error) {
	if status.Leader == nil && status.Vacancy == nil && len(status.Candidates) == 0 {
		return false, nil
	}
	ttl := tenure.DefaultTTL
	if status.Leader != nil {
		ttl = status.Leader.TTL
	}
	ctx, cancel := context.WithTimeout(ctx, ttl+tryTimeout)
	defer cancel()
	dead, err := store.AwaitOverdue(ctx, c.st)
	return len(dead) > 0, err
}
