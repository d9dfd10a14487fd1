//go:build unix

package stores

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
)

func TestTroubleIsToldOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var told []string
		tell := OnNews(func(err error) { told = append(told, err.Error()) })
		for port := range 100 { // an outage causes two errors in turn
			tell(fmt.Errorf("read tcp 127.0.0.1:%d->127.0.0.1:2379: connection reset", port))
			tell(errors.New("connection refused"))
			time.Sleep(quietFor / 2) // of virtual time
		}
		want := []string{"read tcp 127.0.0.1:0->127.0.0.1:2379: connection reset", "connection refused"}
		if !slices.Equal(told, want) {
			t.Errorf("told %q", told)
		}
		time.Sleep(quietFor) // of virtual time
		if tell(errors.New("connection refused")); len(told) != 3 {
			t.Errorf("another outage was not told: %q", told)
		}
	})
}

// TestAStoreThatIsAwayIsAskedAgainWithinASecond checks that a store gets a request within a second
// of its return, whenever that is. There must be pauses between the attempts.
func TestAStoreThatIsAwayIsAskedAgainWithinASecond(t *testing.T) {
	t.Parallel()
	for _, gone := range []time.Duration{0, time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			back, tries := time.Now().Add(gone), 0
			err := Retry(t.Context(), func() (bool, error) {
				tries++
				return time.Now().Before(back), store.ErrUnavailable
			}, func(error) {})
			if late := time.Since(back); !errors.Is(err, store.ErrUnavailable) || late > time.Second || tries > 10+2*int(gone/time.Second) {
				t.Errorf("after %v: %v, %v late, %d attempts", gone, err, late, tries)
			}
		})
	}
}

func TestPatienceEndsWithItsContext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := Retry(ctx, func() (bool, error) { return true, store.ErrUnavailable }, func(error) {})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
