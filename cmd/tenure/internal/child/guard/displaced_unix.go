//go:build unix

package guard

import (
	"slices"

	"golang.org/x/sys/unix"
)

// displaced has the descriptors that this process was started with, and that a guard cannot inherit, because its own have those numbers.
// So the parent sends them with the request to run CMD. A descriptor that Go has opened is close-on-exec.
var displaced = slices.DeleteFunc([]int{commandFD, reportFD}, func(fd int) bool {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	return err != nil || flags&unix.FD_CLOEXEC != 0
})

// displacedRights returns the control message that passes the displaced descriptors, or nil.
func displacedRights() []byte {
	if len(displaced) == 0 {
		return nil
	}
	return unix.UnixRights(displaced...)
}
