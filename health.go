package tenure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/requestcode"
)

// watchHealth calls a health check until ctx ends, and passes each result to report: nil, or an
// ErrUnhealthy.
func (m *Member) watchHealth(ctx context.Context, election string, check func(context.Context) error, report func(error)) {
	ticker := time.NewTicker(m.opts.round(m.opts.TTL))
	defer ticker.Stop()
	var failing time.Time
	for {
		began := time.Now()
		err := m.check(ctx, m.opts.TTL/3, check) // a short heartbeat must not fail a slow check
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			failing = time.Time{}
			report(nil)
		case failing.IsZero():
			failing = began
			fallthrough
		default:
			m.trouble(election, requestcode.HealthCheck, err)
			if time.Since(failing) >= m.opts.HealthGrace {
				report(fmt.Errorf("%w: %w", ErrUnhealthy, err))
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

func (m *Member) check(ctx context.Context, timeout time.Duration, check func(context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if panicked := guarded(func() { err = check(ctx) }); panicked != nil || err != nil {
		return errors.Join(panicked, err)
	}
	return ctx.Err() // a check that took too long counts as failed
}
