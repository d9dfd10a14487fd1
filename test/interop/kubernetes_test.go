package interop

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/store/kubestore"
)

// termLength is the same as in test/bench. By then the old leader is in line again, and the new one watches the
// line. After a term of 100 ms or less, a hand-over needs one more read.
const termLength = 200 * time.Millisecond

// candidate campaigns until end is called. resign ends its term.
type candidate struct {
	resign func()
	rejoin func()      // called when another candidate has taken over; nil if not needed
	cut    atomic.Bool // its host is cut off from the API server
	end    func()
}

// wire is the connection of a candidate. While it is cut, requests get no answer.
type wire struct {
	http.RoundTripper
	cut *atomic.Bool
}

func (w wire) RoundTrip(r *http.Request) (*http.Response, error) {
	if w.cut.Load() {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return w.RoundTripper.RoundTrip(r)
}

func (c *candidate) connect(conf rest.Config) *rest.Config {
	conf.WrapTransport = func(t http.RoundTripper) http.RoundTripper { return wire{t, &c.cut} }
	conf.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
		return counted{conn}, err
	}
	return &conf
}

// transferred counts the bytes of all candidates, in both directions.
var transferred atomic.Int64

type counted struct{ net.Conn }

func (c counted) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	transferred.Add(int64(n))
	return n, err
}

func (c counted) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	transferred.Add(int64(n))
	return n, err
}

// elected is sent by a candidate that leads.
type elected struct{ who int }

func startTenure(ctx context.Context, conf rest.Config, i int, leads chan<- elected) (*candidate, error) {
	c := &candidate{}
	st, err := kubestore.Open(ctx, c.connect(conf), kubestore.Options{})
	if err != nil {
		return nil, err
	}
	m, err := tenure.Join(ctx, st, tenure.Options{ID: fmt.Sprint(i)})
	if err != nil {
		return nil, errors.Join(err, st.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	resign, done := make(chan struct{}, 1), make(chan struct{})
	c.resign = func() { resign <- struct{}{} }
	go func() {
		defer close(done)
		_ = m.Lead(ctx, "x", func(ctx context.Context, _ tenure.Term) error {
			leads <- elected{i}
			select {
			case <-resign:
			case <-ctx.Done():
			}
			return nil
		}, tenure.LeadOptions{Requeue: true})
	}()
	c.end = func() {
		cancel()
		<-done
		_ = errors.Join(m.Close(), st.Close()) // a candidate that was cut off cannot say goodbye
	}
	return c, nil
}

// startClientGo campaigns with the durations that the core components of Kubernetes use.
func startClientGo(ctx context.Context, conf rest.Config, i int, leads chan<- elected) (*candidate, error) {
	c := &candidate{}
	client, err := typed.NewForConfig(c.connect(conf))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var mu sync.Mutex
	var stop context.CancelFunc
	done, again := make(chan struct{}), make(chan struct{}, 1)
	c.rejoin = func() { again <- struct{}{} }
	c.resign = func() {
		mu.Lock()
		defer mu.Unlock()
		stop()
	}
	go func() {
		defer close(done)
		for ctx.Err() == nil {
			term, end := context.WithCancel(ctx)
			mu.Lock()
			stop = end
			mu.Unlock()
			leaderelection.RunOrDie(term, leaderelection.LeaderElectionConfig{
				Lock: &resourcelock.LeaseLock{LeaseMeta: meta.ObjectMeta{Namespace: "default", Name: "client-go"}, Client: client,
					LockConfig: resourcelock.ResourceLockConfig{Identity: fmt.Sprint(i)}},
				LeaseDuration: leaseDuration, RenewDeadline: renewDeadline, RetryPeriod: retryPeriod, ReleaseOnCancel: true,
				Callbacks: leaderelection.LeaderCallbacks{
					OnStartedLeading: func(context.Context) { leads <- elected{i} },
					OnStoppedLeading: func() {},
				},
			})
			end()
			select { // or it takes the Lease back before any other candidate polls
			case <-again:
			case <-ctx.Done():
			}
		}
	}()
	c.end = func() {
		cancel()
		<-done
	}
	return c, nil
}

// BenchmarkKubernetes compares elections over a real API server: the time from the end of a leader's work to the next
// leader's, that after a leader is cut off, and the requests of candidates that wait. The floor is one update of a Lease,
// until another client's watch shows it.
func BenchmarkKubernetes(b *testing.B) {
	server, err := kubetest.Start(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if err := server.Close(); err != nil {
			b.Error(err)
		}
	}()
	conf := rest.Config{Host: server.URL, BearerToken: kubetest.Admin, TLSClientConfig: rest.TLSClientConfig{CAFile: server.CA}}
	b.Run("floor", func(b *testing.B) { floor(b, &conf) })
	for _, who := range []struct {
		name      string
		start     func(context.Context, rest.Config, int, chan<- elected) (*candidate, error)
		handOvers int
	}{{"tenure", startTenure, 60}, {"client-go", startClientGo, 15}} {
		for _, n := range []int{3, 10, 50} {
			b.Run(fmt.Sprintf("%s/%d", who.name, n), func(b *testing.B) {
				leads := make(chan elected, n)
				all := make([]*candidate, n)
				for i := range all {
					c, err := who.start(b.Context(), conf, i, leads)
					if err != nil {
						b.Fatal(err)
					}
					all[i] = c
				}
				leader := <-leads
				for b.Loop() {
					if n <= 10 {
						var sample []time.Duration
						for range who.handOvers {
							time.Sleep(termLength) // the leader works
							began := time.Now()
							old := all[leader.who]
							old.resign()
							leader = <-leads
							sample = append(sample, time.Since(began))
							if old.rejoin != nil {
								old.rejoin()
							}
						}
						slices.Sort(sample)
						b.ReportMetric(float64(sample[len(sample)/2])/1e6, "handover-p50-ms")
						b.ReportMetric(float64(sample[len(sample)*9/10])/1e6, "handover-p90-ms")
					}
					const idle = 20 * time.Second
					time.Sleep(5 * time.Second) // until all are in line
					before, bytes := requests(b, server), transferred.Load()
					time.Sleep(idle) // while the requests are counted
					b.ReportMetric((requests(b, server)-before)*float64(time.Minute/idle), "requests/min")
					b.ReportMetric(float64(transferred.Load()-bytes)*float64(time.Minute/idle)/1e3, "kB/min")
					if n <= 10 {
						began := time.Now()
						all[leader.who].cut.Store(true)
						leader = <-leads
						b.ReportMetric(time.Since(began).Seconds(), "failover-s")
					}
				}
				var ending sync.WaitGroup
				for _, c := range all {
					ending.Go(c.end)
				}
				ending.Wait()
			})
		}
	}
}

func floor(b *testing.B, conf *rest.Config) {
	quick := rest.CopyConfig(conf)
	quick.QPS = -1 // or the client holds its requests back
	client, err := typed.NewForConfig(quick)
	if err != nil {
		b.Fatal(err)
	}
	leases := client.Leases("default")
	l, err := leases.Create(b.Context(), &coordination.Lease{ObjectMeta: meta.ObjectMeta{Name: "floor"}}, meta.CreateOptions{})
	if err != nil {
		b.Fatal(err)
	}
	w, err := leases.Watch(b.Context(), meta.ListOptions{FieldSelector: "metadata.name=floor", ResourceVersion: l.ResourceVersion})
	if err != nil {
		b.Fatal(err)
	}
	defer w.Stop()
	for b.Loop() {
		var sample []time.Duration
		for i := range 60 {
			time.Sleep(termLength) // as between hand-overs
			l.Annotations = map[string]string{"n": fmt.Sprint(i)}
			began := time.Now()
			if l, err = leases.Update(b.Context(), l, meta.UpdateOptions{}); err != nil {
				b.Fatal(err)
			}
			<-w.ResultChan()
			sample = append(sample, time.Since(began))
		}
		slices.Sort(sample)
		b.ReportMetric(float64(sample[len(sample)/2])/1e6, "update-p50-ms")
		b.ReportMetric(float64(sample[len(sample)*9/10])/1e6, "update-p90-ms")
	}
}

var leaseRequests = regexp.MustCompile(`(?m)^apiserver_request_total\{[^}]*resource="leases"[^}]*\} (\S+)$`)

// requests returns how many requests for Leases the API server has answered. Those of its own are few.
func requests(b *testing.B, server *kubetest.Server) (n float64) {
	text, err := server.Do(b.Context(), http.MethodGet, "/metrics", "")
	if err != nil {
		b.Fatal(err)
	}
	for _, found := range leaseRequests.FindAllStringSubmatch(text, -1) {
		value, err := strconv.ParseFloat(found[1], 64)
		if err != nil {
			b.Fatal(err)
		}
		n += value
	}
	return n
}
