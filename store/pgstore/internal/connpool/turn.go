package connpool

import (
	"context"
	"time"
)

// TurnTimeout is how long a call waits for other calls before it asks for a second connection. Opening one
// takes longer, and a server allows few connections.
const TurnTimeout = 5 * time.Millisecond

// ReadTurnTimeout replaces TurnTimeout for a read that would have to log in. The reads of an idle member come together with its
// heartbeat, and on a busy machine each of them takes longer than TurnTimeout.
const ReadTurnTimeout = 50 * time.Millisecond

// singleTurnTimeout replaces both if calls share one connection.
const singleTurnTimeout = time.Second

// AwaitTurn waits until no other call uses the connection, for a limited time. ctx has a deadline. The caller calls done to
// let the next call in.
func (p *Pool) AwaitTurn(ctx context.Context, patience time.Duration) (done func()) {
	limit := TurnTimeout
	switch deadline, _ := ctx.Deadline(); {
	case p.single:
		limit = min(singleTurnTimeout, time.Until(deadline)/4)
	case p.own.Stat().IdleConns() == 0:
		limit = max(limit, min(patience, time.Until(deadline)/16)) // the wait must not make the call overdue
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case p.turn <- struct{}{}:
		return func() { <-p.turn }
	case <-timer.C:
	case <-ctx.Done():
	}
	return func() {}
}
