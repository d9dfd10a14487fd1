//go:build unix && !netbsd

package guard

import "golang.org/x/sys/unix"

// waitContinued makes wait4 report children that were continued.
const waitContinued = unix.WCONTINUED
