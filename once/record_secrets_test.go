package once_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// The password is so long that a shortened error would lack the "@" that shows the DSN.
var errWithSecrets = errors.New(`Get "https://api.example/Sesame": app:` + strings.Repeat("Sesame", 50) + "@tcp(db)/shop")

func expectNoSecrets(t *testing.T, st store.Store, want string) {
	t.Helper()
	l, err := st.List(t.Context(), store.Prefix(""))
	noError(t, err)
	var all strings.Builder
	for _, e := range l.Entries {
		fmt.Fprintf(&all, "%s: %s\n", e.Key, e.Value)
	}
	if strings.Contains(all.String(), "Sesame") || !strings.Contains(all.String(), want) {
		t.Errorf("want %s and no secret in the store:\n%s", want, all.String())
	}
}

func TestTheStoredErrorOfARunHasNoSecrets(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]func() error{
		"an error":   func() error { return errWithSecrets },
		"a panic":    func() error { panic(errWithSecrets) },
		"a lost run": func() error { return fmt.Errorf("%w: %w", once.ErrLost, errWithSecrets) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				defer st.Close()
				opts := once.Options{Retries: 1, RetryDelay: time.Second, Member: tenure.Options{History: true}}
				_, err := once.Do(t.Context(), st, "sync", once.Every(time.Hour), func(context.Context, once.Run) error { return work() }, opts)
				if err == nil || !strings.Contains(err.Error(), errWithSecrets.Error()) {
					t.Errorf("Do has returned %v, want the whole error", err)
				}
				expectNoSecrets(t, st, "app:xxxxx@tcp(db)/shop")
			})
		})
	}
}

func TestRetryDecidesOnTheFullErrorToo(t *testing.T) {
	t.Parallel()
	charge := errors.New(`Post "https://api.example/Sesame/charges": EOF`)
	refusesCharges := func(r once.Record) bool { return !strings.Contains(r.Error, "charges") }
	for _, c := range []struct {
		name    string
		err     error
		retries int
		retry   func(once.Record) bool
		runs    int
	}{
		{"a refused path", charge, 2, refusesCharges, 1},
		{"a refused path without Retries", charge, 0, refusesCharges, 1},
		{"a refused path in a lost run", fmt.Errorf("%w: %w", once.ErrLost, charge), 2, refusesCharges, 1},
		{"a refused path in a lost run without Retries", fmt.Errorf("%w: %w", once.ErrLost, charge), 0, refusesCharges, 1},
		{"a refused path on a host that is unable", fmt.Errorf("%w: %w", once.ErrUnable, charge), 0, refusesCharges, 2},
		{"another path", errors.New(`Get "https://api.example/Sesame": EOF`), 2, refusesCharges, 3},
		{"an allowed cause after a long URL", errors.New(`Get "https://api.example/` + strings.Repeat("Sesame", 99) + `": EOF`), 2,
			func(r once.Record) bool { return strings.HasSuffix(r.Error, "EOF") }, 3},
		{"a refused word far into the body", errors.New(`Get "https://api.example/Sesame": ` + strings.Repeat("body ", 99) + "charges"), 2,
			refusesCharges, 3},
		{"a path that only the full error allows", charge, 2, func(r once.Record) bool { return !refusesCharges(r) }, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := memstore.New()
				defer st.Close()
				runs := 0
				for range 2 { // the second call is another host, which has only the stored text
					_, _ = once.Do(t.Context(), st, "bill", once.Every(time.Hour), func(context.Context, once.Run) error {
						runs++
						return c.err
					}, once.Options{Retries: c.retries, RetryDelay: time.Second, Retry: c.retry})
				}
				if runs != c.runs {
					t.Errorf("the job ran %d times, want %d", runs, c.runs)
				}
				expectNoSecrets(t, st, "https://api.example/...")
			})
		})
	}
}

func TestASchedulerObeysARetryThatRefusesTheFullError(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		s, err := once.NewScheduler(st, once.SchedulerOptions{})
		noError(t, err)
		var retried, ran atomic.Bool
		noError(t, s.Set([]once.Task{{
			Name: "bill", Schedule: once.Every(time.Minute), Retries: 2, RetryDelay: time.Second,
			Retry: func(r once.Record) bool { return !strings.Contains(r.Error, "charges") },
			Work: func(_ context.Context, run once.Run) error {
				ran.Store(true)
				retried.CompareAndSwap(false, run.Try > 1)
				return errors.New(`Post "https://api.example/charges": EOF`)
			},
		}}))
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- s.Run(ctx) }()
		pass(150 * time.Second)
		cancel()
		noError(t, <-stopped)
		if !ran.Load() || retried.Load() {
			t.Errorf("ran: %v, retried: %v; want runs without retries", ran.Load(), retried.Load())
		}
	})
}

func TestTheStoredRefusalOfASchedulerHasNoSecrets(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		s, err := once.NewScheduler(st, once.SchedulerOptions{})
		noError(t, err)
		noError(t, s.Set(nil))
		ctx, cancel := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- s.Run(ctx) }()
		s.Refuse("cannot load https://config.example/Sesame")
		pass(time.Minute)
		expectNoSecrets(t, st, "https://config.example/...")
		cancel()
		noError(t, <-stopped)
	})
}
