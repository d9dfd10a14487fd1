package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

// startTalker starts the daemon of world.talker, and waits until that has left the job's session.
const startTalker = "setsid -f sh talker; until [ -e began ]; do sleep 0.02; done"

// talker writes a daemon. Each call of talk makes it print more than a pipe holds to both streams. It ends after the second call.
func (w *world) talker() (talk func(step string)) {
	w.write("talker", `touch began
		for step in 1 2; do
			until [ -e talk$step ]; do [ -e began ] || exit; sleep 0.02; done
			seq 50000 && seq 50000 >&2
			echo $? >code; mv code code$step
		done`)
	return func(step string) {
		w.t.Helper()
		w.write("talk"+step, "")
		w.bash("until [ -e code" + step + " ]; do sleep 0.02; done").expect(0)
		if code := strings.TrimSpace(w.read("code" + step)); code != "0" {
			w.t.Errorf("in step %s, the daemon's output has ended with the code %s", step, code)
		}
	}
}

func TestADaemonOfAJobOutlivesItsOutput(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	const advice = "is discarded"
	for name, job := range map[string]string{
		"cron":       "\n@every 1s [ -e began ] || { " + startTalker + "; }",
		"background": "--background\n@every 1s [ -e began ] || { " + startTalker + "; }; sleep 0.1 &",
		"hook":       "--on-success '[ -e began ] || { " + startTalker + "; }'\n@every 1s true",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			talk := w.talker()
			w.crontab("# tenure: n " + job)
			p := w.cron()
			w.awaitJob("shop/n", "three runs", func(j once.Job) bool { return len(j.Runs) >= 3 })
			talk("1")
			p.signal(syscall.SIGTERM)
			p.expect(0)
			talk("2")
			if n := count(p, advice); n != 1 {
				t.Errorf("the log has the advice %d times", n)
			}
		})
	}
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		talk := w.talker()
		p := w.bash("exec 9>lock; flock 9; tenure once n --now --keep-output --ttl " + keptTTL + " -- sh -c 'exec 9>&-; " + startTalker + "'").expect(0)
		talk("1")
		w.bash("flock -n lock true").expect(0) // the reader of the output has inherited no lock
		talk("2")
		p.expectSays(advice)
		if count(w.once("echo no daemon", "--keep-output").expect(0), advice) != 0 {
			t.Error("a job without a daemon gets the advice")
		}
	})
}

func TestAStoppedJobLogsItsCleanUpThroughTee(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w := newWorld(t)
	const script = `exec > >(tee -a backup.log) 2>&1; trap 'echo "cleaning up"; exit 143' TERM; ./backup`
	testenv.Check(t, w.program("job", []byte("#!/bin/bash\n"+script)))
	testenv.Check(t, w.program("backup", []byte("#!/bin/sh\necho works\nexec sleep 1000\n")))
	p := w.once("exec ./job")
	p.stdout.await(p, "works")
	p.signal(syscall.SIGTERM)
	if code, log := p.wait(), w.read("backup.log"); code != 143 || !strings.Contains(log, "cleaning up") {
		t.Errorf("the exit code is %d, and the script's log has %q", code, log)
	}
}
