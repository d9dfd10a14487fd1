//go:build unix && !linux

package guard

import "syscall"

func dieWithThread(*syscall.SysProcAttr) {}
func unblockSignals()                    {}
