//go:build unix

package faults

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/latewrites"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// joinAt returns a member with a handle of its own. Its lease outlasts any stall of the machine.
func joinAt(tb testing.TB, url string) (*tenure.Member, store.Store) {
	st, err := open(tb.Context(), url)
	testenv.Check(tb, err)
	tb.Cleanup(func() { testenv.Check(tb, st.Close()) })
	m, err := tenure.Join(tb.Context(), latewrites.Wrap(st), tenure.Options{TTL: longTTL, FlapLimit: -1})
	testenv.Check(tb, err)
	tb.Cleanup(func() { testenv.Check(tb, m.Close()) })
	return m, st
}

func position(n int) store.Tx {
	return store.Tx{Then: []store.Op{store.Put("position", []byte(strconv.Itoa(n)), store.NoLease)}}
}

func TestAnAcknowledgedWriteStays(t *testing.T) {
	for _, kind := range append([]storeenv.Kind{storeenv.RedisFull, storeenv.MySQL, storeenv.S3}, storeenv.Kinds...) {
		t.Run(string(kind), func(t *testing.T) {
			m, _ := joinAt(t, storeenv.Shared(t, kind).URL)
			checkpoint := func(term tenure.Term) error {
				return latewrites.Overtake(t.Context(), latewrites.Commit(term, position(1)), latewrites.Checkpoint(term, position(2)))
			}
			l, err := m.Campaign(t.Context(), "x", tenure.CampaignOptions{})
			testenv.Check(t, err)
			announce := func(ctx context.Context) error { return l.Announce(ctx, []byte("news")) }
			testenv.Check(t, errors.Join(checkpoint(l), latewrites.Overtake(t.Context(), announce, announce)))

			ctx, stop := context.WithTimeout(t.Context(), testenv.Patience)
			defer stop()
			ofShard := errors.New("the member has got no shard")
			_ = shard.Run(ctx, m, "group", shard.Options{Count: 1}, func(_ context.Context, term *shard.Term) error { // ends with ctx
				defer stop()
				ofShard = checkpoint(term)
				return nil
			})
			testenv.Check(t, ofShard)
		})
	}
}

// Each leader commits without a pause, is stopped at a random moment, and saves a checkpoint. The next leader must find that.
func TestABusyConsumerLosesNoCheckpoint(t *testing.T) {
	round.Also(t, "faults")
	for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.Etcd} {
		t.Run(string(kind), func(t *testing.T) {
			url, c := storeenv.Shared(t, kind).URL, &consumer{t: t}
			ctx, done := context.WithCancel(t.Context())
			defer done()
			var members sync.WaitGroup
			for range 2 {
				m, st := joinAt(t, url)
				members.Go(func() {
					for ctx.Err() == nil {
						leading, stop := context.WithCancel(ctx)
						err := m.Lead(leading, "consumer", func(ctx context.Context, term tenure.Term) error {
							if c.consume(ctx, st, term, stop) > round.Size(30, 1000) {
								done()
							}
							return nil
						}, tenure.LeadOptions{})
						stop()
						if err != nil && !errors.Is(err, context.Canceled) {
							t.Error(err)
							done()
						}
					}
				})
			}
			members.Wait()
			t.Logf("%d hand-overs, %d lost checkpoints", c.terms-1, c.lost)
			if c.lost > 0 {
				t.Fail()
			}
		})
	}
}

type consumer struct {
	t *testing.T

	mu                 sync.Mutex
	terms, saved, lost int
}

// consume works for one term, and returns the number of terms so far.
func (c *consumer) consume(ctx context.Context, st store.Store, term tenure.Term, stop func()) int {
	l, err := tenure.Data(st).List(c.t.Context(), store.Keys("position"))
	found := 0
	if e := l.Entry("position"); e != nil {
		found, err = strconv.Atoi(string(e.Value))
	}
	time.AfterFunc(rand.N(10*time.Millisecond), stop)
	at := found + 1
	for ; ctx.Err() == nil; at++ {
		_, _ = tenure.Commit(ctx, term, position(at)) // the checkpoint replaces it
	}
	if err := errors.Join(err, latewrites.Checkpoint(term, position(at))(ctx)); err != nil {
		c.t.Error(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if found != c.saved {
		c.lost++
	}
	c.saved = at
	c.terms++
	return c.terms
}

func BenchmarkCommit(b *testing.B) {
	for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.Etcd} {
		m, _ := joinAt(b, storeenv.Shared(b, kind).URL)
		l, err := m.Campaign(b.Context(), "x", tenure.CampaignOptions{})
		testenv.Check(b, err)
		for _, count := range []int{1, 64} {
			b.Run(string(kind)+"/writers="+strconv.Itoa(count), func(b *testing.B) {
				var writers sync.WaitGroup
				for first := range count {
					writers.Go(func() {
						for i := first; i < b.N; i += count {
							if _, err := l.Commit(b.Context(), position(i)); err != nil {
								b.Error(err)
							}
						}
					})
				}
				writers.Wait()
			})
		}
	}
}
