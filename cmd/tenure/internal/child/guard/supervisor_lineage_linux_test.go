package guard

import (
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// The signal orphans a process in another session. After that, the parent can find it only by the guard's report.
func TestAKillJustAfterASignalFindsTheOrphans(t *testing.T) {
	s := newStage(t)
	g := startGuard(t)
	p := runPuppet(t, s, g)
	child := p.spawn(s)
	child.ask("leave")
	child.ask("ignore %d", syscall.SIGTERM)
	kill(t, g.pool.proc.Pid, syscall.SIGSTOP)
	for range 2000 { // they keep the guard busy until the kill
		testenv.Check(t, g.Signal(syscall.SIGTERM))
	}
	kill(t, g.pool.proc.Pid, syscall.SIGCONT)
	p.ended()
	g.Kill()
	g.Wait()
	child.ended()
}
