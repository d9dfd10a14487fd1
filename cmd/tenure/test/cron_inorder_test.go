//go:build unix

package test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// These tests use a yearly job, so that its outstanding times don't depend on the machine's speed.

// yearsAgo returns the job's scheduled time of n years ago.
func yearsAgo(n int) time.Time {
	return time.Date(time.Now().UTC().Year()-n, time.January, 1, 0, 0, 0, 0, time.UTC)
}

func stampOf(yearsBack int) string { return yearsAgo(yearsBack).Format(time.RFC3339) }

// periods returns what printsPeriod prints for the times of the given years ago.
func periods(yearsBack ...int) (text string) {
	for _, n := range yearsBack {
		text += stampOf(n+1) + " " + stampOf(n) + "\n"
	}
	return text
}

const (
	// printsPeriod fails for a time if a file of that name exists.
	printsPeriod = `[ ! -e "$TENURE_SCHEDULED" ] || exit 3; echo "$TENURE_PREVIOUS $TENURE_SCHEDULED"`
	printsBlock  = `echo "$TENURE_STATE $TENURE_SCHEDULED [$TENURE_MISSED] $TENURE_REASON"`
)

// oweThreeYears runs the job in order for the time of three years ago, which leaves the three later times outstanding.
func (w *world) oweThreeYears(job string, limit int) {
	w.t.Helper()
	yearly, err := once.Parse("@yearly", time.UTC)
	testenv.Check(w.t, err)
	w.look(func(st store.Store) error {
		opts := once.Options{InOrder: limit, Clock: func() time.Time { return yearsAgo(3) }}
		_, err := once.Do(w.t.Context(), st, job, yearly, func(context.Context, once.Run) error { return nil }, opts)
		return err
	})
}

// failAt makes printsPeriod fail for the time of n years ago.
func (w *world) failAt(n int) (fix func()) {
	testenv.Check(w.t, os.WriteFile(w.path(stampOf(n)), nil, 0o600))
	return func() { testenv.Check(w.t, os.Remove(w.path(stampOf(n)))) }
}

func TestOnceInOrderRunsTheBacklog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.oweThreeYears("n", 10)
	testenv.Check(t, os.WriteFile(w.path("input"), []byte("input\n"), 0o600))
	input, err := os.Open(w.path("input"))
	testenv.Check(t, err)
	defer input.Close()
	p := w.command("once", "n", "--schedule", "@yearly", "--time-zone", "UTC", "--ttl", keptTTL, "--in-order", "--on-success", "echo hook", "--", "sh", "-c", printsPeriod+"; cat")
	p.cmd.Stdin = input
	p.begin().expect(0).says(strings.ReplaceAll(periods(2, 1, 0), "\n", "\ninput\nhook\n"))
	if n := count(p, " is done\n"); n != 3 {
		t.Errorf("%d successes are logged, want 3:\n%s", n, p.stderr.String())
	}
}

func TestOnceInOrderBlocksAfterAFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.oweThreeYears("n", 10)
	fix := w.failAt(1)
	call := func() *proc {
		return w.once(printsPeriod, "-q", "--time-zone", "UTC", "--in-order", "--on-failure", printsBlock)
	}
	again, skip := "tenure once n --again "+stampOf(1), "tenure jobs n --skip "+stampOf(1)
	p := call().expect(3).prints(periods(2)+"failed "+stampOf(1), again, skip)
	p.expectSays(again, skip)
	if n := strings.Count(p.stdout.String(), skip); n != 1 {
		t.Errorf("--on-failure has run %d times, want 1:\n%s", n, p.stdout.String())
	}
	call().expect(cli.ExitRunFailed).says("").expectSays(again, skip)
	fix()
	w.once(printsPeriod, "--again", stampOf(1), "--again", stampOf(0)).expect(cli.ExitRunFailed).says("").expectSays("by itself")
	w.once(printsPeriod, "--again", stampOf(1)).expect(0).says(periods(1))
	call().expect(0).says(periods(0))
}

func TestBlockByTheLimitReachesOneHook(t *testing.T) {
	t.Parallel()
	for _, hooks := range [][]string{{"--on-failure", printsBlock}, {"--on-missed", printsBlock, "--on-failure", "echo failure"}} {
		t.Run(hooks[0], func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.oweThreeYears("n", 2)
			flags := append([]string{"--time-zone", "UTC", "--in-order=2"}, hooks...)
			p := w.once(printsPeriod, flags...).expect(cli.ExitRunFailed)
			p.prints(fmt.Sprintf("blocked %s [%[1]s %s %s] ", stampOf(2), stampOf(1), stampOf(0)), "tenure jobs n --skip ")
			if n := strings.Count(p.stdout.String(), "\n"); n != 1 {
				t.Errorf("got %d lines, want the hook's only:\n%s", n, p.stdout.String())
			}
			w.once(printsPeriod, flags...).expect(cli.ExitRunFailed).says("")
			w.do("jobs", "n", "--check").expect(cli.ExitTrouble).prints("blocked at ", "raise the limit")
			w.do("jobs", "n", "--skip", stampOf(2), "--yes").expect(0)
			w.once(printsPeriod, flags...).expect(0).says(periods(1, 0))
		})
	}
}

func TestOnceBackfill(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	again := func(yearsBack ...int) *proc {
		flags := []string{"--time-zone", "UTC"}
		for _, n := range yearsBack {
			flags = append(flags, "--again", stampOf(n))
		}
		return w.once(`[ ! -e "$TENURE_SCHEDULED" ] || exit 3; echo "$TENURE_SCHEDULED"`, flags...)
	}
	again(4, -1).expect(cli.ExitRunFailed).says("").expectSays("in the future")
	fix := w.failAt(2)
	again(1, 3, 2, 4, 3).expect(3).says(stampOf(4) + "\n" + stampOf(3) + "\n").expectSays("left: --again " + stampOf(2) + " --again " + stampOf(1) + "\n")
	fix()
	again(2, 1).expect(0).says(stampOf(2) + "\n" + stampOf(1) + "\n")
}

func TestInOrderNeedsANamedZone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	// This zone file has one offset of 17 minutes, and its path names no zone.
	zone := "TZif" + strings.Repeat("\x00", 32) + "\x00\x00\x00\x01\x00\x00\x00\x04" + "\x00\x00\x03\xfc\x00\x00" + "ODD\x00"
	testenv.Check(t, os.WriteFile(w.path("zone"), []byte(zone), 0o600))
	w.crontab("# tenure: n --in-order", "@daily true")
	w.command("cron", "--check", "crontab").setenv("TZ="+w.path("zone")).begin().expect(cli.ExitFailed).expectSays("crontab:2: --in-order needs", "--time-zone")
	w.command("once", "n", "--schedule", "@daily", "--in-order", "--", "true").setenv("TZ=" + w.path("zone")).begin().expect(cli.ExitRunFailed).expectSays("--in-order needs")
}

// blockedCron starts a replica whose job succeeds for two years ago, and then fails. It returns when the job is blocked.
func (w *world) blockedCron(flags ...string) (p *proc, fix func()) {
	w.t.Helper()
	w.oweThreeYears("shop/n", 10)
	fix = w.failAt(1)
	w.crontab("CRON_TZ=UTC", "# tenure: n --in-order", "@yearly "+printsPeriod)
	p = w.cron(append(flags, "--raw-output")...)
	p.stderr.await(p, " has failed after ") // the run's term has ended
	w.awaitJob("shop/n", "a block", func(j once.Job) bool { return j.Blocked != "" })
	return p, fix
}

func TestCronReportsABlockOnceToEachHook(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p, _ := w.blockedCron("--on-failure", printsBlock, "--on-missed", printsBlock)
	p.stdout.await(p, "failed "+stampOf(1))
	p.stdout.await(p, "blocked "+stampOf(1))
	w.do("jobs", "shop/n", "--skip", stampOf(1), "--yes").expect(0)
	p.stdout.await(p, periods(0))
	p.signal(syscall.SIGTERM)
	p.expect(0)
	for _, command := range []string{"tenure jobs shop/n --run --again ", "tenure jobs shop/n --skip "} {
		if n := strings.Count(p.stdout.String(), command+stampOf(1)); n != 2 {
			t.Errorf("the hooks got %q %d times, want 2:\n%s", command, n, p.stdout.String())
		}
	}
}

func TestMoveKeepsABlockedJobsBacklog(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"to a small store", "to a full store"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			from, to := "sqlite:"+dir+"/tenure.db", storeenv.Shared(t, storeenv.NATS).URL
			if name == "to a full store" {
				from, to = to, from
			}
			w := newWorldOver(t, dir, from)
			old, fix := w.blockedCron()
			fix()
			w.do("move", "--from", from, "--to", to, "--yes").expect(0)
			w.store = to
			next := w.cron("--store", to, "--raw-output")
			w.awaitJob("shop/n", "a replica", func(j once.Job) bool { return len(j.Replicas) > 0 })
			w.do("jobs", "--store", to, "--check").expect(cli.ExitTrouble).prints("blocked at ", "2 outstanding")
			w.do("jobs", "shop/n", "--store", to, "--run", "--wait", "--again", stampOf(1)).expect(0)
			next.stdout.await(next, periods(0))
			old.signal(syscall.SIGTERM)
			next.signal(syscall.SIGTERM)
			old.expect(0).says(periods(2))
			next.expect(0).says(periods(1, 0))
		})
	}
}
