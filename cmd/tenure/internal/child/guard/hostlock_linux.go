package guard

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Here the host lock is an abstract Unix socket. It needs no folder, so all users and all units of systemd share it, and it ends with
// its process. Its holder listens if it works, and never accepts.

// lockAttempts is how often lockHost meets a holder that it cannot find before it distrusts that holder. A guard may let go at any
// moment, but not again and again.
const lockAttempts = 3

func lockAddress(work string) *unix.SockaddrUnix {
	return &unix.SockaddrUnix{Name: "@" + lockName(work)}
}

func lockSocket() (int, error) {
	return unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
}

// lockHost returns a descriptor that holds the lock, or ErrBusy, or ErrUntrusted.
func lockHost(work string, works bool) (int, error) {
	who := "a process of an unknown user"
	for range lockAttempts {
		fd, err := bindLock(work, works)
		if !errors.Is(err, unix.EADDRINUSE) {
			return fd, err
		}
		h, found, _ := askListener(work)
		if !found {
			h, found = findHolder(work)
		}
		if found && trusted(h.uid) {
			return noLock, ErrBusy
		}
		if found {
			who = h.String()
			break
		}
	}
	name := lockAddress(work).Name
	return noLock, untrustedError(who, name, `end that process ("ss -xap" shows it)`)
}

func bindLock(work string, works bool) (int, error) {
	fd, err := lockSocket()
	if err != nil {
		return noLock, fmt.Errorf("the stop command needs a Unix socket as its lock; allow AF_UNIX: %w", err)
	}
	if err = unix.Bind(fd, lockAddress(work)); err == nil && works {
		err = unix.Listen(fd, unix.SOMAXCONN) // each call of askListener takes one place for ever
	}
	if err != nil {
		_ = unix.Close(fd)
		return noLock, fmt.Errorf("lock of the stop command: %w", err)
	}
	return fd, nil
}

// Works reports whether a guard of a trusted user on this host runs a command with this StopCommand.Work.
func Works(work string) bool {
	h, found, full := askListener(work)
	if full {
		h, found = findHolder(work)
	}
	return found && h.listens && trusted(h.uid)
}

// askListener returns the holder of the lock if it listens, unless its queue is full.
func askListener(work string) (h holder, found, full bool) {
	fd, err := lockSocket()
	if err != nil {
		return h, false, false
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Connect(fd, lockAddress(work)); err != nil {
		return h, false, errors.Is(err, unix.EAGAIN)
	}
	peer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return h, false, true
	}
	return holder{uid: peer.Uid, pid: int(peer.Pid), listens: true}, true, false
}
