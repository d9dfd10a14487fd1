//go:build unix

package managerlead

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// durations are LeaseDuration, RenewDeadline and RetryPeriod.
type durations struct{ lease, deadline, retry time.Duration }

var timings = map[string]durations{
	"defaults":      {15 * time.Second, 10 * time.Second, 2 * time.Second},
	"OpenShift":     {137 * time.Second, 107 * time.Second, 26 * time.Second},
	"single node":   {270 * time.Second, 240 * time.Second, time.Minute},
	"short":         {4 * time.Second, 3 * time.Second, 500 * time.Millisecond},
	"late deadline": {15 * time.Second, 14 * time.Second, 2 * time.Second},
	"rare retries":  {15 * time.Second, 10 * time.Second, 8 * time.Second},
	"long lease":    {time.Minute, 10 * time.Second, 2 * time.Second},
}

func pass(d time.Duration) { time.Sleep(d) } // in virtual time

// virtualReplica is a manager in virtual time.
type virtualReplica struct {
	*link
	manager.Manager
	ended atomic.Bool // Start has returned
}

// virtually runs a test in virtual time. Its replicas share a cluster, and fail the test if two of them work.
func virtually(t *testing.T, d durations, test func(start func(maker) *virtualReplica)) {
	synctest.Test(t, func(t *testing.T) {
		cluster, p := newVirtualCluster(), &program{T: t}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		test(func(construct maker) *virtualReplica {
			r := &virtualReplica{link: &link{virtualCluster: cluster}}
			o := manager.Options{LeaderElection: true, LeaderElectionNamespace: "default", LeaderElectionID: "x"}
			o.Metrics.BindAddress, o.Logger = "0", funcr.New(func(string, string) {}, funcr.Options{})
			if d != timings["defaults"] {
				o.LeaseDuration, o.RenewDeadline, o.RetryPeriod = &d.lease, &d.deadline, &d.retry
			}
			var err error
			r.Manager, err = construct(&rest.Config{Host: "http://cluster.invalid", Transport: r.link, QPS: -1}, o)
			testenv.Check(t, err)
			testenv.Check(t, r.Add(manager.RunnableFunc(func(ctx context.Context) error {
				p.write(1, "work begins at %v", time.Now())
				<-ctx.Done()
				p.write(-1, "work ends at %v", time.Now())
				return nil
			})))
			running.Go(func() {
				if err := r.Start(ctx); err != nil {
					t.Log("Start returned:", err)
				}
				r.ended.Store(true)
			})
			return r
		})
		cancel()
		running.Wait()
		time.Sleep(time.Minute + 3*d.lease) // after a loss, Start does not wait for the manager
	})
}

// outlasts reports whether a leader lives through outages that begin at various points between two renewals.
func outlasts(t *testing.T, d durations, construct maker, o outage, lasts time.Duration) (lives bool) {
	const points = 4
	virtually(t, d, func(start func(maker) *virtualReplica) {
		r := start(construct)
		<-r.Elected()
		for i := 0; i < points && !r.ended.Load(); i++ {
			pass(d.deadline + d.retry*time.Duration(i)/points)
			o.end = time.Now().Add(lasts)
			r.fail(o)
			pass(lasts + d.deadline)
		}
		lives = !r.ended.Load()
	})
	return lives
}

// At best, controller-runtime outlasts RenewDeadline + RetryPeriod, and requests that take half its deadline.
func TestALeaderOutlastsWhatControllerRuntimeOutlasts(t *testing.T) {
	round.Also(t, "stores/kube")
	testenv.Slow(t)
	elsewhere := over(func(context.Context) (store.Store, error) { return memstore.New(), nil })
	for name, d := range timings {
		longest := d.deadline + d.retry
		slowest := min(d.deadline/2-10*time.Millisecond, 59*time.Second) // the API server ends a request after a minute
		for kind, c := range map[string]struct {
			outage
			lasts time.Duration
		}{
			"refused": {outage{refuses: true}, longest},
			"frozen":  {outage{}, longest},
			"slow":    {outage{latency: slowest}, 3 * longest},
		} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				testenv.Representative(t, name != "single node" && name != "long lease")
				if !outlasts(t, d, byTenure, c.outage, c.lasts) {
					t.Error("the leader has stopped")
				}
				if !outlasts(t, d, elsewhere, c.outage, c.lasts) {
					t.Error("the leader with WithStore has stopped")
				}
				if kind == "frozen" && outlasts(t, d, manager.New, c.outage, c.lasts) {
					t.Error("controller-runtime outlasts more than this test assumes")
				}
			})
		}
	}
}

// The leader is cut off, which its successor cannot tell from a crash. The replicas fail the test if both work.
func TestALeaderStopsBeforeItsSuccessorBegins(t *testing.T) {
	testenv.Slow(t)
	for name, limit := range map[string]time.Duration{ // the manual has these times
		"defaults": 15 * time.Second, "OpenShift": 144 * time.Second, "short": 5 * time.Second,
		"late deadline": 19 * time.Second, "rare retries": 22 * time.Second,
	} {
		d := timings[name]
		for pair, c := range map[string]struct {
			first, second maker
			limit         time.Duration
		}{
			"new, new": {byTenure, byTenure, limit + time.Second/2},
			"new, old": {byTenure, manager.New, limit + 5*d.retry},
			"old, new": {manager.New, byTenure, max(d.lease, d.deadline*3/2+d.retry) + 3*d.retry},
		} {
			t.Run(name+"/"+pair, func(t *testing.T) {
				virtually(t, d, func(start func(maker) *virtualReplica) {
					a := start(c.first)
					<-a.Elected()
					b := start(c.second)
					pass(d.lease)
					a.fail(outage{end: time.Now().Add(3 * d.lease)})
					select {
					case <-b.Elected():
					case <-time.After(c.limit):
						t.Errorf("no successor after %v", c.limit)
					}
					time.Sleep(time.Second) // its work begins
				})
			})
		}
	}
}

// After a crash, too, and although the Lease decides nothing.
func TestWithoutLeaseTheLeaseStaysCurrent(t *testing.T) {
	d := timings["defaults"]
	virtually(t, d, func(start func(maker) *virtualReplica) {
		shows := func(r *virtualReplica, transitions int32) {
			t.Helper()
			l, _ := r.lease("x")
			if spec := l.Spec; *spec.HolderIdentity != r.Manager.(*elected).seat.Identity() || time.Since(spec.RenewTime.Time) > d.retry ||
				*spec.LeaseTransitions != transitions || *spec.LeaseDurationSeconds != 15 {
				t.Errorf("at %v: %v", time.Now(), spec.String())
			}
		}
		a := start(withoutOldLease)
		<-a.Elected()
		b := start(withoutOldLease)
		pass(time.Minute)
		shows(a, 0)
		a.fail(outage{refuses: true, end: time.Now().Add(time.Hour)})
		<-b.Elected()
		pass(time.Second)
		shows(b, 1)

		b.virtualCluster.mu.Lock()
		delete(b.leases, "x")
		b.virtualCluster.mu.Unlock()
		pass(time.Minute)
		shows(b, 0)
		if b.ended.Load() {
			t.Error("the loss of the Lease has ended the term")
		}
	})
}

func TestALeaderOutlastsRefusalsOfARealServer(t *testing.T) {
	t.Parallel()
	testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
		p := &program{T: t, id: fmt.Sprint("refusals-", scale)}
		var down atomic.Bool
		a := p.replica(maker(byTenure).with(func(conf *rest.Config, o *manager.Options) {
			o.LeaseDuration, o.RenewDeadline, o.RetryPeriod = new(scale.Of(15*time.Second)), new(scale.Of(10*time.Second)), new(scale.Of(2*time.Second))
			conf.Wrap(func(next http.RoundTripper) http.RoundTripper {
				return roundTripper(func(r *http.Request) (*http.Response, error) {
					if down.Load() {
						return nil, syscall.ECONNREFUSED
					}
					return next.RoundTrip(r)
				})
			})
		}), "a")
		within(p, "a works", a.working)
		down.Store(true)
		time.Sleep(scale.Of(10 * time.Second)) // the outage
		down.Store(false)
		select {
		case err := <-a.ended:
			return testenv.Latef("Start returned %v", err)
		case <-time.After(scale.Of(5 * time.Second)): // the rest of the lease
		}
		p.end(a)
		return nil
	}))
}
