package warn

import (
	"context"
	"log/slog"
	"slices"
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

// The messages about a term in an outage.
const (
	TermEndangered = "the term may end soon"
	TermRenewed    = "the term was renewed in time"
	TermEnded      = "term ended"
	LeadsAgain     = "leads again"
)

// OncePerOutage returns a logger for several members that share a store. Each of them notices an outage, in more than one way. So the logger
// passes on only the first line about its start, the first about its end, and a reminder every few minutes. It also drops the warnings
// about the terms of the elections that shard groups use internally, which only repeat that the session was lost. l may be nil.
func OncePerOutage(l *slog.Logger, isInternal func(election string) bool) *slog.Logger {
	return slog.New(oncePerOutage{Logger(l).Handler(), new(openIncidents), isInternal})
}

type oncePerOutage struct {
	slog.Handler
	open       *openIncidents
	isInternal func(election string) bool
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
	news := h.open.isNews(r.Message)
	if r.Level == slog.LevelWarn && slices.Contains([]string{TermEndangered, TermRenewed, TermEnded, LeadsAgain}, r.Message) {
		for attr := range r.Attrs {
			news = news && (attr.Key != "election" || !h.isInternal(attr.Value.String()))
		}
	}
	if !news {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

func (h oncePerOutage) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.Handler = h.Handler.WithAttrs(attrs)
	return h
}

func (h oncePerOutage) WithGroup(name string) slog.Handler {
	h.Handler = h.Handler.WithGroup(name)
	return h
}
