package once_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

// outrun is the store of a host that reads the job "job" ahead. Other hosts act just before this host takes the job's seat.
type outrun struct {
	store.Store
	blind     bool // reads ahead fail, so the host must read as the leader
	meanwhile atomic.Pointer[func()]
}

func (s *outrun) Unwrap() store.Store { return s.Store }

func (s *outrun) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if s.blind && slices.Contains(q.Prefixes, keyspace.CandidatesOf("job")) && slices.Contains(q.Keys, keyspace.DataPrefix+keyspace.JobSpecKey("job")) {
		return store.Listing{}, store.ErrUnavailable
	}
	return s.Store.List(ctx, q)
}

func (s *outrun) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if slices.ContainsFunc(tx.Then, func(op store.Op) bool { return op.Key == keyspace.SeatKey("job") }) {
		if f := s.meanwhile.Swap(nil); f != nil {
			(*f)()
		}
	}
	return s.Store.Commit(ctx, tx)
}

// unrecorded is the store of a host that cannot record its schedule. It stands for a host with other zone files, whose schedule has the
// same text but other times.
type unrecorded struct{ store.Store }

func (s unrecorded) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if len(tx.Then) == 1 && strings.HasSuffix(tx.Then[0].Key, keyspace.JobSpecKey("job")) {
		return store.Result{}, store.ErrTooLarge
	}
	return s.Store.Commit(ctx, tx)
}

// race is an hourly job with a past, whose next time has come.
type race struct {
	t  *testing.T
	st *memstore.Store
	at time.Time

	mu   sync.Mutex
	runs []string
}

// raceScript describes a race. Its events are keys of raceEvents.
type raceScript struct {
	scheduler bool
	past      int
	failed    int // the time of the past that failed, if any
	events    []string
}

// raceEvents are what other hosts and operators can do between a read and the term. Refusals are part of the game, so errors are ignored.
var raceEvents = map[string]func(*race){
	"same time": func(r *race) { r.do(r.st, "0 * * * *", nil, once.Options{}) },
	"same time fails": func(r *race) {
		r.do(r.st, "0 * * * *", &once.ExitError{Code: 1, Output: "no"}, once.Options{})
	},
	"other schedule":   func(r *race) { r.do(r.st, "55 * * * *", nil, once.Options{}) },
	"other zone files": func(r *race) { r.do(unrecorded{r.st}, "55 * * * *", nil, once.Options{}) },
	"manual run": func(r *race) {
		_, _ = once.Now(r.t.Context(), r.st, "job", r.work("manual", nil), r.options(once.Options{}))
	},
	"backfill": func(r *race) {
		_, _ = once.Again(r.t.Context(), r.st, "job", r.at.Add(-100*time.Hour), r.work("backfill", nil), r.options(once.Options{}))
	},
	"trim": func(r *race) {
		for i := range 51 {
			r.do(r.st, "0 * * * *", nil, once.Options{Clock: off(time.Duration(i) * time.Hour)})
		}
	},
	"order": func(r *race) {
		r.do(r.st, "0 * * * *", errors.New("blocked"), once.Options{InOrder: 5, Clock: off(-time.Hour)})
	},
	"skip": func(r *race) {
		r.do(r.st, "0 * * * *", nil, once.Options{InOrder: 5, Clock: off(-time.Hour)})
		_, _ = once.Skip(r.t.Context(), r.st, "job", r.at, "not today")
	},
	"rename": (*race).rename,
	"pause":  func(r *race) { _ = tenure.NewView(r.st, "job").Pause(r.t.Context(), tenure.Reason{}) },
	"drain":  func(r *race) { _ = tenure.Drain(r.t.Context(), r.st, "own", tenure.Reason{}) },
	"delete": func(r *race) { _ = once.Delete(r.t.Context(), r.st, "job") },
	"neighbor": func(r *race) {
		_, _ = r.st.Commit(r.t.Context(), store.Tx{Then: []store.Op{store.Put("other", nil, store.NoLease)}})
	},
}

// TestAReadAheadChangesNoOutcome plays each race twice. A host that reads ahead must do exactly what it does if it reads as the leader.
func TestAReadAheadChangesNoOutcome(t *testing.T) {
	round.Also(t, "simulations")
	t.Parallel()
	names := slices.Sorted(maps.Keys(raceEvents))
	compare := func(t *testing.T, s raceScript) {
		t.Helper()
		if got, want := s.play(t, false), s.play(t, true); got != want {
			t.Errorf("%+v:\n%s\nbut without a read ahead:\n%s", s, got, want)
		}
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, past := range []int{1, 52} { // a job keeps 50 records
				compare(t, raceScript{past: past, events: []string{name}})
				compare(t, raceScript{past: past, events: []string{name}, scheduler: true})
			}
		})
	}
	seeds.Each(t, seeds.Count(round.Size(5, 500)), func(t *testing.T, seed uint64) {
		t.Parallel()
		random := rand.New(rand.NewPCG(seed, 0))
		s := raceScript{scheduler: random.IntN(2) == 0, past: []int{0, 3, 49, 50, 51, 53}[random.IntN(6)], failed: random.IntN(6)}
		for range 1 + random.IntN(3) {
			s.events = append(s.events, names[random.IntN(len(names))])
		}
		compare(t, s)
	})
}

// play returns the runs and the records of the race.
func (s raceScript) play(t *testing.T, blind bool) (outcome string) {
	synctest.Test(t, func(t *testing.T) {
		r := &race{t: t, st: memstore.New(), at: time.Now().Add(time.Duration(s.past+1) * time.Hour).UTC()}
		own := &outrun{Store: r.st.Open(), blind: blind}
		defer own.Close()
		ctx, stop := context.WithCancel(t.Context())
		var live sync.WaitGroup
		pass(30 * time.Minute)
		for i := 1; i <= s.past+1; i++ {
			var result error
			if i == s.failed {
				result = errors.New("broken")
			}
			// A scheduler starts only one time before the race, because its heartbeats are costly to simulate.
			if s.scheduler && i == max(s.past, 1) {
				pass(29 * time.Minute)
				r.schedule(ctx, &live, own, "own", once.Task{Name: "job", Source: once.Source{ID: "x", Digest: "1"}})
			}
			if i > s.past {
				own.meanwhile.Store(new(func() {
					for _, name := range s.events {
						pass(time.Millisecond) // on a tie of two events' times, a rival's own outcome would depend on a race
						raceEvents[name](r)
					}
				}))
			}
			pass(time.Until(time.Now().Truncate(time.Hour).Add(time.Hour)))
			if !s.scheduler || i < s.past {
				_, _ = once.Do(ctx, own, "job", r.parse("0 * * * *"), r.work("own", result), r.options(once.Options{Host: "own"}))
			}
			pass(time.Until(time.Now().Truncate(time.Hour).Add(30 * time.Minute)))
		}
		stop()
		live.Wait()
		if own.meanwhile.Load() != nil {
			t.Error("the host has not campaigned")
		}
		outcome = r.describe(s.past)
	})
	return outcome
}

func (r *race) parse(text string) once.Schedule {
	s, err := once.Parse(text, time.UTC)
	noError(r.t, err)
	return s
}

func (r *race) options(opts once.Options) once.Options {
	opts.Member, opts.WaitTimeout = tenure.Options{TTL: 10 * time.Minute, Logger: slog.New(slog.DiscardHandler)}, time.Second
	if opts.Host == "" {
		opts.Host = "rival"
	} else {
		opts.WaitTimeout = time.Minute
	}
	return opts
}

func (r *race) work(host string, result error) func(context.Context, once.Run) error {
	return func(_ context.Context, run once.Run) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.runs = append(r.runs, fmt.Sprint(host, " ", run.At.Sub(r.at), " after ", run.At.Sub(run.Previous)))
		return result
	}
}

func (r *race) do(st store.Store, schedule string, result error, opts once.Options) {
	_, _ = once.Do(r.t.Context(), st, "job", r.parse(schedule), r.work("rival", result), r.options(opts))
}

func (r *race) schedule(ctx context.Context, live *sync.WaitGroup, st store.Store, host string, task once.Task) {
	s, err := once.NewScheduler(st, once.SchedulerOptions{Host: host, Member: r.options(once.Options{}).Member})
	noError(r.t, err)
	task.Schedule, task.Work, task.WaitTimeout = r.parse("0 * * * *"), r.work(host, nil), time.Minute
	noError(r.t, s.Set([]once.Task{task}))
	live.Go(func() { noError(r.t, s.Run(ctx)) })
}

// rename lets a replica that has another name for the job handle the time.
func (r *race) rename() {
	ctx, stop := context.WithTimeout(r.t.Context(), 9*time.Second) // longer than the head start of the old name
	defer stop()
	var live sync.WaitGroup
	r.schedule(ctx, &live, r.st, "renamed", once.Task{Name: "new", Source: once.Source{Digest: "1"}})
	live.Wait()
}

func (r *race) describe(past int) string {
	l, err := r.st.List(r.t.Context(), store.Keys(keyspace.DataPrefix+keyspace.OlderRunsKey("job")))
	noError(r.t, err)
	text := fmt.Sprintf("runs: %q\narchive: %d\nrecords:", r.runs[min(past, len(r.runs)):], len(l.Entries))
	records, _ := once.Records(r.t.Context(), r.st, "job") // the job may be deleted
	for _, record := range records {
		text += fmt.Sprint(" ", record.At.Sub(r.at).Truncate(time.Minute).Hours(), ":", record.Host, ":", record.State)
	}
	return text
}
