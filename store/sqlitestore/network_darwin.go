package sqlitestore

import "golang.org/x/sys/unix"

// networkSystem returns the type of dir's file system if other hosts may be able to mount it, and otherwise "".
func networkSystem(dir string) string {
	var system unix.Statfs_t
	if err := unix.Statfs(dir, &system); err != nil || system.Flags&unix.MNT_LOCAL != 0 {
		return ""
	}
	return unix.ByteSliceToString(system.Fstypename[:])
}
