package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// loops has candidates that campaign in loops.
type loops struct {
	*line
	cancel  context.CancelFunc
	running sync.WaitGroup
	closers []func() error
}

func newLoops(n int) (f *loops, life context.Context) {
	f = &loops{line: newLine(n)}
	life, f.cancel = context.WithCancel(context.Background())
	return f, life
}

func (f *loops) crash(context.Context) (time.Duration, error) { return 0, errors.ErrUnsupported }

func (f *loops) close() error {
	f.cancel()
	f.running.Wait()
	return closeAll(f.closers)
}

// enrolOver makes members of Tenure, whose requests are to be counted. They use the stores in turn.
func enrolOver(ctx context.Context, stores []store.Store, n int, ttl time.Duration) (*loops, error) {
	f, life := newLoops(n)
	for i := range n {
		m, err := joinPatiently(ctx, stores[i%len(stores)], tenure.Options{ID: fmt.Sprint("m", i), TTL: ttl})
		if err != nil {
			return nil, errors.Join(err, f.close())
		}
		f.closers = append(f.closers, m.Close)
		f.running.Go(func() {
			f.fail(life, m.Lead(life, "x", func(ctx context.Context, _ tenure.Term) error {
				ended, err := f.hold(ctx, i)
				if err == nil {
					drain(ctx, work)
					ended <- time.Now()
				}
				return err
			}, tenure.LeadOptions{Requeue: true}))
		})
		if i == 0 {
			if _, err := f.next(ctx); err != nil {
				return nil, errors.Join(err, f.close())
			}
		}
	}
	return f, nil
}
