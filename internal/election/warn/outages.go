package warn

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// The messages at the start and the end of a store outage, and of the wait after a failover.
const (
	WaitingForStore  = "waiting for the store"
	OutageBegan      = "working without the store"
	storeUnavailable = "the store is unavailable"
	JoinedAfterWait  = "the member joined after waiting for the store"
	OutageOver       = "the outage is over"
	storeAvailable   = "the store is available again"
	waitBegan        = "new work waits, because the store may have forgotten a leader"
	WaitOver         = "the wait is over"
)

// OncePerOutage returns a logger for several members that share a store. Each of them notices an outage, in more than one way. So the logger
// passes on only the first line about its start, the first about its end, and a reminder every few minutes. l may be nil.
func OncePerOutage(l *slog.Logger) *slog.Logger {
	return slog.New(oncePerOutage{Logger(l).Handler(), new(openIncidents)})
}

type oncePerOutage struct {
	slog.Handler
	open *openIncidents
}

// openIncidents holds when each incident was last logged, or zero if it is over.
type openIncidents struct {
	mu           sync.Mutex
	outage, wait time.Time
}

// isNews reports whether a message should be logged.
func (o *openIncidents) isNews(message string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	logged := &o.outage
	if message == waitBegan || message == WaitOver {
		logged = &o.wait
	}
	switch message {
	case WaitingForStore, OutageBegan, storeUnavailable, waitBegan:
		if time.Since(*logged) < repeatAfter {
			return false
		}
		*logged = time.Now()
	case JoinedAfterWait, OutageOver, storeAvailable, WaitOver:
		if logged.IsZero() {
			return false
		}
		*logged = time.Time{}
	}
	return true
}

func (h oncePerOutage) Handle(ctx context.Context, r slog.Record) error {
	if !h.open.isNews(r.Message) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (h oncePerOutage) WithAttrs(attrs []slog.Attr) slog.Handler {
	return oncePerOutage{h.Handler.WithAttrs(attrs), h.open}
}

func (h oncePerOutage) WithGroup(name string) slog.Handler {
	return oncePerOutage{h.Handler.WithGroup(name), h.open}
}
