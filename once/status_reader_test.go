package once_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// manyJobs is a store with random jobs, and a reader that follows it.
type manyJobs struct {
	*memstore.Store
	t      *testing.T
	rng    *rand.Rand
	reader *snapshot.JobReader

	listed, largest, watches atomic.Int64
	slow, down, deaf, broken atomic.Bool // deaf: watches hang; broken: they fail at the next change
}

const manyJobsCount = 160

func withManyJobs(t *testing.T, seed uint64, test func(*testing.T, *manyJobs)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &manyJobs{Store: memstore.New(), t: t, rng: rand.New(rand.NewPCG(seed, 0)), reader: snapshot.NewJobReader()}
		defer m.Close()
		for i := range manyJobsCount {
			m.write(i)
		}
		test(t, m)
	})
}

func (m *manyJobs) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if m.down.Load() {
		return store.Listing{}, store.ErrUnavailable
	}
	if m.slow.Load() {
		time.Sleep(time.Second) // virtual time
	}
	l, err := m.Store.List(ctx, q)
	m.listed.Add(int64(len(l.Entries)))
	m.largest.Store(max(m.largest.Load(), int64(len(l.Entries))))
	return l, err
}

func (m *manyJobs) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		m.watches.Add(1)
		defer m.watches.Add(-1)
		for ch, err := range m.Store.Watch(ctx, prefix, after) {
			if m.broken.Swap(false) {
				ch, err = store.Changes{}, store.ErrCompacted
			}
			if m.deaf.Load() {
				<-ctx.Done()
				ch, err = store.Changes{}, ctx.Err()
			}
			if !yield(ch, err) {
				return
			}
		}
	}
}

func (m *manyJobs) commit(ops ...store.Op) {
	m.t.Helper()
	if _, err := m.Commit(m.t.Context(), store.Tx{Then: ops}); err != nil {
		m.t.Fatal(err)
	}
}

func (m *manyJobs) write(i int) { m.commit(randomJob(m.rng, randomJobName(i), time.Now())...) }

func allRuns(j once.Job, _ int) []once.Record { return slices.Clone(j.Runs) }

// compare checks that a reader returns exactly what Jobs does, and returns how many entries it has listed.
func (m *manyJobs) compare(r *snapshot.JobReader) int64 {
	m.t.Helper()
	synctest.Wait()
	m.listed.Store(0)
	got, err := r.List(m.t.Context(), m, allRuns)
	want, wantErr := once.Jobs(m.t.Context(), m.Store)
	if len(got) != len(want) || fmt.Sprint(err) != fmt.Sprint(wantErr) {
		m.t.Fatalf("%d jobs and the error %v; want %d and %v", len(got), err, len(want), wantErr)
	}
	for i := range want {
		if !reflect.DeepEqual(got[i], want[i]) {
			m.t.Fatalf("\n got %+v\nwant %+v", got[i], want[i])
		}
	}
	listed := m.listed.Load()
	got, _ = r.List(m.t.Context(), m, nil) // without runs, it may reuse its verdicts
	for i, w := range want {
		if len(w.Missed)+len(got[i].Missed) == 0 {
			w.Missed = got[i].Missed // nil or empty
		}
		if w.Runs = nil; !reflect.DeepEqual(got[i], w) {
			m.t.Fatalf("without runs:\n got %+v\nwant %+v", got[i], w)
		}
	}
	return listed
}

func TestReaderAgreesWithJobs(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	seeds.Each(t, seeds.Count(round.Size(1, 30)), func(t *testing.T, seed uint64) {
		withManyJobs(t, seed, func(t *testing.T, m *manyJobs) {
			m.compare(nil)
			for step := range 8 {
				m.compare(m.reader)
				for range 5 {
					m.write(m.rng.IntN(manyJobsCount + 20))
				}
				job := func() string { return randomJobName(m.rng.IntN(manyJobsCount)) }
				_ = once.Delete(t.Context(), m.Store, job()) // it may refuse
				m.commit(store.Put(keyspace.PauseKey(job()), []byte(`{"v":1}`), store.NoLease))
				m.commit(store.Delete(keyspace.DataPrefix + keyspace.JobSpecKey(job())))
				if member := keyspace.MemberKey("m0"); step%4 == 1 {
					m.commit(store.Put(member, []byte(`{"v":1}`), store.NoLease))
				} else {
					m.commit(store.Delete(member))
				}
				time.Sleep([]time.Duration{time.Minute, 8 * time.Minute, 9 * time.Minute}[step%3]) // virtual time
			}
		})
	})
}

func TestReaderListsPagesAndThenOnlyChanges(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		all := m.compare(m.reader)
		if n := m.largest.Load(); n > all*9/10 {
			t.Errorf("one listing has %d of %d entries", n, all)
		}
		m.write(7)
		if n := m.compare(m.reader); n > all/20 {
			t.Errorf("the change of one job costs %d of %d entries", n, all)
		}
		time.Sleep(11 * time.Minute) // virtual time
		if n := m.watches.Load(); n != 0 {
			t.Errorf("an idle reader has %d watches", n)
		}
		m.write(8)
		m.compare(m.reader)
	})
}

func TestReaderIsNeverStale(t *testing.T) {
	t.Parallel()
	for name, event := range map[string]func(*manyJobs){
		"a gap in the watch": func(m *manyJobs) { m.broken.Store(true); m.write(3) },
		"an outage": func(m *manyJobs) {
			m.deaf.Store(true)
			m.down.Store(true)
			if jobs, err := m.reader.List(m.t.Context(), m, nil); jobs != nil || !errors.Is(err, store.ErrUnavailable) {
				m.t.Errorf("%d jobs and the error %v", len(jobs), err)
			}
			m.write(3)
			m.down.Store(false)
		},
		"a restore that the watch has not noticed": func(m *manyJobs) {
			restore := m.Backup()
			m.write(3)
			m.write(manyJobsCount)
			m.compare(m.reader)
			m.deaf.Store(true)
			restore()
		},
		"a run that the watch has not shown": func(m *manyJobs) {
			m.deaf.Store(true)
			time.Sleep(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour))) // virtual time
			at := time.Now().UTC().Format(time.RFC3339)
			m.commit(store.Put(keyspace.DataPrefix+keyspace.RunsOf("due")+at, []byte(`{"v":1,"state":"failed","member":"m","token":1}`), store.NoLease))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withManyJobs(t, 1, func(_ *testing.T, m *manyJobs) {
				defer time.Sleep(11 * time.Minute) // a hanging watch does not see the store close
				time.Sleep(55 * time.Minute)       // virtual time
				m.commit(store.Put(keyspace.DataPrefix+keyspace.JobSpecKey("due"),
					keyspace.Encode(map[string]any{"v": 1, "schedule": "0 * * * *", "zone": "UTC", "since": time.Now()}), store.NoLease))
				m.compare(m.reader)
				event(m)
				m.compare(m.reader)
			})
		})
	}
}

// A host that dies writes nothing to the record of its run. Only the job's leader key disappears.
func TestReaderSeesThatARunIsLostWithItsHost(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		seat := keyspace.SeatKey("dies")
		m.commit(store.Put(seat, []byte(`{"v":1}`), store.NoLease))
		l, err := m.Store.List(t.Context(), store.Query{Keys: []string{seat}})
		if err != nil {
			t.Fatal(err)
		}
		m.commit(store.Put(keyspace.DataPrefix+keyspace.RunsOf("dies")+time.Now().UTC().Format(time.RFC3339),
			keyspace.Encode(map[string]any{"v": 1, "state": "running", "member": "m", "token": l.Entry(seat).Modified}), store.NoLease))
		for _, want := range []once.State{once.Running, once.Lost} {
			synctest.Wait()
			jobs, err := m.reader.List(t.Context(), m, allRuns)
			i := slices.IndexFunc(jobs, func(j once.Job) bool { return j.Name == "dies" })
			if i < 0 {
				t.Fatalf("the job is not among the %d that were read; the error is %v", len(jobs), err)
			}
			if runs := jobs[i].Runs; len(runs) != 1 || runs[0].State != want {
				t.Errorf("the runs are %+v; want one that is %s", runs, want)
			}
			m.commit(store.Delete(seat))
		}
	})
}

func TestReaderFinishesASlowLoadForTheNextCall(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		m.slow.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer cancel()
		if jobs, err := m.reader.List(ctx, m, nil); jobs != nil || !errors.Is(err, jobapi.ErrJobsLoading) {
			t.Errorf("%d jobs and the error %v", len(jobs), err)
		}
		time.Sleep(time.Minute) // virtual time
		m.slow.Store(false)
		all := m.listed.Load()
		if n := m.compare(m.reader); n > all/20 {
			t.Errorf("the next call lists %d of %d entries", n, all)
		}
	})
}

func TestReaderRereadsManyChangedJobsInOneRequest(t *testing.T) {
	t.Parallel()
	withManyJobs(t, 1, func(t *testing.T, m *manyJobs) {
		m.compare(m.reader)
		for i := range manyJobsCount {
			m.write(i)
		}
		synctest.Wait()
		m.slow.Store(true)
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond) // enough for two requests
		defer cancel()
		if jobs, err := m.reader.List(ctx, m, nil); jobs == nil {
			t.Errorf("no jobs: %v", err)
		}
		time.Sleep(time.Minute) // virtual time
		m.slow.Store(false)
		m.compare(m.reader)
	})
}

func TestReaderOfFewJobsNeedsOneRequestAfterATimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &manyJobs{Store: memstore.New(), t: t, rng: rand.New(rand.NewPCG(1, 0)), reader: snapshot.NewJobReader()}
		defer m.Close()
		m.write(0)
		m.slow.Store(true)
		for _, wantTimeout := range []bool{true, false} { // there is time for one request
			ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
			_, err := m.reader.List(ctx, m, nil)
			cancel()
			if errors.Is(err, context.DeadlineExceeded) != wantTimeout {
				t.Errorf("the error is %v; want a timeout: %v", err, wantTimeout)
			}
		}
	})
}
