package core_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/faultstore"
)

const (
	longTTL   = 2 * time.Minute
	shortBeat = 3 * time.Second
)

// beating joins with a long TTL and a short heartbeat.
func (w *world) beating(id string) *node {
	w.t.Helper()
	n, err := w.tryJoin(tenure.Options{ID: id, TTL: longTTL, Heartbeat: shortBeat})
	w.must(err)
	return n
}

func (w *world) beatingBounds() tenure.Bounds {
	b, err := tenure.Options{TTL: longTTL, Heartbeat: shortBeat}.Bounds()
	w.must(err)
	return b
}

func TestALeaderWithAHeartbeatOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	for name, faults := range map[string][]faultstore.Fault{
		"refused":        {{Kind: faultstore.Fail}},
		"frozen":         {{Kind: faultstore.Partition}},
		"never answered": {{Kind: faultstore.Delay, Delay: time.Hour}},
		"refused late":   {{Kind: faultstore.Delay, Delay: shortBeat * 5 / 2}, {Kind: faultstore.Fail}},
	} {
		for _, phase := range []time.Duration{time.Millisecond, shortBeat / 2, shortBeat - time.Millisecond} {
			t.Run(fmt.Sprint(name, " ", phase), func(t *testing.T) {
				bubble(t, func(t *testing.T, w *world) {
					outage := w.beatingBounds().Outage
					if outage < 109*time.Second {
						t.Fatalf("the bound is %v", outage)
					}
					a, b := w.beating("a"), w.beating("b")
					l, next := a.campaign("job"), b.queue("job", 0)
					w.pass(longTTL/3 - time.Second + phase)
					var heal []func()
					for _, f := range faults {
						heal = append(heal, a.st.Inject(f), b.st.Inject(f))
					}
					w.pass(outage)
					for _, f := range heal {
						f()
					}
					w.pass(2 * longTTL)
					if !l.Held() {
						t.Fatalf("the term has ended: %v", l.Cause())
					}
					next.waits()
					equal(t, "the candidate's events", b.told.all(), []string{"session of 2m0s"})
				})
			})
		}
	}
}

func TestALeaderWithAHeartbeatStopsBeforeItsSuccessorBegins(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		bounds := w.beatingBounds()
		a, b := w.beating("a"), w.beating("b")
		l, next := a.campaign("job"), b.queue("job", 0)
		a.crash()
		w.pass(bounds.Trust)
		next.waits()
		if l.Held() {
			t.Error("the term outlasts its Trust")
		}
		w.pass(bounds.Crash - bounds.Trust)
		next.leads()
	})
}

func TestAShortHeartbeatBearsASlowStore(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.beating("a")
		l := a.campaign("job")
		heal := a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpRenew, Delay: w.beatingBounds().Patience - time.Millisecond})
		w.pass(5 * longTTL)
		heal()
		if !l.Held() {
			t.Fatalf("the term has ended: %v", l.Cause())
		}
	})
}

func TestAVeryShortHeartbeatFailsNoRequestAndNoHealthCheck(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.prepare()
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 500 * time.Millisecond})
		w.must(a.join(tenure.Options{Heartbeat: 100 * time.Millisecond, HealthGrace: time.Second, Health: func(context.Context) error {
			time.Sleep(2 * time.Second) // virtual time
			return nil
		}}))
		q := a.queue("job", 0)
		w.pass(ttl)
		q.leads()
	})
}

func TestRenewalsAndHealthChecksFollowTheHeartbeat(t *testing.T) {
	t.Parallel()
	for heartbeat, want := range map[time.Duration]int{0: 5, shortBeat: 40} {
		t.Run(heartbeat.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				var checks atomic.Int64
				a, err := w.tryJoin(tenure.Options{TTL: longTTL, Heartbeat: heartbeat, Health: func(context.Context) error {
					checks.Add(1)
					return nil
				}})
				w.must(err)
				w.pass(longTTL - time.Second)
				equal(t, "renewals and checks", []int{a.st.Calls().Grant + a.st.Calls().Renew, int(checks.Load())}, []int{want, want})
			})
		})
	}
}

func TestJoinAndCloseDoNotWaitForALongTTL(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, b := w.beating("a"), w.prepare()
		a.campaign("job")
		a.cut()
		b.cut()
		began := time.Now()
		if err := b.join(tenure.Options{TTL: longTTL, Heartbeat: shortBeat}); err == nil {
			t.Fatal("joined without a store")
		}
		w.must(a.Close())
		w.about("both have returned", time.Since(began), 0, 3*ttl)
	})
}

func TestAMemberLogsThatItWorksWithoutItsStore(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		var log strings.Builder
		a, err := w.tryJoin(tenure.Options{TTL: longTTL, Heartbeat: shortBeat, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		w.must(err)
		heal := a.cut()
		w.pass(time.Minute)
		heal()
		w.pass(shortBeat)
		w.must(a.Close())
		for _, line := range []string{"working without the store", "the outage is over"} {
			if n := strings.Count(log.String(), line); n != 1 {
				t.Errorf("%d times %q in\n%s", n, line, &log)
			}
		}
	})
}

func TestBadHeartbeatsAreRefused(t *testing.T) {
	t.Parallel()
	for _, heartbeat := range []time.Duration{-time.Second, 3, ttl/3 + 1} {
		if _, err := (tenure.Options{TTL: ttl, Heartbeat: heartbeat}).Bounds(); !errors.Is(err, tenure.ErrInvalid) {
			t.Errorf("heartbeat of %v: %v", heartbeat, err)
		}
	}
}

func TestTheDefaultHeartbeatFollowsTheTTL(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for given, want := range map[time.Duration]time.Duration{3 * s: s, 6 * s: 2 * s, 8 * s: 2 * s, 0: 3 * s, 30 * s: 6 * s} {
		if b, err := (tenure.Options{TTL: given}).Bounds(); err != nil || b.Round != want {
			t.Errorf("TTL %v: got %v, %v; want %v", given, b.Round, err, want)
		}
	}
}

// With an older deadline, the command's log would say that the process was frozen.
func TestTheTraceHasTheDeadlineAtWhichASessionEnds(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		var until time.Time
		late := make(chan time.Duration, 1)
		a := w.prepare()
		w.must(a.join(tenure.Options{Trace: &tenure.Trace{
			Round:       func(r tenure.RoundInfo) { until = r.Until },
			SessionLost: func(tenure.SessionInfo, error) { late <- time.Since(until) },
		}}))
		w.pass(time.Second)
		defer a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: time.Hour})()
		w.pass(2 * time.Second)
		defer a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpRenew, Delay: time.Hour})()
		if d := <-late; d != 0 {
			t.Errorf("the session has ended %v after its last reported deadline", d)
		}
	})
}
