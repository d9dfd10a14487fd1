package guard

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// helpers lists the daemons that tools start for their own use, and share between their calls. They do none of the command's work and never
// exit, so a task that waited for one would hold its lock forever. The key is the process name. The value, if there is one, must be part of
// the command line.
var helpers = map[string]string{
	"ssh-agent": "", "gpg-agent": "", "dirmngr": "", "keyboxd": "", "scdaemon": "", "dbus-daemon": "", "dbus-launch": "", "epmd": "",
	"ssh":             "[mux]",    // the master of ControlPersist, but not a tunnel
	"git":             "--daemon", // credential-cache--daemon and fsmonitor--daemon
	"git-credential-": "--daemon",
	"catatonit":       "-P", // keeps the namespaces of rootless Podman
	"podman pause":    "",
}

func isHelper(pid int) bool {
	part, listed := helpers[nameOf(pid)]
	return listed && (part == "" || strings.Contains(procFile(pid, "cmdline"), part))
}

// isDaemon reports whether a child of the guard has left its command's session, and is known not to be a helper. That is not known of a
// hidden process, and hidepid hides ssh-agent even from its own user.
func isDaemon(pid, session int) bool {
	d, exists := lookUp(pid)
	return exists && d.session != session && nameOf(pid) != "" && !isHelper(pid)
}

// The commands of a pool share a guard, which must tell whose daemon it has inherited. The environment does not show that, because nginx
// and PostgreSQL overwrite it, and daemons close their descriptors. But they keep their resource limits. So the guard stores a "mark" in the
// soft RLIMIT_RSS, which Linux ignores. A mark is far above any real size, and consists of the guard's process ID and the command's ID.
const markIDBits = 40

func markPrefix() uint64 { return 1<<62 | uint64(os.Getpid())<<markIDBits } //nolint:gosec // a process ID has at most 22 bits

// markChildren marks the processes that this process forks until undo is called. It does nothing if the hard limit is too low.
func markChildren(id uint64) (undo func()) {
	var old unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_RSS, &old) != nil || unix.Setrlimit(unix.RLIMIT_RSS, &unix.Rlimit{Cur: markPrefix() | id, Max: old.Max}) != nil {
		return func() {}
	}
	return func() { _ = unix.Setrlimit(unix.RLIMIT_RSS, &old) } // the next mark replaces this one anyway
}

// markOf returns the command ID that a process was marked with, or 0. The mark is lost if su resets the limits.
func markOf(pid int) uint64 {
	var limit unix.Rlimit
	if unix.Prlimit(pid, unix.RLIMIT_RSS, nil, &limit) != nil { // for another user's process, it needs CAP_SYS_RESOURCE
		_, rest, _ := strings.Cut(procFile(pid, "limits"), "Max resident set")
		soft, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
		limit.Cur, _ = strconv.ParseUint(soft, 10, 64) // 0 if it is "unlimited"
	}
	if id := limit.Cur ^ markPrefix(); id < 1<<markIDBits {
		return id
	}
	return 0
}
