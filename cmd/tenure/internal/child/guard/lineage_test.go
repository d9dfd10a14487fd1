//go:build linux

package guard

import (
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// nest starts a process in another group, as GNU timeout does, and one in a third group below that.
func nest(s *stage, p *puppet) (outer, inner *puppet) {
	p.order("spawn-group")
	outer = s.accept()
	outer.order("spawn-group")
	return outer, s.accept()
}

// daemonize starts a process that has left its parent and its session.
func daemonize(s *stage, p *puppet) *puppet {
	parent := p.spawn(s)
	parent.order("spawn-session")
	daemon := s.accept()
	parent.order("exit 0")
	testenv.Eventually(s.t, "a new parent", func() bool { return statOf(daemon.pid, statParent) != strconv.Itoa(parent.pid) })
	return daemon
}

// awaitSurvey sends heartbeats until the guard has seen p.
func awaitSurvey(t *testing.T, pr *Process, p *puppet) {
	t.Helper()
	testenv.Eventually(t, "a survey", func() bool {
		_ = pr.Extend(in(time.Hour))
		pr.pool.mu.Lock()
		defer pr.pool.mu.Unlock()
		return pr.surveyed[p.pid] != ""
	})
}

func TestAReusedNumberIsNoPartOfALineage(t *testing.T) {
	pid := os.Getpid()
	index := childIndex{pid: {pid}}
	if got := (lineage{pid: statOf(pid, statStart)}).among(index); len(got) != 1 {
		t.Errorf("the same process: %v", got)
	}
	if got := (lineage{pid: "1"}).among(index); len(got) != 0 {
		t.Errorf("a later process: %v", got)
	}
}

func TestDescendantsEndWithTheCommand(t *testing.T) {
	for _, how := range []string{"stop", "kill", "deadline", "exit", "loss", "foreign kill"} {
		for _, kind := range []string{"guard", "pool"} {
			t.Run(how+" in a "+kind, func(t *testing.T) {
				s := newStage(t)
				stranger := exec.Command(os.Args[0], cmdArg)
				stranger.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
				if err := stranger.Start(); err != nil {
					t.Fatal(err)
				}
				defer func() { _, _ = stranger.Process.Kill(), stranger.Wait() }()
				bystander := s.accept()
				var pr *Process
				var main *puppet
				if kind == "guard" {
					g := startGuard(t)
					main, pr = runPuppet(t, s, g), g.process
				} else {
					var err error
					if pr, err = startPool(t).Run(t.Context(), Command{Args: []string{os.Args[0], cmdArg}, NoTerminal: true}, Streams{}, in(time.Hour)); err != nil {
						t.Fatal(err)
					}
					main = s.accept()
				}
				outer, inner := nest(s, main)
				daemon := daemonize(s, main)
				inner.order("spawn-session") // as su does
				detached := s.accept()
				switch how {
				case "stop":
					detached.ask("ignore %d", syscall.SIGTERM) // so its parent dies first
					pr.Stop(time.Hour)
					inner.ended()
					detached.ask("ping")
					pr.Kill()
				case "kill":
					pr.Kill()
				case "deadline":
					_ = pr.Extend(in(time.Millisecond))
				case "exit":
					main.order("exit 0")
				case "foreign kill":
					main.order("spawn-session")
					detached = s.accept()
					awaitSurvey(t, pr, detached)
					kill(t, main.pid, syscall.SIGKILL)
				case "loss":
					awaitSurvey(t, pr, detached)
					kill(t, pr.pool.proc.Pid, syscall.SIGKILL)
				}
				select {
				case <-pr.Done():
				case <-time.After(patience):
					t.Fatal("the command has not ended")
				}
				gone(t, main, outer, inner, detached)
				bystander.ask("ping")
				daemon.ask("ping")
				daemon.order("exit 0")
			})
		}
	}
}
