//go:build unix

package test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
)

func TestCronWithOverlapGoesOnBesideALongRun(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	begin := func(t *testing.T, flags ...string) (*world, *proc) {
		t.Parallel()
		w := newWorld(t)
		w.crontab("# tenure: n --overlap --keep-output",
			"@every 1s touch begun; while [ ! -e go ]; do sleep 0.05; done; printf broken >&2; exit 3")
		p := w.cron(append(flags, "--on-failure", printsResult, "--on-success", "echo success")...)
		w.awaitFile("begun") // on a busy machine, the first run gives up its seat before the guard has started
		return w, p
	}
	t.Run("and reports its failure", func(t *testing.T) {
		w, p := begin(t, "--background", "--grace", "1h")
		p.stderr.awaitTimes(p, "goes on beside later runs", 2)
		p.signal(syscall.SIGTERM)
		p.stderr.await(p, "stopped by a signal")
		w.letGo()
		p.expect(0).says(strings.Repeat("shop/n | shop/n failed [3] 1 [exit code 3] [broken]\n", count(p, "runs the command")))
	})
	t.Run("and records its failure", func(t *testing.T) {
		w, p := begin(t, "--host", "a")
		p.stderr.await(p, "goes on beside later runs")
		w.awaitJob("shop/n", "a run without the seat", hasDetachedWork)
		w.do("drain", "--host", "a", "--wait", "100ms", "--yes").expect(cli.ExitFailed).expectSays("job shop/n on a")
		w.letGo()
		w.do("drain", "--host", "a", "--wait", "10m", "--yes").expect(0)
		w.awaitJob("shop/n", "a late failure", func(j once.Job) bool {
			return j.Failed() && j.LastSuccess.IsZero() && slices.ContainsFunc(j.Runs, func(r once.Record) bool {
				return r.Note == jobrecord.Overlapped && r.State == once.Failed && r.ExitCode == 3 && r.Ended.After(r.Began)
			}) && slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.Output == "broken" })
		})
		if count(p, "is done") > 0 {
			t.Errorf("the log claims a success: %s", p.stderr.String())
		}
	})
	t.Run("until an operator stops it", func(t *testing.T) {
		w, p := begin(t, "--host", "a")
		p.stderr.awaitTimes(p, "goes on beside later runs", 2)
		w.do("drain", "--host", "a", "--wait", "100ms", "--yes").expect(cli.ExitFailed)
		w.do("jobs", "shop/n", "--stop", "--yes", "--reason", "wrong text").expect(0)
		w.awaitJob("shop/n", "only stopped runs", func(j once.Job) bool {
			return !slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.State != once.Failed || !strings.Contains(r.Error, "wrong text") })
		})
		p.stdout.awaitTimes(p, "wrong text", 2) // the hooks
	})
	t.Run("and --again mends its loss", func(t *testing.T) {
		w, p := begin(t)
		w.awaitJob("shop/n", "a run without the seat", hasDetachedWork)
		p.signal(syscall.SIGKILL)
		var at time.Time
		w.awaitJob("shop/n", "a lost run", func(j once.Job) bool {
			at = j.Runs[0].At
			return j.Runs[0].State == once.Lost
		})
		w.do("jobs", "shop/n", "--stop", "--yes").expect(cli.ExitTrouble) // its replica may only be cut off
		w.do("jobs", "shop/n", "--stop", "--yes").expect(0)
		w.do("once", "shop/n", "--again", at.Format(time.RFC3339), "--on-success", "exit 7", "--", "true").expect(0)
		if r := w.records()[0]; r.State != once.Done || len(r.Earlier()) != 1 || !strings.Contains(r.Note, "--on-success") || !strings.Contains(r.Note, "7") {
			t.Errorf("want a success after a loss, with the failure of its hook: %+v", r)
		}
	})
	t.Run("and --run waits for its result", func(t *testing.T) {
		w, p := begin(t)
		p.stderr.await(p, "goes on beside later runs")
		w.letGo()
		w.do("jobs", "shop/n", "--run", "--again", "2020-01-01 03:00", "--wait").expect(cli.ExitTrouble)
		p.stderr.await(p, "2020-01-01T03:00:00Z has failed")
		w.do("jobs", "shop/n", "--run", "--again", "yesterday").expect(cli.ExitFailed).expectSays("--again")
	})
	t.Run("up to its time limit", func(t *testing.T) {
		_, p := begin(t, "--max-runtime", "1500ms")
		p.stdout.await(p, "n failed [143] 1 [once: the run has reached its time limit of 1.5s")
	})
	t.Run("up to the grace", func(t *testing.T) {
		w, p := begin(t, "--grace", "10ms")
		p.stderr.await(p, "goes on beside later runs")
		p.signal(syscall.SIGTERM)
		p.expect(0).printed(&p.stdout, "n lost [] 1 [the run was lost")
		w.expectNoProcess()
	})
	t.Run("up to the death of the replica", func(t *testing.T) {
		w, p := begin(t)
		p.stderr.await(p, "goes on beside later runs")
		p.signal(syscall.SIGKILL)
		w.expectNoProcess()
	})
}

func hasDetachedWork(j once.Job) bool {
	return slices.ContainsFunc(j.Runs, func(r once.Record) bool { return jobapi.MarksOf(r).DetachedAlive })
}

func TestDrainWaitsForBackgroundProcesses(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: n --background --grace 1h", "@every 1s (while [ ! -e go ]; do sleep 0.05; done) &")
	p := w.cron("--host", "a")
	w.awaitJob("shop/n", "background processes", hasDetachedWork)
	p.signal(syscall.SIGTERM) // a replica that stops still has them
	p.stderr.await(p, "stopped by a signal")
	w.do("drain", "--host", "a", "--wait", "300ms", "--yes").expect(cli.ExitFailed).expectSays("job shop/n on a")
	w.letGo()
	p.expect(0)
	w.do("drain", "--host", "a", "--wait", "10m", "--yes").expect(0)
}

func TestCronWarnsOfAFrameworkWithoutOverlap(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	_, section, _ := strings.Cut(string(readFile(t, "../../../docs/guide/cron.md")), "## Laravel")
	recipe, _, _ := strings.Cut(strings.Split(section, "```text\n")[1], "```")
	for text, warnings := range map[string]int{recipe: 0, "# tenure: --background\n* * * * * php artisan schedule:run": 1} {
		w.crontab(text)
		if p := w.do("cron", "--check", "crontab").expect(0); count(p, "--overlap") != warnings {
			t.Errorf("%s\ncauses %q", text, p.stderr.String())
		}
	}
}

func TestHooksHearOfMissedTimesAndLostRuns(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	t.Run("cron", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.crontab(waitsForGo)
		a := w.cron("--host", "a", "--grace", "10ms", "--on-missed", printsResult)
		a.stdout.await(a, "n missed [] 0 [missed ")
		a.stdout.await(a, " on a had not ended]")
		a.signal(syscall.SIGTERM)
		a.expect(0)
		w.letGo()
		b := w.cron("--on-failure", printsResult)
		b.stdout.await(b, "n lost [] 1 [the run was lost on a: ")
		w.do("jobs", "--check", "--missed", "1h").expect(cli.ExitTrouble)
		w.do("jobs", "--missed", "1h").expect(cli.ExitUsage)
	})
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		call := func() []string {
			p := w.start("once", "n", "--every", "1s", "--ttl", keptTTL, "--on-missed", "echo $TENURE_MISSED", "--", "true")
			p.wait() // a slow host misses its own time
			return strings.Fields(p.stdout.String())
		}
		testenv.Eventually(t, "a run", func() bool { call(); return len(w.records()) > 0 })
		w.awaitJob("n", "lateness", func(j once.Job) bool { return j.Late })
		var first []string
		testenv.Eventually(t, "a report", func() bool { first = call(); return len(first) > 0 })
		if again := call(); slices.Contains(again, first[0]) {
			t.Errorf("reported %q, and then %q", first, again)
		}
	})
}

func TestCronSaysWhyItWaitsForItsStore(t *testing.T) {
	t.Parallel()
	server := storeenv.Own(t, storeenv.RedisFull)
	w := newWorldOver(t, t.TempDir(), server.URL)
	w.crontab(waitsForGo)
	p := w.cron("-q", "--heartbeat", "500ms", "--grace", "1h")
	p.stdout.await(p, "n | works")
	server.Stop()
	w.letGo()
	p.signal(syscall.SIGTERM)
	p.stderr.await(p, "n: waits for the store to record")
	p.stderr.await(p, "for up to a day")
	p.stderr.await(p, "the store has not answered for ")
	server.Restart() // or the guard would wait for it, too
}

func TestAQuietCronDoesNotLogTheTimesOfAPause(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: n", "@every 1s echo works")
	quiet := w.cron("-q")
	quiet.stdout.await(quiet, "works")
	w.do("pause", "shop/n", "--yes").expect(0)
	loud := w.cron()
	if loud.stderr.awaitTimes(loud, "the election is paused", 3); count(quiet, "the election is paused") > 0 {
		t.Errorf("with -q: %s", quiet.stderr.String())
	}
}
