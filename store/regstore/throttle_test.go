package regstore_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// gateway stands in front of registers, and answers some requests with 429 and Retry-After.
type gateway struct {
	regstore.Registers

	mu       sync.Mutex
	wait     time.Duration
	rejects  func(context.Context) bool // nil accepts all requests
	requests int
}

// throttle changes which requests are rejected. It returns the number of requests since the last call.
func (g *gateway) throttle(wait time.Duration, rejects func(context.Context) bool) (requests int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	requests, g.requests = g.requests, 0
	g.wait, g.rejects = wait, rejects
	return requests
}

func (g *gateway) admit(ctx context.Context) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.requests++
	if g.rejects != nil && g.rejects(ctx) {
		return retry.BusyError{Err: errors.New("status 429"), Wait: g.wait, Throttled: true}
	}
	return nil
}

func (g *gateway) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	if err := g.admit(ctx); err != nil {
		return nil, "", err
	}
	return g.Registers.Load(ctx, name)
}

func (g *gateway) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	if err := g.admit(ctx); err != nil {
		return "", err
	}
	return g.Registers.Swap(ctx, name, old, value)
}

// Changed ends after ten seconds, like a blocking query.
func (g *gateway) Changed(ctx context.Context, name string, version regstore.Version) error {
	if err := g.admit(ctx); err != nil {
		return err
	}
	query, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_ = g.Registers.Changed(query, name, version)
	return ctx.Err()
}

func behindGateway(t *testing.T, server regstore.Registers) (*regstore.Store, *gateway) {
	g := &gateway{Registers: server}
	s := regstore.New(g, regstore.Options{Name: "throttled"})
	testenv.CloseAtEnd(t, s)
	return s, g
}

func memberOf(t *testing.T, s store.Store, id string) *tenure.Member {
	m, err := tenure.Join(t.Context(), s, tenure.Options{ID: id, Logger: slog.New(slog.DiscardHandler)})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, m)
	return m
}

func always(context.Context) bool { return true }

func nextRequests(n int) func(context.Context) bool {
	return func(context.Context) bool { n--; return n >= 0 }
}

var putA = store.Tx{Then: []store.Op{store.Put("data/a", nil, store.NoLease)}}

func TestThrottledStandbySendsLessThanAnIdleOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := regstore.NewMemory()
		healthy, _ := behindGateway(t, server)
		_, err := memberOf(t, healthy, "a").Campaign(t.Context(), "job", tenure.CampaignOptions{})
		testenv.Check(t, err)
		s, g := behindGateway(t, server)
		standby := memberOf(t, s, "b")
		go func() { _, _ = standby.Campaign(t.Context(), "job", tenure.CampaignOptions{}) }() // ends with the test
		time.Sleep(time.Minute)                                                               // virtual time
		g.throttle(0, nil)
		time.Sleep(time.Minute) // virtual time
		idle := g.throttle(5*time.Second, always)
		time.Sleep(time.Minute) // virtual time
		if throttled := g.throttle(0, nil); throttled > idle {
			t.Errorf("%d requests while throttled, and %d while idle", throttled, idle)
		}
	})
}

// T1 and T3.
func TestCallWaitsForRetryAfter(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(context.Context, store.Store) error{
		"Commit": func(ctx context.Context, s store.Store) error { _, err := s.Commit(ctx, putA); return err },
		"List":   func(ctx context.Context, s store.Store) error { _, err := s.List(ctx, store.Keys("a")); return err },
		"Grant":  func(ctx context.Context, s store.Store) error { _, err := s.Grant(ctx, time.Hour); return err },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, g := behindGateway(t, regstore.NewMemory())
				_, err := s.Commit(t.Context(), putA)
				testenv.Check(t, err)

				g.throttle(time.Minute, always)
				began := time.Now()
				for range 3 {
					if err := call(t.Context(), s); !errors.Is(err, store.ErrUnavailable) || !retry.Throttled(err) {
						t.Errorf("got %v, want the server's answer", err)
					}
				}
				if n := g.throttle(0, nil); n != 1 || time.Since(began) != 30*time.Second {
					t.Errorf("three calls have sent %d requests in %v, want 1 in 30s", n, time.Since(began))
				}

				time.Sleep(30 * time.Second) // virtual time
				g.throttle(2*time.Second, nextRequests(2))
				began = time.Now()
				if err := call(t.Context(), s); err != nil || time.Since(began) != 4*time.Second {
					t.Errorf("got %v after %v, want success after 4s", err, time.Since(began))
				}
			})
		})
	}
}

// T5. The gateway rejects requests only for a moment, but asks for a long delay.
func TestEndOfWorkDoesNotWaitForALongRetryAfter(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]func(t *testing.T, s store.Store, blip func()){
		"leader": func(t *testing.T, s store.Store, blip func()) {
			m := memberOf(t, s, "a")
			term, err := m.Campaign(t.Context(), "job", tenure.CampaignOptions{})
			testenv.Check(t, err)
			blip()
			testenv.Check(t, term.Resign(t.Context()))
			testenv.Check(t, m.Close())
		},
		"job": func(t *testing.T, s store.Store, blip func()) {
			_, err := once.Now(t.Context(), s, "job", func(context.Context, once.Run) error { blip(); return nil }, once.Options{})
			testenv.Check(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := regstore.NewMemory()
				s, g := behindGateway(t, server)
				var recovers time.Time
				work(t, s, func() {
					recovers = time.Now().Add(1500 * time.Millisecond)
					g.throttle(30*time.Second, func(context.Context) bool { return time.Now().Before(recovers) })
				})
				other, _ := behindGateway(t, server)
				_, leads, err := tenure.NewView(other, "job").Read(t.Context())
				if late := time.Since(recovers); late > 4*time.Second || leads || err != nil {
					t.Errorf("the work has ended %v after the server recovered; still leads: %v, %v", late, leads, err)
				}
			})
		})
	}
}

// A 429 had no effect, so it leaves no doubt about a write that is then refused.
func TestThrottledCommitSurvivesAConflict(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := regstore.NewMemory()
		s, g := behindGateway(t, server)
		other, _ := behindGateway(t, server)
		_, err := s.Commit(t.Context(), putA)
		testenv.Check(t, err)
		g.throttle(time.Second, nextRequests(1))
		time.AfterFunc(time.Millisecond, func() {
			if _, err := other.Commit(t.Context(), putA); err != nil {
				t.Error(err)
			}
		})
		_, err = s.Commit(t.Context(), putA)
		testenv.Check(t, err)
	})
}

// T2.
func TestWaitingCallsDoNotCostATerm(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, g := behindGateway(t, regstore.NewMemory())
		term, err := memberOf(t, s, "a").Campaign(t.Context(), "job", tenure.CampaignOptions{})
		testenv.Check(t, err)
		for _, wait := range []time.Duration{time.Second, 9 * time.Second, time.Minute} {
			calls := 0
			g.throttle(wait, func(ctx context.Context) bool {
				if retry.IsHeartbeat(ctx) {
					return false
				}
				calls++
				return calls%4 != 0
			})
			var callers sync.WaitGroup
			for range 3 {
				callers.Go(func() {
					for began := time.Now(); time.Since(began) < 2*time.Minute; time.Sleep(time.Second) { // virtual time
						_, _ = s.Commit(t.Context(), putA)
						_, _ = s.List(t.Context(), store.Keys("a"))
					}
				})
			}
			callers.Wait()
			if !term.Held() {
				t.Fatalf("with Retry-After %v, the term has ended: %v", wait, term.Cause())
			}
		}
		g.throttle(0, nil)
		time.Sleep(time.Minute) // virtual time: the last delay passes
	})
}

// patient imitates Kubernetes' driver, which waits for Retry-After itself, except in a heartbeat.
type patient struct {
	regstore.Registers
	wait atomic.Int64
}

func (p *patient) await(ctx context.Context) {
	if !retry.IsHeartbeat(ctx) {
		retry.Sleep(ctx, time.Duration(p.wait.Load()))
	}
}

func (p *patient) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	p.await(ctx)
	return p.Registers.Load(ctx, name)
}

func (p *patient) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	p.await(ctx)
	return p.Registers.Swap(ctx, name, old, value)
}

// T2. The slow writes raise the time after which a read counts as hung.
func TestHeartbeatDoesNotQueueBehindAWaitingRead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		driver := &patient{Registers: regstore.NewMemory()}
		s, _ := behindGateway(t, driver)
		driver.wait.Store(int64(9 * time.Second))
		_, err := s.Grant(t.Context(), time.Hour)
		testenv.Check(t, err)
		go func() { _, _ = s.List(t.Context(), store.Keys("a")) }() // ends with the test
		synctest.Wait()
		began := time.Now()
		if _, err := s.List(retry.Heartbeat(t.Context(), false), store.Keys("a")); err != nil || time.Since(began) > 0 {
			t.Errorf("got %v after %v, want an immediate answer", err, time.Since(began))
		}
	})
}

// bucket limits the requests of several clients, with a burst of one second.
type bucket struct {
	mu           sync.Mutex
	rate, tokens float64
	filled       time.Time
}

func (b *bucket) rejects(context.Context) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tokens, b.filled = min(b.rate, b.tokens+time.Since(b.filled).Seconds()*b.rate), time.Now()
	if b.tokens < 1 {
		return true
	}
	b.tokens--
	return false
}

func TestLeadersReturnToAServerWithLittleSpareCapacity(t *testing.T) {
	t.Parallel()
	for _, retryAfter := range []time.Duration{0, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			const services = 24
			var leaders atomic.Int64
			var gateways []*gateway
			for range services {
				s, g := behindGateway(t, regstore.NewMemory())
				gateways = append(gateways, g)
				m := memberOf(t, s, "a")
				go func() { // ends with the test
					_ = m.Lead(t.Context(), "job", func(ctx context.Context, _ tenure.Term) error {
						leaders.Add(1)
						defer leaders.Add(-1)
						<-ctx.Done()
						return nil
					}, tenure.LeadOptions{})
				}()
				time.Sleep(170 * time.Millisecond) // virtual time
			}
			throttle := func(rejects func(context.Context) bool) (requests int) {
				for _, g := range gateways {
					requests += g.throttle(retryAfter, rejects)
				}
				return requests
			}
			defer throttle(nil)
			throttle(nil)
			time.Sleep(30 * time.Second) // virtual time
			idle := float64(throttle(always)) / 30
			time.Sleep(15 * time.Second) // virtual time
			throttle((&bucket{rate: 1.3 * idle, filled: time.Now()}).rejects)
			began := time.Now()
			for leaders.Load() < services && time.Since(began) < 90*time.Second { // it usually takes 55 s, but the backoffs are random
				time.Sleep(time.Second) // virtual time
			}
			if n := leaders.Load(); n < services {
				t.Errorf("with Retry-After %v, only %d of %d leaders are back", retryAfter, n, services)
			}
		})
	}
}
