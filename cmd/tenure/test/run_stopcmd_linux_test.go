package test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// The work of these tests is a daemon, which no signal of the guard reaches. It locks the file "held" for as long as it runs.
const (
	// daemonClient notes the process ID of its guard, starts the daemon, and ends when the file "go" is there.
	daemonClient = `echo $PPID >pid; touch run
		(setsid flock held sh -c 'touch began; while [ -e run ]; do sleep 0.02; done' >/dev/null 2>&1 &)
		until rm began 2>/dev/null; do sleep 0.02; done; echo works; until [ -e go ]; do sleep 0.02; done`
	// stopDaemon takes its time, so that a successor that does not wait for it meets the daemon.
	stopDaemon = `if [ -e broken ]; then echo no answer; exit 3; fi; if [ -e run ]; then sleep 0.2; fi; rm -f run; flock held true`
	// checkAlone is the work of another host.
	checkAlone = `if flock -n held true; then echo "checked: alone"; else echo "checked: overlap"; fi`
)

// daemonLeader starts a member, and waits until its daemon works.
func (w *world) daemonLeader(id string, flags ...string) *proc {
	w.t.Helper()
	p := w.daemonMember(id, flags...)
	p.stdout.await(p, "works")
	return p
}

func (w *world) daemonMember(id string, flags ...string) *proc {
	w.t.Helper()
	w.t.Cleanup(func() { _ = os.Remove(w.path("broken")) }) // or a guard outlives a failed test
	return w.start(slices.Concat([]string{"run", "n", "--id", id, "--ttl", keptTTL, "--stop-cmd", stopDaemon}, flags, []string{"--", "sh", "-c", daemonClient})...)
}

func (p *proc) worksAlone() {
	p.t.Helper()
	if p.stdout.await(p, "checked: "); strings.Contains(p.stdout.String(), "overlap") {
		p.t.Error("the next leader works beside the daemon")
	}
}

func TestStopCommandPrecedesTheNextLeader(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	ends := map[string]func(*world, *proc){
		"drain":        func(w *world, _ *proc) { w.do("drain", "a", "--yes").expect(0) },
		"TERM":         func(_ *world, a *proc) { a.signal(syscall.SIGTERM) },
		"exit":         func(w *world, _ *proc) { w.write("go", "") },
		"kill":         func(_ *world, a *proc) { a.signal(syscall.SIGKILL) },
		"killed guard": func(w *world, _ *proc) { w.send(w.pid(), syscall.SIGKILL) },
	}
	for mode, flags := range map[string][]string{"leader": nil, "slots": {"--slots", "1"}, "shards": {"--shards", "1", "--settle", "1ms"}} {
		for name, end := range ends {
			t.Run(mode+"/"+name, func(t *testing.T) {
				testenv.Representative(t, mode != "slots" || name == "kill")
				t.Parallel()
				w := newWorld(t)
				a := w.daemonLeader("a", flags...)
				b := w.start(slices.Concat([]string{"run", "n", "--id", "b", "--ttl", keptTTL}, flags, []string{"--", "sh", "-c", checkAlone + "; exec sleep 1000"})...)
				w.awaitCandidate("b")
				end(w, a)
				b.worksAlone()
			})
		}
	}
}

func TestStopCommandBeginsBeforeTheLeaseOfAFrozenLeaderEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	// The deadline of CMD lies about 3 s after each heartbeat, and the lease outlasts the test.
	a := w.daemonLeader("a", "--ttl", "610s", "--heartbeat", "200ms", "--stop-timeout", "10m")
	first := a.token()
	stopUnlocked(a)
	w.tool("flock", "held", "true").begin().expect(0)
	a.signal(syscall.SIGCONT)
	a.stderr.await(a, "only the --stop-timeout was left")
	a.stdout.awaitTimes(a, "works", 2)
	testenv.Eventually(t, "a new term", func() bool { return a.token() > first })
}

func TestFailingStopCommandHoldsUpTheHandOver(t *testing.T) {
	t.Parallel()
	for name, signals := range map[string][]syscall.Signal{"TERM": {syscall.SIGTERM}, "kill": {syscall.SIGKILL}, "two signals": {syscall.SIGTERM, syscall.SIGINT}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			a := w.daemonLeader("a", "-q")
			b := w.member("b", "n", "--", "sh", "-c", checkAlone)
			w.write("broken", "")
			for i, sig := range signals {
				a.signal(sig)
				testenv.Eventually(t, "the failure in the log", func() bool { return strings.Count(a.stderr.String(), "exit code 3 (no answer)") > i })
			}
			w.do("leader", "n").expect(0)
			w.remove("broken")
			b.worksAlone()
		})
	}
}

func TestHungStopCommandIsKilledAndRepeated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.once("true", "--stop-timeout", "1s", "--stop-cmd", "[ -e tried ] || { touch tried; yes hangs; }").expect(0)
	p.printed(&p.stderr, "has not ended within 1s", "the stop command has succeeded", " is done")
}

func TestStopCommandRunsAtTheStart(t *testing.T) {
	t.Parallel()
	t.Run("after a crash of both processes", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.daemonLeader("a").vanish()
		w.tool("flock", "-n", "held", "true").begin().expect(1)
		w.daemonMember("a") // it cannot join before its old session has ended
		w.tool("flock", "held", "true").begin().expect(0)
	})
	t.Run("of cron, for a daemon that got a warning", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.write("go", "")
		p := w.once(daemonClient).expect(0)
		p.printed(&p.stderr, "has left the daemon")
		w.tool("flock", "-n", "held", "true").begin().expect(1)
		w.write("broken", "")
		defer func() { _ = os.Remove(w.path("broken")) }() // as in daemonMember
		w.crontab("# tenure: j --stop-timeout 2s --stop-cmd '"+stopDaemon+"'", "@every 1s "+checkAlone)
		p = w.cron()
		p.stderr.await(p, "has not succeeded since the start")
		w.remove("broken")
		p.worksAlone()
	})
}

func TestStopCommandSparesALeaderOnTheSameHost(t *testing.T) {
	t.Parallel()
	for mode, flags := range map[string][]string{"leader": nil, "slots": {"--slots", "2"}, "shards": {"--shards", "1"}} {
		t.Run("at the start/"+mode, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.daemonLeader("a", flags...)
			w.do("drain", "b", "--yes").expect(0)
			b := w.daemonMember("b", flags...)
			b.stderr.await(b, "member b waits")
			w.read("run")
		})
	}
	t.Run("in a late repeat", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		a := w.daemonLeader("a")
		b := w.member("b", "n", "--stop-cmd", stopDaemon, "--ttl", keptTTL, "--", "sh", "-c", "echo works; exec sleep 1000")
		w.write("broken", "")
		w.expire("a")
		b.stdout.await(b, "works")
		w.remove("broken")
		a.stderr.await(a, "skipped the stop command")
		w.read("run")
	})
}

func TestJobIsTriedAgainAfterItsStopCommand(t *testing.T) {
	t.Parallel()
	const work, stop, want = `echo try >>order; exit 1`, `sleep 0.1; echo stop $TENURE_ELECTION >>order`, "try\nstop n\ntry\nstop n\nhook\n"
	t.Run("once", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.once(work, "--retries", "1", "--retry-delay", "1ms", "--stop-cmd", stop, "--on-failure", "echo hook >>order").expect(1)
		w.awaitContent("order", want)
	})
	t.Run("cron at the time limit", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		w.write("stop", stopDaemon)
		w.write("client", checkAlone+"\n"+daemonClient)
		w.crontab("# tenure: n --max-runtime 1s --stop-cmd 'sh stop'", "@every 1s sh client")
		p := w.cron()
		p.stdout.awaitTimes(p, "checked: ", 2)
		p.worksAlone()
	})
}

func TestClientWithoutAStopCommandIsRefusedUnlessItIsAJob(t *testing.T) {
	t.Parallel()
	const problem = "cannot stop work that docker starts"
	w := newWorld(t)
	testenv.Check(t, w.program("docker", []byte("#!/bin/sh\necho started\n")))
	w.crontab("@daily docker run app")
	const docker = " -q -- ./docker run app"
	for line, code := range map[string]int{
		"run n" + docker:                     cli.ExitRunFailed,
		"once j --now" + docker:              0,
		"once j --now --retry lost" + docker: cli.ExitRunFailed,
		"cron crontab --check":               0,
		"cron crontab --check --retry lost":  cli.ExitFailed,
	} {
		args := strings.Fields(line)
		p := w.do(args...).expect(code)
		p.printed(&p.stderr, problem, "--stop-cmd")
		if code != 0 && strings.Contains(p.stdout.String(), "started") {
			t.Errorf("%s has started the work", line)
		}
		if log := w.do(slices.Insert(args, 2, "--stop-cmd=none")...).expect(0).stderr.String(); strings.Contains(log, problem) {
			t.Errorf("%s with none: %s", line, log)
		}
	}
}

func TestBadStopCommandsOfJobsAreRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.crontab("# tenure: a --stop-cmd x --stop-timeout 25s", "@daily x", "# tenure: b --stop-cmd x --background", "@daily y")
	p := w.refuse("cron", "--check", w.path("crontab")).expect(cli.ExitFailed)
	p.printed(&p.stderr, "with --ttl 33s --heartbeat 3s", "--background lets work go on")
}

// Root without CAP_KILL may not signal another user's process, as a user may not signal sudo.
func TestProcessOfAnotherUserHoldsUpTheHandOver(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		testenv.Missing(t, "root", "run the tests as root, who may change the user")
	}
	for name, flags := range map[string][]string{"TERM": nil, "INT": nil, "stop command": {"--stop-cmd", "[ ! -e armed ] || rm -f run"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			testenv.Check(t, os.Chmod(w.dir, 0o755))
			testenv.Check(t, w.program("weak", fmt.Appendf(nil, "#!/bin/sh\nexec setpriv --bounding-set -kill --inh-caps -kill %q \"$@\"\n", self(t))))
			w.binary = w.path("weak")
			w.write("run", "")
			defer func() { _ = os.Remove(w.path("run")) }() // or the work outlives a failed test
			work := []string{"--", "flock", "held", "setsid", "setpriv", "--reuid", "65534", "sh", "-c", "echo works; while [ -e run ]; do sleep 0.02; done"}
			a := w.lead("a", slices.Concat([]string{"n", "--grace", "0s", "--ttl", keptTTL}, flags, work)...)
			a.stdout.await(a, "works")
			b := w.member("b", "n", "--", "sh", "-c", checkAlone)
			if name == "INT" {
				a.signal(syscall.SIGINT)
			} else {
				a.signal(syscall.SIGTERM)
			}
			a.stderr.await(a, "tenure may not kill process")
			w.do("leader", "n").expect(0)
			if w.write("armed", ""); flags == nil {
				w.remove("run")
			}
			b.worksAlone()
			a.stderr.await(a, "the command was killed")
		})
	}
}
