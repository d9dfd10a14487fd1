package core_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

// bounded runs f with options at the limits of what is allowed.
func bounded(t *testing.T, f func(*testing.T, *trial)) {
	t.Helper()
	for name, opts := range map[string]tenure.Options{
		"defaults":      {TTL: tenure.DefaultTTL, Drift: tenure.DefaultDrift, Margin: 3500 * time.Millisecond},
		"shortest":      {TTL: tenure.MinTTL, Drift: tenure.DefaultDrift, Margin: tenure.MinTTL / 10},
		"longest":       {TTL: tenure.MaxTTL, Drift: tenure.DefaultDrift, Margin: time.Second},
		"no thirds":     {TTL: 1234567891, Drift: 1e-9, Margin: 1},
		"much drift":    {TTL: 6 * time.Second, Drift: 0.1, Margin: 600 * time.Millisecond},
		"all taken off": {TTL: 6 * time.Second, Drift: 0.1, Margin: 900 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				b, err := opts.Bounds()
				w.must(err)
				f(t, &trial{world: w, Bounds: b, opts: opts, lasts: opts.TTL})
			})
		})
	}
}

// trial is a world in which all members have the same options.
type trial struct {
	*world
	tenure.Bounds
	opts  tenure.Options
	lasts time.Duration // how long a lease lasts on the members' clocks; the store's clock may differ
	n     int           // the number of members that have joined
}

// paced is a store whose leases last for a given time. It records the time of the last renewal.
type paced struct {
	*memstore.Store
	ttl, lasts time.Duration
	renewed    atomic.Int64
}

func (p *paced) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	p.renewed.Store(time.Now().UnixNano())
	p.ttl = ttl
	lease, err := p.Store.Grant(ctx, p.lasts)
	return store.Lease{ID: lease.ID, TTL: ttl}, err
}

func (p *paced) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	_, err := p.Store.Renew(ctx, id)
	if err == nil {
		p.renewed.Store(time.Now().UnixNano())
	}
	return p.ttl, err
}

// subject is a member of a trial.
type subject struct {
	*node
	st *paced
}

func (w *trial) join() *subject {
	w.t.Helper()
	w.n++
	st := &paced{Store: w.st.Open(), lasts: w.lasts}
	n := &node{w: w.world, st: faultstore.New(st), told: &told{}}
	w.t.Cleanup(func() { w.must(n.st.Close()) })
	opts := w.opts
	opts.ID = fmt.Sprint("member ", w.n)
	w.must(n.join(opts))
	return &subject{n, st}
}

// renewed returns when the last renewal that the store answered was sent.
func (s *subject) renewed() time.Time { return time.Unix(0, s.st.renewed.Load()) }

// phases calls f with several moments of a round, including its beginning and its end.
func (w *trial) phases(f func(phase time.Duration, election string)) {
	const parts = 4
	for i := range parts + 1 {
		phase := min(max(w.Round*time.Duration(i)/parts, 1), w.Round-1)
		f(phase, fmt.Sprint("election ", i))
	}
}

// won waits for the end of a campaign.
func (w *trial) won(q *queued) *tenure.Leadership {
	w.t.Helper()
	select {
	case <-q.done:
	case <-time.After(20 * w.opts.TTL):
		w.t.Fatal("nobody is elected")
	}
	return q.leads()
}

// Trust and Patience: a leader that is cut off stops at its deadline, to the nanosecond. No member
// is elected before the Margin is over.
func TestAHolderThatIsCutOffStopsWithinItsBounds(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		w.phases(func(phase time.Duration, election string) {
			a, b := w.join(), w.join()
			l := a.campaign(election)
			next := b.queue(election, 0)
			w.pass(2*w.Round + phase)
			a.crash()
			silent, renewed := time.Now(), a.renewed()
			time.Sleep(time.Until(renewed.Add(w.Trust - 1))) // virtual time: until just before the deadline
			if !l.Held() {
				t.Errorf("at %v: not held for as long as its renewal counts: %v", phase, l.Cause())
			}
			time.Sleep(time.Nanosecond) // virtual time: the deadline
			if l.Held() {
				t.Errorf("at %v: held at its deadline", phase)
			}
			w.about("ended", time.Since(silent), w.Patience, w.Trust-w.Patience)
			next.waits()
			w.must(w.won(next).Resign(t.Context()))
			w.about("elected another", next.won.Sub(renewed), w.Trust+w.opts.Margin, w.Crash)
			_, _ = a.Close(), b.Close()
		})
	})
}

// Crash: the bound holds at every moment of a round, with a store whose clock is as slow as
// allowed, and with a watch that does not notify the successor.
func TestTheGapAfterACrashIsWithinItsBound(t *testing.T) {
	testenv.Slow(t)
	bounded(t, func(t *testing.T, w *trial) {
		drifted := time.Duration(float64(w.opts.TTL) * w.opts.Drift)
		w.lasts = w.opts.TTL + drifted
		var worst, worstTold time.Duration
		w.phases(func(crash time.Duration, election string) {
			w.phases(func(joined time.Duration, part string) {
				for stall := range 2 {
					a := w.join()
					a.campaign(election + part)
					w.pass(joined)
					b := w.join()
					next := b.queue(election+part, 0)
					w.pass(w.Round - joined + crash)
					if stall > 0 {
						b.node.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
					}
					a.crash()
					crashed := time.Now()
					w.won(next)
					gap := next.won.Sub(crashed)
					w.about("taken over", gap, w.opts.TTL-w.Round, w.Crash-w.opts.TTL+w.Round)
					if stall > 0 {
						worst = max(worst, gap)
					} else {
						worstTold = max(worstTold, gap)
					}
					_, _ = a.Close(), b.Close()
				}
			})
		})
		// No bound is larger than necessary.
		w.about("the worst gap was", w.Crash-worst, 0, w.Round/4)
		w.about("the worst gap with a watch was", w.Crash-w.Round-worstTold, 0, 1)
	})
}

// Death: something on the leader's host has ended its lease. The successor takes over at once or,
// without a watch, in its next round.
func TestTheGapAfterADeathThatIsNoticedIsWithinItsBound(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		var worst time.Duration
		w.phases(func(phase time.Duration, election string) {
			for stall := range 2 {
				name := fmt.Sprint(election, stall)
				a, b := w.join(), w.join()
				a.campaign(name)
				session, err := a.Session(t.Context())
				w.must(err)
				next := b.queue(name, 0)
				w.pass(2*w.Round + phase)
				if stall > 0 {
					b.node.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
				}
				a.crash()
				died := time.Now()
				w.must(w.st.Revoke(t.Context(), session.Lease()))
				w.won(next)
				gap := next.won.Sub(died)
				if stall == 0 {
					w.about("a watch has told it", gap, 0, 0)
				}
				worst = max(worst, gap)
				_, _ = a.Close(), b.Close()
			}
		})
		w.about("the worst gap was", w.Death-worst, 0, 1)
	})
}

// Grace: each candidate that stands before the successor in line and has also died adds one Grace.
func TestEachDeadCandidateInLineCostsAGrace(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		a, b, c, d := w.join(), w.join(), w.join(), w.join()
		l := a.campaign("x")
		b.queue("x", 0)
		c.queue("x", 0)
		next := d.queue("x", 0)
		w.pass(w.Round / 2)
		a.crash()
		w.pass(time.Until(a.renewed().Add(w.opts.TTL - 1)))
		b.crash()
		c.crash()
		w.won(next)
		if l.Held() {
			t.Error("held")
		}
		w.about("elected", next.won.Sub(a.renewed()), w.opts.TTL+2*w.Grace, 0)
	})
}

// Clean: the successor takes over at once or, without a watch, in its next round.
func TestTheGapAfterACleanEndIsWithinItsBound(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		var worst time.Duration
		w.phases(func(phase time.Duration, election string) {
			for stall := range 2 {
				name := fmt.Sprint(election, stall)
				a, b := w.join(), w.join()
				l := a.campaign(name)
				next := b.queue(name, 0)
				w.pass(2*w.Round + phase)
				if stall > 0 {
					b.node.st.Inject(faultstore.Fault{Kind: faultstore.Stall})
				}
				started := time.Now()
				w.must(l.Resign(t.Context()))
				w.won(next)
				gap := next.won.Sub(started)
				w.about("handed over", gap, 0, w.Clean*time.Duration(stall))
				worst = max(worst, gap)
				_, _ = a.Close(), b.Close()
			}
		})
		w.about("the worst gap was", w.Clean-worst, 0, 1)
	})
}

// The times in Bounds leave out the store's own delays, but the documentation of Bounds says how
// many requests a take-over waits for. Here each request takes a twentieth of a Round.
func TestTheRequestsThatATakeOverWaitsFor(t *testing.T) {
	work := func(drains time.Duration) func(context.Context, tenure.Term) error {
		return func(ctx context.Context, _ tenure.Term) error {
			<-ctx.Done()
			time.Sleep(drains) // virtual time
			return nil
		}
	}
	bounded(t, func(t *testing.T, w *trial) {
		took := w.Round / 20
		for name, tt := range map[string]struct {
			drains   time.Duration // how long the function drains; negative: the leader crashes
			requests int
		}{
			"one read and one commit after a crash":     {-1, 2},
			"one commit after a function that returned": {0, 1},
			"one commit after a function that drained":  {took, 1},
		} {
			a, b := w.join(), w.join()
			slow := faultstore.Fault{Kind: faultstore.Delay, Delay: took, Ops: faultstore.OpCommit | faultstore.OpList}
			led := a.lead(name, tenure.LeadOptions{}, work(max(tt.drains, 0)))
			next := b.queue(name, 0)
			w.pass(w.Round * 3 / 2)
			a.node.st.Inject(slow)
			b.node.st.Inject(slow)
			free := time.Now().Add(tt.drains)
			if tt.drains < 0 {
				a.crash()
				free = a.renewed().Add(w.opts.TTL)
			} else {
				led.cancel(nil)
			}
			w.won(next)
			w.about(name, next.won.Sub(free), time.Duration(tt.requests)*took, 0)
			_, _ = a.Close(), b.Close()
			<-led.done
		}
	})
}

// Round: an outage of the store costs nothing if it is shorter than a Round, less the time of two
// renewals with their reads. That holds whether requests fail or hang, and at any moment. An outage
// as long as Trust costs every term.
func TestAnOutageOfLessThanARoundCostsNothing(t *testing.T) {
	testenv.Slow(t)
	bounded(t, func(t *testing.T, w *trial) {
		for kind, away := range map[string]faultstore.Fault{
			"failing": {Kind: faultstore.Fail},
			"hanging": {Kind: faultstore.Late, Hang: true, Delay: 1},
		} {
			for _, latency := range []time.Duration{1, w.Round / 20, w.Round / 9} { // of renewals and of reads
				w.phases(func(phase time.Duration, election string) {
					a := w.join()
					a.node.st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: latency})
					l := a.campaign(fmt.Sprint(kind, latency, election))
					w.pass(2*w.Round + phase)
					heal := a.node.st.Inject(away)
					w.pass(w.Round - 4*latency - 1)
					heal()
					w.pass(2 * w.opts.TTL)
					if !l.Held() {
						t.Errorf("%s at %v of a round, latency %v: %v", kind, phase, latency, l.Cause())
					}
					heal = a.node.st.Inject(away)
					w.pass(w.Trust)
					heal()
					if l.Held() {
						t.Errorf("%s at %v of a round, latency %v: held after %v", kind, phase, latency, w.Trust)
					}
					_ = a.Close()
				})
			}
		}
	})
}

// Patience: every round may take this long. If rounds take longer, the term is lost.
func TestRoundsMayTakeAllOfTheirPatience(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		slow := map[string]func(took time.Duration) []faultstore.Fault{
			"renewal": func(took time.Duration) []faultstore.Fault {
				return []faultstore.Fault{{Kind: faultstore.Delay, Ops: faultstore.OpRenew, Delay: took}}
			},
			"read": func(took time.Duration) []faultstore.Fault {
				return []faultstore.Fault{{Kind: faultstore.Delay, Ops: faultstore.OpList, Delay: took}}
			},
			"both": func(took time.Duration) []faultstore.Fault {
				return []faultstore.Fault{{Kind: faultstore.Delay, Ops: faultstore.OpRenew | faultstore.OpList, Delay: took / 2}}
			},
		}
		for what, faults := range slow {
			for _, took := range []time.Duration{w.Patience - 2, w.Patience + 2} {
				if what == "both" && took > w.Patience {
					continue // each of the two has time to spare
				}
				a := w.join()
				l := a.campaign(fmt.Sprint(what, took))
				w.pass(w.Round / 2)
				for _, f := range faults(took) {
					a.node.st.Inject(f)
				}
				w.pass(10 * w.opts.TTL)
				if l.Held() != (took < w.Patience) {
					t.Errorf("%s of %v, with patience for %v: held %v, %v", what, took, w.Patience, l.Held(), l.Cause())
				}
				_ = a.Close()
			}
		}
	})
}

// Drift: while the store's clock is faster by less than this bound, one member holds the seat. If
// it is faster still, two do.
func TestTwoHoldWhenTheStoresClockIsFasterThanItsBound(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		for two, fast := range map[bool]float64{false: 1 + w.Drift*0.9999, true: 1 + w.Drift*1.001} {
			w.lasts = time.Duration(float64(w.opts.TTL) / fast)
			a, b := w.join(), w.join()
			election := fmt.Sprint("two ", two)
			l := a.campaign(election)
			next := b.queue(election, 0)
			w.pass(w.Round / 2)
			a.crash()
			select {
			case <-next.done:
			case <-time.After(w.opts.TTL):
				t.Fatal("nobody is elected")
			}
			if held := l.Held() && next.l.Held(); held != two {
				t.Errorf("a clock %.6f times as fast: two hold: %v", fast, held)
			}
			_, _ = a.Close(), b.Close()
		}
	})
}

// While the drift is within Options.Drift, the whole Margin is left for the leader to act in.
func TestTheMarginIsWholeUpToTheDriftAllowed(t *testing.T) {
	bounded(t, func(t *testing.T, w *trial) {
		w.lasts = time.Duration(float64(w.opts.TTL) / (1 + w.opts.Drift))
		a, b := w.join(), w.join()
		l := a.campaign("x")
		next := b.queue("x", 0)
		w.pass(w.Round / 2)
		a.crash()
		<-l.Context().Done()
		ended := time.Now()
		w.won(next)
		w.about("left to act in", next.won.Sub(ended), w.opts.Margin-1, w.opts.TTL) // 1 ns of rounding
		_, _ = a.Close(), b.Close()
	})
}

// Bounds uses the defaults for options that are not set.
func TestBoundsKnowTheDefaults(t *testing.T) {
	t.Parallel()
	got, err := tenure.Options{}.Bounds()
	if err != nil {
		t.Fatal(err)
	}
	want, err := tenure.Options{
		TTL: tenure.DefaultTTL, Drift: tenure.DefaultDrift, Margin: 3500 * time.Millisecond, ID: "a", Endpoint: "b",
	}.Bounds()
	if err != nil || got != want {
		t.Errorf("got %+v, want %+v, %v", got, want, err)
	}
	if got.Round != 3*time.Second || got.Outage != 5350*time.Millisecond || got.Stop != 3250*time.Millisecond || got.Crash != 18150*time.Millisecond {
		t.Errorf("got %+v", got)
	}
}

func TestDefaultMarginFitsTheOtherOptions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		opts tenure.Options
		stop time.Duration
	}{
		{tenure.Options{TTL: time.Second}, 50 * time.Millisecond},
		{tenure.Options{TTL: 10 * time.Second}, 750 * time.Millisecond},
		{tenure.Options{TTL: time.Hour}, 3250 * time.Millisecond},
		{tenure.Options{Drift: 0.1}, 2 * time.Second},
		{tenure.Options{PeerListen: "127.0.0.1"}, 150 * time.Millisecond},
	} {
		if b, err := c.opts.Bounds(); err != nil || b.Stop != c.stop {
			t.Errorf("%+v: Stop is %v, want %v; error: %v", c.opts, b.Stop, c.stop, err)
		}
	}
}
