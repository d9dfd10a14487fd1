//go:build linux

package guard

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

// heir starts a parent that has a session and a guard.
func heir(t *testing.T) (s *stage, parent *puppet, guardPid int) {
	t.Helper()
	s = newStage(t)
	parent, _ = startParent(t, s, nil)
	parent.ask("session 7")
	if _, err := fmt.Sscanf(parent.ask("start"), "guard %d", &guardPid); err != nil {
		t.Fatal(err)
	}
	return s, parent, guardPid
}

// command makes the parent run a puppet. The guard then connects to the store without waiting for
// the parent's death.
func (p *puppet) command(s *stage) (cmd, st *puppet) {
	p.t.Helper()
	p.ask("run 3600000 %s %s", os.Args[0], cmdArg)
	for range 2 {
		if q := s.accept(); q.role == "store" {
			st = q
		} else {
			cmd = q
		}
	}
	p.expect(st, "open url", "ok")
	return cmd, st
}

// expect waits for a request to the store and answers it.
func (p *puppet) expect(st *puppet, request, answer string) {
	p.t.Helper()
	if got := st.read(); got != request {
		p.t.Fatalf("the store is asked %q, want %q", got, request)
	}
	st.order("%s", answer)
}

// endsSilently fails if the process says anything before its end.
func (p *puppet) endsSilently() {
	p.t.Helper()
	_ = p.c.SetReadDeadline(time.Now().Add(patience))
	if got, err := p.in.ReadString('\n'); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		p.t.Fatalf("%s %d says %q, %v, and was to end", p.role, p.pid, got, err)
	}
}

// When a leader crashes, its session ends, but only after its command is gone.
func TestTheSessionOfADeadParentEndsAfterItsCommand(t *testing.T) {
	s, parent, _ := heir(t)
	cmd, st := parent.command(s)
	child := cmd.spawn(s)
	kill(t, parent.pid, syscall.SIGKILL)
	if got := st.read(); got != "revoke 7" {
		t.Errorf("the store is asked %q", got)
	}
	for _, p := range []*puppet{cmd, child} {
		if state := procState(p.pid); state != "" && state != "Z" {
			t.Errorf("process %d is in state %s, and the session has ended", p.pid, state)
		}
	}
	st.order("ok")
}

// The kernel closes the socket of a killed process only after it has freed its memory.
func TestTheGuardOfAKilledParentDoesNotWaitForTheSocket(t *testing.T) {
	s, parent, guardPid := heir(t)
	cmd, st := parent.command(s)
	parent.ask("share")
	s.accept()
	kill(t, parent.pid, syscall.SIGKILL)
	testenv.Eventually(t, "the end of the command", func() bool {
		_ = syscall.Kill(guardPid, syscall.SIGCHLD) // the kernel's own signal can come a moment too early
		return procState(cmd.pid) == ""
	})
	parent.expect(st, "revoke 7", "ok")
}

// When a waiting member crashes, its session ends too. Otherwise the dead member could be elected.
func TestTheSessionOfADeadCandidateEnds(t *testing.T) {
	s, parent, _ := heir(t)
	parent.ask("session 8")
	kill(t, parent.pid, syscall.SIGKILL)
	st := s.accept()
	parent.expect(st, "open url", "ok")
	parent.expect(st, "revoke 8", "ok")
}

func TestASessionEndsOnlyAfterTheFirstCommandHasSucceeded(t *testing.T) {
	for name, tt := range map[string]struct {
		limit    int // milliseconds
		line     string
		released bool
	}{
		"success": {60_000, "echo done > ", true},
		"failure": {60_000, "exit 3; echo > ", false},
		"overrun": {100, "sleep 1000; echo > ", false},
	} {
		t.Run(name, func(t *testing.T) {
			s, parent, guardPid := heir(t)
			file := filepath.Join(t.TempDir(), "done")
			parent.ask("first %d %s%s", tt.limit, tt.line, file)
			cmd, st := parent.command(s)
			kill(t, parent.pid, syscall.SIGKILL)
			if !tt.released {
				st.endsSilently()
				testenv.Eventually(t, "the expected state", func() bool { return procState(guardPid) == "" || procState(guardPid) == "Z" })
				return
			}
			parent.expect(st, "revoke 7", "ok")
			if _, err := os.Stat(file); err != nil {
				t.Errorf("the session has ended, and the first command has not run: %v", err)
			}
			cmd.ended()
		})
	}
}

func TestAKeptSessionIsLeftToItsTTL(t *testing.T) {
	s, parent, _ := heir(t)
	_, st := parent.command(s)
	parent.ask("keep true")
	kill(t, parent.pid, syscall.SIGKILL)
	st.endsSilently()
}

// A guard that was killed may have left processes of the command behind. So nothing ends the
// session.
func TestNobodyEndsASessionWithoutAGuard(t *testing.T) {
	s, parent, guardPid := heir(t)
	_, st := parent.command(s)
	stop(t, parent.pid)
	kill(t, guardPid, syscall.SIGKILL)
	kill(t, parent.pid, syscall.SIGKILL)
	st.endsSilently()
}

// A stopped parent may continue, so the guard must not end its session.
func TestTheSessionOfAStoppedParentDoesNotEnd(t *testing.T) {
	s, parent, _ := heir(t)
	cmd, st := parent.command(s)
	parent.ask("extend 300")
	stop(t, parent.pid)
	cmd.ended() // at the deadline
	_ = st.c.SetReadDeadline(time.Now().Add(300 * time.Millisecond))
	if got, err := st.in.ReadString('\n'); err == nil {
		t.Errorf("the store is asked %q", got)
	}
	kill(t, parent.pid, syscall.SIGCONT)
	parent.read() // the parent reports how the command ended
}

// A guard waits only for a limited time for a store that it cannot reach.
func TestAGuardGivesUpOnAStoreThatIsAway(t *testing.T) {
	testenv.Slow(t)
	s, parent, guardPid := heir(t)
	kill(t, parent.pid, syscall.SIGKILL)
	began := time.Now()
	for procState(guardPid) != "" && procState(guardPid) != "Z" {
		_ = s.listener.SetDeadline(time.Now().Add(100 * time.Millisecond))
		if c, err := s.listener.Accept(); err == nil {
			_, _ = c.Write([]byte("away\n"))
		}
	}
	if took := time.Since(began); took < releaseTimeout {
		t.Errorf("gave up after %v, want %v", took, releaseTimeout)
	}
}

// A guard outlives every signal but KILL, so a stalled log must not keep it.
func TestAGuardEndsAlthoughItsLogIsFull(t *testing.T) {
	testenv.Slow(t)
	s := newStage(t)
	unread, log, err := os.Pipe()
	testenv.Check(t, err)
	defer unread.Close()
	defer log.Close()
	size, err := unix.FcntlInt(log.Fd(), unix.F_GETPIPE_SZ, 0)
	testenv.Check(t, err)
	_, err = log.Write(make([]byte, size))
	testenv.Check(t, err)

	parent, _ := startParent(t, s, func(c *exec.Cmd) { c.Stderr = log })
	parent.ask("session 7")
	parent.ask("start")
	parent.ask("first 60000 exit 3") // the guard logs this failure
	_, st := parent.command(s)
	kill(t, parent.pid, syscall.SIGKILL)
	st.endsSilently()
}

// After a stall, the guards of all members would log in at once.
func TestAfterALostSessionTheGuardConnectsOnlyWhenItMust(t *testing.T) {
	s, parent, _ := heir(t)
	parent.ask("session 8")
	parent.ask("run 3600000 %s %s", os.Args[0], cmdArg)
	s.accept()
	testenv.Check(t, s.listener.SetDeadline(time.Now().Add(10*firstPause)))
	if _, err := s.listener.Accept(); err == nil {
		t.Fatal("the guard has connected at once")
	}
	kill(t, parent.pid, syscall.SIGKILL)
	st := s.accept()
	parent.expect(st, "open url", "ok")
	parent.expect(st, "revoke 8", "ok")
}
