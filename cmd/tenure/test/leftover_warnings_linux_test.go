package test

import (
	"strings"
	"syscall"
	"testing"
)

func TestAQuietJobWarnsOfItsDaemonOnlyIfTheRunMayBeRepeated(t *testing.T) {
	t.Parallel()
	const warning = "has left the daemon"
	t.Run("it succeeds", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		defer w.remove("run") // ends the daemon
		w.write("go", "")
		if log := w.once(daemonClient, "-q").expect(0).stderr.String(); log != "" {
			t.Errorf("it has logged %q", log)
		}
		jobs := w.do("jobs", "n").expect(0)
		jobs.printed(&jobs.stdout, "it has left a daemon")
	})
	t.Run("it fails", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		defer w.remove("run")
		w.write("go", "")
		p := w.once(daemonClient+"; exit 3", "-q").expect(3)
		p.printed(&p.stderr, warning)
	})
	t.Run("it is stopped, and exits with 0", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		defer w.remove("run")
		p := w.once("trap 'exit 0' TERM; "+daemonClient, "-q")
		p.stdout.await(p, "works")
		p.signal(syscall.SIGTERM)
		p.wait()
		p.printed(&p.stderr, warning)
	})
}

// underHidepid starts a command line of tenure that may not see the processes of other users. Its command, a shell, is one of them.
func (w *world) underHidepid(script string, line ...string) *proc {
	w.t.Helper()
	p := w.shell(`mount --make-rprivate / && mount -t proc -o hidepid=2,gid=65533 proc /proc &&
		exec setpriv --bounding-set -sys_ptrace --inh-caps -sys_ptrace "$TENURE" "$@" 9>held`)
	p.cmd.Args = append(p.cmd.Args, args("sh", line, "--", "setpriv", "--reuid", "65534", "sh", "-c", script)...)
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNS}
	return p.begin()
}

func TestAProcessThatProcHidesGetsAWarning(t *testing.T) {
	t.Parallel()
	requireNamespaces(t)
	const warning, works = "as with hidepid", "echo works; exec sleep 1000"
	for name, c := range map[string]struct {
		line  []string
		warns bool
	}{
		"when a job is stopped":   {[]string{"once", "n", "--schedule", "@yearly"}, true},
		"not for a leader":        {[]string{"run", "n"}, false},
		"not with a stop command": {[]string{"run", "n", "--stop-cmd", "none"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newWorld(t).underHidepid(works, append(c.line, "-q")...)
			p.stdout.await(p, "works")
			p.signal(syscall.SIGTERM)
			p.wait()
			if log := p.stderr.String(); strings.Contains(log, warning) != c.warns {
				t.Errorf("it has logged %q", log)
			}
		})
	}
}
