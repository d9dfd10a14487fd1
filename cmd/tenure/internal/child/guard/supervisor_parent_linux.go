package guard

import (
	"errors"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// parent shows early that the parent was killed. Its socket closes only after the kernel has freed its memory, and that takes
// longer than a commit.
type parent struct{ stat *os.File }

// watchParent makes the end of the parent's threads wake the guard, as a child does. The caller must keep its thread.
func watchParent() parent {
	own, _ := os.ReadFile("/proc/self/stat") // without /proc, only the socket shows the death
	fields := statFields(own)
	if len(fields) <= statParent || unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGCHLD), 0, 0, 0) != nil {
		return parent{}
	}
	// This /proc may belong to another PID namespace, so getppid would not do. An open file never shows a later process.
	stat, _ := os.Open("/proc/" + string(fields[statParent]) + "/stat") // as above
	return parent{stat}
}

// killed reports whether SIGKILL has ended the parent's main thread. That signal reaches all threads at once, so none
// returns from its system call.
func (p parent) killed() bool {
	var buf [2048]byte
	n, err := p.stat.ReadAt(buf[:], 0) // a nil file has nothing to read
	if errors.Is(err, unix.ESRCH) {    // it has been reaped already
		return true
	}
	fields := statFields(buf[:n])
	return len(fields) > statExit && string(fields[statState]) == "Z" && string(fields[statExit]) == strconv.Itoa(int(unix.SIGKILL))
}
