package command

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/inspect"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

// dailyJob is the job "invoice" on one replica. Virtual time starts on 2000-01-01, and times are given as days of that month.
type dailyJob struct {
	mu    sync.Mutex
	fails int   // the day that fails
	days  []int // the days that have succeeded, in order
}

// schedule starts the replica at noon.
func (d *dailyJob) schedule(w *world, inOrder int) (stop func()) {
	pass(12 * time.Hour)
	s, err := once.NewScheduler(w.st, once.SchedulerOptions{Host: "a", Warn: func(string, error) {}, Member: tenure.Options{TTL: time.Hour}})
	testenv.Check(w.t, err)
	testenv.Check(w.t, s.Set([]once.Task{{Name: "invoice", Schedule: once.Every(24 * time.Hour), InOrder: inOrder, Work: d.work}}))
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func (d *dailyJob) work(_ context.Context, r once.Run) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r.At.Day() == d.fails {
		d.fails = 0
		return errors.New("no data")
	}
	d.days = append(d.days, r.At.Day())
	return nil
}

func (d *dailyJob) expect(t *testing.T, days ...int) {
	t.Helper()
	pass(time.Hour)
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Equal(d.days, days) {
		t.Fatalf("the days %v have run, want %v", d.days, days)
	}
}

func TestBlockedJobIsShownAndRepeated(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		d := &dailyJob{fails: 3}
		defer d.schedule(w, 10)()
		pass(4 * 24 * time.Hour)
		const note = `blocked at 2000-01-03 00:00:00Z, because .*; 3 outstanding; .*tenure jobs invoice --run --again 2000-01-03T00:00:00Z.*tenure jobs invoice --skip 2000-01-03T00:00:00Z`
		w.do("jobs --check").expect(cli.ExitTrouble).matches(`\ninvoice +failed,blocked .*\ninvoice: ` + note)
		w.do("status").expect(0).matches(`job failed,blocked.*` + note)
		w.do("jobs invoice").expect(0).matches(`no data\n2000-01-04 .* outstanding\n2000-01-05 .* outstanding\n\n(?s:.*)in order: +3 outstanding; the limit is 10\n(?s:.*)` + note)

		w.do("jobs invoice --run --again 2000-01-03 --again 2000-01-04").fails(cli.ExitFailed, `--again "2000-01-04"`, "by itself")
		d.expect(t, 2)
		w.do("jobs invoice --run --wait --again 2000-01-03").expect(0)
		d.expect(t, 2, 3, 4, 5)
		w.do("jobs --check").expect(0).says("")
	})
}

func TestSkip(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		d := &dailyJob{fails: 2}
		defer d.schedule(w, 10)()
		pass(5 * 24 * time.Hour)
		for _, args := range []string{"invoice --skip 2000-01-02", "--skip 2000-01-02 -y", "invoice --skip 2000-01-02 -y --run", "invoice --reason x"} {
			w.do("jobs " + args).expect(cli.ExitUsage)
		}
		w.do("jobs invoice --skip 2000-02-01 -y").fails(cli.ExitFailed, "2000-02-01")
		w.do("jobs other --skip 2000-01-02 -y").expect(cli.ExitNoKey)
		d.expect(t)

		w.do("pause invoice -y").expect(0)
		w.do("jobs invoice --skip 2000-01-03 -y --reason", "no orders").expect(0).says("invoice: skipped the times from 2000-01-02 00:00:00Z to 2000-01-03 00:00:00Z\n")
		s := value[inspect.SkipJSON](w.do("jobs invoice --skip 2000-01-04T09:00 -y --json --reason old").expect(0))
		if s.Event != "skipped" || s.Why != "old" || s.From.Day() != 4 || !s.To.Equal(s.From) {
			t.Errorf("got %+v", s)
		}
		w.do("jobs").expect(0).matches(`\ninvoice: 2 outstanding, from 2000-01-05 00:00:00Z\n`)
		w.do("unpause invoice").expect(0)
		d.expect(t, 5, 6)
		w.do("jobs invoice").expect(0).matches(`\n2000-01-02 .* skipped: up to 2000-01-03 00:00:00Z: no orders\n2000-01-04 .* skipped: old\n2000-01-05 .* done\n`)
		w.do("jobs --check --missed 240h").expect(0)
	})
}

func TestBackfillStopsAtTheFirstFailure(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		pass(9 * 24 * time.Hour)
		d := &dailyJob{fails: 4}
		defer d.schedule(w, 0)()
		pass(time.Minute)
		w.do("jobs invoice --run --again 2000-01-02 --again 2000-02-01").fails(cli.ExitFailed, "in the future")
		d.expect(t)
		p := w.do("jobs invoice --run --again 2000-01-05 --again 2000-01-03 --again 2000-01-04 --again 2000-01-02 --again 2000-01-03T00:00Z")
		p.expect(cli.ExitTrouble).matches(`^SCHEDULED .*\n2000-01-02 .* done.*\n2000-01-03 .* done.*\n2000-01-04 .* no data\n$`)
		p.expectSays("left: --again 2000-01-04T00:00:00Z --again 2000-01-05T00:00:00Z\n")
		d.expect(t, 2, 3)
		w.do("jobs invoice --run --again 2000-01-04T00:00:00Z --again 2000-01-05T00:00:00Z").expect(0)
		d.expect(t, 2, 3, 4, 5)
	})
}
