package tenure

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// A store that is emptied or restored can lose pauses and drains. Such a loss also ends every session. So each new session
// reads the orders that applied when the last one ended, and the member warns of those that are gone.
//
// It does not write them again. The end of an order leaves no record, so an operator may have lifted it just before the
// loss, or while the member had no session.

// Requests in Trace.Trouble.
const (
	requestReadOrders = "read orders"
	requestKeepOrder  = "keep an order"
)

// order is the pause of an election, or the member's own drain if the election is empty.
type order struct{ election string }

// noteOrders stores the orders of a session that has ended, for the next session.
func (s *session) noteOrders() {
	m := s.m
	add := func(o order) {
		if !slices.Contains(m.unchecked, o) {
			m.unchecked = append(m.unchecked, o)
		}
	}
	paused, drained := s.core.Orders()
	if drained {
		add(order{})
	}
	for _, election := range paused {
		if c := m.candidacy(election); c != nil && !c.planner { // package shard keeps the pause of a group
			add(order{election})
		}
	}
}

// checkOrders warns of the orders of earlier sessions that the store lacks. It tries until the session ends.
func (s *session) checkOrders() {
	m := s.m
	q := store.Query{Keys: []string{protocol.DrainKey(m.opts.ID)}, Prefixes: []string{protocol.PausePrefix}}
	pauses := retry.Backoff{Min: reopenMin, Max: reopenMax, Jitter: retry.Around}
	for {
		ctx, cancel := context.WithTimeout(s.ctx, m.opts.joinTimeout())
		l, err := m.st.List(ctx, q)
		cancel()
		if err == nil {
			for _, o := range m.unchecked {
				m.checkOrder(o, &l)
			}
			m.unchecked = nil
			return
		}
		if s.ctx.Err() == nil {
			m.trouble("", requestReadOrders, err)
		}
		if !retry.Sleep(s.ctx, pauses.Next()) {
			return
		}
	}
}

// checkOrder warns if the listing lacks the order.
func (m *Member) checkOrder(o order, l *store.Listing) {
	verb, of, name, key := "pause", "election", o.election, protocol.PauseKey(o.election)
	if o.election == "" {
		verb, of, name, key = "drain", "member", m.opts.ID, protocol.DrainKey(m.opts.ID)
	}
	if l.Entry(key) != nil {
		return
	}
	err := fmt.Errorf("the %s of %s %q is gone, perhaps because the store was emptied or restored; "+
		"unless somebody has lifted it, give it again with: tenure %s %s", verb, of, name, verb, shellArgument(name))
	m.note(func() {
		m.opts.Logger.Warn("the store may have lost an order", "member", m.opts.ID, "election", o.election, "error", err)
	})
	m.trouble(o.election, requestKeepOrder, err)
}

// shellArgument returns a name as the last argument of a command that an operator can paste into a shell.
func shellArgument(name string) string {
	arg := name
	if strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:@-") != "" {
		arg = "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}
	if strings.HasPrefix(name, "-") {
		return "-- " + arg
	}
	return arg
}
