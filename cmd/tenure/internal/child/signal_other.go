//go:build !unix

package child

import "syscall"

// SignalName describes a signal.
func SignalName(s syscall.Signal) string { return s.String() }

// SignalNumber returns 0, because no command runs on this system.
func SignalNumber(string) syscall.Signal { return 0 }
