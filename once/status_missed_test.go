package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// listeners is a fleet whose job n runs each minute, and reports its missed times.
type listeners struct {
	*fleet
	change  func(*once.Task)
	all     []*scheduler
	minutes []int // of the day
	reasons string
}

func (l *listeners) hear(_ context.Context, m once.Missed) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, at := range m.Times {
		l.minutes = append(l.minutes, 60*at.Hour()+at.Minute())
	}
	l.reasons += m.Reason + "\n"
}

// add starts two replicas.
func (l *listeners) add() {
	for range 2 {
		s := l.start(fmt.Sprint("host", len(l.all)), false)
		task := once.Task{Name: "n", Schedule: once.Every(time.Minute), Missed: l.hear, Work: func(_ context.Context, r once.Run) error {
			if r.At.Minute() == 32 {
				pass(l.takes)
			}
			return nil
		}}
		if l.change != nil {
			l.change(&task)
		}
		noError(l.t, s.Set([]once.Task{task}))
		l.all = append(l.all, s)
	}
}

// downtime replaces all replicas.
func (l *listeners) downtime(from, to string) {
	until(l.t, from)
	for _, s := range l.all {
		s.stop()
	}
	until(l.t, to)
	l.add()
}

// during injects a fault into all replicas.
func (l *listeners) during(from, to string, f faultstore.Fault) {
	until(l.t, from)
	for _, s := range l.all {
		defer s.st.Inject(f)()
	}
	until(l.t, to)
}

func claims(c faultstore.Call) bool {
	return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return strings.Contains(string(op.Value), `"reporter"`) })
}

func TestEachMissedTimeIsReportedOnce(t *testing.T) {
	t.Parallel()
	const long = 210 * time.Second
	rare := func(t *once.Task) { t.Schedule = once.Every(32 * time.Minute) }
	for name, c := range map[string]struct {
		takes  time.Duration
		change func(*once.Task)
		harm   func(*listeners)
		want   []int
		reason string
	}{
		"a run that begins late": {takes: 70 * time.Second},
		"a long run":             {takes: long, want: []int{33, 34}, reason: "00:33:00Z: the run for 2000-01-01T00:32:00Z on host"},
		"a wait timeout":         {takes: 90 * time.Second, change: func(t *once.Task) { t.WaitTimeout = time.Second }, want: []int{33}},
		"no replica":             {harm: func(l *listeners) { l.downtime("32m30s", "35m10s") }, want: []int{33, 34}, reason: "missed 2 times from "},
		"before the next time":   {change: rare, harm: func(l *listeners) { l.downtime("31m", "35m") }, want: []int{32}},
		"caught up":              {change: func(t *once.Task) { rare(t); t.CatchUp = true }, harm: func(l *listeners) { l.downtime("31m", "35m") }},
		"an outage": {want: []int{33, 34}, harm: func(l *listeners) {
			l.during("32m30s", "35m10s", faultstore.Fault{Kind: faultstore.Fail})
		}},
		"one replica is cut off": {harm: func(l *listeners) {
			defer l.all[0].st.Inject(faultstore.Fault{Kind: faultstore.Partition})()
			until(l.t, "35m10s")
		}},
		"the reply to the claim is lost": {takes: long, want: []int{33, 34}, harm: func(l *listeners) {
			l.during("31m", "37m", faultstore.Fault{Kind: faultstore.LoseReply, Match: claims})
		}},
		"the claims cross": {takes: long, want: []int{33, 34}, harm: func(l *listeners) {
			l.during("31m", "37m", faultstore.Fault{Kind: faultstore.Delay, Delay: time.Second, Match: claims})
		}},
		"a pause": {want: []int{33, 34}, reason: "paused", harm: func(l *listeners) {
			until(l.t, "32m30s")
			noError(l.t, tenure.NewView(l.st, "n").Pause(l.t.Context(), tenure.Reason{}))
			if until(l.t, "35m30s"); l.minutes != nil {
				l.t.Errorf("reports in the pause: %s", l.reasons)
			}
			noError(l.t, tenure.NewView(l.st, "n").Unpause(l.t.Context()))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				l := &listeners{fleet: f, change: c.change}
				f.takes = c.takes
				if l.add(); c.harm != nil {
					c.harm(l)
				}
				expect := func(clock string) {
					if until(t, clock); !slices.Equal(l.minutes, c.want) || !strings.Contains(l.reasons, c.reason) {
						t.Errorf("at %s: got the minutes %v, want %v and %q in\n%s", clock, l.minutes, c.want, c.reason, l.reasons)
					}
				}
				expect("38m")
				l.downtime("38m10s", "38m20s")
				expect("40m")
			})
		})
	}
}

func TestReplicasWithoutAHookNoteAMissedTimeAndLeaveItsReport(t *testing.T) {
	for _, claimed := range []bool{false, true} {
		t.Run(fmt.Sprint(claimed), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				l := &listeners{fleet: f, change: func(t *once.Task) { t.Missed = nil }}
				l.add()
				l.downtime("32m30s", "34m10s")
				if until(t, "36m"); !claimed {
					until(t, "90m")
					if j, err := once.ReadJob(t.Context(), f.st, "n"); err != nil || len(j.Missed) != 0 || j.LastMissed.Minute() != 33 {
						t.Errorf("after 50 runs: missed %v, last %v, %v", j.Missed, j.LastMissed, err)
					}
					return
				}
				var hosts sync.WaitGroup
				for range 3 {
					hosts.Go(func() {
						m, err := once.ClaimMissed(t.Context(), f.st, "n")
						if l.hear(t.Context(), m); err != nil {
							t.Error(err)
						}
					})
				}
				if hosts.Wait(); !slices.Equal(l.minutes, []int{33}) {
					t.Errorf("got the minutes %v", l.minutes)
				}
			})
		})
	}
}

func TestAgainCancelsAPendingRetry(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		tries := 0
		l := &listeners{fleet: f, change: func(t *once.Task) {
			t.Schedule, t.Retries, t.RetryDelay = once.Every(32*time.Minute), 1, 5*time.Minute
			t.Work = func(context.Context, once.Run) error { tries++; return errors.New("broken") }
		}}
		l.add()
		until(t, "33m")
		mended := func(context.Context, once.Run) error { return nil }
		j, err := once.ReadJob(t.Context(), f.st, "n")
		if noError(t, err); j.RetryAt.Minute() != 37 || j.Failed() {
			t.Errorf("after the failure: %+v", j)
		}
		_, err = once.Again(t.Context(), f.st, "n", j.Runs[0].At, mended, once.Options{})
		noError(t, err)
		j, err = once.ReadJob(t.Context(), f.st, "n")
		if until(t, "40m"); err != nil || !j.RetryAt.IsZero() || tries != 1 {
			t.Errorf("after Again: %d tries, retry at %v, %v", tries, j.RetryAt, err)
		}
	})
}
