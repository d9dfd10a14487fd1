package flight_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/storectx/flight"
)

const driver, otherDriver = "driver", "other driver"

var errRefused = errors.New("refused")

func TestAReadFollowsOnlyASuccessfulWriteInItsOwnDriver(t *testing.T) {
	for _, result := range []error{nil, errRefused} {
		synctest.Test(t, func(t *testing.T) {
			var taken []int
			var followed [4]bool
			err := flight.Do(t.Context(), func(ctx context.Context) error {
				taken = flight.Take[int](ctx, driver)
				time.Sleep(time.Minute) // virtual time
				taken = append(taken, flight.Take[int](ctx, driver)...)
				return result
			},
				func(ctx context.Context) { followed[0] = flight.Board(ctx, driver, 1) },
				func(ctx context.Context) { followed[1] = flight.Board(ctx, driver, nil) },
				func(ctx context.Context) { followed[2] = flight.Board(ctx, otherDriver, 2) },
				func(ctx context.Context) {
					flight.Board(ctx, driver, 3)
					followed[3] = flight.Board(ctx, driver, 4)
				})
			want := [4]bool{result == nil, result == nil, false, false}
			if !errors.Is(err, result) || followed != want || !slices.Equal(taken, []int{1, 3}) {
				t.Errorf("Do = %v, followed %v, took %v; want %v, %v, [1 3]", err, followed, taken, result, want)
			}
		})
	}
}

func TestAReadRunsBesideTheWriteAndIsCanceledIfThatFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reading := make(chan struct{})
		_ = flight.Do(t.Context(), func(context.Context) error {
			<-reading
			return errRefused
		}, func(ctx context.Context) {
			close(reading)
			<-ctx.Done()
		})
	})
}

func TestAWrapperMayLetOneCallPassAtATime(t *testing.T) {
	for _, readFirst := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			passed := make(chan struct{})
			pass := func(first bool) func() {
				if !first {
					<-passed
					return func() {}
				}
				return sync.OnceFunc(func() { close(passed) })
			}
			_ = flight.Do(t.Context(), func(ctx context.Context) error {
				defer pass(!readFirst)()
				if taken := flight.Take[int](ctx, driver); taken != nil {
					t.Errorf("the write took %v", taken)
				}
				return nil
			}, func(ctx context.Context) {
				defer pass(readFirst)()
				if flight.Board(ctx, driver, 1) {
					t.Error("the read followed the write")
				}
			})
		})
	}
}

func TestAWriteCanAwaitItsReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		followed := false
		_ = flight.Do(t.Context(), func(ctx context.Context) error {
			flight.Take[int](ctx, driver)
			if flight.AwaitReads(ctx); !followed {
				t.Error("the read has not followed the write")
			}
			return nil
		}, func(ctx context.Context) { followed = flight.Board(ctx, driver, 1) })
	})
}

func TestAnOfferedReadCountsOnlyBehindTheOneSuccessfulWrite(t *testing.T) {
	write := func(ok bool) func(context.Context) {
		return func(ctx context.Context) {
			flight.Take[int](ctx, driver)
			flight.Land(ctx, ok)
		}
	}
	for name, c := range map[string]struct {
		writes        []func(context.Context)
		readsIn       string
		runs, follows bool
	}{
		"the driver does not take part":    {nil, driver, false, false},
		"the write succeeds":               {[]func(context.Context){write(true)}, driver, true, true},
		"the read reaches another store":   {[]func(context.Context){write(true)}, otherDriver, true, false},
		"a wrapper repeats a failed write": {[]func(context.Context){write(false), write(true)}, driver, true, false},
		"a wrapper makes two writes":       {[]func(context.Context){write(true), write(true)}, driver, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ran := false
			f := flight.Offer(t.Context(), func(ctx context.Context) {
				ran = true
				flight.Board(ctx, c.readsIn, 1)
			})
			for _, write := range c.writes {
				write(f.Write(t.Context()))
			}
			if followed := f.Followed(true); ran != c.runs || followed != c.follows {
				t.Errorf("%s: the read has run: %v, and followed: %v", name, ran, followed)
			}
		})
	}
}

func TestAnOfferedReadThatComesLateStillWaitsForTheWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left, answered := make(chan struct{}), false
		f := flight.Offer(t.Context(), func(ctx context.Context) {
			<-left
			flight.Board(ctx, driver, 1)
			answered = true
		})
		ctx := f.Write(t.Context())
		flight.Take[int](ctx, driver)
		close(left)
		if synctest.Wait(); answered {
			t.Error("the read has overtaken the write")
		}
		if flight.Land(ctx, true); !f.Followed(true) {
			t.Error("the read does not count")
		}
	})
}
