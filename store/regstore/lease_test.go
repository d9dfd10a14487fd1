package regstore_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// lateRefusals takes a second for a write, and three for a refusal, as a driver does that waits for the copies of a request.
type lateRefusals struct{ regstore.Registers }

func (l lateRefusals) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	wait := func(d time.Duration) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	if err := wait(time.Second); err != nil {
		return "", err
	}
	version, err := l.Registers.Swap(ctx, name, old, value)
	if errors.Is(err, regstore.ErrRefused) {
		if err := wait(2 * time.Second); err != nil {
			return "", err
		}
	}
	return version, err
}

func TestARenewalThatIsOvertakenDoesNotWaitForItsRefusal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := regstore.New(lateRefusals{regstore.NewMemory()}, regstore.Options{Name: "slow"})
		defer s.Close()
		lease, err := s.Grant(t.Context(), time.Minute)
		testenv.Check(t, err)
		var renewals sync.WaitGroup
		for range 6 {
			renewals.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 1100*time.Millisecond)
				defer cancel()
				if _, err := s.Renew(ctx, lease.ID); err != nil {
					t.Errorf("a renewal has taken longer than a write: %v", err)
				}
			})
			time.Sleep(900 * time.Millisecond) // the next one begins before this one has ended
		}
		renewals.Wait()
	})
}

// repeating sends each write twice and returns the second answer, as a proxy does that has lost the first.
type repeating struct{ regstore.Registers }

func (r repeating) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if _, err := r.Registers.Swap(ctx, name, old, value); err != nil {
		return "", err
	}
	return r.Registers.Swap(ctx, name, old, value)
}

func TestARefusalOfANewLeaseIsAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := regstore.New(repeating{regstore.NewMemory()}, regstore.Options{Name: "repeating"})
		defer s.Close()
		if _, err := s.Grant(t.Context(), time.Minute); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("got %v, want an error after which a member tries again", err)
		}
	})
}
