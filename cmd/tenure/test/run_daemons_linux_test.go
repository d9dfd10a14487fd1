package test

import (
	"syscall"
	"testing"
)

func TestATermLastsAsLongAsItsDaemon(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{"leader": nil, "slot": {"--slots", "1"}, "shard": {"--shards", "1", "--settle", "1ms"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			// The daemon holds a lock, and reports only after its starter has gone.
			w.write("daemon", `exec 9>lock; flock 9; while kill -0 $1 2>/dev/null; do sleep 0.02; done; echo works; exec sleep 1000`)
			line := args("run", "n", "--ttl", keptTTL, flags, "--", "sh", "-c")
			a := w.start(args(line, "setsid -f sh daemon $$")...)
			a.stdout.await(a, "works")
			a.stderr.await(a, "--stop-cmd none")
			b := w.start(args(line, "flock -n lock true || echo overlap; echo works; exec sleep 1000")...)
			a.signal(syscall.SIGTERM)
			b.stdout.await(b, "works")
			b.signal(syscall.SIGTERM)
			b.says("works\n")
		})
	}
}

func TestStopCmdNoneLeavesADaemonRunning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	defer w.remove("run") // ends the daemon
	w.write("go", "")
	if log := w.do("run", "n", "-q", "--stop-cmd", "none", "--", "sh", "-c", daemonClient).expect(0).stderr.String(); log != "" {
		t.Errorf("it has logged %q", log)
	}
	w.shell("flock -n held true").begin().expect(1)
}

func TestTheChildOfAHiddenProcessEndsWithTheTerm(t *testing.T) {
	t.Parallel()
	requireNamespaces(t)
	for _, how := range []string{"TERM", "depose"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			p := w.underHidepid(`flock 9; setsid sh -c 'echo works; exec sleep 1000' & wait`, "run", "n", "--ttl", keptTTL)
			p.stdout.await(p, "works")
			if how == "depose" {
				w.do("depose", "n", "--yes").expect(0)
				p.stderr.await(p, "waiting to lead again")
			}
			p.signal(syscall.SIGTERM)
			p.wait()
			w.shell("flock -n held true").begin().expect(0)
		})
	}
}
