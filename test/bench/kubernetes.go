package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// kubernetes compares hand-overs over a real API server.
func (b *bench) kubernetes(t *testing.T, s *storeenv.Store, tab *table) {
	floor := updated(t, kubeConfig(s, addrOf(s)), b.samples)
	for _, n := range b.sizes(2, 10) {
		ours := b.handOvers(t, s, n)
		tab.row(titles[s.Kind], n, "client-go", ours, polledHandOvers(t, b.samples, 6, b.clientGoTimes().longestPause(), func() (field, error) {
			return b.enrolClientGo(t.Context(), kubeConfig(s, addrOf(s)), n)
		}), floor)
	}
}

// updated measures the time from a call that updates a Lease until a watch shows it.
func updated(t *testing.T, conf *rest.Config, rounds int) (s sample) {
	ctx := t.Context()
	conf.QPS = -1 // or the client holds its requests back
	client, err := typed.NewForConfig(conf)
	testenv.Check(t, err)
	leases := client.Leases("default")
	l, err := leases.Create(ctx, &coordination.Lease{Name: newName()}, meta.CreateOptions{})
	testenv.Check(t, err)
	w, err := leases.Watch(ctx, meta.ListOptions{FieldSelector: "metadata.name=" + l.Name, ResourceVersion: l.ResourceVersion})
	testenv.Check(t, err)
	defer w.Stop()
	for i := range rounds {
		drain(ctx, term)
		l.Annotations = map[string]string{"n": fmt.Sprint(i)}
		began := time.Now()
		l, err = leases.Update(ctx, l, meta.UpdateOptions{})
		testenv.Check(t, err)
		receive(t, w.ResultChan(), "the watch shows the update")
		s.add(time.Since(began))
	}
	return s
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// guarded returns a configuration that calls check before each request. An error fails the request.
func guarded(conf *rest.Config, check func() error) *rest.Config {
	conf = rest.CopyConfig(conf)
	conf.Wrap(func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			if err := check(); err != nil {
				return nil, err
			}
			return next.RoundTrip(r)
		})
	})
	return conf
}

// leaseDuration is client-go's TTL. With the default TTL of Tenure, client-go gets the durations of
// the core components of Kubernetes: 15 s, 10 s and 2 s.
func (p plan) leaseDuration() time.Duration { return (p.ttl * 3 / 2).Truncate(time.Second) }

// clientGoTimes are LeaseDuration, RenewDeadline and RetryPeriod.
type clientGoTimes struct{ lease, renew, retry time.Duration }

func (p plan) clientGoTimes() clientGoTimes {
	return clientGoTimes{p.leaseDuration(), p.ttl, p.ttl / 5}
}

// longestPause returns the longest time between two polls of a candidate.
func (times clientGoTimes) longestPause() time.Duration {
	return time.Duration(float64(times.retry) * (1 + leaderelection.JitterFactor))
}

var errCut = errors.New("cut off")

// clientGoField has candidates of client-go's package leaderelection.
type clientGoField struct {
	*loops
	cut     []atomic.Bool // by candidate
	again   chan struct{} // lets the last leader campaign again
	stopped atomic.Bool   // a term has ended
}

func (p plan) enrolClientGo(ctx context.Context, conf *rest.Config, n int) (field, error) {
	return p.clientGoTimes().enrol(ctx, conf, n)
}

func (times clientGoTimes) enrol(ctx context.Context, conf *rest.Config, n int) (field, error) {
	all, life := newLoops(n)
	life = klog.NewContext(life, klog.Logger{}) // logs nothing
	f := &clientGoField{loops: all, cut: make([]atomic.Bool, n), again: make(chan struct{}, 1)}
	lease := meta.ObjectMeta{Namespace: "default", Name: newName()}
	for i := range n {
		client, err := typed.NewForConfig(guarded(conf, func() error {
			if f.cut[i].Load() {
				return errCut
			}
			return nil
		}))
		if err != nil {
			return nil, errors.Join(err, f.close())
		}
		election := leaderelection.LeaderElectionConfig{
			Lock:          &resourcelock.LeaseLock{LeaseMeta: lease, Client: client, LockConfig: resourcelock.ResourceLockConfig{Identity: fmt.Sprint(i)}},
			LeaseDuration: times.lease, RenewDeadline: times.renew, RetryPeriod: times.retry, ReleaseOnCancel: true,
		}
		f.running.Go(func() {
			if i > 0 {
				drain(life, phase(times.longestPause()))
			}
			f.campaign(life, election, i)
		})
	}
	if _, err := f.next(ctx); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

func (f *clientGoField) campaign(life context.Context, election leaderelection.LeaderElectionConfig, who int) {
	for life.Err() == nil {
		running, resign := context.WithCancel(life)
		election.Callbacks = leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				if ended, err := f.hold(ctx, who); err == nil {
					ended <- time.Now()
					resign()
				}
			},
			OnStoppedLeading: func() { f.stopped.Store(true) },
		}
		leaderelection.RunOrDie(running, election)
		resign()
		select { // or it takes the Lease back before any other candidate polls
		case <-f.again:
		case <-life.Done():
		}
	}
}

func (f *clientGoField) handOver(ctx context.Context) (time.Duration, error) {
	took, err := f.loops.handOver(ctx)
	select {
	case f.again <- struct{}{}:
	default: // the leader before has not taken its turn yet
	}
	return took, err
}

func (f *clientGoField) crash(ctx context.Context) (time.Duration, error) {
	f.cut[f.leader].Store(true)
	return f.replaced(ctx, time.Now())
}
