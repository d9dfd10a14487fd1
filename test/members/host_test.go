package members_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// host runs one member, and records its work and its words.
type host struct {
	c    *cell
	kind kind
	name string
	link *faultstore.Store
	st   store.Store // the member's handle: link, unless a row wraps it
	stop context.CancelFunc
	term atomic.Pointer[tenure.Term] // of its last work

	// The probes of settings use these fields.
	member *tenure.Options // nil: the usual options
	lead   tenure.LeadOptions
	sick   atomic.Bool // its health check fails, and its policy says no
	late   bool        // it starts after the scheduled time, and calls Do for that time

	// Guarded by cell.mu.
	words []string // log lines from the level Warn up, and errors that the program was given
	lost  []string // the lost orders that the Trace was given
	ended bool
	err   error // with which the program has ended
}

func (h *host) start() {
	var ctx context.Context
	ctx, h.stop = context.WithCancel(h.c.Context())
	h.c.live.Go(func() {
		err := h.kind.run(ctx, h)
		h.report(err)
		h.c.mu.Lock()
		defer h.c.mu.Unlock()
		h.ended, h.err = true, err
	})
}

// result reports whether the program has ended, and with which error.
func (h *host) result() (ended bool, err error) {
	h.c.mu.Lock()
	defer h.c.mu.Unlock()
	return h.ended, h.err
}

func (h *host) options(id string) tenure.Options {
	if h.member != nil {
		return *h.member
	}
	if h.c.noLogger {
		return tenure.Options{ID: id, TTL: h.c.memberTTL}
	}
	return tenure.Options{
		ID: id, TTL: h.c.memberTTL, RefusalLimit: period,
		Logger: h.logger(),
		Trace: &tenure.Trace{Trouble: func(_, request string, err error) {
			if request == "keep an order" {
				h.c.mu.Lock()
				defer h.c.mu.Unlock()
				h.lost = append(h.lost, err.Error())
			}
		}},
	}
}

func (h *host) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(h, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// Write takes a line of the log.
func (h *host) Write(line []byte) (int, error) {
	h.c.mu.Lock()
	defer h.c.mu.Unlock()
	h.words = append(h.words, strings.TrimSpace(string(line)))
	return len(line), nil
}

func (h *host) report(err error) {
	if err != nil {
		_, _ = fmt.Fprint(h, err) // Write cannot fail
	}
}

// said returns how many of the host's lines contain the text.
func (h *host) said(text string) (lines int) {
	h.c.mu.Lock()
	defer h.c.mu.Unlock()
	for _, line := range h.words {
		if strings.Contains(line, text) {
			lines++
		}
	}
	return lines
}

// errAllDone makes the work of a leader return nil.
var errAllDone = errors.New("all work is done")

// workOn is the work of a leader: one piece after the other.
func (h *host) workOn(ctx context.Context, t tenure.Term) error {
	h.term.Store(&t)
	for ctx.Err() == nil && !h.c.over.Load() {
		if err := h.work(ctx); errors.Is(err, errAllDone) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// job is the work of a job: one piece.
func (h *host) job(ctx context.Context, r once.Run) error {
	h.term.Store(&r.Term)
	return h.work(ctx)
}

// work does one piece of work, or the mishap that a row sends.
func (h *host) work(ctx context.Context) error {
	defer h.c.beginWork(h)()
	select {
	case <-time.After(h.c.piece):
		return nil
	case mishap := <-h.c.mishaps:
		return mishap()
	case <-ctx.Done():
	}
	if !errors.Is(context.Cause(ctx), tenure.ErrLost) {
		time.Sleep(time.Second) // in virtual time: a successor must wait for work that stops slowly
	}
	return ctx.Err()
}

// sleep reports whether d has passed before the end of ctx.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
