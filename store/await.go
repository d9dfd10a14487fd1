package store

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
)

// awaitMin and awaitMax bound the time between the starts of two attempts. The delay doubles after each attempt, and is randomly shortened
// by up to half, so that processes on many hosts do not retry in lockstep.
const (
	awaitMin = 100 * time.Millisecond
	awaitMax = time.Second
)

// Await calls try until the store answers. It retries after each [ErrUnavailable], and after a timeout inside try. It passes these errors
// to report, if report is not nil. This lets a program start while its store is unreachable, and connect later:
//
//	var st store.Store
//	err := store.Await(ctx, func(ctx context.Context) (err error) {
//		st, err = etcdstore.Open(ctx, conf)
//		return err
//	}, func(err error) { slog.Warn("the store is unreachable", "error", err) })
//
// If the server has asked for a delay with Retry-After, Await waits that long, up to a minute.
//
// Keep your own work out of try. Await would mistake a timeout in that work for an outage, and repeat the work forever.
//
// While Kubernetes and Consul start, they refuse correct credentials. So Await retries their refusals for about ten seconds, if they follow
// an outage or an attempt that took a second or more. These errors are not passed to report.
//
// Await returns the result of the last attempt, or context.Cause(ctx) if ctx ends between attempts. If the last attempt was refused, the
// error then matches that refusal too.
func Await(ctx context.Context, try func(context.Context) error, report func(error)) error {
	pauses := retry.Backoff{Min: awaitMin, Max: awaitMax, Jitter: retry.Below}
	var grace coldstart.Grace
	for {
		next := time.NewTimer(pauses.Next()) // started first, so that the attempt's duration counts toward the delay
		began := time.Now()
		err := try(ctx)
		away := errors.Is(err, ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) // a timeout inside try; ctx is checked below
		again := away || grace.Excuses(err, began)
		if !again || ctx.Err() != nil {
			next.Stop()
			return err
		}
		if wait, _ := retry.Busy(err); wait > 0 {
			next.Reset(wait)
		}
		if away {
			grace.Outage()
		}
		if away && report != nil {
			report(err)
		}
		select {
		case <-next.C:
		case <-ctx.Done():
			next.Stop()
			if !away {
				return fmt.Errorf("%w: %w", context.Cause(ctx), err)
			}
			return context.Cause(ctx)
		}
	}
}
