//go:build unix

package test

import (
	"cmp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// awaitJob waits until a job in the store meets a condition.
func (w *world) awaitJob(name, what string, ok func(once.Job) bool) {
	w.t.Helper()
	w.look(func(st store.Store) error {
		testenv.Eventually(w.t, name+": "+what, func() bool {
			job, err := once.ReadJob(w.t.Context(), st, name)
			return err == nil && ok(job)
		})
		return nil
	})
}

// awaitRecord waits until the job n has a matching record.
func (w *world) awaitRecord(what string, ok func(once.Record) bool) {
	w.t.Helper()
	w.awaitJob(cmp.Or(w.job, "n"), what, func(job once.Job) bool { return slices.ContainsFunc(job.Runs, ok) })
}

func TestKilledBackgroundProcessesAreReported(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	noted := func(r once.Record) bool { return r.State == once.Done && strings.Contains(r.Note, "background") }
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		if p := w.do("once", "n", "--now", "-q", "--ttl", keptTTL, "--", "sh", "-c", "sleep 0 | cat & wait").expect(0); p.stderr.String() != "" {
			t.Errorf("a command that leaves nothing causes %q", p.stderr.String())
		}
		w.once("sleep 1000 &", "-q").expect(0).expectSays("killed the background processes")
		w.awaitRecord("a note", noted)
	})
	t.Run("the remedy lets slow processes finish, and keeps the exit code", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		const remedy = "bash -o pipefail -c '(CMD) 42>&1 | cat'"
		w.once("sleep 1000 &", "--now").expect(0).expectSays(remedy)
		const script = "exec 9>lock > >(sleep 2; cat) 2>&1; echo logged | tee >(exec >copy 2>&1; sleep 4; cat); exit 37"
		w.once(strings.Replace(remedy, "CMD", script, 1), "-q").expect(37).says("logged\n")
		w.bash("grep logged copy").expect(0)
	})
	t.Run("cron", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.crontab("# tenure: n", "@every 1s sleep 1000 &")
		p := w.cron("-q")
		p.stderr.await(p, "give the job --background")
		w.awaitRecord("a note", noted)
	})
}

func TestCronLetsBackgroundProcessesFinish(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	begin := func(t *testing.T, flags ...string) (*world, *proc) {
		t.Parallel()
		w := newWorld(t)
		w.crontab("# tenure: n --background --keep-output",
			"@every 1s (while [ ! -e go ]; do sleep 0.05; done; printf finished) & echo last words >&2; exit 3")
		p := w.cron(flags...)
		p.stderr.awaitTimes(p, "has failed", 2) // the first one does not hold up the second
		return w, p
	}
	t.Run("within the grace", func(t *testing.T) {
		w, p := begin(t, "--grace", "1h")
		w.awaitRecord("the output", func(r once.Record) bool { return r.Output == "last words\n" && r.Note == jobrecord.InBackground })
		p.signal(syscall.SIGTERM)
		p.stderr.await(p, "stopped by a signal")
		w.letGo()
		if p.expect(0); strings.Count(p.stdout.String(), "n | finished\n") != count(p, "last words") {
			t.Errorf("not all have finished:\n%s%s", p.stdout.String(), p.stderr.String())
		}
	})
	t.Run("but not after it", func(t *testing.T) {
		w, p := begin(t, "--grace", "10ms")
		p.signal(syscall.SIGTERM)
		p.expect(0).expectSays("stopped the background processes")
		w.expectNoProcess()
	})
	t.Run("and not after the death of the replica", func(t *testing.T) {
		w, p := begin(t)
		p.signal(syscall.SIGKILL)
		w.expectNoProcess()
	})
}
