package core_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// These tests are of heartbeats that a busy server rejects. H1 to H6 are the invariants in session_heartbeat.go.

const bothSteps = faultstore.OpRenew | faultstore.OpList

// rejects returns the fault of a server that answers 429, with the given Retry-After.
func rejects(ops faultstore.Op, retryAfter time.Duration) faultstore.Fault {
	return faultstore.Fault{Name: "busy", Ops: ops, Err: retry.BusyError{Err: fmt.Errorf("%w: status 429", store.ErrUnavailable), Wait: retryAfter, Throttled: true}}
}

func same[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	equal(t, what, []T{got}, []T{want})
}

// rejectsAllButEvery lets only every nth request of each step pass.
func (n *node) rejectsAllButEvery(nth int, retryAfter time.Duration) {
	for _, op := range []faultstore.Op{faultstore.OpRenew, faultstore.OpList} {
		f, calls := rejects(op, retryAfter), 0
		f.Match = func(faultstore.Call) bool { calls++; return calls%nth != 0 }
		n.st.Inject(f)
	}
}

func TestLeaderKeepsItsTermIfFewRequestsSucceed(t *testing.T) {
	t.Parallel()
	const nth = 12 // H6: the same for every Retry-After
	for _, retryAfter := range []time.Duration{0, time.Second, time.Minute} {
		t.Run(retryAfter.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				l := a.campaign("job")
				w.pass(time.Second)
				a.rejectsAllButEvery(nth, retryAfter)
				w.pass(10 * ttl)
				if !l.Held() {
					t.Fatalf("the term has ended: %v", l.Cause())
				}
			})
		})
	}
}

func TestStoppingLeaderKeepsItsDeadlineAheadOnABusyStore(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		w.must(a.Lead(t.Context(), "job", func(ctx context.Context, term tenure.Term) error {
			heal := a.st.Inject(faultstore.Fault{Name: "busy", Ops: faultstore.OpRenew, Count: 3, Err: rejects(0, time.Minute).Err})
			defer heal()
			w.must(term.Resign(ctx))
			w.pass(ttl)
			if time.Until(term.Until()) <= 0 {
				t.Error("the deadline has passed while the work was stopping")
			}
			return nil
		}, tenure.LeadOptions{DrainTimeout: time.Minute}))
	})
}

func TestLeaderObeysRetryAfterUntilItsLastInterval(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("job")
		w.pass(time.Second)
		a.st.Inject(rejects(faultstore.OpRenew, time.Minute))
		w.pass(time.Until(l.Until()) - round - time.Millisecond)
		same(t, "renewals before the last interval", a.st.Hits("busy"), 1)
		w.pass(ttl / 4)
		if n := a.st.Hits("busy") - 1; n < 10 || n > 31 {
			t.Errorf("%d renewals in the last interval; want about 15", n)
		}
	})
}

func TestLeaderRetriesMoreOftenInItsLastIntervalWithoutRetryAfter(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("job")
		w.pass(time.Second)
		a.st.Inject(rejects(faultstore.OpRenew, 0))
		w.pass(time.Until(l.Until()) - round)
		before := a.st.Hits("busy")
		if before > 15 {
			t.Errorf("%d renewals before the last interval; want four quick retries, and then four renewals in each interval", before)
		}
		w.pass(round - time.Millisecond)
		if n := a.st.Hits("busy") - before; n < 6 || n > 17 {
			t.Errorf("%d renewals in the last interval; want about 8", n)
		}
	})
}

// H4.
func TestMemberWithoutATermObeysRetryAfter(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(w *world, a *node){
		"standby": func(w *world, a *node) {
			w.join("b").campaign("job")
			a.queue("job", 0)
		},
		"former leader": func(w *world, a *node) {
			b, l := w.join("b"), a.campaign("job")
			b.queue("job", 0)
			w.must(l.Resign(w.t.Context()))
			a.queue("job", 0)
		},
		"drained leader that stays a candidate": func(w *world, a *node) {
			go func() { // ends with Close
				_ = a.Lead(w.t.Context(), "job", func(ctx context.Context, _ tenure.Term) error { <-ctx.Done(); return nil }, tenure.LeadOptions{})
			}()
			w.pass(time.Second)
			w.must(tenure.Drain(w.t.Context(), w.st, "a", tenure.Reason{}))
		},
		"deposed leader whose work hangs": func(w *world, a *node) {
			terms := make(chan tenure.Term, 1)
			go func() { // ends with the test
				_ = a.Lead(w.t.Context(), "job", func(_ context.Context, t tenure.Term) error { terms <- t; <-w.t.Context().Done(); return nil }, tenure.LeadOptions{})
			}()
			w.must(tenure.NewView(w.st, "job").Depose(w.t.Context(), (<-terms).Token(), tenure.Reason{}))
			w.pass(ttl)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				prepare(w, a)
				w.pass(time.Second)
				a.st.Inject(rejects(faultstore.OpRenew, time.Minute))
				w.pass(trust - time.Second - time.Millisecond) // until just before the session expires
				same(t, "renewals", a.st.Hits("busy"), 1)
			})
		})
	}
}

// H3. Heartbeats that take over a wait must neither add attempts, nor start further heartbeats.
func TestWaitingHeartbeatsDoNotMultiply(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.beating("a")
		w.pass(time.Second)
		reads := a.st.Calls().List
		a.st.Inject(rejects(faultstore.OpRenew, 7100*time.Millisecond))
		w.pass(time.Minute)
		equal(t, "renewals and reads", []int{a.st.Hits("busy"), a.st.Calls().List - reads}, []int{9, 20})
	})
}

// Kubernetes' driver chooses a short wait if a 429 has no Retry-After. At that rate, members would keep an overloaded server down.
func TestShortWaitsGrowWhileTheStoreStaysBusy(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.beating("a")
		a.campaign("job")
		w.pass(time.Second)
		a.st.Inject(rejects(faultstore.OpRenew, 250*time.Millisecond))
		w.pass(time.Minute)
		if n := a.st.Hits("busy"); n < 55 || n > 90 {
			t.Errorf("%d renewals in a minute; want about one each second", n)
		}
	})
}

func TestOnlyALongWaitForABusyStoreIsReported(t *testing.T) {
	t.Parallel()
	for retryAfter, want := range map[time.Duration]bool{2*shortBeat + time.Second: false, 4 * shortBeat: true} {
		t.Run(retryAfter.String(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				var troubles, failures atomic.Int64
				a, err := w.tryJoin(tenure.Options{TTL: longTTL, Heartbeat: shortBeat, Trace: &tenure.Trace{
					Trouble: func(string, string, error) { troubles.Add(1) },
					Round: func(r tenure.RoundInfo) {
						if r.Err != nil {
							failures.Add(1)
						}
					},
				}})
				w.must(err)
				a.campaign("job")
				for range 2 { // a success begins a new count
					w.pass(10 * shortBeat)
					f := rejects(faultstore.OpRenew, retryAfter)
					f.Count = 1
					a.st.Inject(f)
				}
				w.pass(10 * shortBeat)
				equal(t, "Trouble and a failed Round", []bool{troubles.Load() > 0, failures.Load() > 0}, []bool{want, want})
			})
		})
	}
}

// Metrics and systemd's watchdog follow the session's deadline through Trace.Round, also while each heartbeat leaves its read to the next.
func TestRenewalIsTracedWhileItsReadWaits(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		var last atomic.Pointer[tenure.RoundInfo]
		a, err := w.tryJoin(tenure.Options{TTL: longTTL, Heartbeat: shortBeat, Trace: &tenure.Trace{Round: func(r tenure.RoundInfo) { last.Store(&r) }}})
		w.must(err)
		a.campaign("job")
		w.pass(shortBeat + shortBeat/2)
		before := last.Load().Until
		a.st.Inject(rejects(faultstore.OpList, 2*shortBeat+time.Second))
		w.pass(2 * shortBeat)
		if r := last.Load(); r.Err != nil || r.Until.Sub(before) < shortBeat {
			t.Errorf("the traced deadline has moved by %v, with the error %v; want at least %v, and no error", r.Until.Sub(before), r.Err, shortBeat)
		}
	})
}

// A failed heartbeat is usually repeated early. If an overtaken one were, too, each heartbeat would overtake the one before it early.
func TestOvertakenHeartbeatCausesNoEarlyOne(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a, err := w.tryJoin(tenure.Options{TTL: 30 * time.Second, Heartbeat: 10 * time.Second})
		w.must(err)
		w.pass(time.Second)
		renewals := a.st.Calls().Renew
		a.st.Inject(rejects(faultstore.OpList, time.Hour))
		w.pass(time.Minute)
		same(t, "renewals", a.st.Calls().Renew-renewals, 6)
	})
}

// H1.
func TestReadWaitsForASlowRenewal(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		a.campaign("job")
		w.pass(time.Second)
		reads := a.st.Calls().List
		a.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpRenew, Delay: time.Hour})
		w.pass(trust - round)
		same(t, "reads", a.st.Calls().List, reads)
	})
}

type withCapabilities struct {
	store.Store
	change func(*store.Capabilities)
}

func (s withCapabilities) Capabilities() store.Capabilities {
	c := s.Store.Capabilities()
	s.change(&c)
	return c
}

// H2. The simulation in internal/election/protocol shows the two leaders that an overlap would cause.
func TestReadOvertakesARejectedRenewalOnlyIfTheStoreCannotFailOver(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*store.Capabilities){
		"no failovers": func(*store.Capabilities) {},
		"VisibleEarly": func(c *store.Capabilities) { c.VisibleEarly = true },
		"FailoverWait": func(c *store.Capabilities) { c.FailoverWait = true },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := &node{w: w, st: faultstore.New(withCapabilities{w.st.Open(), change}), told: &told{}}
				t.Cleanup(func() { w.must(a.st.Close()) })
				w.must(a.join(tenure.Options{}))
				a.campaign("job")
				w.pass(time.Second)
				reads := a.st.Calls().List
				a.st.Inject(rejects(faultstore.OpRenew, time.Second))
				w.pass(trust - round)
				same(t, "a read has gone ahead", a.st.Calls().List > reads, name == "no failovers")
			})
		})
	}
}

// H2. Peers need real time.
func TestReadNeverOvertakesARenewalWithPeers(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	st := faultstore.New(memstore.New())
	isHeartbeat := func(c faultstore.Call) bool {
		return len(c.Query.Keys) > 0 && slices.ContainsFunc(c.Query.Prefixes, func(prefix string) bool { return strings.HasPrefix(prefix, "sessions/") })
	}
	st.Inject(faultstore.Fault{Name: "read", Ops: faultstore.OpList, Match: isHeartbeat})
	st.Inject(rejects(faultstore.OpRenew, 10*time.Millisecond))
	joinWithPeers(t, st, tenure.Options{PeerListen: "127.0.0.1"})
	testenv.Eventually(t, "five renewals", func() bool { return st.Hits("busy") >= 5 })
	same(t, "reads", st.Hits("read"), 0)
}

// Without Retry-After, a renewal fails after a few quick retries. If earlier reads have failed, the next one cannot wait for a renewal.
func TestReadFollowsAFailedRenewalIfItsDeadlineIsNearer(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		a := w.join("a")
		l := a.campaign("job")
		w.pass(time.Second)
		acceptReads := a.st.Inject(rejects(faultstore.OpList, 0))
		w.pass(5 * time.Second)
		a.st.Inject(rejects(faultstore.OpRenew, 0))
		acceptReads()
		w.pass(5 * time.Second)
		if !l.Held() {
			t.Errorf("the term has ended: %v", l.Cause())
		}
	})
}

func TestHeartbeatIsHealthyOnlyIfBothStepsSucceed(t *testing.T) {
	t.Parallel()
	for name, second := range map[string]faultstore.Fault{
		"the renewal hangs": {Kind: faultstore.Delay, Ops: faultstore.OpRenew, Delay: time.Hour},
		"the read hangs":    {Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: time.Hour},
		"the read fails":    {Ops: faultstore.OpList},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				var healthy atomic.Int64
				a, err := w.tryJoin(tenure.Options{Trace: &tenure.Trace{Round: func(r tenure.RoundInfo) {
					if r.Err == nil {
						healthy.Add(1)
					}
				}}})
				w.must(err)
				w.pass(time.Second)
				first := rejects(faultstore.OpRenew, time.Second)
				first.Count = 1
				a.st.Inject(first)
				a.st.Inject(second)
				w.pass(2 * round)
				same(t, "healthy heartbeats", healthy.Load(), 1)
			})
		})
	}
}

// A deposed leader's renewals succeed, and its watch is silent. Only a read, or the lack of one, can end its term.
func TestDeposedLeaderStopsInTimeOnABusyStore(t *testing.T) {
	t.Parallel()
	for seed := range uint64(40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				random := rand.New(rand.NewPCG(seed, 0))
				a, b := w.join("a"), w.join("b")
				l, next := a.campaign("job"), b.queue("job", 0)
				a.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
				retryAfter, share := time.Duration(seed%3)*time.Second, random.Float64()
				f := rejects(bothSteps, retryAfter)
				f.Match = func(faultstore.Call) bool { return random.Float64() < share }
				w.pass(time.Duration(random.Int64N(int64(round))))
				a.st.Inject(f)
				a.st.Inject(rejects(faultstore.OpList, retryAfter))
				w.must(tenure.NewView(w.st, "job").Depose(t.Context(), l.Token(), tenure.Reason{}))
				await(w, "successor", next.done)
				if next.leads(); l.Held() {
					t.Error("two members lead")
				}
			})
		})
	}
}

func TestLogNamesTheLastErrorWhenATermExpires(t *testing.T) {
	t.Parallel()
	for cause, ops := range map[error]faultstore.Op{tenure.ErrSessionExpired: faultstore.OpRenew, tenure.ErrUnproven: faultstore.OpList} {
		t.Run(cause.Error(), func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				var lines logged
				a, err := w.tryJoin(tenure.Options{Logger: lines.logger()})
				w.must(err)
				l := a.campaign("job")
				w.pass(time.Second)
				a.st.Inject(rejects(ops, time.Second))
				w.pass(ttl)
				named := slices.ContainsFunc(lines.all(), func(line string) bool {
					return strings.HasPrefix(line, "WARN term ended") && strings.Contains(line, "status 429")
				})
				if !named || !errors.Is(l.Cause(), cause) {
					t.Errorf("the term has ended with %v, and the log is %q", l.Cause(), lines.all())
				}
			})
		})
	}
}

func TestRejoinSlowsDownOnlyIfTheServerThrottles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer      retry.BusyError
		least, most int // attempts in the second minute
		back        time.Duration
	}{
		"429":                  {retry.BusyError{Throttled: true}, 1, 7, 30 * time.Second},
		"503":                  {retry.BusyError{}, 39, 121, 2 * time.Second},
		"503 with Retry-After": {retry.BusyError{Wait: 10 * time.Second}, 5, 7, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				a := w.join("a")
				c.answer.Err = store.ErrUnavailable
				acceptRenewals := a.st.Inject(faultstore.Fault{Ops: faultstore.OpRenew, Err: c.answer})
				acceptGrants := a.st.Inject(faultstore.Fault{Name: "grant", Ops: faultstore.OpGrant, Err: c.answer})
				w.pass(time.Minute)
				before := a.st.Hits("grant")
				w.pass(time.Minute)
				if n := a.st.Hits("grant") - before; n < c.least || n > c.most {
					t.Errorf("%d attempts in a minute; want %d to %d", n, c.least, c.most)
				}
				acceptRenewals()
				acceptGrants()
				ctx, cancel := context.WithTimeout(t.Context(), c.back+time.Millisecond)
				defer cancel()
				_, err := a.Session(ctx)
				w.must(err)
			})
		})
	}
}
