package connpool

import (
	"context"
	"sync/atomic"
	"time"
)

// turnTimeout is how long a call waits for other calls before it asks for a second connection. Opening one
// takes longer, and a server allows few connections.
const turnTimeout = 5 * time.Millisecond

// ReadTurnTimeout replaces turnTimeout for a read that would have to log in. The reads of an idle member come together with its
// heartbeat, and on a busy machine each of them takes longer than turnTimeout.
const ReadTurnTimeout = 50 * time.Millisecond

// singleTurnTimeout replaces both if calls share one connection.
const singleTurnTimeout = time.Second

// crowd is the number of calls from which a pool with Options.OneIdle uses all its connections.
const crowd = 2 * Connections

// turns lets calls use one connection in turn.
type turns struct {
	oneConnection, oneIdle bool // see Options

	token   chan struct{}             // is full while a call uses the connection
	calls   atomic.Int32              // that run or wait
	crowded atomic.Pointer[time.Time] // when they last were a crowd
}

func (t *turns) enter() {
	calls := t.calls.Add(1)
	if calls >= crowd {
		t.crowded.Store(new(time.Now()))
	}
}

func (t *turns) leave() { t.calls.Add(-1) }

// shareOne reports whether calls share one connection now.
func (t *turns) shareOne() bool {
	crowded := t.crowded.Load()
	calm := crowded == nil || time.Since(*crowded) > spareRound
	return t.oneConnection || t.oneIdle && calm
}

// AwaitTurn waits until no other call uses the connection, for a limited time. ctx has a deadline. The caller calls done to
// let the next call in.
func (p *Pool) AwaitTurn(ctx context.Context, read bool) (done func()) {
	p.turns.enter()
	limit := turnTimeout
	switch deadline, _ := ctx.Deadline(); {
	case p.turns.shareOne():
		limit = min(singleTurnTimeout, time.Until(deadline)/4)
	case read && p.own.Stat().IdleConns() == 0:
		limit = max(limit, min(ReadTurnTimeout, time.Until(deadline)/16)) // the wait must not make the call overdue
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case p.turns.token <- struct{}{}:
		return func() {
			p.turns.leave()
			<-p.turns.token
		}
	case <-timer.C:
	case <-ctx.Done():
	}
	return p.turns.leave
}
