package connpool

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// spareRound is the time after which a store closes the connections that it has not needed. After a slow login it waits ten
// times as long as that took, for up to loginMemory.
const spareRound = time.Second

// spares closes the extra connections of a pool after a busy time. The pool's own check would take a minute or two, and a
// shorter period would wake an idle process for ever.
//
//	event                                           spares
//	a call finds more than one connection           begins a round, unless one is running
//	a round ends                                    keeps as many idle connections as calls have run at once in it
//	a round has ended with more than one connection begins the next round
//
// It never closes the last idle connection. So a heartbeat finds a connection beside a slow statement.
type spares struct {
	pool *pgxpool.Pool

	mu      sync.Mutex
	round   *time.Timer   // nil between rounds
	peak    int           // the most calls at once in this round
	login   time.Duration // of the newest connection
	stopped bool
	running sync.WaitGroup // counts the timer
}

// note takes the number of calls that have a connection.
func (s *spares) note(calls int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.round == nil && !s.stopped && s.pool.Stat().TotalConns() > 1 {
		s.running.Add(1)
		s.round, s.peak = time.AfterFunc(min(max(spareRound, 10*s.login), loginMemory), s.endRound), 0
	}
	s.peak = max(s.peak, calls)
}

// loggedIn takes the time that a new connection has cost.
func (s *spares) loggedIn(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.login = took
}

func (s *spares) endRound() {
	defer s.running.Done()
	s.mu.Lock()
	keep := max(s.peak, 1)
	s.round = nil
	s.mu.Unlock()
	if int(s.pool.Stat().IdleConns()) > keep {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		for i, idle := range s.pool.AcquireAllIdle(ctx) {
			if i >= keep {
				HangUp(ctx, idle.Conn()) // the pool drops it
			}
			idle.Release()
		}
	}
	s.note(0)
}

// stop ends the rounds, and waits for the last one.
func (s *spares) stop() {
	s.mu.Lock()
	s.stopped = true
	if s.round != nil && s.round.Stop() {
		s.running.Done()
	}
	s.mu.Unlock()
	s.running.Wait()
}
