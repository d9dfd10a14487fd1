package once_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

const lossyTTL = 6 * time.Second

func lossyMember(id string) tenure.Options {
	return tenure.Options{ID: id, TTL: lossyTTL, Logger: slog.New(slog.DiscardHandler)}
}

// lossy is a server that can fail over to a standby that is behind, be restored from a backup, or come back empty.
type lossy struct {
	*regstore.Memory
	t     *testing.T
	live  sync.WaitGroup
	scope string // of the schedulers

	mu       sync.Mutex
	down     bool
	promoted bool          // the new primary refuses writes until a handle has recorded the failover
	skew     time.Duration // of the clock that dates a failover
	undated  bool          // the driver cannot date a failover
}

// overLossy runs f in virtual time, from 00:30, on a store that has been used before.
func overLossy(t *testing.T, f func(t *testing.T, s *lossy)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &lossy{Memory: regstore.NewMemory(), t: t}
		t.Cleanup(s.live.Wait)
		pass(30 * time.Minute)
		_, err := s.do("earlier", nothing, once.Options{})
		noError(t, err)
		f(t, s)
	})
}

// link is one host's connection to a lossy server.
type link struct {
	*lossy
	cut atomic.Bool
}

func (s *link) open() store.Store {
	return regstore.New(s, regstore.Options{Name: "lossy", Forgetful: true})
}

func (s *lossy) open() store.Store { return (&link{lossy: s}).open() }

// do calls Do for an hourly job, as a new process.
func (s *lossy) do(job string, work func(context.Context, once.Run) error, opts once.Options) (once.Record, error) {
	st := s.open()
	defer st.Close()
	opts.Member = lossyMember("")
	return once.Do(s.t.Context(), st, job, once.Every(time.Hour), work, opts)
}

func (s *link) Load(ctx context.Context, name string) ([]byte, regstore.Version, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down || s.cut.Load() {
		return nil, "", store.ErrUnavailable
	}
	return s.Memory.Load(ctx, name)
}

func (s *link) Swap(ctx context.Context, name string, old regstore.Version, value []byte) (regstore.Version, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.down, s.cut.Load():
		return "", store.ErrUnavailable
	case s.promoted && s.undated:
		return "", &failover.PromotedError{SwapBook: s.swapBook}
	case s.promoted:
		return "", &failover.PromotedError{Since: time.Now().Add(s.skew), SwapBook: s.swapBook}
	}
	return s.Memory.Swap(ctx, name, old, value)
}

func (s *lossy) swapBook(ctx context.Context, old string, book []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, err := s.Swap(ctx, regstore.Book, regstore.Version(old), book)
	s.promoted = s.promoted && err != nil
	return err
}

func (s *lossy) snapshot() []byte {
	book, _, err := s.Load(s.t.Context(), regstore.Book)
	noError(s.t, err)
	return book
}

func (s *lossy) crash() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = true
}

// restart brings the server back with a snapshot, or empty. Only a promoted server tells its clients.
func (s *lossy) restart(book []byte, promoted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, version, err := s.Load(s.t.Context(), regstore.Book)
	noError(s.t, err)
	_, err = s.Swap(s.t.Context(), regstore.Book, version, book)
	noError(s.t, err)
	s.down, s.promoted = false, promoted
}

// failOver promotes a standby that has the snapshot, and lets another process notice that.
func (s *lossy) failOver(book []byte) {
	s.restart(book, true)
	s.write()
}

// write makes a commit that concerns no job.
func (s *lossy) write() {
	st := s.open()
	defer st.Close()
	_, _ = st.Commit(s.t.Context(), store.Tx{Then: []store.Op{store.Put("other", nil, store.NoLease)}}) // after a failover, it may have to wait
}

// expect checks the states of a job's records, oldest first.
func (s *lossy) expect(job, want string) (last once.Record) {
	s.t.Helper()
	st := s.open()
	defer st.Close()
	records, err := once.Records(s.t.Context(), st, job)
	noError(s.t, err)
	var states []string
	for _, last = range records {
		states = append(states, string(last.State))
	}
	if got := strings.Join(states, " "); got != want {
		s.t.Errorf("the records of %s are %q, want %q: %+v", job, got, want, records)
	}
	return last
}

func TestAFinishedJobIsNotRepeatedAfterTheStoreLosesItsRecord(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j, hooks journal
		old := s.snapshot()
		_, err := s.do("job", j.work("first", 0, nil), once.Options{})
		noError(t, err)
		s.failOver(old)
		pass(10 * time.Minute)

		var calls sync.WaitGroup
		var reports atomic.Int32
		for range 3 {
			calls.Go(func() {
				r, err := s.do("job", j.work("second", 0, nil), once.Options{Finished: hooks.hook})
				if errors.Is(err, once.ErrLost) && strings.Contains(err.Error(), "lost data") {
					reports.Add(1)
				} else if err != nil || r.State != once.Lost {
					t.Errorf("%+v, %v", r, err)
				}
			})
		}
		calls.Wait()
		hooks.expect(t, "job:lost:1")
		r := s.expect("job", "lost")
		if reports.Load() != 1 || !strings.Contains(r.Error, "tenure once job --again 2000-01-01T00:00:00Z") {
			t.Errorf("%d calls report the loss, want 1; the record says %q", reports.Load(), r.Error)
		}
		_, err = s.do("job", j.work("a host with other options", 0, nil), once.Options{Retries: 3})
		noError(t, err)
		j.expect(t, "first")

		until(t, "1h")
		_, err = s.do("job", j.work("next", 0, nil), once.Options{})
		noError(t, err)
		j.expect(t, "first next")
	})
}

func TestManualRunsAreNotInDoubt(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j journal
		s.failOver(s.snapshot())
		st, opts := s.open(), once.Options{Member: lossyMember("")}
		defer st.Close()
		_, err := once.Now(t.Context(), st, "job", j.work("now", 0, nil), opts)
		noError(t, err)
		_, err = once.Again(t.Context(), st, "job", time.Now().Truncate(time.Hour), j.work("again", 0, nil), opts)
		noError(t, err)
		j.expect(t, "now again")
	})
}

func TestAChosenPolicyAppliesToATimeInDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		opts        once.Options
		runs, state string
	}{
		"lost":         {once.Options{Retry: func(r once.Record) bool { return r.State == once.Lost }}, "ran", "done"},
		"retries":      {once.Options{Retries: 1, RetryDelay: time.Millisecond}, "ran", "done"},
		"never":        {once.Options{Retry: func(once.Record) bool { return false }}, "", "lost"},
		"a short wait": {once.Options{WaitTimeout: lossyTTL + 4*time.Second}, "", "lost"},
	} {
		t.Run(name, func(t *testing.T) {
			overLossy(t, func(t *testing.T, s *lossy) {
				var j journal
				until(t, "1h")
				s.skew = time.Hour // so that the loss is as recent as possible
				s.failOver(s.snapshot())
				_, _ = s.do("job", j.work("ran", 0, nil), c.opts) // the record has the result
				j.expect(t, c.runs)
				if r := s.expect("job", c.state); r.State == once.Done && (r.Tries != 2 || len(r.Earlier()) != 1) {
					t.Errorf("the try in doubt is not counted once: %+v", r)
				}
			})
		})
	}
}

func TestARecordThatWasRolledBackIsInDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		first error
		opts  once.Options
		tries int
	}{
		"running":         {nil, once.Options{}, 1},
		"a pending retry": {errors.New("failed"), once.Options{Retries: 1, RetryDelay: time.Minute}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			overLossy(t, func(t *testing.T, s *lossy) {
				var old []byte
				_, err := s.do("job", func(_ context.Context, r once.Run) error {
					switch {
					case r.Try > 1:
						return nil
					case c.first == nil:
						old = s.snapshot()
					default:
						s.live.Go(func() { pass(time.Second); s.mu.Lock(); defer s.mu.Unlock(); old = s.snapshot() })
					}
					return c.first
				}, c.opts)
				noError(t, err)
				s.live.Wait()
				s.failOver(old)
				var j journal
				if r, err := s.do("job", j.work("again", 0, nil), c.opts); !errors.Is(err, once.ErrLost) || r.Tries != c.tries {
					t.Errorf("%+v, %v", r, err)
				}
				j.expect(t, "")
			})
		})
	}
}

func TestARetryThatFallsDueAfterAFailoverRuns(t *testing.T) {
	overLossy(t, func(t *testing.T, s *lossy) {
		var j journal
		s.live.Go(func() { pass(10 * time.Second); s.failOver(s.snapshot()) })
		_, _ = s.do("job", j.work("try", 0, errors.New("failed")), once.Options{Retries: 1, RetryDelay: time.Minute}) // both tries fail
		j.expect(t, "try try")
	})
}

func TestTheClockThatDatesALossMayBeWrong(t *testing.T) {
	t.Parallel()
	t.Run("a little behind", func(t *testing.T) {
		overLossy(t, func(t *testing.T, s *lossy) {
			var j journal
			until(t, "1h")
			s.skew = -4 * time.Second
			s.failOver(s.snapshot())
			_, _ = s.do("job", j.work("ran", 0, nil), once.Options{}) // the record has the result
			s.expect("job", "lost")
		})
	})
	t.Run("far behind, but the call was waiting", func(t *testing.T) {
		overLossy(t, func(t *testing.T, s *lossy) {
			until(t, "1h")
			st := s.open()
			defer st.Close()
			noError(t, tenure.Drain(t.Context(), st, "host", tenure.Reason{}))
			s.live.Go(func() { _, _ = s.do("job", nothing, once.Options{Host: "host"}) })
			pass(time.Minute)
			s.skew = -time.Hour
			s.failOver(s.snapshot())
			pass(time.Minute)
			noError(t, store.Await(t.Context(), func(ctx context.Context) error { return tenure.Undrain(ctx, st, "host") }, nil))
			s.live.Wait()
			s.expect("job", "lost")
		})
	})
	t.Run("ahead, and another call does the retry", func(t *testing.T) {
		overLossy(t, func(t *testing.T, s *lossy) {
			s.skew = 24 * time.Hour
			s.failOver(s.snapshot())
			st, opts := s.open(), once.Options{Member: lossyMember(""), Retries: 1, RetryDelay: time.Minute}
			defer st.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			_, _ = once.Do(ctx, st, "job", once.Every(time.Hour), nothing, opts) // it ends before the retry is due
			_, _ = s.do("job", nothing, opts)                                    // the record has the result
			s.expect("job", "done")
		})
	})
	t.Run("a day ahead", func(t *testing.T) {
		overLossy(t, func(t *testing.T, s *lossy) {
			s.skew = 24 * time.Hour
			s.failOver(s.snapshot())
			for hour := range 3 {
				until(t, fmt.Sprint(hour+1, "h"))
				_, _ = s.do("job", nothing, once.Options{}) // the records have the results
			}
			s.expect("job", "lost done done")
		})
	})
}

// Nothing but Do uses the store, so its own first write notices a failover that happened long before.
func TestDoRunsAfterAnOldFailoverThatNobodyNoticed(t *testing.T) {
	for name, c := range map[string]struct {
		undated bool
		late    time.Duration
		want    error
	}{
		"dated, on time":   {},
		"dated, late":      {late: 10 * time.Minute},
		"undated, on time": {undated: true, late: time.Second},
		"undated, late":    {undated: true, late: 10 * time.Minute, want: once.ErrLost},
	} {
		t.Run(name, func(t *testing.T) {
			overLossy(t, func(t *testing.T, s *lossy) {
				s.undated, s.skew = c.undated, -25*time.Minute
				s.restart(s.snapshot(), true)
				pass(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour + c.late)))
				if _, err := s.do("earlier", nothing, once.Options{}); !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}
			})
		})
	}
}
