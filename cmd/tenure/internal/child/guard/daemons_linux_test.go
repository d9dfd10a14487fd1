package guard

import (
	"bytes"
	"os"
	"os/exec"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

// runWith starts a puppet as cmd.
func runWith(t *testing.T, s *stage, g *Guard, cmd Command) *puppet {
	t.Helper()
	cmd.Args = []string{os.Args[0], cmdArg}
	_, err := g.Run(cmd, in(time.Hour))
	testenv.Check(t, err)
	return s.accept()
}

// exitMain lets the main process exit with 0, and waits until the guard has reported that.
func exitMain(t *testing.T, g *Guard, main *puppet) {
	t.Helper()
	main.order("exit 0")
	testenv.Eventually(t, "the end of the main process", func() bool {
		g.pool.mu.Lock()
		defer g.pool.mu.Unlock()
		return g.process.exited
	})
}

func awaitEnd(t *testing.T, g *Guard) Exit {
	t.Helper()
	select {
	case <-g.Done():
	case <-time.After(patience):
		t.Fatal("the command has not ended")
	}
	return g.Wait()
}

func TestDaemonsEndWithTheCommand(t *testing.T) {
	ends := map[string]func(t *testing.T, g *Guard, daemon *puppet){
		"stop":   func(_ *testing.T, g *Guard, _ *puppet) { g.Stop(time.Hour) },
		"signal": func(t *testing.T, g *Guard, _ *puppet) { testenv.Check(t, g.Signal(syscall.SIGINT)) },
		"grace": func(_ *testing.T, g *Guard, daemon *puppet) {
			daemon.ask("ignore %d", syscall.SIGTERM)
			g.Stop(time.Millisecond)
		},
		"kill":     func(_ *testing.T, g *Guard, _ *puppet) { g.Kill() },
		"deadline": func(_ *testing.T, g *Guard, _ *puppet) { _ = g.Extend(in(time.Millisecond)) },
		"loss":     func(t *testing.T, g *Guard, _ *puppet) { kill(t, g.pool.proc.Pid, syscall.SIGKILL) },
	}
	for how, end := range ends {
		for _, state := range []string{"runs", "has exited"} {
			t.Run(how+" while main "+state, func(t *testing.T) {
				s, g := newStage(t), startGuard(t)
				main := runWith(t, s, g, Command{Daemons: true})
				daemon, helper := daemonize(s, main), daemonize(s, main)
				helper.ask("name ssh-agent")
				if state == "has exited" {
					exitMain(t, g, main)
				}
				daemon.ask("ping")
				end(t, g, daemon)
				awaitEnd(t, g)
				gone(t, main, daemon)
				if how != "loss" { // a survey may have recorded the helper before it took its name
					helper.ask("ping")
					helper.order("exit 0")
				}
			})
		}
	}
}

func TestOnlyWaitForAllWaitsForHelpersAndBackgroundJobs(t *testing.T) {
	for _, all := range []bool{false, true} {
		s, g := newStage(t), startGuard(t)
		awaited := make(chan int, 1)
		main := runWith(t, s, g, Command{Daemons: true, WaitForAll: all, Awaited: awaited})
		job, helper := main.spawn(s), daemonize(s, main)
		helper.ask("name gpg-agent")
		if all {
			exitMain(t, g, main)
			job.order("exit 0")
			helper.order("exit 3")
			if exit := awaitEnd(t, g); exit.Leftovers || !exit.HadDaemons {
				t.Errorf("with WaitForAll, got %+v", exit)
			}
			continue
		}
		daemon := daemonize(s, main)
		exitMain(t, g, main)
		if pid := <-awaited; pid != daemon.pid {
			t.Errorf("the command waits for process %d, want %d", pid, daemon.pid)
		}
		job.ask("ping")
		daemon.order("exit 3")
		if exit := awaitEnd(t, g); exit != (Exit{Leftovers: true, DaemonCode: 3, HadDaemons: true}) {
			t.Errorf("got %+v", exit)
		}
		gone(t, job)
		helper.ask("ping")
		helper.order("exit 0")
	}
}

func TestADaemonThatCrashesBeforeTheMainProcessExitsIsReported(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runWith(t, s, g, Command{Daemons: true})
	daemon := daemonize(s, main)
	daemon.order("exit 1")
	testenv.Eventually(t, "the guard has reaped the daemon", func() bool { return procState(daemon.pid) == "" })
	main.order("exit 0")
	if exit := awaitEnd(t, g); !exit.HadDaemons {
		t.Errorf("got %+v", exit)
	}
}

func TestADaemonInAPoolEndsWithItsOwnCommand(t *testing.T) {
	for _, how := range []string{"stop", "kill", "loss", "close", "no mark"} {
		t.Run(how, func(t *testing.T) {
			s, p := newStage(t), startPool(t)
			run := func() (*Process, *puppet) {
				pr, err := p.Run(t.Context(), Command{Args: []string{os.Args[0], cmdArg}, NoTerminal: true, Daemons: true}, Streams{}, in(time.Hour))
				testenv.Check(t, err)
				return pr, s.accept()
			}
			pr, main := run()
			other, otherMain := run()
			if how == "no mark" {
				unlimited := unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
				testenv.Check(t, unix.Prlimit(main.pid, unix.RLIMIT_RSS, &unlimited, nil))
			}
			if how == "loss" {
				stop(t, p.proc.Pid) // so that no survey sees the daemons
			}
			daemon, otherDaemon := daemonize(s, main), daemonize(s, otherMain)
			switch how {
			case "kill":
				pr.Kill()
			case "loss":
				kill(t, p.proc.Pid, syscall.SIGKILL)
			case "close":
				p.Close()
			default:
				pr.Stop(time.Hour)
			}
			pr.Wait()
			gone(t, main, daemon)
			if !p.Lost() {
				otherDaemon.ask("ping")
				other.Kill()
			}
			other.Wait()
			gone(t, otherMain, otherDaemon)
		})
	}
}

func TestTheCommandLastsUntilItsLastDaemonHasEnded(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runWith(t, s, g, Command{Daemons: true})
	first := daemonize(s, main)
	exitMain(t, g, main)
	last := daemonize(s, first)
	first.order("exit 0")
	first.ended()
	testenv.Eventually(t, "the guard has reaped the first daemon", func() bool { return procState(first.pid) == "" }) // or it could be the last
	last.ask("catch %d", syscall.SIGUSR1)
	testenv.Check(t, g.Signal(syscall.SIGUSR1))
	last.read()
	last.order("exit 3")
	if exit := awaitEnd(t, g); exit != (Exit{DaemonCode: 3, HadDaemons: true}) {
		t.Errorf("the command has ended with %+v", exit)
	}
}

func TestDaemonCodeReportsASignalOnlyIfNobodyAskedForTheEnd(t *testing.T) {
	for _, asked := range []bool{false, true} {
		s, g := newStage(t), startGuard(t)
		main := runWith(t, s, g, Command{Daemons: true})
		daemon := daemonize(s, main)
		exitMain(t, g, main)
		want := 0
		if asked {
			g.Stop(time.Hour)
		} else {
			want = 128 + int(syscall.SIGKILL)
			kill(t, daemon.pid, syscall.SIGKILL)
		}
		if exit := awaitEnd(t, g); exit.DaemonCode != want {
			t.Errorf("asked to end: %v; got %+v, want DaemonCode %d", asked, exit, want)
		}
	}
}

func TestDaemonsEndWhenTheMainProcessFails(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runWith(t, s, g, Command{Daemons: true})
	daemon := daemonize(s, main)
	main.order("exit 3")
	if exit := awaitEnd(t, g); exit.Code != 3 {
		t.Errorf("the command has ended with %+v", exit)
	}
	gone(t, daemon)
}

func TestAStopSignalReachesADaemonButNotItsWorker(t *testing.T) {
	for _, state := range []string{"runs", "has exited"} {
		t.Run("main "+state, func(t *testing.T) {
			s, g := newStage(t), startGuard(t)
			main := runWith(t, s, g, Command{Daemons: true, WaitForAll: state == "runs", StopSignal: syscall.SIGTERM})
			daemon := daemonize(s, main)
			worker := daemon.spawn(s)
			daemon.ask("catch %d", syscall.SIGTERM)
			if state == "has exited" {
				exitMain(t, g, main)
			}
			g.Stop(time.Hour)
			daemon.read()
			testenv.Eventually(t, "the end of the main process", func() bool { return procState(main.pid) == "" })
			worker.ask("ping")
			daemon.order("exit 0")
			awaitEnd(t, g)
			gone(t, daemon, worker)
		})
	}
}

func TestAStaleExtensionDoesNotSuspendTheCommand(t *testing.T) {
	g := &group{id: 1, emptied: true, lineage: lineage{}}
	s := &supervisor{groups: map[uint64]*group{1: g}}
	walkStep = s.holdOverdue
	defer func() { walkStep = func() {} }()
	testenv.Check(t, s.command(bytes.TrimSpace(encode(command{Op: opExtend, ID: 1, Until: new(in(-time.Second))}))))
	if g.held {
		t.Error("the guard has suspended the command, although a newer extension may be unread")
	}
}

func TestTheLossOfAGuardEndsAnUnseenDaemonButNotThatOfAHook(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runWith(t, s, g, Command{Daemons: true})
	hookGuard := startGuard(t)
	hook := runWith(t, s, hookGuard, Command{OwnGroupOnly: true})
	server := daemonize(s, hook)
	hook.order("exit 0")
	awaitEnd(t, hookGuard)
	hookGuard.Close()
	check := runPuppet(t, s, startGuard(t))
	stop(t, g.pool.proc.Pid) // so that no survey sees the daemon
	daemon := daemonize(s, main)
	func() {
		g.pool.mu.Lock() // or killFirst may still find the daemon below the dying guard
		defer g.pool.mu.Unlock()
		kill(t, g.pool.proc.Pid, syscall.SIGKILL)
		testenv.Eventually(t, "a new parent", func() bool { return statOf(daemon.pid, statParent) == strconv.Itoa(os.Getpid()) })
	}()
	awaitEnd(t, g)
	gone(t, main, daemon)
	check.ask("ping")
	server.ask("ping")
	server.order("exit 0")
	server.ended()
}

func TestTheParentSuspendsTheCommandBeforeItWalksTheTree(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runPuppet(t, s, g)
	_, inner := nest(s, main)
	var steps atomic.Int32
	walkStep = func() { steps.Add(1) }
	defer func() { walkStep = func() {} }()
	indexChildren(g.pool.proc.Pid)
	enough := steps.Swap(0) + 5 // for the list of the guard's children, even if the guard has more threads by then
	walkStep = func() {
		if steps.Add(1) == enough {
			testenv.Eventually(t, "the suspension", func() bool { return procState(main.pid) == "T" })
		}
	}
	g.Kill()
	if steps.Load() < enough {
		t.Error("the walk was too short for this test")
	}
	awaitEnd(t, g)
	gone(t, main, inner)
}

func TestADeadlineThatPassesDuringAWalkSuspendsTheCommand(t *testing.T) {
	stage := newStage(t)
	cmd := exec.Command(os.Args[0], cmdArg)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	testenv.Check(t, cmd.Start())
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	main := stage.accept()
	g := &group{pgid: main.pid, lineage: lineage{main.pid: ""}, deadline: in(-time.Second)}
	s := &supervisor{groups: map[uint64]*group{1: g}}
	walkStep = s.holdOverdue
	defer func() { walkStep = func() {} }()
	s.survey(g)
	testenv.Eventually(t, "the suspension", func() bool { return procState(main.pid) == "T" })
	g.deadline = in(time.Hour) // an extension was waiting to be read
	s.killOverdue(bootNow())
	main.ask("ping")
}

// If a process is continued and exits before its parent waits, the kernel reports only the exit.
func TestASuspensionEndsWithTheLauncherOfADaemon(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	main := runWith(t, s, g, Command{Daemons: true})
	daemonize(s, main)
	stop(t, main.pid)
	nextStop(t, g)

	stop(t, g.pool.proc.Pid)
	kill(t, main.pid, syscall.SIGCONT)
	main.order("exit 0")
	testenv.Eventually(t, "the launcher exits", func() bool { return procState(main.pid) == "Z" })
	kill(t, g.pool.proc.Pid, syscall.SIGCONT)
	if sig := nextStop(t, g); sig != 0 {
		t.Errorf("the command is suspended by %v, want it to run", sig)
	}
	g.Kill()
	awaitEnd(t, g)
}
