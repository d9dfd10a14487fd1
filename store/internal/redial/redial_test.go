package redial

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
)

// conn is a connection with its number in the order of the dials.
type conn struct {
	number int
	open   *atomic.Int32
}

func (c conn) Close() error { c.open.Add(-1); return nil }

// reply is the answer of a server on one connection.
type reply struct {
	after time.Duration
	err   error
}

var errRefused = errors.New("refused")

func TestDo(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for name, c := range map[string]struct {
		first, later reply         // on the first connection, and on the others
		outage       time.Duration // dials that begin before its end hang
		dialTime     time.Duration
		want         error
		replaced     bool
	}{
		"a quick answer":               {},
		"a refusal":                    {first: reply{0, errRefused}, want: errRefused},
		"a failure":                    {first: reply{0, store.ErrUnavailable}, want: store.ErrUnavailable, replaced: true},
		"a slow network":               {first: reply{time.Second, nil}, dialTime: 3 * time.Second},
		"a silent connection":          {first: reply{never, nil}, replaced: true},
		"an outage":                    {first: reply{never, nil}, outage: 1500 * time.Millisecond, replaced: true},
		"a slow write":                 {first: reply{time.Second, nil}, later: reply{0, errRefused}, replaced: true},
		"a write whose reply was lost": {first: reply{never, nil}, later: reply{0, errRefused}, want: store.ErrUnavailable, replaced: true},
		"a write that fails late":      {first: reply{time.Second, store.ErrUnavailable}, later: reply{0, errRefused}, want: store.ErrUnavailable, replaced: true},
		"a refusal of each copy":       {first: reply{time.Second, errRefused}, later: reply{0, errRefused}, want: errRefused, replaced: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var dials, open atomic.Int32
				began := time.Now()
				l, err := Open(t.Context(), func(ctx context.Context, _ int) (conn, error) {
					number, takes := int(dials.Add(1)), c.dialTime
					if time.Since(began) < c.outage {
						takes = never
					}
					if number > 1 && !pass(ctx, takes) {
						return conn{}, ctx.Err()
					}
					open.Add(1)
					return conn{number, &open}, nil
				})
				if err != nil {
					t.Fatal(err)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
				defer cancel()
				_, err = Do(ctx, l, func(ctx context.Context, on conn) (int, error) {
					r := c.later
					if on.number == 1 {
						r = c.first
					}
					if !pass(ctx, r.after) {
						return 0, store.ErrUnavailable
					}
					return on.number, r.err
				})
				if !errors.Is(err, c.want) || errors.Is(err, errRefused) != errors.Is(c.want, errRefused) {
					t.Errorf("got %v, want %v", err, c.want)
				}
				pass(t.Context(), time.Minute)
				if now, _ := l.Current(); (now.number > 1) != c.replaced || open.Load() != 1 {
					t.Errorf("connection %d is current, and %d are open", now.number, open.Load())
				}
				if l.Close(); open.Load() != 0 {
					t.Errorf("%d connections are open after Close", open.Load())
				}
			})
		})
	}
}

// Dials cost a server more than requests do, so they would keep it overloaded.
func TestAServerThatStaysSlowGetsNoFurtherDials(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var dials, open atomic.Int32
		l, err := Open(t.Context(), func(context.Context, int) (conn, error) { return conn{int(dials.Add(1)), &open}, nil })
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		for range 20 {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			_, err := Do(ctx, l, func(ctx context.Context, _ conn) (bool, error) { return pass(ctx, 600*time.Millisecond), ctx.Err() })
			if cancel(); err != nil {
				t.Fatal(err)
			}
		}
		if n := dials.Load(); n > 2 {
			t.Errorf("20 slow requests caused %d dials", n-1)
		}
	})
}

// pass waits for d, and returns false if ctx ends first.
func pass(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

func TestDialsThatHangOrAreRefusedBecomeRarer(t *testing.T) {
	t.Parallel()
	for _, takes := range []time.Duration{0, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			var dials, open atomic.Int32
			l, err := Open(t.Context(), func(ctx context.Context, _ int) (conn, error) {
				if dials.Add(1) == 1 {
					return conn{open: &open}, nil
				}
				pass(ctx, takes)
				return conn{}, store.ErrDenied
			})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			for search, most := range []int32{16, 11} {
				before := dials.Load()
				l.Redial()
				time.Sleep(searchTime + time.Second) // virtual time
				if n := dials.Load() - before; n < 5 || n > most {
					t.Errorf("%d dials of %v in search %d", n, takes, search)
				}
			}
		})
	}
}

func TestARefusalReplacesOnlyAnOldConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var dials, open atomic.Int32
		l, err := Open(t.Context(), func(context.Context, int) (conn, error) { return conn{int(dials.Add(1)), &open}, nil })
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		for _, want := range []int{1, 1, 2, 2, 3} {
			_, err := Do(t.Context(), l, func(context.Context, conn) (int, error) { return 0, store.ErrDenied })
			time.Sleep(refusedAge / 2) // virtual
			if c, _ := l.Current(); c.number != want || !errors.Is(err, store.ErrDenied) {
				t.Errorf("connection %d, want %d: %v", c.number, want, err)
			}
		}
	})
}

func TestACallThatHadNoTimeCostsNoLogin(t *testing.T) {
	t.Parallel()
	const trip = 200 * time.Millisecond
	for name, c := range map[string]struct {
		pause, limit time.Duration // after the last answer; of the call
		dials        bool
	}{
		"no time":                     {0, trip / 4, false},
		"enough time":                 {0, 2 * trip, true},
		"no time, but a long silence": {slowestPause, trip / 4, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var dials, open atomic.Int32
			l, err := Open(t.Context(), func(context.Context, int) (conn, error) { return conn{int(dials.Add(1)), &open}, nil })
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			if _, err := Do(t.Context(), l, func(ctx context.Context, _ conn) (bool, error) { return pass(ctx, trip), nil }); err != nil {
				t.Fatal(err)
			}
			pass(t.Context(), c.pause)
			ctx, cancel := context.WithTimeout(t.Context(), c.limit)
			defer cancel()
			_, err = Do(ctx, l, func(ctx context.Context, _ conn) (bool, error) { return pass(ctx, time.Hour), store.ErrUnavailable })
			synctest.Wait()
			if dialled := dials.Load() > 1; dialled != c.dials || !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("%s: %d dials: %v", name, dials.Load(), err)
			}
		})
	}
}
