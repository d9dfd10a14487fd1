package once_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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

// jobRequests logs a host's commits, and its reads of jobs' records.
type jobRequests struct {
	mu  sync.Mutex
	log []string
}

func logJobRequests(st *faultstore.Store) *jobRequests {
	r := &jobRequests{}
	st.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: roundTrip, Ops: faultstore.OpCommit | faultstore.OpList, Match: func(c faultstore.Call) bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		isRecord := func(key string) bool { return strings.HasPrefix(key, keyspace.DataPrefix+keyspace.JobRuns) }
		switch {
		case len(c.Tx.Then) > 0:
			r.log = append(r.log, "commit")
		case slices.ContainsFunc(slices.Concat(c.Query.Keys, c.Query.Prefixes), isRecord):
			r.log = append(r.log, "read")
		}
		return true
	}})
	return r
}

// take returns the log, and empties it.
func (r *jobRequests) take() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	log := r.log
	r.log = nil
	return strings.Join(log, " ")
}

func TestDoReadsItsJobWithItsGrant(t *testing.T) {
	bubble(t, func(t *testing.T, a, _, _ *host) {
		requests := logJobRequests(a.Store)
		a.opts.Member.TTL = time.Minute
		for range 2 { // the first run also stores the schedule
			requests.take()
			_, err := a.do(t.Context(), func(context.Context, once.Run) error {
				if got, want := requests.take(), "read read commit commit commit"; got != want {
					t.Errorf("the requests before the run are %q, want %q", got, want)
				}
				return nil
			})
			noError(t, err)
			if job, err := once.ReadJob(t.Context(), a, "nightly"); err != nil || job.Schedule == "" {
				t.Errorf("%+v, %v", job, err)
			}
			pass(time.Hour)
		}
	})
}

// The clock is virtual, so the delay of a run counts its round trips.
func TestASchedulerReadsItsJobsBeforeTheirTime(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ jobs, past, trips int }{{1, 0, 2}, {3, 0, 3}, {3, 50, 2}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			inFleet(t, func(t *testing.T, f *fleet) {
				for _, job := range jobNames(c.jobs) {
					for i := range c.past {
						_, err := once.Do(t.Context(), f.st, job, once.Every(time.Hour), nothing, once.Options{Clock: off(time.Duration(i-c.past) * time.Hour)})
						noError(t, err)
					}
				}
				a := f.start("a", false, jobNames(c.jobs)...)
				requests := logJobRequests(a.st)
				until(t, "1h59m")
				requests.take()
				until(t, "1h59m59.999s")
				if got := requests.take(); got != "read" {
					t.Errorf("the requests before the time are %q, want one read", got)
				}
				until(t, "2h1m")
				f.mu.Lock()
				defer f.mu.Unlock()
				if len(f.runs) != 2*c.jobs {
					t.Fatalf("runs: %v", f.runs)
				}
				if first := f.runs[c.jobs]; first.delay != time.Duration(c.trips)*roundTrip {
					t.Errorf("%+v, want a delay of %d round trips", first, c.trips)
				}
			})
		})
	}
}

func TestOnlyOneReplicaReadsAJobAhead(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		var logs []*jobRequests
		for _, host := range []string{"a", "b", "c"} {
			logs = append(logs, logJobRequests(f.start(host, false, "job").st))
		}
		all := func() string { return logs[0].take() + logs[1].take() + logs[2].take() }
		until(t, "59m")
		all()
		until(t, "59m59.999s")
		if got := all(); got != "read" {
			t.Errorf("the requests before the time are %q, want one read", got)
		}
	})
}

// unpolled is a store that fails the polls of the job "job" once down is set.
type unpolled struct {
	store.Store
	down atomic.Bool
}

func (s *unpolled) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if s.down.Load() && slices.Contains(q.Keys, keyspace.DataPrefix+keyspace.JobStandbyKey("job")) {
		return store.Listing{}, store.ErrUnavailable
	}
	return s.Store.List(ctx, q)
}

// After the failover, every key is as it was read, so no condition can show the lost run.
func TestAReadAheadDoesNotHideALostRun(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		for range 50 {
			_, err := s.do("job", nothing, once.Options{})
			noError(t, err)
			pass(time.Hour)
		}
		var j journal
		conn := &link{lossy: s}
		st := &unpolled{Store: conn.open()}
		defer st.Close()
		own := &outrun{Store: st}
		own.meanwhile.Store(new(func() {
			st.down.Store(true)
			conn.cut.Store(true) // a handle that sees a lost commit voids all older revisions
			defer conn.cut.Store(false)
			old := s.snapshot()
			_, err := s.do("job", j.work("rival", 0, nil), once.Options{})
			noError(t, err)
			s.failOver(old)
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 5*lossyTTL)
		defer cancel()
		if _, err := once.Do(ctx, own, "job", once.Every(time.Hour), j.work("own", 0, nil), once.Options{Member: lossyMember("")}); err == nil || errors.Is(err, once.ErrMissed) {
			t.Errorf("got %v, want a call that waits in doubt", err)
		}
		j.expect(t, "rival")
	})
}

// countRecordLists counts a host's reads of all records of a job.
func countRecordLists(st *faultstore.Store) *atomic.Int64 {
	var n atomic.Int64
	st.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpList, Match: func(c faultstore.Call) bool {
		if slices.ContainsFunc(c.Query.Prefixes, func(p string) bool { return strings.HasPrefix(p, keyspace.DataPrefix+keyspace.JobRuns) }) {
			n.Add(1)
		}
		return false
	}})
	return &n
}

func TestAHostThatLosesDoesNotReadTheJobsRecords(t *testing.T) {
	bubble(t, func(t *testing.T, a, b, _ *host) {
		a.opts.Host, b.opts.Host = "a", "b"
		work := func(context.Context, once.Run) error { pass(time.Second); return nil }
		_, err := a.do(t.Context(), work)
		noError(t, err)
		pass(time.Hour)
		lists := countRecordLists(b.Store)
		a.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Millisecond})
		b.Inject(faultstore.Fault{Kind: faultstore.Delay, Ops: faultstore.OpCommit, Delay: 100 * time.Millisecond})
		var calls sync.WaitGroup
		for _, h := range []*host{a, b} {
			calls.Go(func() {
				if r, err := h.do(t.Context(), work); err != nil || r.Host != a.opts.Host {
					t.Errorf("got %+v and %v, want a run on the first host", r, err)
				}
			})
		}
		calls.Wait()
		if grants := b.Calls().Grant; grants != 1 || lists.Load() != 0 {
			t.Errorf("the loser has joined %d times, and listed the records %d times", grants, lists.Load())
		}
	})
}

func TestAPausedJobsRecordsAreNotReadAheadEachTime(t *testing.T) {
	inFleet(t, func(t *testing.T, f *fleet) {
		a := f.start("a", false, "job")
		until(t, "30m")
		noError(t, tenure.NewView(a.st, "job").Pause(t.Context(), tenure.Reason{}))
		until(t, "1h30m")
		lists := countRecordLists(a.st)
		until(t, "1h59m59.999s")
		if n := lists.Load(); n != 0 {
			t.Errorf("the records were listed %d times", n)
		}
	})
}
