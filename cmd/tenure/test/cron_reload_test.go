//go:build unix

package test

import (
	"os"
	"runtime"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

func TestCronFollowsAConfigMap(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	// The kubelet writes each version into a new folder, and swaps one link.
	publish := func(version, text string) {
		testenv.Check(t, os.MkdirAll(w.path("map/.."+version), 0o700))
		testenv.Check(t, os.WriteFile(w.path("map/.."+version+"/jobs"), []byte(text), 0o600))
		testenv.Check(t, os.Symlink(".."+version, w.path("map/..new")))
		testenv.Check(t, os.Rename(w.path("map/..new"), w.path("map/..data")))
	}
	publish("1", `@every 1s echo '{"version":1}'`+"\n")
	testenv.Check(t, os.Symlink("..data/jobs", w.path("map/jobs")))
	p := w.start("cron", "map", "--name", "shop", "--ttl", keptTTL, "--raw-output", "--json")
	p.stdout.await(p, `{"version":1}`+"\n")
	publish("2", `@every 1s echo '{"version":2}'`+"\n")
	p.stdout.await(p, "}\n"+`{"version":2}`+"\n")
}

func TestCronKeepsItsJobsWhileTheFileIsEmptyOrMissing(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for says, harm := range map[string]func(string) error{
		"has no jobs now": func(file string) error { return os.Truncate(file, 0) },
		"no such file":    os.Remove,
	} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.crontab("@every 1s true")
			p := w.cron()
			p.stderr.await(p, "1 job")
			testenv.Check(t, harm(w.path("crontab")))
			p.stderr.await(p, says)
			p.stderr.awaitTimes(p, "is done", count(p, "is done")+2)
		})
	}
}

func TestARunByHandWarnsOfARefusedEdit(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	w.crontab("# tenure: n", "@yearly true")
	p := w.cron()
	p.stderr.await(p, "1 job")
	w.crontab("# tenure: n", "0 33 * * * false")
	w.awaitJob("shop/n", "the refusal", func(job once.Job) bool { return len(job.Refused) > 0 })
	w.do("jobs", "shop/n", "--run", "--wait").expect(0).expectSays("its earlier command")
}

func TestCronTellsTheManagerOfAReloadAfterUSR2(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w, m := newWorld(t), newManager(t)
	w.crontab("@yearly true")
	p := w.managed(m, "cron", "crontab", "--name", "shop").setenv("WATCHDOG_USEC=60000000").begin()
	for _, text := range []string{"READY=1", "WATCHDOG=1", "STATUS=crontab: 1 job"} {
		m.await(text)
	}
	m.forgetAll()
	w.crontab() // only a signal loads this
	p.signal(syscall.SIGUSR2)
	for _, text := range []string{"RELOADING=1", "STATUS=crontab: 0 jobs", "READY=1"} {
		m.await(text)
	}
	if runtime.GOOS == "linux" {
		m.await("MONOTONIC_USEC=")
	}
	p.signal(syscall.SIGTERM)
	m.await("STOPPING=1")
	p.expect(0)
}
