package guard

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Here the host lock is an abstract Unix socket. It needs no folder, so all users and all units of systemd share it, and it ends with
// its process. Its holder listens if it works.

func lockAddress(work string) *unix.SockaddrUnix {
	return &unix.SockaddrUnix{Name: "@" + lockName(work)}
}

func lockSocket() (int, error) {
	return unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
}

// lockHost returns a descriptor that holds the lock, or ErrBusy.
func lockHost(work string, works bool) (int, error) {
	fd, err := lockSocket()
	if err != nil {
		return noLock, fmt.Errorf("the stop command needs a Unix socket as its lock; allow AF_UNIX: %w", err)
	}
	if err = unix.Bind(fd, lockAddress(work)); err == nil && works {
		err = unix.Listen(fd, 0)
	}
	if err == nil {
		return fd, nil
	}
	_ = unix.Close(fd)
	if errors.Is(err, unix.EADDRINUSE) {
		return noLock, ErrBusy
	}
	return noLock, fmt.Errorf("lock of the stop command: %w", err)
}

// Works reports whether a guard on this host runs a command with this StopCommand.Work.
func Works(work string) bool {
	fd, err := lockSocket()
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	err = unix.Connect(fd, lockAddress(work))
	return err == nil || errors.Is(err, unix.EAGAIN) // the holder never accepts, so its queue fills up
}
