//go:build !linux

package testenv

import "os/exec"

// dieWithParent does nothing: only Linux can kill a process when its parent ends.
func dieWithParent(*exec.Cmd) {}

// stopped always returns true: the signal was sent, and this system does not show the state of
// threads.
func stopped(int) bool { return true }
