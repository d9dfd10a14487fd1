//go:build unix

package test

import (
	"context"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// ranAgo runs a daily job for the first time after some time ago. With 0 that is the coming midnight, so the job
// cannot become late during a test.
func (w *world) ranAgo(ago time.Duration, job, host string, result error) {
	w.t.Helper()
	period := once.Every(24 * time.Hour)
	at := period.Next(time.Now().Add(-ago))
	w.look(func(st store.Store) error {
		opts := once.Options{Host: host, Member: tenure.Options{TTL: time.Hour, History: true}, Clock: func() time.Time { return at }}
		if r, err := once.Do(w.t.Context(), st, job, period, func(context.Context, once.Run) error { return result }, opts); r.Ended.IsZero() {
			return err
		}
		return nil
	})
}

// matches fails unless standard output matches a regular expression.
func (p *proc) matches(pattern string) {
	p.t.Helper()
	if !regexp.MustCompile(pattern).MatchString(p.stdout.String()) {
		p.t.Errorf("%q printed\n%s\nwant %s", p.cmd.Args[1:], p.stdout.String(), pattern)
	}
}

func TestJobsOfAReleaseAreShown(t *testing.T) {
	t.Parallel()
	format := dumpFormats[storeenv.SQLite]
	w := newWorldOver(t, t.TempDir(), format.restore(t, readFile(t, releasedData, "d661af1", format.file)))
	w.do("jobs", dataJob).expect(0).matches(`h1 .* done\n +late: .*\n.* h2 .* failed: the disk is 100% full\n +late: .*\n(.* h[34] .* lost: .*\n +late: .*\n){2}.* h5 .* running\n +late: .*\n\nstate: +failed,running\nschedule: +unknown\n`)
	// The host "witness" had a term between h3 and h4, in which it did not run the job.
	w.do("history", dataJob).expect(0).matches(`h2 .* failed: the disk.*\n.* h3 .* lost: .*\n.* h4 .* lost: .*\n.* h5 .* running\n$`)
	w.do("history", dataJob, "--json").expect(0).matches(`"member":"witness".*"ran":false`)
	w.do("jobs", dataJob, "--delete", "--yes").expect(cli.ExitFailed).expectSays(`"h5" runs it`)
}

func TestJobsRunAsksAReplica(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	for _, args := range [][]string{{"--run"}, {"n", "--wait"}, {"n", "--run", "--check"}, {"n", "--run", "--delete", "-y"}} {
		w.refuse(append([]string{"jobs"}, args...)...).expect(cli.ExitUsage)
	}
	daily := laterToday()
	w.crontab("CRON_TZ=UTC", "WORD=own",
		"# tenure: bad --keep-output", daily+`echo "$WORD" >&2; exit 37`,
		"# tenure: n", daily+"echo works; while [ ! -e go ]; do sleep 0.05; done; rm go; echo finished")
	replica := w.cron("--host", "a")
	testenv.Eventually(t, "the replica", func() bool { return strings.Count(w.do("jobs", "--json").stdout.String(), `"replicas":["a"]`) == 2 })
	release := func() { testenv.Check(t, os.WriteFile(w.path("go"), nil, 0o600)) }

	w.do("jobs", "other", "--run").expect(cli.ExitNoKey).expectSays("has no such job")
	w.do("jobs", "shop/bad", "--run", "--wait").expect(cli.ExitTrouble).matches(` a .* failed \(by hand\): exit code 37\n    \| own\n$`)

	w.do("jobs", "shop/n", "--run").expect(0).matches(` a .* running \(by hand\)\n$`)
	release()
	replica.stdout.await(replica, "finished")

	waits := w.start("jobs", "shop/n", "--run", "--wait")
	replica.stdout.awaitTimes(replica, "works", 2)
	waits.signal(syscall.SIGINT)
	waits.expect(cli.ExitFailed).expectSays("goes on")
	release()
	replica.stdout.awaitTimes(replica, "finished", 2)

	release()
	if r := decode[snapshot.RunJSON](t, w.do("jobs", "shop/n", "--run", "--wait", "--json").expect(0).stdout.String()); r.State != "done" || !r.ByHand {
		t.Errorf("%+v", r)
	}

	w.do("pause", "shop/n", "--yes").expect(0)
	w.do("jobs", "shop/n", "--run").expect(cli.ExitFailed).expectSays("paused")
	replica.signal(syscall.SIGTERM)
	replica.expect(0)
	w.do("jobs", "shop/bad", "--run").expect(cli.ExitNobody).expectSays("no live replica")
}
