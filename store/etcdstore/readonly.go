package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

const (
	// freshFor is how long a read-only store tries for a linearizable read before it accepts stale data. Most of etcd's own leader
	// elections take less time than this.
	freshFor = 3 * time.Second
	// askAgain is the delay between two attempts at a linearizable read.
	askAgain = 100 * time.Millisecond
)

var errReadOnly = fmt.Errorf("%w: etcd: the store was opened for reading only; open it without Config.ReadOnly to write", store.ErrUnsupported)

// reader implements List for a read-only store. While etcd has no leader it serves no linearizable reads, so reader falls back to one
// server's local data.
type reader struct {
	stale func(error) // never nil
	fresh time.Duration
}

func newReader(conf Config) *reader {
	r := &reader{stale: conf.Stale, fresh: freshFor}
	if r.stale == nil {
		r.stale = func(error) {}
	}
	return r
}

func (r *reader) list(ctx context.Context, s *Store, q store.Query) (store.Listing, error) {
	l, err := r.current(ctx, s, q)
	if !errors.Is(err, store.ErrUnavailable) {
		return l, err
	}
	l, old := s.list(context.WithValue(ctx, oneServer{}, true), q)
	if old != nil {
		return store.Listing{}, old
	}
	r.stale(fmt.Errorf("%w; the result comes from a single server and may be old", err))
	return l, nil
}

// current attempts a linearizable read. It gives up with ErrUnavailable early enough to leave time for a stale read.
func (r *reader) current(ctx context.Context, s *Store, q store.Query) (store.Listing, error) {
	wait := atMostHalf(ctx, r.fresh)
	within, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	last := unavailable("list: the cluster did not answer within %v", wait.Round(time.Millisecond))
	for {
		l, err := s.list(within, q)
		switch {
		case errors.Is(err, store.ErrUnavailable):
			last = err
		case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
			return store.Listing{}, last
		default:
			return l, err
		}
		retry.Sleep(within, askAgain)
	}
}

// oneServer is a context key that marks a serializable read, which one server answers from its local data.
type oneServer struct{}

func fromOneServer(ctx context.Context) bool { return ctx.Value(oneServer{}) != nil }
