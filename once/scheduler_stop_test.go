package once_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
)

const roundTrip = 60 * time.Millisecond

// startFar starts a replica whose store is a round trip away.
func (f *fleet) startFar(name string, jobs ...string) *scheduler {
	s := f.start(name, false, jobs...)
	s.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: roundTrip})
	return s
}

// stopWithin stops a replica, and checks how long its Run goes on.
func (s *scheduler) stopWithin(limit time.Duration) {
	s.f.t.Helper()
	start := time.Now()
	s.stop()
	<-s.returned
	if took := time.Since(start); took > limit {
		s.f.t.Errorf("the stop took %v, want at most %v", took, limit)
	}
}

// expectWarnings checks how many warnings contain a text.
func (f *fleet) expectWarnings(count int, text string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	if strings.Count(strings.Join(f.warnings, "\n"), text) != count {
		f.t.Errorf("warnings %q, want %d with %q", f.warnings, count, text)
	}
}

func TestTheLastReplicasBeginTheJobsThatWereDueAtTheirStop(t *testing.T) {
	t.Parallel()
	for _, hosts := range []string{"a", "a b c"} {
		for after := time.Millisecond; after < 7*roundTrip; after += roundTrip {
			t.Run(fmt.Sprint(hosts, " after ", after), func(t *testing.T) {
				inFleet(t, func(t *testing.T, f *fleet) {
					f.takes = 2 * time.Second
					f.start("another-service", false)
					var replicas []*scheduler
					for host := range strings.FieldsSeq(hosts) {
						replicas = append(replicas, f.startFar(host, "x", "y", "z"))
					}
					until(t, "1h"+after.String())
					for _, s := range replicas {
						s.stop()
					}
					for _, s := range replicas {
						s.stopWithin(5 * time.Second)
					}
					f.expect("x@1 y@1 z@1")
					f.expectWarnings(0, "not begun")
				})
			})
		}
	}
}

func TestAStoppedReplicaLeavesDueJobsToOneThatStays(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = 30 * time.Second
		a := f.startFar("a", "w", "x", "y", "z")
		f.startFar("b", "w", "x", "y", "z")
		until(t, "1h1ms")
		a.stopWithin(9 * roundTrip) // it must release the seats that it has just asked for
		until(t, "1h1m")
		f.expectEnded("b done, b done, b done, b done")
		f.expectWarnings(0, "not begun")
	})
}

func TestAStoppedReplicaLeavesNoJobToOneThatCannotTakeIt(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.startFar("a", "x", "y")
		f.start("lacks-x", false, "y")
		f.start("drained", false, "x", "y")
		noError(t, tenure.Drain(t.Context(), f.st, "drained", tenure.Reason{}))
		until(t, "1h1ms")
		a.stopWithin(5 * time.Second)
		until(t, "1h1m")
		f.expect("x@1 y@1")
	})
}

func TestAStoppedReplicaSaysWhyADueJobHasNotBegun(t *testing.T) {
	t.Parallel()
	for cause, hinder := range map[string]func(*scheduler){
		"the store": func(s *scheduler) {
			s.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpCommit, Count: 3})
		},
		"replaced": func(s *scheduler) { noError(s.f.t, s.Set(s.tasks(false, "x"))) },
		"within 30s": func(s *scheduler) {
			s.st.Inject(faultstore.Fault{Kind: faultstore.Partition, Ops: faultstore.OpList})
		},
	} {
		t.Run(cause, func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				a := f.startFar("a", "x")
				until(t, "1h1ms")
				hinder(a)
				a.stopWithin(33 * time.Second) // the release of the seat may time out first
				f.expect("")
				f.expectWarnings(1, cause)
			})
		})
	}
}

func TestTheGraceLimitsTheWaitForADueJob(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.startFar("a")
		tasks := a.tasks(false, "x")
		tasks[0].Grace = time.Nanosecond
		noError(t, a.Set(tasks))
		until(t, "1h1ms")
		a.stopWithin(5 * roundTrip)
		f.expect("")
		f.expectWarnings(1, "grace")
	})
}

func TestAStopBeginsNoJobBehindAnEarlierRunOrAPause(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		f.takes = time.Hour + 10*time.Second
		a := f.startFar("a", "long", "paused")
		noError(t, tenure.NewView(f.st, "paused").Pause(t.Context(), tenure.Reason{}))
		until(t, "2h1s")
		a.stopWithin(11 * time.Second)
		f.expect("long@1")
		f.expectWarnings(1, "not begun")
		f.expectWarnings(1, "earlier run")
	})
}

func TestAStopBeginsNeitherARetryNorALaterTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a, runs := f.startFar("a"), 0
		until(t, "59m59s")
		noError(t, a.Set([]once.Task{{Name: "x", Schedule: once.Every(5 * time.Second), Retries: 3, RetryDelay: time.Millisecond, Work: func(context.Context, once.Run) error {
			runs++
			pass(6 * time.Second)
			return &once.ExitError{Code: 1}
		}}}))
		until(t, "1h1ms")
		a.stopWithin(8 * time.Second)
		if runs != 1 {
			t.Errorf("%d runs, want 1", runs)
		}
	})
}
