package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// mostShards leaves room only for the condition on the store's record, and for one of a take.
const mostShards = maxOps - 2

// recordTTL makes the store record longTTL for a group of shards, as its members' own elections do.
func (s *spy) recordTTL(lease store.LeaseID, group string) {
	s.commits(takingSeat(lease, keyspace.GroupMembers(group)+"m"))
}

func TestOnlyTakesWaitForAnOrphan(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	orphaned, own := s.witnessed(longTTL), s.lease(longTTL)
	s.recordTTL(own, "g")
	s.commits(takingSeat(own, "held"))
	r.endEarly(orphaned)

	s.waits(takingSeat(own, "x"))
	r.open().waits(takingShards(own, "g", mostShards))
	afterDepose := takingSeat(own, "x")
	afterDepose.If = []store.Cond{store.Absent(keyspace.CandidateKey("x", keyspace.SessionID(orphaned)))}
	s.waits(afterDepose)

	handOver := takingSeat(own, "held")
	handOver.If = []store.Cond{store.Exists(keyspace.SeatKey("held")), store.Absent(keyspace.PauseKey("held"))}
	s.commits(handOver)
	s.commits(taking(own, longTTL, keyspace.MemberKey("m")))
	s.commits(taking(own, longTTL, keyspace.DataPrefix+keyspace.GroupOf("g")+keyspace.GroupSessions+keyspace.SessionID(own)))
	// No member of this election has had the orphan's TTL.
	s.commits(taking(s.lease(time.Minute), time.Minute, keyspace.SeatKey("short")))

	s.release(orphaned)
	s.commits(takingShards(own, "g", mostShards))
	s.commits(takingSeat(own, "x"))
}

// A take is delayed on its way. Meanwhile a rival takes the seat, and loses it early.
func TestALateTakeDoesNotOvertakeARival(t *testing.T) {
	t.Parallel()
	for name, tx := range map[string]func(store.LeaseID) store.Tx{
		"seat":   func(lease store.LeaseID) store.Tx { return takingSeat(lease, "x") },
		"shards": func(lease store.LeaseID) store.Tx { return takingShards(lease, "g", mostShards) },
	} {
		for _, stamps := range []bool{true, false} {
			t.Run(fmt.Sprint(name, "/stamps=", stamps), func(t *testing.T) {
				r := plainRig(t)
				late, rival := r.open(), r.open()
				own, witnessed := late.lease(longTTL), rival.witnessed(longTTL)
				late.recordTTL(own, "g")
				late.once(writes("~taken/"), func(ctx context.Context, _ any, send func(context.Context) error) error {
					lease := witnessed
					if !stamps { // a new handle takes the seat while there is no witness, and gets one later
						rival.release(witnessed)
						rival = r.open()
						lease = rival.lease(longTTL)
					}
					rival.commits(tx(lease))
					if !stamps {
						r.shift.Add(1)
						rival.renew(lease)
					}
					r.endEarly(lease)
					return send(ctx)
				})
				late.waits(tx(own))
			})
		}
	}
}

func TestCostsOfATake(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	own := s.lease(longTTL)
	s.commits(taking(own, longTTL, keyspace.CandidateKey("x", keyspace.SessionID(own)))) // records the TTL
	put(t, s, "warm", "", store.NoLease)
	expect := func(what string, committed bool, requests int) {
		t.Helper()
		c := s.costOf(func() {
			if res, err := s.Commit(t.Context(), takingSeat(own, "x")); err != nil || res.Committed != committed {
				t.Errorf("%s: got %+v, %v", what, res, err)
			}
		})
		if c.requests != requests {
			t.Errorf("%s costs %d requests, want %d", what, c.requests, requests)
		}
	}
	free := func() { s.commits(store.Tx{Then: []store.Op{store.Delete(keyspace.SeatKey("x"))}}) }
	expect("a take without witnesses", true, 1)
	expect("a refusal without witnesses", false, 1)
	r.open().witnessed(longTTL)
	for range 2 {
		free()
		expect("a take with witnesses", true, 2)
		expect("a refusal with witnesses", false, 1)
	}
	if c := s.costOf(func() { s.release(own) }); c.requests != 1 {
		t.Errorf("revoking a lease without a witness costs %d requests", c.requests)
	}
}

func TestConcurrentTakesShareTheirListings(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	own := s.witnessed(longTTL)
	const n = 40
	var elections []string // they all have the same stamp
	for i := 0; len(elections) < n; i++ {
		if name := fmt.Sprint("x", i); keyspace.TakenKey(keyspace.SeatKey(name)) == keyspace.TakenKey(keyspace.SeatKey("x")) {
			elections = append(elections, name)
		}
	}
	// No take gets past its check until all have sent theirs.
	var checks atomic.Int32
	allChecked := make(chan struct{})
	s.hook.Store(new(hook(func(ctx context.Context, _ any, send func(context.Context) error) error {
		err := send(ctx)
		if checks.Add(1) == n {
			close(allChecked)
		}
		<-allChecked
		return err
	})))
	takeAll := func(elections []string) {
		var all sync.WaitGroup
		for _, name := range elections {
			all.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
				defer cancel()
				if res, err := s.Commit(ctx, taking(own, time.Second, keyspace.SeatKey(name))); err != nil || !res.Committed {
					t.Errorf("%s: got %+v, %v", name, res, err)
				}
			})
		}
		all.Wait()
	}
	if c := s.costOf(func() { takeAll(elections) }); c.requests > 10*n {
		t.Errorf("%d takes with one stamp cost %d requests", n, c.requests)
	}

	var others []string
	for i := range 5 * n {
		others = append(others, fmt.Sprint("y", i))
	}
	if c := s.costOf(func() { takeAll(others) }); c.listed >= len(others) {
		t.Errorf("%d takes have listed the witnesses %d times", len(others), c.listed)
	}
}

// The holder's work does not stop until the other member has been told to wait.
func TestWorkDoesNotOverlapAfterAnEarlyEnd(t *testing.T) {
	t.Parallel()
	joined := func(ctx context.Context, st store.Store, opts tenure.Options, run func(*tenure.Member) error) error {
		m, err := tenure.Join(ctx, st, opts)
		if err != nil {
			return err
		}
		return errors.Join(run(m), m.Close())
	}
	for name, run := range map[string]func(context.Context, store.Store, tenure.Options, func(context.Context) error) error{
		"election": func(ctx context.Context, st store.Store, opts tenure.Options, work func(context.Context) error) error {
			return joined(ctx, st, opts, func(m *tenure.Member) error {
				return m.Lead(ctx, "x", func(ctx context.Context, _ tenure.Term) error { return work(ctx) }, tenure.LeadOptions{})
			})
		},
		"shard": func(ctx context.Context, st store.Store, opts tenure.Options, work func(context.Context) error) error {
			return joined(ctx, st, opts, func(m *tenure.Member) error {
				one := shard.Options{Count: 1, Settle: time.Millisecond}
				return shard.Run(ctx, m, "g", one, func(ctx context.Context, _ *shard.Term) error { return work(ctx) })
			})
		},
		"job": func(ctx context.Context, st store.Store, opts tenure.Options, work func(context.Context) error) error {
			_, err := once.Do(ctx, st, "j", once.Every(1000*24*time.Hour), func(ctx context.Context, _ once.Run) error { return work(ctx) },
				once.Options{Member: opts, Retry: func(once.Record) bool { return true }})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := plainRig(t)
			var members sync.WaitGroup
			defer members.Wait()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			opts := tenure.Options{TTL: longTTL, Heartbeat: 200 * time.Millisecond, NeverExit: true}

			var lease atomic.Int64
			var working, waited, succeeded atomic.Bool
			a := r.open()
			mayStop, stop := context.WithCancel(ctx)
			defer stop()
			opts.ID, opts.Trace = "a", &tenure.Trace{SessionStarted: func(s tenure.SessionInfo) { lease.CompareAndSwap(0, int64(s.Lease)) }}
			start := func(st store.Store, opts tenure.Options, work func(context.Context) error) {
				members.Go(func() { _ = run(ctx, st, opts, work) }) // it fails when the test ends
			}
			successor := func(ctx context.Context) error {
				if working.Load() {
					t.Error("the next term has begun while the first one still works")
				}
				succeeded.Store(true)
				<-ctx.Done()
				return ctx.Err()
			}
			var began atomic.Bool
			start(a, opts, func(ctx context.Context) error {
				if began.Swap(true) {
					return successor(ctx)
				}
				working.Store(true)
				defer working.Store(false)
				<-mayStop.Done()
				return ctx.Err()
			})
			testenv.Eventually(t, "a works", func() bool { return working.Load() && lease.Load() != 0 })
			r.shift.Add(1)
			first := store.LeaseID(lease.Load())
			testenv.Eventually(t, "a has a witness", func() bool { return a.witnessOf(first) != store.NoLease })
			r.endEarly(first)

			opts.ID, opts.Trace = "b", &tenure.Trace{Trouble: func(_, _ string, err error) { waited.CompareAndSwap(false, isEarlyEnd(err)) }}
			start(r.open(), opts, successor)
			testenv.Eventually(t, "b waits", func() bool { return waited.Load() || succeeded.Load() })
			stop()
			testenv.Eventually(t, "the next term begins before the witness expires", succeeded.Load)
		})
	}
}
