//go:build unix && !linux

package guard

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Here the host lock is a lock on the first byte of a file in /tmp. Its holder also locks the second byte if it works.

// openLock opens the file, unless an untrusted user could lock it.
func openLock(work string) (int, error) {
	path := "/tmp/" + lockName(work)
	var file unix.Stat_t
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_CREAT|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0o600)
	known := err == nil && unix.Fstat(fd, &file) == nil || err != nil && unix.Lstat(path, &file) == nil
	if known && (!trusted(file.Uid) || file.Mode&0o066 != 0 || file.Nlink > 1) { // anybody may link to a file of root
		if err == nil {
			_ = unix.Close(fd)
		}
		return noLock, untrustedError(fmt.Sprintf("a file of user %d with mode %04o", file.Uid, file.Mode&0o777), path, "remove that file")
	}
	if err != nil {
		return noLock, fmt.Errorf("lock %s of the stop command: %w", path, err)
	}
	return fd, nil
}

// lockHost returns a descriptor that holds the lock, or ErrBusy, or ErrUntrusted.
func lockHost(work string, works bool) (int, error) {
	fd, err := openLock(work)
	if err != nil {
		return noLock, err
	}
	lock := unix.Flock_t{Type: unix.F_WRLCK, Len: 1}
	if works {
		lock.Len = 2
	}
	if err = unix.FcntlFlock(uintptr(fd), unix.F_SETLK, &lock); err == nil {
		return fd, nil
	}
	_ = unix.Close(fd)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return noLock, ErrBusy
	}
	return noLock, fmt.Errorf("lock of the stop command: %w", err)
}

// Works reports whether a guard of a trusted user on this host runs a command with this StopCommand.Work.
func Works(work string) bool {
	fd, err := openLock(work)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: 1, Len: 1}
	return unix.FcntlFlock(uintptr(fd), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}
