package test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/once"
)

const (
	// obeys is work that locks the file "held" for as long as it runs, and exits with 0 after TERM. It ends when "run" is gone.
	obeys = `exec 9<held; flock 9; trap 'exit 0' TERM; echo works as $$.; while [ -e run ]; do sleep 0.02 9<&-; done`
	// ignores notes each TERM, and goes on.
	ignores = `exec 9<held; flock 9; trap 'echo got TERM' TERM; echo works as $$.; while [ -e run ]; do sleep 0.02 9<&-; done`
	// asNobody runs tenure as an ordinary user. Only its own mount namespace has the sudoers that let this user do anything.
	asNobody = `#!/bin/sh
exec unshare --mount sh -c 'mount --bind sudoers /etc/sudoers && mount --bind "$0" tenure &&
	exec setpriv --reuid 65534 --regid 65534 --clear-groups ./tenure "$@"' %q "$@"
`
	sudoers = "Defaults !fqdn, !syslog, !pam_session, !env_reset, use_pty\n#65534 ALL=(ALL) NOPASSWD: ALL\n"

	foreignWarning = "runs as another user, so tenure may not kill it"
)

// newSudoWorld returns a world whose members may use the real sudo. Its scripts "obeys" and "ignores" are their work.
func newSudoWorld(t *testing.T) *world {
	t.Helper()
	requireNamespaces(t)
	testenv.Program(t, "sudo", "sudo")
	w := newWorld(t)
	testenv.Check(t, os.Chmod(filepath.Dir(w.dir), 0o755))
	testenv.Check(t, os.Chmod(w.dir, 0o777))
	for name, text := range map[string]string{"sudoers": sudoers, "obeys": obeys, "ignores": ignores, "run": "", "held": "", "tenure": ""} {
		testenv.Check(t, os.Chmod(w.write(name, text), 0o644))
	}
	testenv.Check(t, w.program("nobody", fmt.Appendf(nil, asNobody, self(t))))
	w.binary = w.path("nobody")
	w.do("run", "first", "--", "true").expect(0)       // so that this user owns the store
	t.Cleanup(func() { _ = os.Remove(w.path("run")) }) // or the work outlives a failed test
	return w
}

// awaitUnlocked waits until the work has ended.
func (w *world) awaitUnlocked() {
	w.t.Helper()
	w.tool("flock", "held", "true").begin().expect(0)
}

// inScript returns a command that runs line from a file. "tenure run" refuses sudo on its command line, but does not look into scripts.
func (w *world) inScript(line string) []string {
	w.t.Helper()
	testenv.Check(w.t, os.Chmod(w.write("script", line), 0o644))
	return []string{"sh", "script"}
}

func TestSudoIsRefusedForAnOrdinaryUser(t *testing.T) {
	t.Parallel()
	w := newSudoWorld(t)
	p := w.do("run", "n", "--", "sudo", "true").expect(cli.ExitRunFailed)
	p.printed(&p.stderr, "work that sudo starts", "--stop-cmd")
	w.do("run", "n", "--stop-cmd", "none", "--", "sudo", "true").expect(0)
}

func TestWorkUnderSudoEndsWithItsTerm(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	ends := map[string]func(*world, *proc){
		"lost term":    func(w *world, _ *proc) { w.expire("a") },
		"kill":         func(_ *world, a *proc) { a.signal(syscall.SIGKILL) },
		"killed guard": func(w *world, _ *proc) { w.send(w.pid(), syscall.SIGKILL) },
		"freeze":       func(_ *world, a *proc) { stopUnlocked(a) },
	}
	for form, c := range map[string]struct {
		line  string
		flags []string
	}{
		"sudo":       {"exec sudo sh obeys", nil},
		"other user": {"exec sudo -u daemon sh obeys", nil},
		"script":     {"trap : TERM; sudo sh obeys; touch next", nil},
		"shard":      {"exec sudo sh obeys", []string{"--shards", "1", "--settle", "1ms"}},
	} {
		for name, end := range ends {
			t.Run(form+"/"+name, func(t *testing.T) {
				testenv.Representative(t, form == "sudo" || name == "lost term" || name == "killed guard")
				t.Parallel()
				w, ttl := newSudoWorld(t), keptTTL
				if name == "freeze" {
					ttl = lastingTTL.String()
				}
				line := "[ ! -e pid ] || exec sleep 1000; echo $PPID >pid; " + c.line // a later term does not work
				a := w.start(args("run", "n", "--id", "a", "-q", "--ttl", ttl, "--heartbeat", "200ms", c.flags, "--", w.inScript(line))...)
				a.stdout.await(a, "works")
				a.stderr.await(a, foreignWarning)
				end(w, a)
				w.awaitUnlocked()
				a.signal(syscall.SIGKILL)
				w.expectNoProcess()
				if _, err := os.Stat(w.path("next")); err == nil {
					t.Error("the script has gone on after its term")
				}
			})
		}
	}
}

func TestWorkUnderSudoOnATerminalEndsWithItsTerm(t *testing.T) {
	t.Parallel()
	w := newSudoWorld(t)
	a, _ := w.onTerminal(t, args("run", "n", "--id", "a", "--ttl", keptTTL, "--heartbeat", "200ms",
		"--", w.inScript("exec sudo sh -c '[ ! -e ran ] || exit; touch ran; exec sh obeys'"))...)
	a.stderr.await(a, foreignWarning)
	a.stdout.await(a, "works")
	w.expire("a")
	w.awaitUnlocked()
}

func TestAMemberWarnsOnceOfSudoBeforeAnyHeartbeat(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		flags []string
		want  int
	}{
		"shards":            {nil, 1},
		"with stop command": {[]string{"--stop-cmd", "none"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newSudoWorld(t)
			a := w.start(args("run", "n", "-q", "--ttl", keptTTL, "--heartbeat", "10m", "--shards", "3", "--settle", "1ms", c.flags,
				"--", w.inScript("sleep 0.3; sudo sh -c 'echo works; exec sleep 1000'"))...)
			a.stdout.awaitTimes(a, "works", 3)
			a.stderr.awaitTimes(a, foreignWarning, c.want)
			a.signal(syscall.SIGTERM)
			if a.wait(); count(a, foreignWarning) != c.want {
				t.Errorf("it has logged %q", a.stderr.String())
			}
		})
	}
}

func TestWorkThatSudoDoesNotEndIsShownAndHoldsUpTheHandOver(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{"it ignores TERM": "exec sh ignores", "it is below a shell": "sh obeys; true"} {
		for mode, flags := range map[string][]string{"leader": nil, "shard": {"--shards", "1", "--settle", "1ms"}} {
			t.Run(name+"/"+mode, func(t *testing.T) {
				t.Parallel()
				w := newSudoWorld(t)
				a := w.start(args("run", "n", "--id", "a", "--ttl", keptTTL, "--grace", "0s", flags, "--", w.inScript("exec sudo sh -c '"+line+"'"))...)
				a.stdout.await(a, ".\n")
				pid := strings.Trim(a.stdout.String(), "works a.\n")
				b := w.start(args("run", "n", "--id", "b", "--ttl", keptTTL, flags, "--", "sh", "-c", checkAlone+"; exec sleep 1000")...)
				b.stderr.await(b, "member b waits")
				a.signal(syscall.SIGTERM)
				want := "may not kill process " + pid + ","
				a.stderr.await(a, want)
				testenv.Eventually(t, "the work in the status", func() bool { return strings.Contains(w.do("status").stdout.String(), want) })
				w.remove("run")
				b.worksAlone()
				a.stderr.await(a, "all processes of the command have ended")
				if n := strings.Count(a.stdout.String(), "got TERM"); n > 3 { // from the stop, the guard's kill and the parent's
					t.Errorf("the work has got TERM %d times", n)
				}
			})
		}
	}
}

func TestAJobThatWasKilledThroughSudoHasNotSucceeded(t *testing.T) {
	t.Parallel()
	// This work survives the TERM of the stop, and exits with 0 at that of the kill.
	const second = `trap 'trap "exit 0" TERM; echo got TERM' TERM; echo works; while [ -e run ]; do sleep 0.02; done`
	for name, c := range map[string]struct {
		work string
		code int // 0: any failure
		end  func(*world, *proc)
	}{
		"lost term": {obeys, 0, func(w *world, p *proc) { w.expire(p.waits()) }},
		"second signal": {second, 128 + int(syscall.SIGKILL), func(_ *world, p *proc) {
			p.signal(syscall.SIGTERM)
			p.stdout.await(p, "got TERM")
			p.signalAgain(syscall.SIGTERM)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newSudoWorld(t)
			p := w.start("once", "n", "--schedule", "@yearly", "--ttl", keptTTL, "--heartbeat", "200ms", "--grace", "1h", "--retry", "never",
				"--", "sudo", "sh", "-c", c.work)
			p.stdout.await(p, "works")
			p.stderr.await(p, foreignWarning)
			c.end(w, p)
			if code := p.wait(); code == 0 || c.code != 0 && code != c.code || len(w.runsIn(once.Done)) > 0 {
				t.Errorf("exit code %d, records %+v, log:\n%s", code, w.records(), p.stderr.String())
			}
		})
	}
}

func TestAQuietJobWarnsOfSudoOnlyIfItHasNotEndedWell(t *testing.T) {
	t.Parallel()
	t.Run("it succeeds", func(t *testing.T) {
		t.Parallel()
		if log := newSudoWorld(t).once("sudo sleep 1", "-q").expect(0).stderr.String(); log != "" {
			t.Errorf("it has logged %q", log)
		}
	})
	t.Run("it is stopped", func(t *testing.T) {
		t.Parallel()
		p := newSudoWorld(t).once("exec sudo sh obeys", "-q")
		p.stdout.await(p, "works")
		p.signal(syscall.SIGTERM)
		p.wait()
		p.printed(&p.stderr, foreignWarning)
	})
}

// Without a grace, the stop ends the shell above sudo while the kill walks through it. That is a race, so the test has many runs.
func TestCronWarnsOfSudoOnceForEachJobAndEndsItAtTheTimeLimit(t *testing.T) {
	t.Parallel()
	const jobs, runs = 8, 5
	w := newSudoWorld(t)
	var lines []string
	for i := range jobs {
		lines = append(lines, fmt.Sprintf("# tenure: n%d --max-runtime 1s --grace 0s\n@every 1s sudo sh -c 'echo job %[1]d; exec sleep 1000'; true", i))
	}
	w.crontab(lines...)
	testenv.Check(t, os.Chmod(w.path("crontab"), 0o644))
	p := w.cron("-q")
	for i := range jobs {
		p.stdout.awaitTimes(p, fmt.Sprint("job ", i), runs)
	}
	p.stderr.awaitTimes(p, foreignWarning, jobs)
	if count(p, foreignWarning) != jobs {
		t.Errorf("it has logged:\n%s", p.stderr.String())
	}
}
