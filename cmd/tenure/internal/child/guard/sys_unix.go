//go:build unix

package guard

import (
	"errors"
	"fmt"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func bootNow() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(clockBoot, &ts); err != nil {
		panic(fmt.Sprintf("guard: boot clock: %v", err)) // without this clock, no deadline can be kept
	}
	return ts.Nano()
}

// groupPoll is how often a group is checked for members that this process cannot wait for.
const groupPoll = 10 * time.Millisecond

// wait4 calls wait4(2), and calls it again when a signal has interrupted it.
func wait4(pid int, status *syscall.WaitStatus, options int) (int, error) {
	for {
		got, err := syscall.Wait4(pid, status, options, nil)
		if !errors.Is(err, syscall.EINTR) {
			return got, err
		}
	}
}

// waitOutside kills the members of a group that are not children of this process, and waits until
// they are gone.
func waitOutside(pgid int) {
	for !groupDead(pgid) {
		_ = syscall.Kill(-pgid, syscall.SIGKILL)
		time.Sleep(groupPoll)
	}
}

func ownSession() int {
	session, _ := unix.Getsid(0) // cannot fail
	return session
}

func isPipe(fd int) bool {
	var st unix.Stat_t
	return unix.Fstat(fd, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFIFO
}
