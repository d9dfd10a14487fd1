package members_test

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// This file has the situations of a program that sets no logger.

// maxLines is the most that two members may log in ten minutes.
const maxLines = 25

// noLogger returns a row that looks for a text in the default logger. With an empty text, that must stay silent.
func noLogger(name, text string, situation func(*cell), except ...exception) row {
	r := row{name: "no logger, " + name, want: "logs", except: except, alone: true}
	if text == "" {
		r.want = "silent"
	}
	r.run = func(c *cell) string {
		log := &host{c: c}
		defer slog.SetDefault(slog.Default())
		slog.SetDefault(slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})))
		c.noLogger = true
		situation(c)
		switch lines := log.said(""); {
		case lines > maxLines:
			return fmt.Sprint(lines, " lines")
		case log.said(text) == 0:
			return "silent"
		}
		return "logs"
	}
	return r
}

func healthy(c *cell) {
	c.startWork()
	c.pass(3 * period)
	c.worker().stop()
	c.pass(2 * period)
}

// unsafeStore is a store with the optional method of store.Warning.
type unsafeStore struct{ store.Store }

func (unsafeStore) Warning() string { return "its replicas confirm nothing" }

func unsafely(c *cell) {
	for _, h := range c.hosts {
		h.st = unsafeStore{h.st}
	}
	c.startWork()
}

func noWatches(c *cell) {
	defer c.inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpWatch})()
	c.start()
	c.pass(2 * period)
}

func lasting(f faultstore.Fault) func(*cell) {
	return func(c *cell) {
		c.startWork()
		defer c.inject(f)()
		c.pass(9 * period)
	}
}

func awayFromTheStart(c *cell) {
	defer c.inject(away)()
	c.start()
	c.pass(period)
}

// outlivesItsTerm cuts off all hosts while the work ignores its context.
func outlivesItsTerm(c *cell) {
	c.startWork()
	c.mishaps <- func() error {
		time.Sleep(ttl + 3*time.Second) // in virtual time; far less than the drain time
		return nil
	}
	defer c.inject(silent)()
	c.pass(2 * ttl)
}
