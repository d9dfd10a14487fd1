package service_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func pass(d time.Duration) { time.Sleep(d) } // in virtual time

func hold(ctx context.Context, _ *shard.Term) error {
	<-ctx.Done()
	return nil
}

func everyMinute(work func(context.Context, once.Run) error) once.Task {
	return once.Task{Name: "job", Schedule: once.Every(time.Minute), Work: work}
}

func countRuns(n *atomic.Int32) once.Task {
	return everyMinute(func(context.Context, once.Run) error {
		n.Add(1)
		return nil
	})
}

func TestEachCombinationOfPartsRuns(t *testing.T) {
	for combination := 1; combination < 8; combination++ {
		synctest.Test(t, func(t *testing.T) {
			st := faultstore.New(memstore.New())
			defer st.Close()
			leads, hasJobs, hasShards := combination&1 != 0, combination&2 != 0, combination&4 != 0
			var terms, runs, held atomic.Int32
			var work func(context.Context, tenure.Term) error
			svc := service.New(st, "s", service.Options{Member: tenure.Options{ID: "a", Logger: slog.New(slog.DiscardHandler)}})
			if leads {
				work = func(ctx context.Context, t tenure.Term) error { terms.Add(1); return idle(ctx, t) }
			}
			if hasJobs {
				svc.Schedule(once.SchedulerOptions{}, countRuns(&runs))
			}
			if hasShards {
				svc.Shard("g", shard.Options{Count: 4}, func(ctx context.Context, t *shard.Term) error { held.Add(1); return hold(ctx, t) })
			}
			stop := start(t, svc, work)
			pass(150 * time.Second)
			expect(t, svc.Handler(), "/readyz", 200, "")
			expect(t, svc.Handler(), "/v1/member", 200, `"healthy":true`)
			if leads != (terms.Load() == 1) || hasJobs != (runs.Load() == 2) || hasShards != (held.Load() == 4) {
				t.Errorf("parts %03b: %d terms, %d runs, %d shards", combination, terms.Load(), runs.Load(), held.Load())
			}
			st.Inject(faultstore.Fault{Kind: faultstore.Fail, Err: store.ErrDenied})
			pass(4 * time.Minute)
			expect(t, svc.Handler(), "/healthz", 503, "")
			if err := stop(); !errors.Is(err, tenure.ErrRefused) {
				t.Errorf("parts %03b: got %v from a store that refuses", combination, err)
			}
		})
	}
}

func TestAnOutageIsLoggedOnce(t *testing.T) {
	for _, kind := range []faultstore.Kind{faultstore.Fail, faultstore.Partition} {
		for _, outage := range []time.Duration{20 * time.Second, 50 * time.Second} {
			synctest.Test(t, func(t *testing.T) {
				st := faultstore.New(memstore.New())
				defer st.Close()
				var log strings.Builder
				logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
				svc := service.New(st, "s", service.Options{Member: tenure.Options{ID: "a", TTL: 30 * time.Second, Heartbeat: 2 * time.Second, Logger: logger}})
				svc.Schedule(once.SchedulerOptions{}, countRuns(new(atomic.Int32)))
				svc.Shard("g", shard.Options{Count: 2}, hold)
				stop := start(t, svc, idle)
				for range 2 {
					pass(65 * time.Second)
					time.AfterFunc(outage, st.Inject(faultstore.Fault{Kind: kind}))
					pass(115 * time.Second)
				}
				testenv.Check(t, stop())
				count := func(a, b string) int { return strings.Count(log.String(), a) + strings.Count(log.String(), b) }
				if count("without the store\"", "store is unavailable\"") != 2 || count("outage is over", "available again") != 2 ||
					count("election=g ", "election=g/") > 0 {
					t.Errorf("two outages of %v:\n%s", outage, &log)
				}
			})
		}
	}
}

func TestTheProbesCoverAllParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		admitJobs := st.Inject(faultstore.Fault{Kind: faultstore.Fail, Ops: faultstore.OpCommit, Match: func(c faultstore.Call) bool {
			return slices.ContainsFunc(c.Tx.Then, func(op store.Op) bool { return strings.Contains(op.Key, "jobs-") })
		}})
		var hasTable atomic.Bool
		svc := named(st, "a")
		svc.Schedule(once.SchedulerOptions{}, countRuns(new(atomic.Int32)))
		svc.Shard("g", shard.Options{List: func(context.Context) ([]string, error) {
			if !hasTable.Load() {
				return nil, errors.New("no such table")
			}
			return []string{"acme"}, nil
		}}, hold)
		stop := start(t, svc, idle)
		expect(t, svc.Handler(), "/leader/a%2Fb", 200, "")
		expect(t, svc.Handler(), "/readyz", 503, "the member of the jobs")
		admitJobs()
		pass(time.Minute)
		expect(t, svc.Handler(), "/readyz", 503, "has not joined the group")
		expect(t, svc.Handler(), "/healthz", 200, "") // a restart would not create the table
		hasTable.Store(true)
		pass(time.Minute)
		expect(t, svc.Handler(), "/readyz", 200, "")
		testenv.Check(t, stop())
	})
}

func TestADrainOfTheServiceCoversItsJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		var finished atomic.Int32
		svc := named(st, "a")
		svc.Schedule(once.SchedulerOptions{}, everyMinute(func(ctx context.Context, _ once.Run) error {
			if pass(20 * time.Second); ctx.Err() == nil {
				finished.Add(1)
			}
			return nil
		}))
		stop := start(t, svc, idle)
		pass(70 * time.Second)
		testenv.Check(t, tenure.Drain(t.Context(), st, "a", tenure.Reason{}))
		pass(3 * time.Minute)
		if drains, err := snapshot.ReadDrains(t.Context(), st); err != nil || len(drains[0].Members) != 2 {
			t.Errorf("want a drain of both members, got %+v, %v", drains, err)
		}
		j, err := once.ReadJob(t.Context(), st, "job")
		if err != nil || finished.Load() != 1 || !strings.Contains(j.WhyMissed(j.LastMissed), "a was drained") {
			t.Errorf("%d runs have finished, want only the one that had begun; %+v, %v", finished.Load(), j, err)
		}
		testenv.Check(t, tenure.Undrain(t.Context(), st, "a"))
		if pass(40 * time.Second); finished.Load() != 2 {
			t.Errorf("%d runs have finished after the drain", finished.Load()-1)
		}
		testenv.Check(t, stop())
	})
}

func TestTheJobsHaveTheServicesOptionsUnlessTheyHaveTheirOwn(t *testing.T) {
	for _, c := range []struct{ service, jobs, want time.Duration }{{0, 0, 33 * time.Second}, {time.Minute, 0, time.Minute}, {time.Minute, time.Hour, time.Hour}} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			var checks atomic.Int32
			svc := service.New(st, "s", service.Options{Member: tenure.Options{TTL: c.service, Health: func(context.Context) error {
				checks.Add(1)
				return nil
			}}})
			svc.Schedule(once.SchedulerOptions{Member: tenure.Options{TTL: c.jobs}}, countRuns(new(atomic.Int32)))
			stop := start(t, svc, nil)
			pass(61 * time.Second)
			expect(t, svc.Handler(), "/v1/member", 200, `"ttl":"`+c.want.String())
			if err := stop(); err != nil || checks.Load() == 0 {
				t.Errorf("%v after %d health checks", err, checks.Load())
			}
		})
	}
}

func TestASlowJobDelaysNoHandOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		events := make(chan string, 10)
		a := named(st, "a")
		a.Schedule(once.SchedulerOptions{Grace: 20 * time.Second}, everyMinute(func(ctx context.Context, _ once.Run) error {
			if pass(15 * time.Second); ctx.Err() == nil {
				events <- "job"
			}
			return nil
		}))
		a.Shard("g", shard.Options{Count: 1}, func(ctx context.Context, term *shard.Term) error {
			<-ctx.Done()
			pass(2 * time.Second)
			_, err := term.Checkpoint(ctx, store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
			if err == nil {
				events <- "checkpoint"
			}
			return err
		})
		stop := start(t, a, idle)
		pass(time.Minute)
		b := named(st, "b")
		b.Shard("g", shard.Options{Count: 1}, func(ctx context.Context, t *shard.Term) error { events <- "next holder"; return hold(ctx, t) })
		stopB := start(t, b, func(ctx context.Context, t tenure.Term) error { events <- "next leader"; return idle(ctx, t) })
		pass(time.Second)
		testenv.Check(t, errors.Join(stop(), stopB()))
		close(events)
		var got []string
		for event := range events {
			got = append(got, event)
		}
		if want := []string{"next leader", "checkpoint", "next holder", "job"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestInvalidPartsEndRun(t *testing.T) {
	for name, add := range map[string]func(*service.Service){
		"a task without a schedule": func(s *service.Service) { s.Schedule(once.SchedulerOptions{}, once.Task{Name: "job"}) },
		"an ID for the jobs":        func(s *service.Service) { s.Schedule(once.SchedulerOptions{Member: tenure.Options{ID: "b"}}) },
		"no shards":                 func(s *service.Service) { s.Shard("g", shard.Options{}, hold) },
		"the election's name":       func(s *service.Service) { s.Shard("a/b", shard.Options{Count: 1}, hold) },
	} {
		synctest.Test(t, func(t *testing.T) {
			st := memstore.New()
			defer st.Close()
			svc := named(st, "a")
			add(svc)
			if err := svc.Run(t.Context(), idle); !errors.Is(err, tenure.ErrInvalid) {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}
