package command

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

// ranAgo runs a daily job for the first time after some time ago. With 0 that is the coming midnight.
func (w *world) ranAgo(ago time.Duration, job, host string, result error) {
	period := once.Every(24 * time.Hour)
	at := period.Next(time.Now().Add(-ago))
	opts := once.Options{Host: host, Member: tenure.Options{History: true}, Clock: func() time.Time { return at }}
	if r, err := once.Do(w.t.Context(), w.st, job, period, func(context.Context, once.Run) error { return result }, opts); r.Ended.IsZero() {
		w.t.Fatal(err)
	}
}

func TestJobsShowsWhatHappened(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		pass(12 * time.Hour)
		w.ranAgo(0, "job9", "a", nil)
		w.do("jobs --check").expect(0).says("")
		w.ranAgo(0, "job10", "b", &once.ExitError{Code: 37, Output: "disk\tfull\n\x1b[2J\n"})
		w.ranAgo(96*time.Hour, "stale", "c", nil)

		w.do("jobs").expect(0).matches(`^JOB .*\njob9 +ok .* a .* done\njob10 +failed .* b .* failed: exit code 37\nstale +late +@every 1d .* done\n$`)
		w.do("jobs --check").expect(cli.ExitTrouble).matches(`^JOB .*\njob10 .*\nstale .*\n$`)
		w.do("jobs job9 --check").expect(0).says("")
		w.do("jobs job10").expect(0).matches(`exit code 37\n    \| disk    full\n    \| "\\x1b\[2J"\n\nstate: +failed\n`)
		w.do("jobs stale").expect(0).matches(`done\n(.* missed: .*\n){2,}\nstate: +late; no run has begun for `)
		j := value[snapshot.JobJSON](w.do("jobs job10 --json").expect(0))
		if !j.Failed || j.Last.ExitCode != 37 || len(j.Runs) != 1 || !strings.HasPrefix(j.Runs[0].Output, "disk\t") || j.Missed == nil {
			t.Errorf("%+v", j)
		}
		w.do("status").expect(0).matches(`^ELECTION .*\njob10 .* on b: failed: exit code 37\nstale .* job late.*\n$`)
		w.do("status job10").expect(0).matches(`on b: failed: exit code 37\n$`)
		w.completes("jobs job", "job9", "job10")

		w.do("history job10").expect(0).matches(`  failed: exit code 37\n$`)
		w.do("history job10 --clear --yes").expect(0)
		w.do("jobs job10 --check").expect(cli.ExitTrouble)
		w.do("jobs job10 --delete").expect(cli.ExitUsage).expectSays("add --yes")
		w.do("jobs job10 --delete --yes").expect(0).says("job10 is deleted\n")
		w.do("jobs job10 --check").expect(cli.ExitNoKey).expectSays("has no such job")
		for _, args := range [][]string{{"a", "b"}, {""}, {"--delete", "-y"}, {"a", "-y"}, {"a", "--delete", "-y", "--check"}} {
			w.do("jobs", args...).expect(cli.ExitUsage)
		}
	})
}

func TestJobsSaysWhoPausedAJobAndWhy(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.ranAgo(0, "backup", "a", nil)
		for reason, want := range map[tenure.Reason]string{
			{By: "ops", Why: "disk swap"}:     `paused: +by ops: disk swap \(since \d.*\)`,
			{Why: "disk swap"}:                `paused: +disk swap \(since \d.*\)`,
			{}:                                `paused: +\(since \d.*\)`,
			{By: "o\tps", Why: "a\n\x1b[2Jb"}: `paused: +by "o\\tps": "a\\n\\x1b\[2Jb" \(since \d.*\)`,
		} {
			if err := tenure.NewView(w.st, "backup").Pause(t.Context(), reason); err != nil {
				t.Fatal(err)
			}
			w.do("jobs backup").expect(0).matches(`\nstate: +paused\n` + want + `\nschedule: `)
		}
		w.do("unpause backup").expect(0)
		w.do("jobs backup").expect(0).matches(`\nstate: +ok\nschedule: `)
	})
}

func TestRunNamesTheCommandForAJobOfOnce(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.ranAgo(0, "my job", "a", nil)
		w.do("jobs --run", "my job").expect(cli.ExitNobody).expectSays("tenure once 'my job' --now -- CMD")
		w.do("jobs --run --again", "1999-12-31 00:00", "my job").expect(cli.ExitNobody).expectSays("--again '1999-12-31 00:00' -- CMD")
	})
}

func TestAStoppedRunCausesNoWarningOfALoss(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		work := func(ctx context.Context, _ once.Run) error {
			<-ctx.Done()
			return ctx.Err()
		}
		opts := once.Options{Warn: func(err error) { t.Error(err) }}
		w.running.Go(func() { _, _ = once.Now(t.Context(), w.st, "n", work, opts) }) // the test looks at the store
		pass(time.Second)
		w.do("jobs n --stop --yes").expect(0).matches("^n: stopped the run")
	})
}

func TestDeleteRefusesAJobThatAReplicaStillHas(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		replica, err := once.NewScheduler(w.st, once.SchedulerOptions{Host: "a", Scope: "shop"})
		testenv.Check(t, err)
		testenv.Check(t, replica.Set([]once.Task{{Name: "n", Schedule: once.Every(time.Minute), Work: func(context.Context, once.Run) error { return nil }}}))
		w.running.Go(func() { _ = replica.Run(t.Context()) }) // the test looks at the store
		pass(90 * time.Second)
		w.do("jobs shop/n --delete --yes").expect(cli.ExitFailed).expectSays(`the replica on "a" has it`)
		w.do("jobs shop/n").expect(0).matches(`00:01:00.* done\n`)
		testenv.Check(t, replica.Set(nil))
		pass(time.Minute)
		w.do("jobs shop/n --delete --yes").expect(0)
	})
}
