package core_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

var errPassword = fmt.Errorf("%w: password", store.ErrDenied)

func TestOnlyALastingRefusalEndsAMember(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		err          error
		ops          faultstore.Op
		limit, lasts time.Duration
		ends         bool
	}{
		"all is denied":       {errPassword, faultstore.OpAll, time.Minute, time.Hour, true},
		"writes are denied":   {errPassword, faultstore.OpCommit, time.Minute, time.Hour, true},
		"a file is gone":      {errors.Join(store.ErrUnavailable, fs.ErrNotExist), faultstore.OpAll, time.Minute, time.Hour, true},
		"no limit":            {errPassword, faultstore.OpAll, 0, 5 * time.Minute, false},
		"denied for a while":  {errPassword, faultstore.OpAll, time.Minute, 50 * time.Second, false},
		"for under 3 TTLs":    {errPassword, faultstore.OpAll, time.Second, 2 * ttl, false},
		"watches are denied":  {errPassword, faultstore.OpWatch, time.Minute, 5 * time.Minute, false},
		"an outage":           {store.ErrUnavailable, faultstore.OpAll, time.Minute, 5 * time.Minute, false},
		"the server hangs up": {errors.Join(store.ErrUnavailable, store.ErrDenied), faultstore.OpAll, time.Minute, 5 * time.Minute, false},
		"the socket is gone": {
			errors.Join(store.ErrUnavailable, &net.OpError{Op: "dial", Err: fs.ErrNotExist}), faultstore.OpAll, time.Minute, 5 * time.Minute, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				w.join("leader").campaign("n")
				a, err := w.tryJoin(tenure.Options{ID: "a", RefusalLimit: c.limit})
				w.must(err)
				session, err := a.Session(t.Context())
				w.must(err)
				began := time.Now()
				heal := a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: c.ops, Err: c.err})
				defer time.AfterFunc(c.lasts, heal).Stop()
				ctx, cancel := context.WithTimeout(t.Context(), c.lasts+time.Minute)
				defer cancel()
				_, err = a.Campaign(ctx, "n", tenure.CampaignOptions{}) // it cannot win
				took := time.Since(began)
				if errors.Is(err, tenure.ErrRefused) != c.ends {
					t.Fatalf("after %v: %v", took, err)
				}
				if !c.ends {
					return
				}
				if !errors.Is(err, c.err) || errors.Is(err, store.ErrUnavailable) || took < time.Minute || took > 2*time.Minute {
					t.Errorf("after %v: %v", took, err)
				}
				heal()
				w.pass(3 * ttl)
				if err := a.Healthy(); !errors.Is(err, tenure.ErrRefused) || session.Context().Err() == nil {
					t.Errorf("later: Healthy returns %v, and the session's context has the error %v", err, session.Context().Err())
				}
			})
		})
	}
}

func TestARefusalEndsNoMemberThatHasATerm(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, err := w.tryJoin(tenure.Options{ID: "a", RefusalLimit: time.Minute})
		w.must(err)
		w.join("b").campaign("other")
		l := a.campaign("n")
		w.must(a.campaign("short").Resign(t.Context())) // the end of one term must not count as the end of all
		a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpCommit, Err: errPassword})
		q := a.queue("other", 0)
		w.pass(5 * time.Minute)
		if err := a.Healthy(); err != nil || !l.Held() {
			t.Fatalf("while it leads: %v, %v", err, l.Cause())
		}
		a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: errPassword})
		await(w, "end of the campaign", q.done)
		if !errors.Is(q.err, tenure.ErrRefused) {
			t.Errorf("without a term: %v", q.err)
		}
	})
}

func TestAFailedHealthCheckIsNoRefusal(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, err := w.tryJoin(tenure.Options{ID: "a", RefusalLimit: time.Minute})
		w.must(err)
		w.join("leader").campaign("n")
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		_, err = a.Campaign(ctx, "n", tenure.CampaignOptions{Health: func(context.Context) error { return fs.ErrNotExist }})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

func TestARefusalAtTheStartEndsTheWaitForTheStore(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.prepare()
		a.st.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: errors.Join(store.ErrUnavailable, fs.ErrPermission)})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := store.Await(ctx, func(context.Context) error { return a.join(tenure.Options{RefusalLimit: time.Minute}) }, nil)
		if !errors.Is(err, tenure.ErrRefused) || !errors.Is(err, fs.ErrPermission) {
			t.Error(err)
		}
	})
}

// The lease of a lost session has often ended before the member can revoke it.
func TestALeaseThatHasEndedIsNoTrouble(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		troubles := make(chan error, 1000)
		a, err := w.tryJoin(tenure.Options{ID: "a", Trace: &tenure.Trace{Trouble: func(_, _ string, err error) { troubles <- err }}})
		w.must(err)
		heal := a.cut()
		w.pass(2 * ttl)
		heal()
		w.pass(ttl)
		w.must(a.Healthy())
		w.must(a.Close())
		close(troubles)
		var all []error
		for err := range troubles {
			all = append(all, err)
		}
		if len(all) == 0 || slices.ContainsFunc(all, func(err error) bool { return errors.Is(err, store.ErrLeaseNotFound) }) {
			t.Errorf("want the outage alone: %v", all)
		}
	})
}

// reporting is a store that has to end dead leases itself. The channel gets the function for its failures.
type reporting struct {
	store.Store
	reports chan func(error)
}

func (r reporting) OnTrouble(report func(error)) func() {
	r.reports <- report
	return func() {}
}

func TestAMemberEndsIfItMayNotEndTheLeaseOfADeadLeader(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		st := reporting{w.prepare().st, make(chan func(error), 1)}
		m, err := tenure.Join(t.Context(), st, tenure.Options{RefusalLimit: time.Minute})
		w.must(err)
		defer func() { w.must(m.Close()) }()
		report := <-st.reports
		for _, failure := range []error{store.ErrUnavailable, errPassword} {
			for range 8 {
				report(failure)
				w.pass(ttl)
			}
			if err := m.Healthy(); errors.Is(err, tenure.ErrRefused) != errors.Is(failure, errPassword) {
				t.Errorf("after %v: %v", failure, err)
			}
		}
	})
}
