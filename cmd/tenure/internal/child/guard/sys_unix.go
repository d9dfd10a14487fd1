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

// pollable returns a poll entry for each of fds that is not negative.
func pollable(fds []int) []unix.PollFd {
	polled := make([]unix.PollFd, 0, len(fds))
	for _, fd := range fds {
		if fd >= 0 {
			polled = append(polled, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
		}
	}
	return polled
}

// poll waits for input, for at most timeout milliseconds. A negative timeout means no limit.
func poll(fds []unix.PollFd, timeout int) error {
	if _, err := unix.Poll(fds, timeout); err != nil && !errors.Is(err, syscall.EINTR) {
		return fmt.Errorf("poll: %w", err)
	}
	return nil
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

// pipe returns a pipe whose reading end does not block. Only the thread that forks may call it.
func pipe() (r, w int, err error) {
	var fds [2]int
	if err := unix.Pipe(fds[:]); err != nil {
		return 0, 0, fmt.Errorf("pipe: %w", err)
	}
	unix.CloseOnExec(fds[0])
	unix.CloseOnExec(fds[1])
	_ = unix.SetNonblock(fds[0], true) // fails only for a closed descriptor
	return fds[0], fds[1], nil
}
