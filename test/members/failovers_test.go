package members_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/failovertest"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// This file has the situations with a wait after a failover or a loss of data.

// longWait is a TTL whose wait covers two scheduled times.
const longWait = 2 * period

func failOver(c *cell) { c.check(failovertest.Promote(c.Context(), c.server)) }

func empty(c *cell) { c.restore(nil) }

// useTTL gives an election one term with a TTL.
func (c *cell) useTTL(election string, ttl time.Duration) {
	c.operate(func(st store.Store) error {
		m, err := tenure.Join(c.Context(), st, tenure.Options{TTL: ttl})
		c.check(err)
		return errors.Join(m.Lead(c.Context(), election, func(context.Context, tenure.Term) error { return nil }, tenure.LeadOptions{}), m.Close())
	})
}

// afterLongTTL lets another election use a TTL of an hour first.
func afterLongTTL(situation func(*cell) string) func(*cell) string {
	return func(c *cell) string {
		c.useTTL("nightly", time.Hour)
		return situation(c)
	}
}

// job returns the records of a kind that has a job.
func (c *cell) job() (j once.Job, isJob bool) {
	if isJob = c.kind.hasJob; isJob {
		c.operate(func(st store.Store) (err error) {
			j, err = once.ReadJob(c.Context(), st, election)
			return err
		})
	}
	return j, isJob
}

func keepsItsTerm(c *cell) string {
	c.useTTL(election, longWait)
	h := c.startWork()
	term := *h.term.Load()
	failOver(c)
	if c.pass(ttl); !term.Held() {
		return "loses its term"
	}
	committer, ok := term.(interface {
		Commit(context.Context, store.Tx) (store.Result, error)
	})
	if !ok {
		return "has no Commit"
	}
	if res, err := committer.Commit(c.Context(), store.Tx{Then: []store.Op{store.Put("other/cursor", nil, store.NoLease)}}); !res.Committed {
		return fmt.Sprint("no commit: ", err)
	}
	c.pass(piece - ttl)
	if j, isJob := c.job(); isJob && (j.Last.State != once.Done || j.Last.Token != term.Token()) {
		return "the run is " + string(j.Last.State)
	}
	return c.outcome()
}

func stopsInAWait(c *cell) string {
	c.useTTL(election, longWait)
	h := c.startWork()
	failOver(c)
	c.pass(ttl)
	h.stop()
	replaced := c.replaced(h, ttl*2/3)
	c.pass(ttl / 3)
	switch ended, _ := h.result(); {
	case !ended:
		return "does not end"
	case replaced:
		return "hands over"
	case c.worksWithin(longWait + ttl):
		return "waits"
	}
	return "idle"
}

func startsAndStopsInAWait(c *cell) string {
	c.useTTL(election, longWait)
	failOver(c)
	c.start()
	for _, h := range c.hosts {
		h.stop()
		c.pass(2 * time.Second)
		if ended, err := h.result(); !ended || err != nil && !errors.Is(err, context.Canceled) {
			return fmt.Sprintf("ended: %v, with %v", ended, err)
		}
	}
	return "ends"
}

func startsInAWait(c *cell) string {
	c.memberTTL = longWait + ttl/2 // so that the wait ends at no scheduled time
	c.useTTL(election, c.memberTTL)
	failOver(c)
	if c.start(); c.worker() != nil || c.worksWithin(longWait-2*ttl-offset) {
		return "does not wait"
	}
	if !c.worksWithin(period) {
		return "idle"
	}
	if _, isJob := c.job(); isJob && c.hosts[0].said(once.ErrMissed.Error()) == 0 {
		return "misses a time silently"
	}
	return c.toldOutcome()
}

// waitsItsOwnTTL strikes members at work, and cuts the worker off.
func waitsItsOwnTTL(strike func(*cell)) func(*cell) string {
	return func(c *cell) string {
		h := c.startWork()
		heal := h.link.Inject(away)
		strike(c)
		if !c.worksWithin(3 * ttl) {
			return "idle"
		}
		heal()
		result := c.outcome()
		if j, isJob := c.job(); isJob && j.Schedule == "" {
			return "no schedule"
		}
		return result
	}
}

// emptiedWithLongWait has a time in which heartbeats pass, and the election still waits.
func emptiedWithLongWait(c *cell) string {
	c.useTTL(election, longWait)
	c.startWork()
	empty(c)
	if c.worksWithin(longWait) {
		return "does not wait"
	}
	return c.toldOutcome()
}

// waitLine matches the log lines about a wait, with their member. A node has two members, and each call of Do has its own.
var waitLine = regexp.MustCompile(`msg="(the store has lost commits|new work waits|the wait is over|the store is unavailable).* member=(\S+)`)

// toldOutcome is outcome, and checks that the log has the start and the end of a wait, and no flood.
func (c *cell) toldOutcome() string {
	result := c.outcome()
	most := map[string]int{"the store has lost commits": 1, "new work waits": 2, "the wait is over": 1} // a longer wait is news
	lines := map[string]int{}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.hosts {
		for _, m := range waitLine.FindAllStringSubmatch(strings.Join(h.words, "\n"), -1) {
			lines[m[1]]++
			if lines[m[1]+m[2]]++; lines[m[1]+m[2]] > most[m[1]] {
				return "repeats: " + m[1]
			}
		}
	}
	if lines["new work waits"] == 0 || lines["the wait is over"] == 0 {
		return result + " silently"
	}
	return result
}
