package retry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"
)

// Delays records until when a server has asked a client to wait (Retry-After). Each subject, such as the name of a key, has its own delay,
// so that a throttled watch does not hold up writes. The zero value is ready for use.
type Delays struct {
	mu     sync.Mutex
	latest map[string]delay
}

type delay struct {
	answer BusyError
	until  time.Time
}

// Add records the delay that err asks for, and reports whether there is one. It never shortens an earlier delay.
func (d *Delays) Add(subject string, err error) bool {
	answer, _ := errors.AsType[BusyError](err) // without its wrappers, which may be about this caller's context
	if answer.Wait <= 0 {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(d.latest, func(_ string, old delay) bool { return old.until.Before(now) })
	if d.latest == nil {
		d.latest = map[string]delay{}
	}
	if until := now.Add(answer.Wait); until.After(d.latest[subject].until) {
		d.latest[subject] = delay{answer, until}
	}
	return true
}

// Remove ends a subject's delay early.
func (d *Delays) Remove(subject string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.latest, subject)
}

// Pending returns nil if a request may be sent. Otherwise it returns a BusyError with the server's answer and the rest of the delay.
func (d *Delays) Pending(subject string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	latest := d.latest[subject]
	latest.answer.Wait = time.Until(latest.until)
	if latest.answer.Wait <= 0 {
		return nil
	}
	return latest.answer
}

// Wait returns nil once a request may be sent. If ctx ends first, the error wraps the result of Pending.
func (d *Delays) Wait(ctx context.Context, subject string) error {
	for {
		err := d.Pending(subject)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w; the server asked this client to wait (Retry-After): %w", err, ctx.Err())
		}
		left, _ := Busy(err)
		Sleep(ctx, left)
	}
}
