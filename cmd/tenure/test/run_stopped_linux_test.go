package test

import (
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

// interactiveShell starts a shell with job control on its own terminal. Closing keys closes the
// window of the shell.
func (w *world) interactiveShell(t *testing.T) (p *proc, keys *os.File) {
	t.Helper()
	bash := testenv.Program(t, "bash", "bash")
	tty, keys := newTerminal(t)
	p = w.command()
	p.cmd.Path, p.cmd.Args = bash, []string{"bash", "--norc", "--noprofile", "-i"}
	p.cmd.Stdin, p.cmd.Stdout, p.cmd.Stderr = tty, tty, tty
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	go func() { _, _ = io.Copy(&p.stderr, keys) }()
	p.begin()
	if err := tty.Close(); err != nil {
		t.Fatal(err)
	}
	return p, keys
}

// asks is a command that works after it has got the terminal.
const asks = `sh -c 'stty sane && echo >works; exec sleep 1000'`

// TestABackgroundCommandThatAsksForTheTerminal checks a background command that the kernel suspends
// because it asks for the terminal.
func TestABackgroundCommandThatAsksForTheTerminal(t *testing.T) {
	t.Parallel()
	t.Run("gets it in the foreground", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		shell, keys := w.interactiveShell(t)
		types(t, keys, `"$TENURE" run n -- `+asks+" &\n")
		shell.shows("it asked for the terminal in the background")
		w.expectLeader("n")
		types(t, keys, "fg\n")
		w.awaitFile("works")
		types(t, keys, "\x03") // reaches the command
		types(t, keys, "echo code $?\n")
		shell.shows("code 130")
		w.do("history", "n").expect(0).matches(`told to stop by a signal: interrupt`) // and so no outage
		hangUp(t, keys)
		shell.wait()
		w.expectNoProcess()
		w.expectEmpty()
	})
	t.Run("frees the seat when its window is closed", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		shell, keys := w.interactiveShell(t)
		types(t, keys, `"$TENURE" run n -- `+asks+" &\n")
		shell.shows("it asked for the terminal in the background")
		next := w.member("next", "n", "--", "echo", "works")
		hangUp(t, keys)
		next.expect(0).says("works\n")
		w.expectNoProcess() // the shell does not wait for its jobs
		w.expectEmpty()
	})
	t.Run("frees the seat when nobody hangs up on it", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		shell, keys := w.interactiveShell(t)
		types(t, keys, `"$TENURE" run n -- `+asks+" & disown\n")
		shell.shows("it asked for the terminal in the background")
		next := w.member("next", "n", "--", "echo", "works")
		hangUp(t, keys)
		next.expect(0).says("works\n")
		w.expectNoProcess() // the shell does not wait for its jobs
		w.expectEmpty()
	})
}

// pid returns the process id of a run's command. The command has written it to the file pid.
func (w *world) pid() int {
	w.t.Helper()
	w.awaitFile("pid")
	pid, err := strconv.Atoi(strings.TrimSpace(w.read("pid")))
	if err != nil {
		w.t.Fatal(err)
	}
	return pid
}

func (w *world) send(pid int, sig syscall.Signal) {
	w.t.Helper()
	if err := syscall.Kill(pid, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
		w.t.Fatal(err)
	}
}

// working writes its process id to a file, in one step, and works.
var working = []string{"--", "sh", "-c", "echo $$ >new && mv new pid && exec sleep 1000"}

// TestACommandThatSomebodyHasStopped checks a command that somebody suspends with kill -STOP, for
// example to inspect it. The run leaves it suspended, unless it has to end it.
func TestACommandThatSomebodyHasStopped(t *testing.T) {
	t.Parallel()
	t.Run("leads until it is continued", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		p := w.command(append([]string{"run", "n"}, working...)...)
		p.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // no terminal at all
		p.begin()
		pid := w.pid()
		for i := range 2 {
			w.send(pid, syscall.SIGSTOP)
			p.stderr.awaitTimes(p, "the command is suspended by a signal", i+1)
			w.expectLeader("n")
			w.send(pid, syscall.SIGCONT)
			p.stderr.awaitTimes(p, "the command continues", i+1)
		}
		p.signal(syscall.SIGTERM)
		p.expect(128 + 15)
		w.expectEmpty()
	})
	t.Run("is shown by status until it continues or ends", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		p := w.start(append([]string{"run", "n", "--id", "a", "--restart", "always"}, working...)...)
		pid := w.pid()
		for _, sig := range []syscall.Signal{syscall.SIGCONT, syscall.SIGKILL} {
			w.send(pid, syscall.SIGSTOP)
			w.awaitPrinted("status n", "a is not ready: the command is suspended by a signal")
			w.send(pid, sig)
			testenv.Eventually(t, "a ready member after "+sig.String(), func() bool {
				return !strings.Contains(w.do("status", "n").expect(0).stdout.String(), "not ready")
			})
		}
		p.signal(syscall.SIGTERM)
		p.wait()
	})
	t.Run("ends when it is told to", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		p := w.start(append([]string{"run", "n", "--grace", "1m"}, working...)...)
		w.send(w.pid(), syscall.SIGSTOP)
		p.stderr.await(p, "the command is suspended by a signal")
		p.signal(syscall.SIGINT)
		p.expect(128 + 2)
		w.expectEmpty()
	})
	t.Run("hands over after --max-stopped", func(t *testing.T) {
		t.Parallel()
		w := newWorld(t)
		p := w.start(append([]string{"run", "n", "--max-stopped", "1s", "--grace", "1m"}, working...)...)
		pid := w.pid()
		next := w.member("next", "n", "--", "echo", "works")
		w.send(pid, syscall.SIGSTOP)
		p.expect(cli.ExitRunTimeout).expectSays("it is ended in 1s", "has been suspended for 1s, the --max-stopped")
		next.expect(0).says("works\n")
		w.expectEmpty()
	})
}

// TestAHookThatAsksForTheTerminal checks that a hook that the kernel has suspended ends at its
// timeout, like a hook that hangs.
func TestAHookThatAsksForTheTerminal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	shell, keys := w.interactiveShell(t)
	types(t, keys, `"$TENURE" campaign n --once --hook-timeout 1s --on-elected 'stty sane </dev/tty' &`+"\n")
	shell.shows("has not ended within 1s")
	hangUp(t, keys)
	shell.wait()
	w.expectNoProcess() // the shell does not wait for its jobs
	w.expectEmpty()
}
