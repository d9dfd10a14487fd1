package etcdstore

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/tenure-go/tenure/internal/storectx/lazywatch"
)

// deafStream is a watch whose server answers no request.
type deafStream struct{ pb.Watch_WatchClient }

func (deafStream) Send(*pb.WatchRequest) error { return nil }

func TestOnlyALazyWatchMayBeSilentForLong(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lazy, answered bool
		want           time.Duration
	}{
		"a reader's watch":             {answered: true, want: 10 * time.Second},
		"a member's watch":             {lazy: true, answered: true, want: 25 * time.Second},
		"a member's unconfirmed watch": {lazy: true, want: 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			if c.lazy {
				ctx = lazywatch.With(ctx)
			}
			s, began := &Store{quiet: quiet}, time.Now()
			p := &watchdog{idle: s.idleTime(ctx), quiet: s.quiet, silence: cancel}
			p.opened(deafStream{})
			p.listen(c.answered)
			<-ctx.Done()
			if took := time.Since(began); took != c.want || !errors.Is(context.Cause(ctx), errSilent) {
				t.Errorf("%s has ended after %v with %v, want %v", name, took, context.Cause(ctx), c.want)
			}
		})
	}
}
