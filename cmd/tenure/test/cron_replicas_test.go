//go:build unix

package test

import (
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestAStoppingCronNamesTheJobsThatItWaitsFor(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: long", "@every 1s echo first; sleep 300", "# tenure: lapped --overlap", "@every 1s sleep 300",
		"# tenure: left --background", "@every 1s echo second; sleep 300 &")
	p := w.cron()
	p.stdout.await(p, "first")
	p.stdout.await(p, "second")
	p.stderr.await(p, "goes on beside")
	p.signal(syscall.SIGTERM)
	for _, line := range []string{"long: the stop waits for the run", "lapped: the stop waits for the overlapping", "left: the stop waits for the overlapping"} {
		p.stderr.await(p, line)
	}
}

func TestCronLogsThePauseOfAnAdoptedJob(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: n", "@every 1s echo works")
	u := newUpgrade(w, releasedCommand(t, unnamedCrontabs))
	unnamed := u.as("old").start("cron", "crontab", "--ttl", keptTTL)
	unnamed.stdout.await(unnamed, "works")
	u.as("new").do("pause", "n", "--yes").expect(0)
	for _, p := range []*proc{unnamed, w.cron()} {
		p.stderr.await(p, "job n is paused")
	}
}
