package regstore

import (
	"context"
	"sync"
	"time"
)

// longestTurn is how long a change of the book without an answer keeps the other changes of its handle waiting. A request
// that hangs must not block them.
const longestTurn = 250 * time.Millisecond

// takeTurn waits until the earlier changes of this handle have ended. Only one of several swaps at a time can
// succeed, so without turns n changes would send the whole book about n*n/2 times.
//
// The caller calls answered after each answer. So a change that loses against other handles keeps its turn, and the changes
// behind it do not join the race.
func (s *Store) takeTurn(ctx context.Context) (answered, done func(), err error) {
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, nil, s.checkOpen(ctx)
	case <-s.ctx.Done():
		return nil, nil, s.checkOpen(ctx)
	}
	release := sync.OnceFunc(func() { <-s.turn })
	timer := time.AfterFunc(longestTurn, release)
	return func() { timer.Reset(longestTurn) }, func() { timer.Stop(); release() }, nil
}
