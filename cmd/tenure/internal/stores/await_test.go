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

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/election/warn"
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

func TestRetrySurvivesTheStartOfAStore(t *testing.T) {
	t.Parallel()
	denied := fmt.Errorf("%w: %w", store.ErrDenied, coldstart.RefusalError{Err: errors.New("no such token")})
	for name, c := range map[string]struct {
		down, refuses, within time.Duration
		want                  error
	}{
		"a start":                          {time.Minute, 5 * time.Second, 66 * time.Second, nil},
		"a wrong password":                 {0, time.Hour, 0, denied},
		"a wrong password after an outage": {time.Minute, time.Hour, 72 * time.Second, denied},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := Retry(t.Context(), func() (bool, error) {
				switch now := time.Since(began); {
				case now < c.down:
					return true, store.ErrUnavailable
				case now < c.down+c.refuses:
					return false, denied
				}
				return false, nil
			}, func(err error) {
				if errors.Is(err, denied) {
					t.Errorf("%s: the log blames the token", name)
				}
			})
			if took := time.Since(began); !errors.Is(err, c.want) || errors.Is(err, warn.ErrRefused) || took > c.within {
				t.Errorf("%s: got %v after %v, want %v within %v", name, err, took, c.want, c.within)
			}
		})
	}
}

func TestAPersistentCauseDoesNotFloodTheLog(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		format string
		want   int
	}{
		{`leases.coordination.k8s.io "store-lease-%016x" is forbidden: exceeded quota`, 1},
		{`status 503: request %016X has failed`, 1},
		{`connection %d was aborted`, maxVariants},
		{`no answer within 1.%ds`, maxVariants},
	} {
		synctest.Test(t, func(t *testing.T) {
			told := 0
			tell := OnNews(func(error) { told++ })
			for i := range 1000 {
				tell(fmt.Errorf(c.format, i))
				time.Sleep(time.Second) // of virtual time
			}
			if told != c.want {
				t.Errorf("%s: told %d times, want %d", c.format, told, c.want)
			}
			if tell(errors.New("connection refused")); told != c.want+1 {
				t.Errorf("%s: another cause was not told", c.format)
			}
		})
	}
}

func TestErrorsThatDifferInANumberAreNews(t *testing.T) {
	t.Parallel()
	texts := []string{"status 429", "status 500", "dial 10.0.0.1:2379: refused", "dial 10.0.0.2:2379: refused", "dial 10.0.0.3:2379: refused"}
	var told []string
	tell := OnNews(func(err error) { told = append(told, err.Error()) })
	for _, text := range texts {
		tell(errors.New(text))
	}
	if !slices.Equal(told, texts) {
		t.Errorf("told %q", told)
	}
}
