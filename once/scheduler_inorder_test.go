package once_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/regstore"
)

// billing runs one job in virtual time, which starts at midnight. Times are written as hours and minutes.
type billing struct {
	t       *testing.T
	st      store.Store
	name    string
	inOrder int
	fails   string // the time whose runs fail
	takes   time.Duration

	mu                     sync.Mutex
	runs, missed, warnings []string
	periods                []string // "FROM-TO" for each run
	blocks                 []once.Missed
}

func clockOf(t time.Time) string { return t.UTC().Format("15:04") }

func onDayOne(clock string) time.Time {
	t, _ := time.Parse("2006-01-02 15:04", "2000-01-01 "+clock)
	return t
}

func sleepUntil(clock string) { pass(time.Until(onDayOne(clock))) }

func (b *billing) work(_ context.Context, r once.Run) error {
	pass(b.takes)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.runs, b.periods = append(b.runs, clockOf(r.At)), append(b.periods, clockOf(r.Previous)+"-"+clockOf(r.At))
	if clockOf(r.At) == b.fails {
		return errors.New("no data")
	}
	return nil
}

func (b *billing) setFailing(clock string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fails = clock
}

func (b *billing) warned() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Join(b.warnings, "\n")
}

func (b *billing) reportedBlocks() []once.Missed {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.blocks
}

func (b *billing) parse(text string) once.Schedule {
	s, err := once.Parse(text, time.UTC)
	noError(b.t, err)
	return s
}

// start starts a replica that runs the job each hour, at the given minute. An empty minute means that it has no task.
func (b *billing) start(minute string) (stop func()) {
	s, err := once.NewScheduler(b.st, once.SchedulerOptions{
		Scope: "shop", Member: tenure.Options{TTL: 5 * time.Minute}, Ended: func(string, once.Record, error) {},
		Warn: func(_ string, err error) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.warnings = append(b.warnings, err.Error())
		},
	})
	noError(b.t, err)
	var tasks []once.Task
	if minute != "" {
		tasks = []once.Task{{
			Name: b.name, Source: once.Source{Digest: "1"}, Schedule: b.parse(minute + " * * * *"), InOrder: b.inOrder, Work: b.work,
			Missed: func(_ context.Context, m once.Missed) {
				b.mu.Lock()
				defer b.mu.Unlock()
				if m.Blocked {
					b.blocks = append(b.blocks, m)
					return
				}
				for _, t := range m.Times {
					b.missed = append(b.missed, clockOf(t))
				}
			},
		}}
	}
	noError(b.t, s.Set(tasks))
	ctx, cancel := context.WithCancel(b.t.Context())
	var live sync.WaitGroup
	live.Go(func() { _ = s.Run(ctx) })
	return func() {
		cancel()
		live.Wait()
	}
}

func (b *billing) serve(minute, end string) {
	defer b.start(minute)()
	sleepUntil(end)
}

// do calls Do at the given time, with an hourly schedule that has that time.
func (b *billing) do(clock string) (once.Record, error) {
	sleepUntil(clock)
	return once.Do(b.t.Context(), b.st, "shop/"+b.name, b.parse(clock[3:]+" * * * *"), b.work, once.Options{InOrder: b.inOrder, Warn: func(error) {}})
}

func (b *billing) mustDo(clocks ...string) {
	b.t.Helper()
	for _, clock := range clocks {
		_, err := b.do(clock)
		noError(b.t, err)
	}
}

func (b *billing) job() once.Job {
	j, err := once.ReadJob(b.t.Context(), b.st, "shop/"+b.name)
	noError(b.t, err)
	return j
}

func (b *billing) skip(clock string) {
	_, err := once.Skip(b.t.Context(), b.st, "shop/"+b.name, onDayOne(clock), "no data")
	noError(b.t, err)
}

func (b *billing) wantBlocked(clock, why string, owed int) {
	b.t.Helper()
	j := b.job()
	if _, skip := j.Unblock(); !strings.Contains(j.Blocked, why) || j.Owed != owed || clockOf(j.Outstanding[0]) != clock || j.Late || len(j.Missed) > 0 || skip == "" {
		b.t.Errorf("want %d times blocked at %s with %q, got %+v", owed, clock, why, j)
	}
}

func (b *billing) wantWell() {
	b.t.Helper()
	if j := b.job(); j.Blocked != "" || j.Owed != 0 || j.Late || j.Failed() || !j.LastMissed.IsZero() {
		b.t.Errorf("an alarm remains: %+v", j)
	}
}

func (b *billing) wantError(err, want error, text string) {
	b.t.Helper()
	if !errors.Is(err, want) || !strings.Contains(fmt.Sprint(err), text) {
		b.t.Errorf("got the error %v, want %v with %q", err, want, text)
	}
}

func TestInOrder(t *testing.T) {
	for name, c := range map[string]struct {
		play                  func(*billing)
		runs, missed, periods string
	}{
		"outage and a new schedule": {func(b *billing) {
			b.serve("10", "00:30")
			sleepUntil("03:30")
			if j := b.job(); !j.Late || j.Owed != 3 || len(j.Missed) > 0 {
				b.t.Errorf("during the outage: %+v", j)
			}
			b.serve("20", "04:30")
			b.wantWell()
		}, "00:10 01:10 02:10 03:10 04:20", "", "23:10-00:10 00:10-01:10 01:10-02:10 02:10-03:10 03:10-04:20"},
		"rollback before the new schedule's first time": {play: func(b *billing) {
			b.serve("10", "00:55")
			b.serve("50", "01:30")
			b.serve("10", "02:30")
		}, runs: "00:10 01:10 02:10"},
		"two schedules side by side": {play: func(b *billing) {
			stop := b.start("10")
			sleepUntil("00:30")
			defer b.start("20")()
			sleepUntil("02:30")
			stop()
			sleepUntil("03:30")
		}, runs: "00:10 01:10 02:10 03:20"},
		"pause": {play: func(b *billing) {
			defer b.start("10")()
			sleepUntil("00:30")
			view := tenure.NewView(b.st, "shop/invoice")
			noError(b.t, view.Pause(b.t.Context(), tenure.Reason{}))
			sleepUntil("03:30")
			b.skip("01:10")
			noError(b.t, view.Unpause(b.t.Context()))
			sleepUntil("03:40")
			b.wantWell()
		}, runs: "00:10 02:10 03:10"},
		"failure, and a repeat": {play: func(b *billing) {
			b.fails = "01:10"
			defer b.start("10")()
			defer b.start("10")()
			sleepUntil("03:30")
			b.wantBlocked("01:10", "failed", 3)
			_, err := once.RequestAgain(b.t.Context(), b.st, "shop/invoice", onDayOne("02:10"), true)
			b.wantError(err, once.ErrOutOfOrder, "--again 2000-01-01T01:10:00Z")
			_, err = once.Request(b.t.Context(), b.st, "shop/invoice", true)
			b.wantError(err, once.ErrOutOfOrder, "--skip 2000-01-01T01:10:00Z")
			_, err = once.Again(b.t.Context(), b.st, "shop/invoice", onDayOne("02:10"), b.work, once.Options{})
			b.wantError(err, once.ErrOutOfOrder, "01:10")
			_, err = once.Now(b.t.Context(), b.st, "shop/invoice", b.work, once.Options{})
			b.wantError(err, once.ErrOutOfOrder, "01:10")
			b.setFailing("")
			_, err = once.RequestAgain(b.t.Context(), b.st, "shop/invoice", onDayOne("01:10"), true)
			noError(b.t, err)
			sleepUntil("03:40")
			if b.wantWell(); len(b.reportedBlocks()) != 1 || !strings.Contains(b.reportedBlocks()[0].Reason, "--skip 2000-01-01T01:10:00Z") {
				b.t.Errorf("reported blocks: %+v", b.reportedBlocks())
			}
		}, runs: "00:10 01:10 01:10 02:10 03:10"},
		"failure, and a skip": {func(b *billing) {
			b.fails = "00:10"
			defer b.start("10")()
			sleepUntil("02:30")
			_, err := once.Skip(b.t.Context(), b.st, "shop/invoice", onDayOne("03:10"), "")
			b.wantError(err, tenure.ErrInvalid, "in the past")
			b.skip("01:30")
			if j := b.job(); j.Failed() || len(j.Skipped) != 1 || j.Skipped[0] != (once.Skipped{From: onDayOne("00:10"), To: onDayOne("01:10"), Reason: "no data"}) {
				b.t.Errorf("after the skip: %+v", j)
			}
			sleepUntil("02:40")
			b.wantWell()
		}, "00:10 02:10", "", "23:10-00:10 01:10-02:10"},
		"too many outstanding times": {play: func(b *billing) {
			b.inOrder = 2
			b.serve("10", "00:30")
			sleepUntil("04:30")
			b.serve("10", "04:40")
			if b.wantBlocked("01:10", "more than 2", 3); len(b.reportedBlocks()) != 1 {
				b.t.Errorf("reported blocks: %+v", b.reportedBlocks())
			}
			b.inOrder = 4
			b.serve("10", "04:50")
			b.wantWell()
		}, runs: "00:10 01:10 02:10 03:10 04:10"},
		"a pause exceeds the limit": {play: func(b *billing) {
			b.inOrder = 2
			defer b.start("10")()
			view := tenure.NewView(b.st, "shop/invoice")
			noError(b.t, view.Pause(b.t.Context(), tenure.Reason{}))
			sleepUntil("03:30")
			noError(b.t, view.Unpause(b.t.Context()))
			sleepUntil("03:40")
			b.wantBlocked("00:10", "more than 2", 3)
		}},
		"rename while blocked": {play: func(b *billing) {
			b.fails = "01:10"
			stop := b.start("10")
			sleepUntil("01:30")
			b.name = "bill"
			defer b.start("10")()
			sleepUntil("03:20")
			stop()
			sleepUntil("03:30")
			b.wantBlocked("01:10", "failed", 3)
			b.skip("01:10")
			sleepUntil("03:40")
			b.wantWell()
		}, runs: "00:10 01:10 02:10 03:10"},
		"a skip under the old name races with the rename": {play: func(b *billing) {
			b.fails = "01:10"
			b.serve("10", "01:30")
			operator, slow := b.st, faultstore.New(b.st)
			slow.Inject(faultstore.Fault{Kind: faultstore.Delay, Delay: time.Second, Count: 1, Match: func(c faultstore.Call) bool {
				return len(c.Tx.Then) > 0 && c.Tx.Then[0].Delete && strings.HasSuffix(c.Tx.Then[0].Key, keyspace.JobLedgerKey("shop/invoice"))
			}})
			b.st, b.name = slow, "bill"
			defer b.start("10")()
			pass(time.Second / 2)
			_, err := once.Skip(b.t.Context(), operator, "shop/invoice", onDayOne("01:10"), "no data")
			noError(b.t, err)
			sleepUntil("02:30")
			b.wantWell()
		}, runs: "00:10 01:10 02:10"},
		"a late result under the old name races with the rename": {play: func(b *billing) {
			b.fails = "01:10"
			b.serve("10", "01:30")
			b.name = "bill"
			b.editBefore(keyspace.JobLedgerKey("shop/bill"), keyspace.RunsOf("shop/invoice"), `"state":"failed"`, `"state":"done"`)
			b.serve("10", "02:30")
			b.wantWell()
		}, runs: "00:10 01:10 02:10"},
		"a change of the ledger races with the start of a run": {play: func(b *billing) {
			b.mustDo("00:10")
			b.editBefore(keyspace.RunsOf("shop/invoice"), keyspace.JobLedgerKey("shop/invoice"), `"eras":`,
				`"skips":[{"from":"2000-01-01T02:10:00Z","to":"2000-01-01T02:10:00Z"}],"eras":`)
			b.mustDo("01:10", "03:10")
		}, runs: "00:10 01:10 03:10"},
		"a skip races with a change of the schedule": {play: func(b *billing) {
			b.serve("10", "00:30")
			b.editBefore(keyspace.JobLedgerKey("shop/invoice"), keyspace.JobLedgerKey("shop/invoice"), `"eras":`,
				`"skips":[{"from":"2000-01-01T01:20:00Z","to":"2000-01-01T01:20:00Z"}],"eras":`)
			b.serve("20", "02:30")
		}, runs: "00:10 02:20"},
		"a ledger that is written back races with the rename": {play: func(b *billing) {
			b.serve("10", "00:30")
			old, key := keyspace.DataPrefix+keyspace.JobLedgerKey("shop/invoice"), keyspace.DataPrefix+keyspace.JobLedgerKey("shop/bill")
			b.st = &overtaken{Store: faultstore.New(b.st), match: changes(key), act: func() {
				l, err := b.st.List(b.t.Context(), store.Keys(old))
				noError(b.t, err)
				b.commit(store.Put(key, []byte(strings.ReplaceAll(string(l.Entries[0].Value), `"settled":"2000-01-01T00:00`, `"settled":"2000-01-01T01:10`)), store.NoLease))
			}}
			b.name = "bill"
			b.serve("10", "02:30")
		}, runs: "00:10 02:10"},
		"rename in an outage, and a rollback": {play: func(b *billing) {
			b.serve("10", "00:30")
			sleepUntil("02:30")
			b.name = "bill"
			b.serve("10", "02:40")
			sleepUntil("04:30")
			b.name = "invoice"
			b.serve("10", "04:40")
			b.wantWell()
		}, runs: "00:10 01:10 02:10 03:10 04:10"},
		"a removed job owes nothing": {func(b *billing) {
			b.serve("10", "00:30")
			sleepUntil("01:30")
			b.serve("", "03:30")
			b.serve("10", "04:30")
			if j := b.job(); len(j.Skipped) != 1 || clockOf(j.Skipped[0].From) != "02:10" {
				b.t.Errorf("skipped: %+v", j.Skipped)
			}
		}, "00:10 01:10 04:10", "", "23:10-00:10 00:10-01:10 03:10-04:10"},
		"a replica without the option obeys": {play: func(b *billing) {
			b.fails = "00:10"
			defer b.start("10")()
			sleepUntil("00:05")
			b.inOrder = 0
			defer b.start("10")()
			sleepUntil("02:30")
			b.wantBlocked("00:10", "failed", 3)
		}, runs: "00:10"},
		"the order ends while the job is blocked": {play: func(b *billing) {
			b.fails = "00:10"
			b.serve("10", "01:30")
			b.inOrder = 0
			b.serve("20", "02:40")
			if j := b.job(); j.InOrder != 0 || len(j.Missed) != 1 {
				b.t.Errorf("%+v", j)
			}
		}, runs: "00:10 02:20", missed: "01:10"},
		"a write of the schedule races with the end of the order": {play: func(b *billing) {
			b.serve("10", "00:30")
			b.inOrder = 0
			defer b.editBefore(keyspace.RunsOf("shop/invoice"), keyspace.JobSpecKey("shop/invoice"), `"host":"`, `"host":"other-`)()
			b.serve("10", "01:30")
		}, runs: "00:10 01:10"},
		"a replica of 0.11.0 delays the order": {play: func(b *billing) {
			stop := b.start("10")
			sleepUntil("00:01")
			l, err := b.st.List(b.t.Context(), store.Prefix(keyspace.ReplicaJobsPrefix))
			noError(b.t, err)
			stop()
			old := strings.NewReplacer(`"start"`, `"x"`, `"ordered"`, `"y"`).Replace(string(l.Entries[0].Value))
			b.commit(store.Put(l.Entries[0].Key, []byte(old), store.NoLease), store.Delete(keyspace.DataPrefix+keyspace.JobLedgerKey("shop/invoice")))
			defer b.start("10")()
			sleepUntil("00:30")
			if j := b.job(); j.InOrder != 0 || !strings.Contains(b.warned(), "0.11.0") {
				b.t.Errorf("warnings %q for %+v", b.warned(), j)
			}
			b.commit(store.Delete(l.Entries[0].Key))
			if sleepUntil("00:40"); b.job().InOrder == 0 {
				b.t.Error("the order has not begun")
			}
			b.commit(store.Put(l.Entries[0].Key, []byte(old), store.NoLease))
			if sleepUntil("00:50"); !strings.Contains(b.warned(), "can run out of order") {
				b.t.Errorf("warnings after its return: %q", b.warned())
			}
		}, runs: "00:10"},
		"the store is emptied while the job is blocked": {play: func(b *billing) {
			b.fails = "00:10"
			defer b.start("10")()
			sleepUntil("01:30")
			l, err := b.st.List(b.t.Context(), store.Prefix(keyspace.OncePrefix))
			noError(b.t, err)
			var ops []store.Op
			for _, e := range l.Entries {
				ops = append(ops, store.Delete(e.Key))
			}
			b.commit(ops...)
			sleepUntil("02:30")
			b.wantBlocked("00:10", "failed", 3)
		}, runs: "00:10"},
		"Do catches up": {func(b *billing) {
			b.mustDo("00:10", "00:10", "03:10", "04:20", "05:20")
			b.wantWell()
		}, "00:10 01:10 02:10 03:10 04:20 05:20", "", "23:10-00:10 00:10-01:10 01:10-02:10 02:10-03:10 03:10-04:20 04:20-05:20"},
		"Do is blocked": {play: func(b *billing) {
			b.fails = "00:10"
			_, _ = b.do("00:10")
			_, err := b.do("01:10")
			b.wantError(err, once.ErrOutOfOrder, "tenure once shop/invoice --again 2000-01-01T00:10:00Z")
			for _, want := range []bool{true, false} {
				if m, err := once.ClaimMissed(b.t.Context(), b.st, "shop/invoice"); err != nil || m.Blocked != want {
					b.t.Errorf("ClaimMissed: %+v, %v", m, err)
				}
			}
			b.inOrder = 0
			_, err = b.do("02:10")
			b.wantError(err, once.ErrOutOfOrder, "00:10")
			b.skip("02:10")
			if b.mustDo("03:20", "04:20"); b.job().InOrder != 0 {
				b.t.Error("the order has not ended")
			}
		}, runs: "00:10 03:20 04:20"},
		"Do in a pause": {play: func(b *billing) {
			b.mustDo("00:10")
			view := tenure.NewView(b.st, "shop/invoice")
			noError(b.t, view.Pause(b.t.Context(), tenure.Reason{}))
			for _, clock := range []string{"01:10", "03:10"} {
				_, err := b.do(clock)
				b.wantError(err, once.ErrMissed, "")
			}
			noError(b.t, view.Unpause(b.t.Context()))
			b.mustDo("05:10")
		}, runs: "00:10 01:10 02:10 03:10 04:10 05:10"},
		"Do with two schedules": {play: func(b *billing) {
			b.mustDo("00:10", "00:20", "01:10", "01:20", "02:10", "02:20", "03:20")
		}, runs: "00:10 01:10 02:10 03:20"},
		"a job that is removed with a backlog stays blocked": {play: func(b *billing) {
			b.serve("10", "00:30")
			sleepUntil("02:30")
			b.serve("", "03:30")
			b.wantBlocked("01:10", "removed", 2)
			if b.skip("02:10"); !b.job().Retired {
				b.t.Errorf("after the skip: %+v", b.job())
			}
		}, runs: "00:10"},
		"a request does not overtake the run that it waits for": {play: func(b *billing) {
			b.fails, b.takes = "00:10", time.Minute
			defer b.start("10")()
			sleepUntil("00:10")
			pass(time.Second)
			_, err := once.Request(b.t.Context(), b.st, "shop/invoice", true)
			b.wantError(err, once.ErrOutOfOrder, "00:10")
		}, runs: "00:10"},
		"Do keeps outstanding times when its schedule changes": {play: func(b *billing) {
			b.mustDo("00:10")
			for _, clock := range []string{"03:00", "06:00"} {
				sleepUntil(clock)
				_, err := once.Do(b.t.Context(), b.st, "shop/invoice", once.Every(3*time.Hour), b.work, once.Options{InOrder: 10, Warn: func(error) {}})
				noError(b.t, err)
			}
		}, runs: "00:10 01:10 02:10 03:00 06:00"},
		"one call of Do without the option does not end the order": {play: func(b *billing) {
			b.mustDo("00:10")
			b.inOrder, b.fails = 0, "01:10"
			_, _ = b.do("01:10")
			b.inOrder = 10
			_, err := b.do("02:10")
			b.wantError(err, once.ErrOutOfOrder, "01:10")
		}, runs: "00:10 01:10"},
		"the pause of a former name ends with its link": {play: func(b *billing) {
			b.serve("10", "00:30")
			b.name = "bill"
			defer b.start("10")()
			sleepUntil("00:40")
			view := tenure.NewView(b.st, "shop/bill")
			noError(b.t, view.Pause(b.t.Context(), tenure.Reason{}))
			sleepUntil("01:30")
			source := keyspace.DataPrefix + keyspace.JobSourceKey("shop/bill")
			b.commit(store.Put(source, []byte(`{"v":1,"scope":"shop","digest":"1"}`), store.NoLease)) // as 0.11.0 rewrites it
			b.serve("10", "01:40")
			sleepUntil("01:50")
			noError(b.t, view.Unpause(b.t.Context()))
			sleepUntil("02:00")
		}, runs: "00:10 01:10"},
		"periods after a backfill": {func(b *billing) {
			b.inOrder = 0
			sleepUntil("02:00")
			_, err := once.Again(b.t.Context(), b.st, "shop/invoice", onDayOne("00:10"), b.work, once.Options{})
			noError(b.t, err)
			b.mustDo("03:10")
		}, "00:10 03:10", "", "00:00-00:10 02:10-03:10"}, // the first run knows no schedule
		"periods without the order": {func(b *billing) {
			b.inOrder = 0
			b.serve("10", "01:30")
			b.serve("50", "02:55")
			for _, clock := range []string{"01:50", "01:10"} {
				_, err := once.Again(b.t.Context(), b.st, "shop/invoice", onDayOne(clock), b.work, once.Options{})
				noError(b.t, err)
			}
			b.mustDo("04:00")
		}, "00:10 01:10 01:50 02:50 01:50 01:10 04:00", "", "23:10-00:10 00:10-01:10 01:10-01:50 01:50-02:50 01:10-01:50 00:10-01:10 02:50-04:00"},
	} {
		for kind, open := range map[string]func() store.Store{
			"full":  func() store.Store { return memstore.New() },
			"small": func() store.Store { return regstore.New(regstore.NewMemory(), regstore.Options{Name: "small"}) },
		} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				t.Parallel()
				if kind == "small" {
					testenv.Slow(t)
				}
				synctest.Test(t, func(t *testing.T) {
					b := &billing{t: t, st: open(), name: "invoice", inOrder: 10}
					defer b.st.Close()
					c.play(b)
					if !slices.Equal(b.runs, strings.Fields(c.runs)) || !slices.Equal(b.missed, strings.Fields(c.missed)) {
						t.Errorf("runs %v, missed %v; want [%s], [%s]\n%s", b.runs, b.missed, c.runs, c.missed, b.warned())
					}
					if got := strings.Join(b.periods, " "); got != cmp.Or(c.periods, got) {
						t.Errorf("periods %s, want %s", got, c.periods)
					}
				})
			})
		}
	}
}

// editBefore replaces text in the values under the prefix, just before the first commit that writes a key under the prefix trigger.
// The result checks that the edit has survived.
func (b *billing) editBefore(trigger, prefix, text, with string) (check func()) {
	b.st = &overtaken{Store: faultstore.New(b.st), match: changes(keyspace.DataPrefix + trigger), act: func() {
		l, err := b.st.List(b.t.Context(), store.Prefix(keyspace.DataPrefix+prefix))
		noError(b.t, err)
		for _, e := range l.Entries {
			b.commit(store.Put(e.Key, []byte(strings.Replace(string(e.Value), text, with, 1)), store.NoLease))
		}
	}}
	return func() {
		l, err := b.st.List(b.t.Context(), store.Prefix(keyspace.DataPrefix+prefix))
		noError(b.t, err)
		if got := string(l.Entries[0].Value); !strings.Contains(got, with) {
			b.t.Errorf("the edit is lost: %s", got)
		}
	}
}

func (b *billing) commit(ops ...store.Op) {
	_, err := b.st.Commit(b.t.Context(), store.Tx{Then: ops})
	noError(b.t, err)
}

// clocked gives a store in memory a clock.
type clocked struct{ store.Store }

func (clocked) Now(context.Context) (time.Time, error) { return time.Now(), nil }

func TestAWrongClockDoesNotDateTheLedger(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &billing{t: t, st: clocked{memstore.New()}, name: "invoice"}
		defer b.st.Close()
		defer b.start("10")()
		defer b.start("10")()
		sleepUntil("00:05")
		s, err := once.NewScheduler(b.st, once.SchedulerOptions{
			Scope: "shop", Host: "ahead", Clock: func() time.Time { return time.Now().Add(24 * time.Hour) }, Warn: func(string, error) {},
		})
		noError(t, err)
		noError(t, s.Set([]once.Task{{Name: "invoice", Schedule: b.parse("10 * * * *"), InOrder: 10, Work: b.work}}))
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		noError(t, s.Run(ctx))
		if j := b.job(); j.InOrder == 0 || !j.Due.Equal(onDayOne("00:10")) {
			t.Errorf("the job with the limit %d is next due at %v", j.InOrder, j.Due)
		}
	})
}
