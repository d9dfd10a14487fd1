package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure/once"
)

// sickHost is a job that fails on the first host that runs it, and only there.
type sickHost struct {
	takes time.Duration

	mu   sync.Mutex
	runs []fleetRun
}

func (s *sickHost) on(host string) func(context.Context, once.Run) error {
	return func(_ context.Context, r once.Run) error {
		s.mu.Lock()
		s.runs = append(s.runs, fleetRun{host: host, at: r.At, delay: time.Since(r.At)})
		sick := s.runs[0].host == host
		s.mu.Unlock()
		pass(s.takes)
		if sick {
			return errors.New("no space left on device")
		}
		return nil
	}
}

// expectOneFailure also checks that the first run for each later time has begun at once.
func (s *sickHost) expectOneFailure(t *testing.T, runs int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.runs) != runs {
		t.Fatalf("%d runs, want %d: %+v", len(s.runs), runs, s.runs)
	}
	for _, r := range s.runs[1:] {
		if r.host == s.runs[0].host || r.at != s.runs[0].at && r.delay > 500*time.Millisecond {
			t.Fatalf("after a failure on %s: %+v", s.runs[0].host, r)
		}
	}
}

// schedule runs a scheduler with the default lease until stop is called.
func (h *host) schedule(t *testing.T, name string, tasks ...once.Task) (stop func()) {
	t.Helper()
	s, err := once.NewScheduler(h, once.SchedulerOptions{Host: name})
	noError(t, err)
	noError(t, s.Set(tasks))
	ctx, cancel := context.WithCancel(t.Context())
	stopped := make(chan error)
	go func() { stopped <- s.Run(ctx) }()
	return func() {
		cancel()
		noError(t, <-stopped)
	}
}

func TestAJobLeavesASickScheduler(t *testing.T) {
	t.Parallel()
	for _, names := range []string{"abc", "xxx"} { // replicas may share the name of their host
		for retries := range 2 {
			t.Run(fmt.Sprint(names, retries), func(t *testing.T) {
				bubble(t, func(t *testing.T, a, b, c *host) {
					pass(30 * time.Second)
					job := &sickHost{takes: 20 * time.Second}
					start := func(i int, h *host) func() {
						return h.schedule(t, names[i:i+1], once.Task{Name: "n", Schedule: once.Every(time.Minute), Retries: retries, Work: job.on(h.opts.Member.ID)})
					}
					defer start(0, a)()
					defer start(1, b)()
					pass(53 * time.Minute) // newer records displace that of the failure
					defer start(2, c)()
					pass(3 * time.Minute)
					job.expectOneFailure(t, 56+retries)
				})
			})
		}
	}
}

// callTogether calls Do at the next full hour. Each host comes a moment after the one before it.
func callTogether(t *testing.T, job *sickHost, retries int, hosts ...*host) {
	pass(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
	var calls sync.WaitGroup
	for _, h := range hosts {
		name := h.opts.Member.ID
		calls.Go(func() {
			_, _ = once.Do(t.Context(), h, "nightly", once.Every(time.Hour), job.on(name), once.Options{Host: name, Retries: retries})
		})
		pass(100 * time.Millisecond)
	}
	calls.Wait()
}

func TestAJobLeavesASickCallerOfDo(t *testing.T) {
	t.Parallel()
	for _, takes := range []time.Duration{0, time.Minute, 62 * time.Second} {
		for retries := range 2 {
			t.Run(fmt.Sprint(takes, retries), func(t *testing.T) {
				bubble(t, func(t *testing.T, a, b, c *host) {
					job := &sickHost{takes: takes}
					for range 4 {
						callTogether(t, job, retries, a, b, c)
					}
					job.expectOneFailure(t, 4+retries)
				})
			})
		}
	}
}

func TestALoneCallerWaitsOnlyOnceForAHostThatIsGone(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		job := &sickHost{}
		for _, hosts := range [][]*host{{a}, {a}, {a, b}, {a}, {a}} {
			callTogether(t, job, 0, hosts...)
		}
		var waited []bool
		for _, r := range job.runs {
			waited = append(waited, r.delay > 0)
		}
		if !slices.Equal(waited, []bool{false, false, false, true, false}) {
			t.Errorf("runs: %+v", job.runs)
		}
	})
}

func TestAJobThatFailsEverywhereTriesEachScheduler(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, c *host) {
		pass(30 * time.Second)
		var j journal
		for _, h := range []*host{a, b, c} {
			name := h.opts.Member.ID
			defer h.schedule(t, name, once.Task{Name: "n", Schedule: once.Every(time.Minute), Retries: 2, Work: j.work(name, 0, errors.New("broken"))})()
		}
		pass(2 * time.Minute)
		j.mu.Lock()
		slices.Sort(j.runs)
		j.mu.Unlock()
		j.expect(t, "a a b b c c")
	})
}
