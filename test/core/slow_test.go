package core_test

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

// delayCalls delays some kinds of a node's calls for good.
func (n *node) delayCalls(ops faultstore.Op, d time.Duration) {
	n.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: ops, Delay: d})
}

func TestSlowWritesElectAMemberInItsFirstSession(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.prepare()
		a.delayCalls(faultstore.OpGrant|faultstore.OpRenew|faultstore.OpCommit, 4*time.Second)
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 3 * time.Second, Count: 1}) // the registration
		w.must(a.join(tenure.Options{ID: "a"}))
		ctx, cancel := context.WithTimeout(t.Context(), 2*ttl)
		defer cancel()
		_, err := a.Campaign(ctx, "job", tenure.CampaignOptions{If: []store.Cond{store.Absent("stop")}})
		w.must(err)
		w.pass(3 * ttl)
		equal(t, "the trace", a.told.all(), []string{"session of 10s", "elected job"})
	})
}

// The registration races with the first renewal, so the test joins many times.
func TestSessionSurvivesSlowGrantAndFastRegistration(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		for i := range 20 {
			a := w.prepare()
			a.delayCalls(faultstore.OpGrant, trust)
			w.must(a.join(tenure.Options{ID: strconv.Itoa(i)}))
			w.pass(round / 2)
			equal(t, "the trace", a.told.all(), []string{"session of 10s"})
			w.must(a.Close())
		}
	})
}

func TestALeaderOutlastsRenewalsThatTakeMoreThanThreeHeartbeats(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("job")
		a.delayCalls(faultstore.OpRenew, 3*round+round/4)
		w.pass(3 * ttl)
		if !l.Held() {
			t.Error(l.Cause())
		}
	})
}

func TestASlowJoinIsNotTakenForAFrozenProcess(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		var log strings.Builder
		a := w.prepare()
		a.st.Inject(faultstore.Fault{Ops: faultstore.OpRenew})
		a.delayCalls(faultstore.OpGrant|faultstore.OpCommit, 8*time.Second)
		w.must(a.join(tenure.Options{ID: "a", Logger: slog.New(slog.NewTextHandler(&log, nil))}))
		w.pass(time.Second)
		w.must(a.Close())
		if got := log.String(); !strings.Contains(got, "session lost") || strings.Contains(got, "frozen") {
			t.Error(got)
		}
	})
}

func TestOnlyAnAnsweredRenewalCountsWhileAMemberJoins(t *testing.T) {
	t.Parallel()
	for name, answered := range map[string]bool{"answered": true, "lost": false} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a, began, end := w.prepare(), time.Now(), time.Now().Add(trust)
				afterTheFirst := func(faultstore.Call) bool { return time.Since(began) > trust/2 }
				a.st.Inject(faultstore.Fault{Ops: faultstore.OpRenew, Match: afterTheFirst})
				a.delayCalls(faultstore.OpCommit, trust/2+time.Millisecond)
				a.delayCalls(faultstore.OpRenew, time.Second)
				if answered {
					end = end.Add(trust / 2) // from before it was sent
				} else {
					a.st.Inject(faultstore.Fault{Kind: faultstore.LoseReply, Ops: faultstore.OpRenew})
				}
				w.must(a.join(tenure.Options{ID: "a"}))
				ctx, cancel := context.WithTimeout(t.Context(), ttl)
				defer cancel()
				s, err := a.Session(ctx)
				w.must(err)
				await(w, "end of the session", s.Context().Done())
				w.about("the end", time.Since(end), 0, 0)
			})
		})
	}
}

// The shortest watchdog that the command accepts relies on this bound.
func TestAnAttemptToJoinTakesAtMostTwoTTLs(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, began := w.prepare(), time.Now()
		a.delayCalls(faultstore.OpGrant, ttl-time.Second)
		a.delayCalls(faultstore.OpCommit|faultstore.OpRenew, time.Hour)
		if err := a.join(tenure.Options{ID: "a"}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
		w.about("the failure", time.Since(began), 2*ttl-time.Second, time.Second)
	})
}

func TestAHeartbeatRepeatsOnlyItsFailedStep(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault           faultstore.Fault
		renewals, reads int
	}{
		"renewal":   {faultstore.Fault{Ops: faultstore.OpRenew, Count: 2}, 3, 1},
		"read":      {faultstore.Fault{Ops: faultstore.OpList, Count: 2}, 1, 3},
		"all reads": {faultstore.Fault{Ops: faultstore.OpList}, 2, 5 + 1}, // the second heartbeat has no retries left
		"outage":    {faultstore.Fault{}, 5 + 1, 0},
		"refusal":   {faultstore.Fault{Err: store.ErrDenied}, 2, 0},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				w.pass(round / 3)
				before := a.st.Calls()
				a.st.Inject(c.fault)
				w.pass(round)
				after := a.st.Calls()
				equal(t, "renewals and reads", []int{after.Renew - before.Renew, after.List - before.List}, []int{c.renewals, c.reads})
			})
		})
	}
}
