//go:build !unix

package child

import "syscall"

// SignalName describes a signal.
func SignalName(s syscall.Signal) string { return s.String() }
