package regstore

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func orderOf(v Version) uint64 {
	n, _ := strconv.ParseUint(string(v), 10, 64) // 0 for a register that does not exist
	return n
}

// next calls Next of a mirror whose registers are at a version.
func next(t *testing.T, m *Mirror, since Version) (Version, time.Duration) {
	t.Helper()
	began := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, now, err := m.Next(ctx, "x", since)
	if err != nil && !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	return now, time.Since(began)
}

func TestMirror(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare       func(m *Mirror)
		since, loaded Version
		want          Version
		from, to      time.Duration
	}{
		"known":              {func(m *Mirror) { m.Begin(5, map[string]State{"x": {Version: "5"}}) }, "3", "5", "5", 0, 0},
		"removed":            {func(m *Mirror) { m.Begin(5, nil) }, "3", "", "", 0, 0},
		"the caller's write": {func(m *Mirror) { m.Begin(5, map[string]State{"x": {Version: "5"}}) }, "7", "7", "", time.Minute, time.Minute},
		// Version 9 has replaced the caller's write, and another register has changed at 8.
		"the caller's write was skipped":       {func(m *Mirror) { m.Begin(8, map[string]State{"x": {Version: "5"}}) }, "7", "9", "9", 0, 0},
		"the caller's first write was skipped": {func(m *Mirror) { m.Begin(8, nil) }, "7", "9", "9", 0, 0},
		"changes later": {func(m *Mirror) {
			m.Begin(5, map[string]State{"x": {Version: "5"}})
			time.AfterFunc(3*time.Second, func() { m.Set(6, "x", State{Version: "6"}) })
		}, "5", "5", "6", 3 * time.Second, 3 * time.Second},
		"a notification is missing": {func(m *Mirror) { m.Begin(5, map[string]State{"x": {Version: "5"}}) }, "5", "6", "6", 5 * time.Second, 11 * time.Second},
		"no notifications":          {func(*Mirror) {}, "5", "6", "6", 0, time.Second},
		"an old notification": {func(m *Mirror) {
			m.Begin(5, map[string]State{"x": {Version: "5"}})
			m.Set(4, "x", State{Version: "4"})
		}, "4", "5", "5", 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var m *Mirror
				load := func(context.Context, string) ([]byte, Version, error) { return nil, c.loaded, nil }
				m = NewMirror(orderOf, load, func(ctx context.Context) error {
					c.prepare(m)
					<-ctx.Done()
					return nil
				})
				defer m.Stop()
				if got, took := next(t, m, c.since); got != c.want || took < c.from || took > c.to {
					t.Errorf("got version %q after %v, want %q after %v to %v", got, took, c.want, c.from, c.to)
				}
			})
		})
	}
}
