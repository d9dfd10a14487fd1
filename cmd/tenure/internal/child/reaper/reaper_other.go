//go:build !linux

package reaper

// Needed returns false: the program runs as process 1 only in Linux containers.
func Needed() bool { return false }

// IsChild returns false.
func IsChild() bool { return false }

// Main is not needed on this system.
func Main() int { return 1 }
