//go:build unix

package guard

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const noLock = -1

// lockName names the host lock. Releases that run side by side must agree on it.
func lockName(work string) string { return fmt.Sprintf("tenure-%.16x", sha256.Sum256([]byte(work))) }

// trusted reports whether a user may hold the host lock. Such a user could also kill this process.
func trusted(uid uint32) bool { return uid == 0 || int(uid) == os.Geteuid() }

// untrustedError returns an ErrUntrusted.
func untrustedError(holder, lock, remedy string) error {
	return &startError{sentinel: ErrUntrusted, text: fmt.Sprintf("%s holds the stop command's lock %s, so this host cannot run the work; "+
		"%s, and run all members of this host as one user", holder, lock, remedy)}
}

// CheckLock returns an ErrUntrusted if the host lock of this StopCommand.Work has such a holder, and otherwise nil. It takes a free lock
// for a moment.
func CheckLock(work string) error {
	fd, err := lockHost(work, false)
	if err == nil {
		_ = unix.Close(fd)
	}
	if errors.Is(err, ErrUntrusted) {
		return err
	}
	return nil
}
