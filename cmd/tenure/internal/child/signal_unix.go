//go:build unix

package child

import (
	"cmp"
	"fmt"

	"golang.org/x/sys/unix"
)

// SignalName returns a name such as SIGKILL.
func SignalName(s unix.Signal) string { return cmp.Or(unix.SignalName(s), fmt.Sprintf("signal %d", s)) }

// SignalNumber returns the signal with a name such as SIGKILL, or 0.
func SignalNumber(name string) unix.Signal { return unix.SignalNum(name) }
