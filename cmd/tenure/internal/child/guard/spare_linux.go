package guard

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// loggers copy their input to a log, and exit at its end. No other reader of a pipe may be spared: psql would take the end of a dump that
// was cut off for the end of the whole dump.
var loggers = []string{"tee", "logger", "ts", "systemd-cat"}

// isLogger reports whether a process logs what the command writes to a pipe.
func isLogger(pid int) bool {
	stream := func(fd string) (os.FileInfo, error) { return os.Stat("/proc/" + strconv.Itoa(pid) + "/fd/" + fd) }
	switch name := nameOf(pid); {
	case name == "cat" && procFile(pid, "cmdline") == "/bin/cat\x00": // what systemd-cat executes, with the journal as its output
		if out, err := stream("1"); err != nil || out.Mode()&os.ModeSocket == 0 {
			return false
		}
	case !slices.Contains(loggers, name):
		return false
	}
	in, err := stream("0")
	own, _ := os.Stdin.Stat() // tenure's own input does not end with the command
	return err == nil && in.Mode()&os.ModeNamedPipe != 0 && !os.SameFile(in, own)
}

// waitingState returns "" unless all processes are loggers or shells. Otherwise it returns a text that changes whenever one of the shells runs.
func waitingState(all []descendant) string {
	var state []string
	for _, d := range all {
		switch {
		case isLogger(d.pid):
			state = append(state, "logger")
		case isShell(d.pid):
			_, switches, _ := strings.Cut(procFile(d.pid, "status"), "voluntary_ctxt_switches")
			state = append(state, strconv.Itoa(d.pid)+switches)
		default:
			return ""
		}
	}
	return strings.Join(state, " ")
}

// workersAmong returns the processes that would die of a reload signal, although a master handles it for them. They are the master's forks,
// as with gunicorn and PHP-FPM, and the subprocesses of those. In all, each process must follow its parent.
func workersAmong(all []descendant, sig syscall.Signal) map[int]bool {
	const statFlags, forkedWithoutExec = 6, 0x40 // PF_FORKNOEXEC
	workers, masters := map[int]bool{}, map[int]bool{}
	for _, d := range all {
		stat := statsOf(d.pid)
		if catches(d.pid, sig) || len(stat) <= statFlags {
			masters[d.pid] = !isShell(d.pid)
			continue
		}
		parent, _ := strconv.Atoi(string(stat[statParent]))
		flags, _ := strconv.ParseUint(string(stat[statFlags]), 10, 64)
		workers[d.pid] = workers[parent] || masters[parent] && flags&forkedWithoutExec != 0
	}
	return workers
}

// isShell reports whether a process runs a shell. Its forks are not workers: a shell runs its trap only once they have exited.
func isShell(pid int) bool {
	program, _ := os.Readlink("/proc/" + strconv.Itoa(pid) + "/exe") // its name would be that of the script
	return slices.Contains([]string{"sh", "bash", "dash", "ash", "zsh", "ksh", "busybox"}, filepath.Base(program))
}

// catches reports whether a process has a handler for sig, or reads it with signalfd or sigwait.
func catches(pid int, sig syscall.Signal) bool {
	status := procFile(pid, "status")
	for _, field := range []string{"\nSigCgt:\t", "\nSigBlk:\t"} {
		_, rest, _ := strings.Cut(status, field)
		mask, _, _ := strings.Cut(rest, "\n")
		if bits, _ := strconv.ParseUint(mask, 16, 64); bits&(1<<(sig-1)) != 0 { // 0 if the process is gone
			return true
		}
	}
	return strings.Contains(procFile(pid, "wchan"), "sigtimedwait") // which unblocks the signal while it waits
}
