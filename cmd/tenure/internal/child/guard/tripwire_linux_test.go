package guard

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/internal/testenv"
)

// awaitWire waits until the guard has aimed a wire of pr at p's group. The guard sets the owners of the two ends one after the other, and a
// wire with only one owner may not trip.
func awaitWire(t *testing.T, pr *Process, p *puppet) {
	t.Helper()
	aimed := func(fd int) bool {
		// The result is the negative ID, which looks like an error number if it is small.
		owner, err := unix.FcntlInt(uintptr(fd), unix.F_GETOWN, 0)
		return owner == -p.pgid || errors.Is(err, syscall.Errno(p.pgid))
	}
	testenv.Eventually(t, "a tripwire", func() bool {
		_ = pr.Extend(in(time.Hour))
		for ends := range slices.Chunk(pr.wires.fds, 2) {
			if aimed(ends[0]) && aimed(ends[1]) {
				return true
			}
		}
		return false
	})
}

// The test stands in for the dying parent: it closes the wires without disarming them, and keeps the pool from cleaning up.
func TestTheKernelKillsTheCommandAfterTheParentAndTheGuard(t *testing.T) {
	for _, kind := range []string{"guard", "pool"} {
		t.Run(kind, func(t *testing.T) {
			s, cmd := newStage(t), Command{Args: []string{os.Args[0], cmdArg}, Daemons: true, NoTerminal: kind == "pool"}
			var pr *Process
			var err error
			if kind == "pool" {
				pr, err = startPool(t).Run(t.Context(), cmd, Streams{}, in(time.Hour))
			} else {
				g := startGuard(t)
				_, err = g.Run(cmd, in(time.Hour))
				pr = g.process
			}
			testenv.Check(t, err)
			main := s.accept()
			child, daemon := main.spawn(s), daemonize(s, main)
			main.order("spawn-group")
			other := s.accept()
			awaitWire(t, pr, daemon)
			awaitWire(t, pr, other)

			pr.pool.mu.Lock()
			defer pr.pool.mu.Unlock()
			kill(t, pr.pool.proc.Pid, syscall.SIGKILL)
			main.ended()
			child.ask("ping") // the guard's death alone must not trip the wire
			for i, fd := range pr.wires.fds {
				testenv.Check(t, unix.Close(fd))
				pr.wires.fds[i] = -1
			}
			for _, p := range []*puppet{child, daemon, other} {
				p.ended()
			}
		})
	}
}

func TestTheEndOfACommandTripsNoWire(t *testing.T) {
	s, g := newStage(t), startGuard(t)
	before := openWires.Load()
	main := runPuppet(t, s, g)
	main.order("spawn-session")
	server := s.accept()
	awaitWire(t, g.process, server)
	main.order("exit 0")
	awaitEnd(t, g)
	g.Close()
	server.ask("ping")
	server.order("exit 0")
	if n := openWires.Load() - before; n != 0 {
		t.Errorf("%d wires are still open", n)
	}
}

func TestTripwiresTakeAtMostAQuarterOfTheDescriptors(t *testing.T) {
	var old syscall.Rlimit
	testenv.Check(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old))
	testenv.Check(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 1024, Max: old.Max}))
	defer func() { testenv.Check(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old)) }()
	all, descriptors, covered := make([]tripwires, 1000), 0, 0
	for i := range all {
		all[i] = newTripwires(false)
		descriptors, covered = descriptors+len(all[i].fds), covered+min(len(all[i].fds), 1)
	}
	for i := range all {
		all[i].close()
	}
	if descriptors > 256 || covered < 100 {
		t.Errorf("the wires of %d commands took %d descriptors", covered, descriptors)
	}
}
