package sqlitestore

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/store"
)

// The calls of a handle share transactions, because a sync takes longer than many writes, and the
// checks at the start of a transaction take longer than most reads. The call that gets a connection
// runs its own request, and then requests that are waiting. It never waits for one.
//
//	event                             a request that waits
//	it gets a connection              runs a transaction
//	a transaction takes it in         ignores its context until it has a result
//	that result is errAgain           waits again; only reads get that result
//	its context or its handle ends    returns, without effect
//
// Invariants:
//
//   - A transaction takes in requests only when it has its lock. So no request waits for another
//     process beyond its own context.
//   - A read joins only a snapshot that began after its call. So it sees every acknowledged commit.
//   - Each write sees those before it, and has its own revision.
//   - The clock is read after the last write has joined, so no lease counts from before its request.
//   - No write returns before its transaction has ended. If that fails, all its writes fail, because
//     even a refusal may rest on a write that is now undone.
//   - Only writes of one durability share a transaction.

// request is a read or a write.
type request struct {
	fn     func(t *txn) error
	made   time.Time
	result chan error // from the transaction of another call; it has room
}

func newRequest(fn func(t *txn) error) request {
	return request{fn: fn, made: time.Now(), result: make(chan error, 1)}
}

// submit returns the result of r. Either another call receives r from waiting, which has no buffer,
// or this one gets a connection of the pool, and calls run as use does.
func (s *Store) submit(ctx context.Context, pool chan *conn, waiting chan<- request, r request, run func(c *conn, moved bool) error) error {
	for {
		if err := s.open(ctx); err != nil {
			return err
		}
		select {
		case waiting <- r:
			if err := <-r.result; !errors.Is(err, errAgain) {
				return err
			}
		case c := <-pool:
			return s.use(ctx, pool, c, run)
		case <-s.done:
			return store.ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// next returns the request that has waited longest, if there is one.
func next(waiting <-chan request) (request, bool) {
	select {
	case r := <-waiting:
		return r, true
	default:
		return request{}, false
	}
}
