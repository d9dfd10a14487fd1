package guard

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/locktest"
)

var manners = []locktest.Manner{locktest.Binds, locktest.Listens, locktest.Full}

// stoppable returns a command with work of its own. Its stop command creates the file that Stop.Work names.
func stoppable(t *testing.T) Command {
	t.Helper()
	file := filepath.Join(t.TempDir(), "stopped")
	return Command{Args: []string{"true"}, Stop: &StopCommand{Args: []string{"touch", file}, Timeout: time.Minute, Work: file}}
}

func TestAnUntrustedHolderRefusesAStartButNoStop(t *testing.T) {
	for _, manner := range manners {
		t.Run(string(manner), func(t *testing.T) {
			cmd := stoppable(t)
			work := cmd.Stop.Work
			release := locktest.Hold(t, lockName(work), locktest.Nobody, manner)
			locktest.Hold(t, lockName(work), 0, locktest.Datagram)
			p := startPool(t)
			_, _, err := output(p, cmd)
			if !errors.Is(err, ErrUntrusted) || !strings.Contains(err.Error(), "of user 65534") || !strings.Contains(err.Error(), lockName(work)) {
				t.Fatalf("start: %v", err)
			}
			if Works(work) || CheckLock(work) == nil {
				t.Error("the holder counts as a guard")
			}
			if result, err := p.RunStop(t.Context(), cmd); result != StopSucceeded {
				t.Errorf("stop: %q, %v", result, err)
			}
			testenv.Check(t, os.Remove(work))
			release()
			if _, exit, err := output(p, cmd); exit.Stop != StopSucceeded || CheckLock(work) != nil {
				t.Errorf("with a free lock: %+v, %v", exit, err)
			}
		})
	}
}

// A guard that only binds is making an attempt, and does not work yet.
func TestAHolderOfTheOwnUserIsAGuard(t *testing.T) {
	for _, manner := range manners {
		t.Run(string(manner), func(t *testing.T) {
			cmd, p := stoppable(t), startPool(t)
			work, works := cmd.Stop.Work, manner != locktest.Binds
			locktest.Hold(t, lockName(work), os.Geteuid(), manner)
			if _, _, err := output(p, cmd); !errors.Is(err, ErrBusy) || Works(work) != works || CheckLock(work) != nil {
				t.Fatalf("start: %v; works: %v; check: %v", err, Works(work), CheckLock(work))
			}
			if works {
				if result, err := p.RunStop(t.Context(), cmd); result != StopSkipped {
					t.Errorf("stop: %q, %v", result, err)
				}
			}
		})
	}
}

func TestProcNamesTheHolderWithoutSockDiag(t *testing.T) {
	for _, uid := range []int{os.Geteuid(), locktest.Nobody} {
		for _, manner := range manners {
			t.Run(string(manner), func(t *testing.T) {
				name := lockName(t.TempDir())
				locktest.Hold(t, name, os.Geteuid(), locktest.Datagram)
				if got := holdersByProc(name); len(got) != 0 {
					t.Errorf("a free lock has the holders %v", got)
				}
				locktest.Hold(t, name, uid, manner)
				want := holder{uid: uint32(uid), pid: os.Getpid(), listens: manner != locktest.Binds}
				if got := holdersByProc(name); !slices.Contains(got, want) {
					t.Errorf("got %+v, want %+v", got, want)
				}
			})
		}
	}
}
