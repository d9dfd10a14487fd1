package tenure

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// watchHealth calls check once per heartbeat until ctx ends. It calls report with nil after each success, and with an ErrUnhealthy after
// each failure once the check has been failing for Options.HealthGrace. The check must enforce its own timeout.
func (m *Member) watchHealth(ctx context.Context, election string, check func(context.Context) error, report func(error)) {
	ticker := time.NewTicker(m.opts.round(m.opts.TTL))
	defer ticker.Stop()
	var failing time.Time
	for {
		began := time.Now()
		err := check(ctx)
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
			m.trouble(election, warn.RequestHealthCheck, err)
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

// healthLimit returns the timeout for one health check. It is based on the TTL rather than the heartbeat interval, so that frequent
// heartbeats do not make a slow check time out.
func (m *Member) healthLimit() time.Duration { return m.opts.TTL / 3 }

// limited wraps a user's health check so that it also fails if it panics or exceeds healthLimit.
func (m *Member) limited(check func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(ctx, m.healthLimit())
		defer cancel()
		if panicked := catchAndLog(m.panicLog(), func() { err = check(ctx) }); panicked != nil || err != nil {
			return errors.Join(panicked, err)
		}
		return ctx.Err()
	}
}

// setUnhealthy records why the member must not lead any election. A nil err marks it healthy again.
func (m *Member) setUnhealthy(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed := (m.unhealthy == nil) != (err == nil)
	m.unhealthy = err
	for _, c := range m.candidates {
		if changed && !c.cancelled {
			m.amendCampaign(c)
		}
	}
}

// checkOnce calls a user's health check, which may be nil. Any failure is returned as an ErrUnhealthy, regardless of HealthGrace.
func (m *Member) checkOnce(ctx context.Context, check func(context.Context) error) error {
	if check == nil {
		return nil
	}
	if err := m.limited(check)(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: %w", ErrUnhealthy, err)
	}
	return ctx.Err()
}

// checkFirstHealth waits for the first result of Options.Health, and returns nil if the check has ever succeeded or is not set. It
// implements memberapi.Member.CheckFirstHealth.
func (m *Member) checkFirstHealth(ctx context.Context) error {
	if m.opts.Health == nil {
		return nil
	}
	return m.checkOnce(ctx, m.firstHealth.await)
}

// awaitHealth returns nil if two conditions hold: Options.Health has succeeded at least once, and the function check (which may be nil)
// succeeds now. A check may fail at first because the program is still starting, so awaitHealth keeps waiting for success until HealthGrace
// has passed since Join. If ctx ends during that wait, it returns the check's error.
func (m *Member) awaitHealth(ctx context.Context, check func(context.Context) error) error {
	graceEnd, interval := m.joined.Add(m.opts.HealthGrace), m.opts.round(m.opts.TTL)
	mayBeStarting := func(err error) bool { return errors.Is(err, ErrUnhealthy) && time.Now().Before(graceEnd) }

	err := m.checkFirstHealth(ctx)
	if mayBeStarting(err) {
		waiting, cancel := context.WithDeadline(ctx, graceEnd.Add(interval+m.healthLimit())) // a deadline in case the check hangs
		defer cancel()
		select {
		case <-m.firstHealth.decided:
			err = m.checkFirstHealth(ctx)
		case <-waiting.Done():
		}
	}
	if err != nil {
		return err
	}
	for {
		err := m.checkOnce(ctx, check)
		if !mayBeStarting(err) || !retry.Sleep(ctx, min(interval, time.Until(graceEnd))) {
			return err
		}
	}
}

// firstHealth tracks whether Options.Health has ever succeeded.
type firstHealth struct {
	grace   time.Duration         // Options.HealthGrace
	checked chan struct{}         // closed after the first check
	decided chan struct{}         // closed once a check succeeds, or checks have failed for the whole grace period
	result  atomic.Pointer[error] // the latest check's result; points to nil forever after the first success
}

// record wraps check so that its results are recorded in f. The returned function must not be called concurrently.
func (f *firstHealth) record(check func(context.Context) error) func(context.Context) error {
	began, decide := time.Now(), sync.OnceFunc(func() { close(f.decided) })
	return func(ctx context.Context) error {
		err := check(ctx)
		before := f.result.Load()
		if before == nil || *before != nil {
			f.result.Store(&err)
		}
		if before == nil {
			close(f.checked)
		}
		if err == nil || time.Since(began) >= f.grace {
			decide()
		}
		return err
	}
}

// await waits for the first check. It returns nil if any check has succeeded.
func (f *firstHealth) await(ctx context.Context) error {
	select {
	case <-f.checked:
		return *f.result.Load()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Timing of the backoff that Options.FlapLimit triggers.
const (
	flapWindow = 5 * time.Minute
	flapMin    = time.Second // the first backoff, which doubles with each further failed term
	flapMax    = time.Minute
)

// flaps records when a member's recent terms in one election were lost or failed, so that a member that keeps failing can back off. The
// record survives across sessions and candidacies. Member.mu protects it.
type flaps struct {
	ends  []time.Time
	until time.Time // when the current backoff ends
}

func (f *flaps) forget(now time.Time) {
	for len(f.ends) > 0 && now.Sub(f.ends[0]) > flapWindow {
		f.ends = f.ends[1:]
	}
}

// Flaps returns how many of this member's terms in an election were lost or failed in the last 5 minutes; see Options.FlapLimit.
func (m *Member) Flaps(election string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	f := m.flaps[election]
	if f == nil {
		return 0
	}
	f.forget(time.Now())
	return len(f.ends)
}

// ResetFlaps resets the count that Flaps returns to zero, and ends any backoff in progress.
func (m *Member) ResetFlaps(election string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.flaps, election)
	if c := m.candidates[election]; c != nil && c.waiting() {
		ev := m.campaignEvent(c)
		ev.Aside, ev.Amend = -1, true
		m.post(ev)
	}
}

func (m *Member) forgetFlaps(election string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.flaps, election)
}

// flapped counts a lost or failed term, and starts a backoff if there are now more than Options.FlapLimit. Member.mu is held.
func (m *Member) flapped(election string) {
	f := m.flaps[election]
	if f == nil {
		f = &flaps{}
		m.flaps[election] = f
	}
	now := time.Now()
	f.forget(now)
	f.ends = append(f.ends, now)
	over := len(f.ends) - m.opts.FlapLimit
	if over <= 0 || m.opts.FlapLimit < 0 {
		return
	}
	during := min(flapMin<<min(over-1, 10), flapMax)
	during += rand.N(during / 4) // jitter, so that members that fail together do not return together
	f.until = now.Add(during)
	n := len(f.ends)
	m.notify(func() {
		m.opts.Logger.Warn("standing back", "election", election, "member", m.opts.ID, "flaps", n, "during", during)
		if g := m.opts.Trace.StoodBack; g != nil {
			g(election, n, during)
		}
	})
}

// backoffLeft returns the time remaining in this member's backoff from an election. Member.mu is held.
func (m *Member) backoffLeft(election string) time.Duration {
	if f := m.flaps[election]; f != nil {
		return max(0, time.Until(f.until))
	}
	return 0
}
