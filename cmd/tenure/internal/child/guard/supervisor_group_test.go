//go:build linux

package guard

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// slack separates a deadline that is enforced late from one that is not enforced. How late a guard
// is depends on the machine.
const slack = 10 * time.Second

func TestStopIsTermThenKill(t *testing.T) {
	t.Run("a command that obeys", func(t *testing.T) {
		s := newStage(t)
		g := startGuard(t)
		runPuppet(t, s, g)
		g.Stop(time.Hour)
		expect(t, g, Exit{Signal: syscall.SIGTERM})
	})
	t.Run("a command that does not", func(t *testing.T) {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		p.ask("ignore %d", syscall.SIGTERM)
		asked := time.Now()
		g.Stop(200 * time.Millisecond)
		expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByGrace})
		if took := time.Since(asked); took < 200*time.Millisecond {
			t.Errorf("killed after %v", took)
		}
	})
	t.Run("a stopped command", func(t *testing.T) {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		stop(t, p.pid)
		g.Stop(time.Hour)
		expect(t, g, Exit{Signal: syscall.SIGTERM})
	})
	t.Run("never later than the deadline", func(t *testing.T) {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		p.ask("ignore %d", syscall.SIGTERM)
		if err := g.Extend(in(300 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		g.Stop(time.Hour)
		expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByDeadline})
	})
	t.Run("a second, shorter grace", func(t *testing.T) {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		p.ask("ignore %d", syscall.SIGTERM)
		g.pool.mu.Lock()
		for _, grace := range []time.Duration{time.Hour, 0, time.Hour} { // only the guard gets these
			g.pool.send(message{line: encode(command{Op: opStop, ID: g.process.id, Grace: grace})})
		}
		g.pool.mu.Unlock()
		expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByGrace})
	})
}

// The request to run can take several writes. Commands that are sent meanwhile must not end up in
// the middle of it, and must not get lost.
func TestCommandsWaitForTheStart(t *testing.T) {
	newStage(t)
	g := startGuard(t)
	stop(t, g.pool.proc.Pid)
	result := make(chan error, 1)
	go func() {
		_, err := g.Run(Command{Args: []string{"sleep", "1000"}, Env: append(os.Environ(), slices.Repeat([]string{"A=" + strings.Repeat("x", 100_000)}, 5)...)}, in(time.Hour))
		result <- err
	}()
	<-g.begun
	if err := g.Extend(in(2 * time.Hour)); err != nil {
		t.Error(err)
	}
	g.Stop(time.Hour)
	kill(t, g.pool.proc.Pid, syscall.SIGCONT)
	if err := <-result; err != nil {
		t.Fatal(err)
	}
	expect(t, g, Exit{Signal: syscall.SIGTERM})
}

func TestKillOverridesStop(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	p.ask("ignore %d", syscall.SIGTERM)
	child.ask("ignore %d", syscall.SIGTERM)
	g.Stop(time.Hour)
	g.Kill()
	expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByKill})
	child.ended()
}

func TestKillEndsAStoppedGroup(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	stop(t, p.pid)
	stop(t, child.pid)
	g.Kill()
	expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByKill})
	child.ended()
}

func TestDeadlineEndsTheGroup(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	files := [2]string{filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")}
	p.ask("stamp %s", files[0])
	child.ask("stamp %s", files[1])
	d := in(300 * time.Millisecond)
	if err := g.Extend(d); err != nil {
		t.Fatal(err)
	}
	expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByDeadline})
	child.ended()
	for _, f := range files {
		late(t, f, d.Boot)
	}
}

// late checks that the last stamp in file is not more than slack after the deadline.
func late(t *testing.T, file string, deadline int64) {
	t.Helper()
	if over := time.Duration(lastStamp(t, file) - deadline); over > slack {
		t.Errorf("lived %v after its deadline", over)
	}
}

func TestExtensionsKeepItAlive(t *testing.T) {
	testenv.Slow(t)
	s := newStage(t)
	g := startGuard(t)
	first := in(2 * time.Second)
	run(t, g, first, os.Args[0], cmdArg)
	for n := range 10 {
		if err := g.Extend(in(time.Hour + time.Duration(n)*time.Minute)); err != nil {
			t.Fatal(err)
		}
	}
	p := s.accept()
	testenv.Eventually(t, "the expected state", func() bool { return bootNow() > first.Boot })
	p.order("exit 5")
	expect(t, g, Exit{Code: 5})
}

func TestPassedDeadlineStaysPassed(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	runPuppet(t, s, g)
	g.pool.mu.Lock()
	g.process.deadline = in(-time.Second)
	g.pool.mu.Unlock()
	if err := g.Extend(in(time.Hour)); !errors.Is(err, ErrDeadline) {
		t.Errorf("extend: %v", err)
	}
}

// After a jump of the wall clock, the deadline on that clock is much nearer than the one on the
// boot clock.
func TestWallClockCountsToo(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	runPuppet(t, s, g)
	g.pool.mu.Lock()
	d := Deadline{Boot: in(time.Hour).Boot, Wall: time.Now().Add(200 * time.Millisecond).UnixNano()}
	g.pool.send(message{line: encode(command{Op: opExtend, ID: g.process.id, Until: &d})}) // only the guard gets this
	g.pool.mu.Unlock()
	expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByDeadline})
}

func TestBackgroundJobsEndWithTheCommand(t *testing.T) {
	testenv.Slow(t)
	for _, obeys := range []bool{true, false} {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		child := p.spawn(s)
		if !obeys {
			child.ask("ignore %d", syscall.SIGTERM)
		}
		ended := time.Now()
		p.order("exit 4")
		expect(t, g, Exit{Code: 4, Leftovers: true})
		child.ended()
		if took := time.Since(ended); took < leftoverDelay || obeys == (took >= leftoverDelay+LeftoverGrace) {
			t.Errorf("obeys %t: took %v", obeys, took)
		}
	}
}

func TestDeadlineHoldsForBackgroundJobs(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	child.ask("ignore %d", syscall.SIGTERM)
	if err := g.Extend(in(300 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	p.order("exit 4")
	expect(t, g, Exit{Code: 4, Killed: ByDeadline})
	child.ended()
}

// The guard cannot wait for a member whose own parent has left the group, and that parent may
// leave the member as a zombie.
func TestMemberWithAParentElsewhere(t *testing.T) {
	for _, byGuard := range []bool{true, false} {
		s := newStage(t)
		g := startGuard(t)
		p := runPuppet(t, s, g)
		middle := p.spawn(s)
		member := middle.spawn(s)
		middle.ask("leave")
		if byGuard {
			p.order("exit 6")
			expect(t, g, Exit{Code: 6, Leftovers: true, Daemon: middle.pid})
		} else {
			kill(t, g.pool.proc.Pid, syscall.SIGKILL)
			expect(t, g, Exit{Signal: syscall.SIGKILL, Killed: ByLoss})
		}
		member.ended()
		_, _ = middle.c.Write([]byte("exit 0\n")) // the parent of a lost guard has killed it, if p was slow to die
		middle.ended()
	}
}

func TestOrphansAreReapedWhileTheCommandRuns(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	grandchild := child.spawn(s)
	child.order("exit 0")
	child.ended()
	grandchild.order("exit 0")
	testenv.Eventually(t, "the expected state", func() bool { return procState(grandchild.pid) == "" })
	p.order("exit 0")
	expect(t, g, Exit{})
}

// A process that has left its parent and its session is reported, and not killed.
func TestDaemonOutlivesTheGroup(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	p.order("spawn-session")
	daemon := s.accept()
	p.order("exit 0")
	expect(t, g, Exit{Daemon: daemon.pid})
	g.Close()
	if got := daemon.ask("ignore %d", syscall.SIGUSR1); got != "ok" {
		t.Errorf("daemon says %q", got)
	}
	if parent := parentOf(t, daemon.pid); parent == os.Getpid() {
		t.Error("the daemon has become a child of this process, which will not reap it")
	}
	daemon.order("exit 0")
	daemon.ended()
}
