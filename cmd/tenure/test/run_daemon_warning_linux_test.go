package test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestTheWarningAboutADaemonComesOnceWhileTheCommandRuns(t *testing.T) {
	t.Parallel()
	const warning = "has left the daemon"
	for name, c := range map[string]struct {
		flags           []string
		warnings        int
		suggestsTheFlag bool
	}{
		"leader":          {[]string{"--restart", "always"}, 1, true},
		"shards":          {[]string{"--shards", "1", "--settle", "1ms"}, 1, false},
		"--stop-cmd none": {[]string{"--stop-cmd", "none"}, 0, false},
		"--daemons":       {[]string{"--daemons"}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			defer w.remove("run") // ends the daemon
			p := w.start(slices.Concat([]string{"run", "n", "-q", "--ttl", keptTTL}, c.flags, []string{"--", "sh", "-c", daemonClient})...)
			p.stdout.await(p, "works")
			if c.warnings > 0 {
				p.stderr.await(p, warning)
			}
			p.signal(syscall.SIGTERM)
			p.wait()
			if log := p.stderr.String(); count(p, warning) != c.warnings || strings.Contains(log, "--daemons") != c.suggestsTheFlag {
				t.Errorf("it has logged %q", log)
			}
		})
	}
}

func TestAQuietTaskIsWarnedOnlyOfADaemonThatItLeaves(t *testing.T) {
	t.Parallel()
	// The guard looks for daemons before it forwards a signal.
	const script = `trap 'signaled=1' USR1; setsid -f sh -c 'echo $$ >new; mv new pid; exec sleep 1000' >/dev/null 2>&1
		until [ -e pid ]; do sleep 0.02; done; sleep 1; echo works; until [ "$signaled" ]; do sleep 0.02; done
		kill "$(cat pid)"; while kill -0 "$(cat pid)" 2>/dev/null; do sleep 0.02; done`
	for _, restart := range []string{"no", "on-failure"} {
		t.Run(restart, func(t *testing.T) {
			t.Parallel()
			p := newWorld(t).start("run", "n", "-q", "--restart", restart, "--ttl", keptTTL, "--", "sh", "-c", script)
			p.stdout.await(p, "works")
			p.signal(syscall.SIGUSR1)
			if log := p.expect(0).stderr.String(); strings.Contains(log, "daemon") {
				t.Errorf("it has logged %q", log)
			}
		})
	}
}
