package batch_test

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/batch"
)

// slowestAnswer runs callers against a server that answers one batch at a time, after 100 ms. It returns the longest wait after a warm-up.
func slowestAnswer(t *testing.T, callers int, pause func(caller int) time.Duration) (longest time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		var q batch.Queue[int, int]
		busy := make(chan struct{}, 1)
		q.Size = func(int) float64 { return 1.0 / 32 }
		q.Send = func(_ context.Context, requests []int) ([]int, error) {
			busy <- struct{}{}
			time.Sleep(100 * time.Millisecond) // virtual time: the latency of the server
			<-busy
			return requests, nil
		}
		var mu sync.Mutex
		var running sync.WaitGroup
		start := time.Now()
		for caller := range callers {
			running.Go(func() {
				for time.Since(start) < 30*time.Second {
					time.Sleep(pause(caller)) // virtual time: the work of the caller
					began := time.Now()
					if _, err := q.Do(t.Context(), caller); err != nil {
						t.Error(err)
					}
					mu.Lock()
					if began.Sub(start) > 10*time.Second {
						longest = max(longest, time.Since(began))
					}
					mu.Unlock()
				}
			})
		}
		running.Wait()
		q.Close()
	})
	return longest
}

func TestBatchesDoNotPileUpBeforeASlowServer(t *testing.T) {
	pause := func(caller int) time.Duration { return time.Duration(500+7*caller) * time.Millisecond }
	if longest := slowestAnswer(t, 128, pause); longest > 320*time.Millisecond {
		t.Errorf("a request has waited for %v, want about three round trips at most", longest)
	}
}

func TestBusyCallersOfASlowServerShareOneRoundTrip(t *testing.T) {
	pause := func(caller int) time.Duration { return time.Duration(1+caller) * 100 * time.Microsecond }
	if longest := slowestAnswer(t, 20, pause); longest > 110*time.Millisecond {
		t.Errorf("a request has waited for %v, want about one round trip", longest)
	}
}

// step is a request that tells the server how to answer it.
type step struct {
	takes time.Duration
	fails bool
	limit time.Duration // of the caller; 0 means two hours
}

func TestWaitBehindABatchWithoutAnAnswer(t *testing.T) {
	const ms = time.Millisecond
	slow, one := [][]step{{{takes: 200 * ms}}, {{takes: 300 * ms}}}, make([]step, 1)
	for name, c := range map[string]struct {
		past [][]step // the steps of each group overlap
		next []step   // a batch holds four
		want time.Duration
	}{
		"fast store":                   {[][]step{{{takes: 10 * ms}}, {{takes: 10 * ms}}}, one, batch.MaxWait},
		"slow store":                   {slow, make([]step, 3), 400 * ms},
		"slow store, full batch":       {slow, make([]step, 4), batch.MaxWait},
		"slow store, near deadline":    {slow, []step{{}, {limit: 500 * ms}}, batch.MaxWait},
		"slow store, distant deadline": {slow, []step{{limit: time.Second}}, 400 * ms},
		"very slow store":              {[][]step{{{takes: 5 * time.Second}}, {{takes: 5 * time.Second}}}, one, time.Second},
		"store is fast again":          {append(slow[:2:2], []step{{takes: ms}}), one, batch.MaxWait},
		"slow first answer":            {slow[:1], one, batch.MaxWait},
		"slow failures":                {[][]step{{{takes: 200 * ms, fails: true}}, {{takes: 200 * ms, fails: true}}}, one, batch.MaxWait},
		"one stall delays two batches": {[][]step{{{takes: ms}}, {{takes: 500 * ms}, {takes: 490 * ms}}}, one, batch.MaxWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var q batch.Queue[step, step]
				defer q.Close()
				q.Size = func(step) float64 { return 0.25 }
				q.Send = func(_ context.Context, steps []step) ([]step, error) {
					time.Sleep(steps[0].takes) // virtual time: the latency of the server
					if steps[0].fails {
						return nil, errors.New("refused")
					}
					return steps, nil
				}
				send := func(running *sync.WaitGroup, steps ...step) {
					for _, s := range steps {
						running.Go(func() {
							ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(s.limit, 2*time.Hour))
							defer cancel()
							if _, err := q.Do(ctx, s); (err != nil) != s.fails {
								t.Errorf("%v: got %v", s, err)
							}
						})
						synctest.Wait()
					}
				}
				var hanging, others sync.WaitGroup
				defer hanging.Wait()
				for _, group := range c.past {
					send(&others, group...)
					others.Wait()
				}
				send(&hanging, step{takes: time.Hour})
				began := time.Now()
				send(&others, c.next...)
				others.Wait()
				if got := time.Since(began); got != c.want {
					t.Errorf("the batch has waited for %v, want %v", got, c.want)
				}
			})
		})
	}
}

// Each request fills a batch, so none waits longer than MaxWait for the one before it.
func TestFullBatchesWaitForASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slots, callers = 4, 100
		var inFlight, sent atomic.Int64
		q := batch.Queue[int, int]{Slots: make(chan struct{}, slots), Size: func(int) float64 { return 0.6 }}
		q.Send = func(_ context.Context, requests []int) ([]int, error) {
			sent.Add(1)
			defer inFlight.Add(-1)
			if n := inFlight.Add(1); n > slots+1 { // the first request is sent immediately
				t.Errorf("%d batches are in flight", n)
			}
			time.Sleep(200 * time.Millisecond) // virtual time: the latency of the server
			return requests, nil
		}
		var running sync.WaitGroup
		for caller := range callers {
			running.Go(func() {
				impatient, limit := caller >= callers/2, time.Hour
				if impatient {
					limit = 100 * time.Millisecond
				}
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				if _, err := q.Do(ctx, caller); (err != nil) != impatient {
					t.Errorf("caller %d: got %v", caller, err)
				}
			})
			time.Sleep(time.Microsecond) // virtual time: the callers arrive in order
		}
		running.Wait()
		q.Close()
		if sent.Load() != callers/2 || len(q.Slots) != 0 {
			t.Errorf("%d batches were sent, and %d slots are still taken; want %d and 0", sent.Load(), len(q.Slots), callers/2)
		}
	})
}
