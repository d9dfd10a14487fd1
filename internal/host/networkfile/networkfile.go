// Package networkfile has the warning for a SQLite file that other hosts may share. The driver gives it, and the command decides whether -q
// hides it.
package networkfile

import "strings"

const (
	harm     = "each host elects its own leader; put the file on a local disk, or use a database server for several hosts"
	ifShared = "; if other hosts use the file too, " + harm
)

// Warning returns the warning for a SQLite file on a file system that other hosts may share. It says "if", because one host alone can
// use such a mount, and Docker Desktop and gVisor show local directories as FUSE or 9p. usedElsewhere means that the file was last written
// under another kernel.
func Warning(path, system string, usedElsewhere bool) string {
	text := "sqlite: " + path + " is on " + system + ", which may be a network file system"
	if usedElsewhere {
		return text + ", and was used by another host or before a reboot; if hosts share the file, " + harm
	}
	return text + ifShared
}

// IsPrecaution reports whether a store's warning comes without any sign of harm. The flag -q hides such a warning, or cron would mail it
// after every run of a correct installation.
func IsPrecaution(warning string) bool { return strings.HasSuffix(warning, ifShared) }
