package once_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// metered is a store that counts the bytes of the keys and values that it writes and returns.
type metered struct {
	store.Store
	bytes *atomic.Int64
}

func (m metered) count(entries ...store.Entry) {
	for _, e := range entries {
		m.bytes.Add(int64(len(e.Key) + len(e.Value)))
	}
}

func (m metered) List(ctx context.Context, q store.Query) (store.Listing, error) {
	l, err := m.Store.List(ctx, q)
	m.count(l.Entries...)
	return l, err
}

func (m metered) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	for _, op := range tx.Then {
		m.count(store.Entry{Key: op.Key, Value: op.Value})
	}
	res, err := m.Store.Commit(ctx, tx)
	m.count(res.Entries...)
	return res, err
}

func (m metered) Watch(ctx context.Context, prefix string, after store.Revision) iter.Seq2[store.Changes, error] {
	return func(yield func(store.Changes, error) bool) {
		for changes, err := range m.Store.Watch(ctx, prefix, after) {
			for _, ev := range changes.Events {
				m.count(ev.Entry)
			}
			if !yield(changes, err) {
				return
			}
		}
	}
}

// agingJob is a job whose nth run is at n minutes after 00:30.
type agingJob struct {
	*fleet
	bytes   atomic.Int64
	failing []int // runs
	last    *once.Scheduler
}

func runAt(n int) time.Time { return time.Date(2000, 1, 1, 0, 30+n, 0, 0, time.UTC) }

func (j *agingJob) work(_ context.Context, r once.Run) error {
	if slices.ContainsFunc(j.failing, func(n int) bool { return runAt(n).Equal(r.At) }) {
		return &once.ExitError{Code: 1, Output: "no luck"}
	}
	return nil
}

func (j *agingJob) startReplica(id string) {
	st := j.st.Open()
	s, err := once.NewScheduler(metered{st, &j.bytes}, once.SchedulerOptions{
		Host: id, Member: tenure.Options{ID: id, TTL: time.Hour, History: true}, Ended: func(string, once.Record, error) {},
	})
	noError(j.t, err)
	j.last = s
	noError(j.t, s.Set([]once.Task{{Name: "job", Schedule: once.Every(time.Minute), Work: j.work}}))
	j.live.Go(func() {
		defer st.Close()
		if err := s.Run(j.t.Context()); err != nil {
			j.t.Error(err)
		}
	})
}

func (j *agingJob) passRun(n int) { pass(time.Until(runAt(n).Add(30 * time.Second))) }

// cost returns the mean bytes of the runs from first to last.
func (j *agingJob) cost(first, last int) int {
	j.passRun(first - 1)
	j.bytes.Store(0)
	j.passRun(last)
	return int(j.bytes.Load()) / (last - first + 1)
}

// expectRecords checks that the job has the records of exactly these runs.
func (j *agingJob) expectRecords(first, last int) {
	j.t.Helper()
	records, err := once.Records(j.t.Context(), j.st, "job")
	noError(j.t, err)
	if n := len(records); n != last-first+1 || !records[0].At.Equal(runAt(first)) || !records[n-1].At.Equal(runAt(last)) {
		j.t.Fatalf("%d records from %v to %v, want the runs %d to %d", n, records[0].At, records[n-1].At, first, last)
	}
}

// expectTerms checks that the history has the ended terms of exactly these runs.
func expectTerms(t *testing.T, st store.Store, first, last int) {
	t.Helper()
	terms, err := tenure.NewView(st, "job").History(t.Context())
	noError(t, err)
	if len(terms) != last-first+1 {
		t.Fatalf("%d terms, want the runs %d to %d", len(terms), first, last)
	}
	for i, term := range terms {
		if !term.From.Truncate(time.Minute).Equal(runAt(first+i)) || term.To.IsZero() {
			t.Fatalf("run %d has the term %+v", first+i, term)
		}
	}
}

func withAgingJob(t *testing.T, replicas int, test func(t *testing.T, j *agingJob), failing ...int) {
	t.Helper()
	inFleet(t, func(t *testing.T, f *fleet) {
		j := &agingJob{fleet: f, failing: failing}
		pass(30 * time.Second)
		for i := range replicas {
			j.startReplica(fmt.Sprint("replica", i))
		}
		test(t, j)
	})
}

func TestARunOfAnOldJobCostsLittleMoreThanOneOfAYoungJob(t *testing.T) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprint(replicas), func(t *testing.T) {
			withAgingJob(t, replicas, func(t *testing.T, j *agingJob) {
				young, old := j.cost(2, 10), j.cost(111, 160)
				t.Logf("a run moves %d bytes at first, and %d with a full past", young, old)
				if old > young*3/2 {
					t.Error("that is more than 1.5 times as much")
				}
			})
		})
	}
}

func TestAnOldJobKeepsItsWholePastAfterEachRun(t *testing.T) {
	failing := []int{5, 60, 61, 70, 80}
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		for n := 1; n <= 140; n++ {
			j.passRun(n)
			j.expectRecords(max(n-49, 1), n)
			expectTerms(t, j.st, max(n-99, 1), n)
		}
		job, err := once.ReadJob(t.Context(), j.st, "job")
		noError(t, err)
		var outputs []time.Time
		for _, r := range job.Runs {
			if r.Output != "" {
				outputs = append(outputs, r.At)
			}
		}
		if want := []time.Time{runAt(61), runAt(70), runAt(80)}; !slices.EqualFunc(outputs, want, time.Time.Equal) {
			t.Errorf("the runs of %v have output, want %v", outputs, want)
		}
		if keys := keysUnder(t, j.st, keyspace.DataPrefix+keyspace.OutputsOf("job")); len(keys) != 4 {
			t.Errorf("%q, want three outputs and the copies of older runs", keys)
		}
		if pages := keysUnder(t, j.st, keyspace.HistoryPagesOf("job")); len(pages) > 12 {
			t.Errorf("%d pages for 100 terms", len(pages))
		}
	}, failing...)
}

func TestASchedulerNoticesThatAnotherHostHasDeletedTheOldestRecord(t *testing.T) {
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		j.passRun(55)
		ahead := once.Options{Clock: func() time.Time { return runAt(57) }}
		_, err := once.Do(t.Context(), j.st, "job", once.Every(time.Minute), j.work, ahead)
		noError(t, err)
		j.passRun(56)
		j.expectRecords(8, 57)
	})
}

func TestASchedulerLeavesNoGapInTheRecordsOfABackup(t *testing.T) {
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		j.passRun(55)
		lost := store.Delete(keyspace.DataPrefix + keyspace.RunsOf("job") + runAt(55).Format(time.RFC3339))
		_, err := j.st.Commit(t.Context(), store.Tx{Then: []store.Op{lost}})
		noError(t, err)
		j.passRun(56)
		records, err := once.Records(t.Context(), j.st, "job")
		if err != nil || len(records) != 50 || !records[0].At.Equal(runAt(6)) {
			t.Errorf("%d records from %v, %v; want 50 from run 6", len(records), records[0].At, err)
		}
	})
}

func TestThePagesOfAHistoryGoWithIt(t *testing.T) {
	for name, remove := range map[string]func(context.Context, store.Store) error{
		"clear":  func(ctx context.Context, st store.Store) error { return tenure.NewView(st, "job").ClearHistory(ctx) },
		"delete": func(ctx context.Context, st store.Store) error { return once.Delete(ctx, st, "job") },
	} {
		t.Run(name, func(t *testing.T) {
			withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
				j.passRun(25)
				noError(t, j.last.Set(nil))
				pass(time.Second)
				noError(t, remove(t.Context(), j.st))
				if keys := keysUnder(t, j.st, "history"); len(keys) != 0 {
					t.Errorf("%q are left", keys)
				}
			})
		})
	}
}

func TestAHistoryThatAnEarlierReleaseHasClearedStaysCleared(t *testing.T) {
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		j.passRun(25)
		_, err := j.st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Delete(keyspace.HistoryKey("job"))}})
		noError(t, err)
		for n := 25; n <= 40; n++ {
			j.passRun(n)
			expectTerms(t, j.st, 26, n)
		}
		if pages := keysUnder(t, j.st, keyspace.HistoryPagesOf("job")); len(pages) != 1 {
			t.Errorf("the pages are %q, want only the new one", pages)
		}
	})
}

func TestAnUnreadablePageHidesNoOtherTerms(t *testing.T) {
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		j.passRun(25)
		pages, err := j.st.List(t.Context(), store.Prefix(keyspace.HistoryPagesOf("job")))
		noError(t, err)
		_, err = j.st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(pages.Entries[0].Key, []byte("?"), store.NoLease)}})
		noError(t, err)
		if terms, err := tenure.NewView(j.st, "job").History(t.Context()); !errors.Is(err, tenure.ErrCorrupt) || len(terms) != 16 {
			t.Errorf("%d terms, %v; want 16 and ErrCorrupt", len(terms), err)
		}
	})
}

func TestAMoveTakesThePagesOfAHistoryAlong(t *testing.T) {
	withAgingJob(t, 1, func(t *testing.T, j *agingJob) {
		j.passRun(25)
		to := memstore.New()
		defer to.Close()
		for range 200 { // its tokens must be the higher ones
			_, err := to.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("data/filler", nil, store.NoLease)}})
			noError(t, err)
		}
		noError(t, move.Election(t.Context(), j.st, to, "job", move.Options{Now: true}))
		expectTerms(t, to, 1, 25)
	})
}
