package store_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
)

func TestAwaitTriesUntilTheStoreAnswers(t *testing.T) {
	t.Parallel()
	denied := errors.New("wrong password")
	for name, want := range map[string]error{"it opens": nil, "it refuses": denied} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var tries, reports int
				began := time.Now()
				err := store.Await(t.Context(), func(context.Context) error {
					if tries++; time.Since(began) < time.Minute {
						return []error{store.ErrUnavailable, context.DeadlineExceeded}[tries%2]
					}
					return want
				}, func(error) { reports++ })
				if !errors.Is(err, want) {
					t.Errorf("got %v, want %v", err, want)
				}
				if late := time.Since(began) - time.Minute; late > time.Second {
					t.Errorf("the store answers after a minute, and was reached %v later", late)
				}
				if tries != reports+1 || tries < 60 || tries > 130 {
					t.Errorf("%d tries and %d reports in a minute, want about one a second", tries, reports)
				}
			})
		})
	}
}

func TestAwaitEndsWithItsContext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		enough := errors.New("enough")
		ctx, cancel := context.WithTimeoutCause(t.Context(), 10*time.Second, enough)
		defer cancel()
		began := time.Now()
		err := store.Await(ctx, func(context.Context) error { return store.ErrUnavailable }, nil)
		if !errors.Is(err, enough) || time.Since(began) != 10*time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

func TestAwaitSurvivesTheStartOfAStore(t *testing.T) {
	t.Parallel()
	type phase struct {
		err         error
		lasts, slow time.Duration // slow is the duration of each attempt
	}
	const s, forever = time.Second, time.Hour
	var (
		refusal  = coldstart.RefusalError{Err: store.ErrDenied}
		down     = phase{err: store.ErrUnavailable, lasts: 60 * s}
		starting = phase{err: refusal, lasts: 3 * s}
		denied   = phase{err: refusal, lasts: forever}
		stalled  = phase{err: refusal, lasts: 2 * s, slow: 2 * s}
		own      = errors.New("the caller's own error")
	)
	for name, c := range map[string]struct {
		phases   []phase // afterwards the store answers
		want     error
		from, to time.Duration
	}{
		"a wrong password":                     {[]phase{denied}, store.ErrDenied, 0, 0},
		"a wrong password after an outage":     {[]phase{down, denied}, store.ErrDenied, 70 * s, 72 * s},
		"a wrong password on a slow store":     {[]phase{{refusal, forever, 4 * s}}, store.ErrDenied, 14 * s, 18 * s},
		"refusals and outages in turn":         {slices.Repeat([]phase{{store.ErrUnavailable, 15 * s, 0}, {refusal, s, 0}}, 100), store.ErrDenied, 0, 400 * s},
		"a start after an outage":              {[]phase{down, starting}, nil, 63 * s, 65 * s},
		"a start during the first attempt":     {[]phase{stalled, starting}, nil, 5 * s, 7 * s},
		"two starts":                           {[]phase{down, starting, down, starting}, nil, 126 * s, 130 * s},
		"a rejected login after an outage":     {[]phase{down, {store.ErrDenied, forever, 0}}, store.ErrDenied, 60 * s, 61 * s},
		"a rejected login on a slow store":     {[]phase{{store.ErrDenied, forever, 4 * s}}, store.ErrDenied, 4 * s, 4 * s},
		"a wrong setting on a slow store":      {[]phase{{store.ErrInvalid, forever, 4 * s}}, store.ErrInvalid, 4 * s, 4 * s},
		"another error after an outage":        {[]phase{down, {own, forever, 0}}, own, 60 * s, 61 * s},
		"a refusal when the context has ended": {[]phase{{store.ErrUnavailable, forever - 5*s, 0}, denied}, store.ErrDenied, forever, forever},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), forever)
				defer cancel()
				began := time.Now()
				err := store.Await(ctx, func(context.Context) error {
					left := time.Since(began)
					for _, p := range c.phases {
						if left -= p.lasts; left < 0 {
							time.Sleep(p.slow) // of virtual time
							return p.err
						}
					}
					return nil
				}, func(err error) {
					if !errors.Is(err, store.ErrUnavailable) {
						t.Errorf("reported as an outage: %v", err)
					}
				})
				if took := time.Since(began); !errors.Is(err, c.want) || took < c.from || took > c.to {
					t.Errorf("got %v after %v, want %v after %v to %v", err, took, c.want, c.from, c.to)
				}
			})
		})
	}
}

func TestAwaitObeysRetryAfter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		answers := []error{retry.BusyError{Err: store.ErrUnavailable, Wait: 5 * time.Second}, nil}
		began := time.Now()
		err := store.Await(t.Context(), func(context.Context) (err error) {
			err, answers = answers[0], answers[1:]
			return err
		}, nil)
		if took := time.Since(began); err != nil || took != 5*time.Second {
			t.Errorf("got %v after %v, want success after 5s", err, took)
		}
	})
}
