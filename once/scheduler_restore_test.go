package once_test

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
)

func TestReplicasRestorePausesAndLastRunsInAnEmptiedStore(t *testing.T) {
	overSmall(t, func(t *testing.T, server small, hosts []*host) {
		var runs journal
		var live sync.WaitGroup
		defer live.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		operator := hosts[2]
		pass(10 * time.Minute)
		for _, job := range []string{"paused", "resumed"} {
			noError(t, tenure.NewView(operator, job).Pause(ctx, tenure.Reason{}))
		}
		for _, h := range hosts[:2] {
			s, err := once.NewScheduler(h, once.SchedulerOptions{Member: h.opts.Member})
			noError(t, err)
			daily := once.Every(24 * time.Hour)
			noError(t, s.Set([]once.Task{
				{Name: "paused", Schedule: once.Every(5 * time.Second), Work: runs.work("paused", 0, nil)},
				{Name: "resumed", Schedule: daily, Work: nothing},
				{Name: "failed", Schedule: daily, Work: exits(1, "")},
			}))
			live.Go(func() { _ = s.Run(ctx) }) // the test looks at the store
		}
		pass(time.Second)
		_, err := once.Request(ctx, operator, "failed", true)
		noError(t, err)
		pass(10 * time.Second)
		noError(t, tenure.NewView(operator, "resumed").Unpause(ctx))
		expect := func(want string) {
			t.Helper()
			pass(30 * time.Second)
			jobs, err := once.Jobs(ctx, operator)
			noError(t, err)
			var got string
			for _, j := range jobs {
				if j.Paused || j.Failed() {
					got += fmt.Sprintf("%s:%v ", j.Name, j.Paused)
				}
			}
			if got != want {
				t.Errorf("paused or failed: %q, want %q", got, want)
			}
		}
		pass(time.Second)
		server.forget(t)
		expect("failed:false paused:true ")

		// A replica that comes late undoes no order.
		heal := hosts[1].Inject(faultstore.Fault{Kind: faultstore.Partition})
		hosts[0].Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 2 * time.Second, Match: func(c faultstore.Call) bool {
			return len(c.Tx.Then) > 0 && c.Tx.Then[0].Key == "data/once-guard" // so that a campaign is faster
		}})
		server.forget(t)
		expect("failed:false paused:true ")
		runs.expect(t, "")
		noError(t, tenure.NewView(operator, "paused").Unpause(ctx))
		_, err = once.Now(ctx, operator, "failed", nothing, operator.opts)
		noError(t, err)
		heal()
		expect("")
	})
}

// Another host writes back a later result after the replica has found the record missing.
func TestRestoredRunOverwritesNoNewerRecord(t *testing.T) {
	overSmall(t, func(t *testing.T, server small, hosts []*host) {
		var live sync.WaitGroup
		defer live.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		h, other, runs := hosts[0], hosts[1], keyspace.DataPrefix+keyspace.HandRunsOf("job")
		var success atomic.Pointer[store.Op]
		h.before(t, func(c faultstore.Call) bool { return success.Load() != nil && changes(runs)(c) }, func() {
			_, err := other.Commit(ctx, store.Tx{Then: []store.Op{*success.Load()}})
			noError(t, err)
		})
		pass(10 * time.Minute)
		s, err := once.NewScheduler(h, once.SchedulerOptions{Member: h.opts.Member})
		noError(t, err)
		noError(t, s.Set([]once.Task{{Name: "job", Schedule: once.Every(24 * time.Hour), Work: exits(1, "")}}))
		live.Go(func() { _ = s.Run(ctx) }) // the test looks at the store
		pass(time.Second)
		_, err = once.Request(ctx, other, "job", true)
		noError(t, err)
		pass(10 * time.Second)
		l, err := other.List(ctx, store.Prefix(runs))
		noError(t, err)
		failure := l.Entries[0]
		success.Store(new(store.Put(failure.Key, bytes.Replace(failure.Value, []byte(`"state":"failed"`), []byte(`"state":"done"`), 1), store.NoLease)))
		server.forget(t)
		pass(time.Minute)
		j, err := once.ReadJob(ctx, other, "job")
		noError(t, err)
		if j.Failed() {
			t.Errorf("the failure has replaced the success: %+v", j)
		}
	})
}

func TestOrdersThatOnlyAJobHasSeenReturnAfterALoss(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(s *lossy, give func()){
		"an idle scheduler": func(s *lossy, give func()) {
			s.start("host", once.Task{Name: "job", Schedule: once.Every(time.Hour), Work: nothing})
			pass(time.Second)
			give()
		},
		"a waiting call": func(s *lossy, give func()) {
			give()
			s.live.Go(func() { _, _ = s.do("job", nothing, once.Options{Host: "host"}) }) // it waits until the test ends
		},
	} {
		t.Run(name, func(t *testing.T) {
			afterEachLoss(t, func(t *testing.T, s *lossy, restart func()) {
				pass(15 * time.Second)
				start(s, func() {
					operator := s.open()
					defer operator.Close()
					noError(t, tenure.NewView(operator, "job").Pause(t.Context(), tenure.Reason{}))
					noError(t, tenure.Drain(t.Context(), operator, "host", tenure.Reason{}))
				})
				pass(10 * time.Second)
				restart()
				pass(30 * time.Second)
				st := s.open()
				defer st.Close()
				if l, err := st.List(t.Context(), store.Keys(keyspace.PauseKey("job"), keyspace.DrainKey("host"))); err != nil || len(l.Entries) != 2 {
					t.Errorf("the store has %d of the 2 orders; %v", len(l.Entries), err)
				}
			})
		})
	}
}

func TestAReplicaClosesARequestedRunThatWasLost(t *testing.T) {
	t.Parallel()
	for _, early := range []bool{true, false} {
		t.Run(fmt.Sprint("others start before the loss: ", early), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				var j journal
				f.takes = 10 * time.Minute
				a := f.start("a", false, "job")
				pass(time.Second)
				_, err := once.Request(t.Context(), f.st, "job", false)
				noError(t, err)
				if !early {
					a.kill()
				}
				for _, host := range []string{"b", "c"} {
					noError(t, f.start(host, false).Set([]once.Task{{Name: "job", Schedule: once.Every(time.Hour), Work: j.work("again", 0, nil), Retries: 2, Finished: j.hook}}))
				}
				if pass(time.Minute); early {
					j.expect(t, "")
					a.kill()
				}
				pass(5 * time.Minute)
				j.expect(t, "job:lost:1")
			})
		})
	}
}

func TestRetriesWithoutADelayBackOff(t *testing.T) {
	t.Parallel()
	for want, result := range map[string]error{"0 1 2 4 8 16 32 60 60": &once.ExitError{Code: 1}, "0 0 2 4 8 16 32 60 60": once.ErrLost} {
		t.Run(want, func(t *testing.T) {
			bubble(t, func(t *testing.T, a, _, _ *host) {
				var j journal
				last := time.Now()
				a.opts.Retries = 8
				_, _ = a.do(t.Context(), func(context.Context, once.Run) error { // it fails for good
					j.add(fmt.Sprint(int(time.Since(last).Seconds())))
					last = time.Now()
					return result
				})
				j.expect(t, want)
			})
		})
	}
}
