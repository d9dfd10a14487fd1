//go:build unix

package guard

import (
	"slices"

	"golang.org/x/sys/unix"
)

// displaced lists which of the descriptors 3 and 4 this process inherited. The command should inherit them too, but the guard uses those
// numbers for its own connection, so the parent sends them with the run request. Descriptors that Go opened are recognized by their
// close-on-exec flag, and left out.
var displaced = slices.DeleteFunc([]int{commandFD, reportFD}, func(fd int) bool {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	return err != nil || flags&unix.FD_CLOEXEC != 0
})
