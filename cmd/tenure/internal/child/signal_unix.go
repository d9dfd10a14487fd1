//go:build unix

package child

import (
	"cmp"
	"fmt"

	"golang.org/x/sys/unix"
)

// SignalName returns a name such as SIGKILL.
func SignalName(s unix.Signal) string { return cmp.Or(unix.SignalName(s), fmt.Sprintf("signal %d", s)) }
