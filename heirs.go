package tenure

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/handlestate"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// This file finds the candidates that have missed their heartbeats. It reads in the background, so a hand-over needs no request for
// it, and compares no wall clocks.

const (
	minCheckGap = time.Second // between two reads of the pulses
	keepChecks  = 4           // a count outlasts this many checks without its candidate: a new term begins without the line
)

// heirs has the checks of one session.
type heirs struct {
	read atomic.Pointer[handlestate.ReadPulses] // nil: the store cannot tell
	busy atomic.Bool                            // a check runs, and owns the fields below

	checked time.Time
	leases  map[store.LeaseID]*heir
}

type heir struct {
	mark    string
	readAt  time.Time
	silent  time.Duration
	late    bool
	ended   bool
	unasked int
}

// ask returns the context for the listing of a heartbeat.
func (h *heirs) ask(ctx context.Context) context.Context {
	return handlestate.AskPulses(ctx, func(read handlestate.ReadPulses) { h.read.Store(&read) })
}

// checkHeirs starts a check after a successful heartbeat.
func (s *session) checkHeirs() {
	h, read := &s.heirs, s.heirs.read.Load()
	if read == nil || h.busy.Load() || time.Since(h.checked) < minCheckGap*3/4 { // heartbeats jitter
		return
	}
	heartbeats := s.core.Heirs()
	if len(heartbeats)+len(h.leases) == 0 {
		return
	}
	h.checked = time.Now()
	h.busy.Store(true)
	s.wg.Go(func() {
		defer h.busy.Store(false)
		ctx, cancel := context.WithTimeout(s.ctx, s.m.opts.requestTimeout())
		defer cancel()
		h.count(ctx, *read, heartbeats, max(s.m.opts.round(s.lease.TTL), minCheckGap))
		s.inbox.Put(protocol.Late{Leases: h.judge(heartbeats)})
	})
}

// count reads the pulses. A check adds at most one gap to a silence, because a longer time may have been an outage for everybody.
func (h *heirs) count(ctx context.Context, read handlestate.ReadPulses, heartbeats map[store.LeaseID]time.Duration, gap time.Duration) {
	var ids []store.LeaseID
	for id := range heartbeats {
		if l := h.leases[id]; l == nil || !l.ended {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return
	}
	sent := time.Now()
	pulses, err := read(ctx, ids)
	if err != nil {
		return // heartbeats report the store's trouble
	}
	for _, id := range ids {
		p, exists := pulses[id]
		l := h.leases[id]
		if l == nil || l.mark != p.Mark {
			l = &heir{mark: p.Mark, readAt: sent}
			h.leases[id] = l
		}
		if l.silent += min(sent.Sub(l.readAt), gap); p.Mark == "" {
			l.silent = min(l.silent, p.Age)
		}
		l.readAt, l.ended = time.Now(), !exists
		l.late = exists && l.silent >= heartbeats[id]*3/2+time.Second
	}
}

// judge returns the late leases, and forgets those that have left the line.
func (h *heirs) judge(heartbeats map[store.LeaseID]time.Duration) map[store.LeaseID]bool {
	late := map[store.LeaseID]bool{}
	for id, l := range h.leases {
		if l.unasked++; heartbeats[id] > 0 {
			l.unasked = 0
		}
		if l.unasked > keepChecks {
			delete(h.leases, id)
		} else if l.late {
			late[id] = true
		}
	}
	return late
}
