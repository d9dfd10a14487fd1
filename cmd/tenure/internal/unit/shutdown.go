//go:build unix

package unit

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
)

// shuttingDown reports whether systemd has made way for its last program, as in "systemctl reboot --force". That program sends TERM to all
// processes, and waits 90 s for them. It runs no stop of a unit, and answers no systemctl.
func shuttingDown() bool { return nameOf(1) == "systemd-shutdow" }

// contained reports whether all work of the set ends with the processes in its control groups.
func (s set) contained() bool {
	return !slices.ContainsFunc(s.units, func(u unit) bool {
		switch {
		case u.kind() == "target" || u.isTrigger():
			return false
		case u.stateless() || u.get("PAMName") != "":
			return true
		}
		return !u.hasContainerInside() && (u.client() != "" || len(u.commandLines("ExecStopPost")) > 0)
	})
}

// remains has the processes of a host that shuts down.
type remains struct{ work, member, others []int }

// sortOut sorts processes by the text of their /proc/PID/cgroup. It goes by names, because a unit may have started since the last look.
func (t *term) sortOut(groups map[int]string) (r remains) {
	for pid, text := range groups {
		names := strings.FieldsFunc(text, func(r rune) bool { return r == '/' || r == '\n' })
		switch {
		case strings.Contains(text, "/user.slice/"): // a user's unit may have any name
			r.others = append(r.others, pid)
		case slices.ContainsFunc(names, func(name string) bool { return slices.Contains(t.Known, strings.TrimPrefix(name, "_")) }):
			r.work = append(r.work, pid)
		case slices.Contains(names, t.Own):
			r.member = append(r.member, pid)
		case !slices.ContainsFunc(names, isMember): // two members must not wait for each other
			r.others = append(r.others, pid)
		}
	}
	return r
}

// groupsOfAll returns the control groups of the other processes for which a shutdown waits.
func groupsOfAll() map[int]string {
	groups := map[int]string{}
	for _, pid := range allProcesses() {
		line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))          // empty for a thread of the kernel, and for a process that has ended
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))           // as above
		if pid > 1 && pid != os.Getpid() && len(line) > 0 && line[0] != '@' { // systemd spares "@", the daemons of the root file system
			groups[pid] = string(text)
		}
	}
	return groups
}

// stoppedInShutdown reports whether the work of the term has ended, without a word from systemd.
//
// An empty control group proves nothing for an address, a mount or a container. Only the reboot ends such work, so the member must neither
// hand over nor hold the reboot up. When the shutdown waits for nothing else, the member ends as if its host had failed.
func (st *stopper) stoppedInShutdown() bool {
	r := st.term.sortOut(groupsOfAll())
	if st.urgent {
		killContainers(r.work)
		killAll(r.work)
	}
	switch {
	case len(r.work) > 0:
	case st.term.Contained:
		return true
	case len(r.others) == 0 && len(r.member) > 0:
		st.reportOnce("the host shuts down without a stop of the units; the next leader must wait for the lease")
		killAll(append(r.member, os.Getpid()))
	}
	return false
}

func killAll(pids []int) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL) // a process that survives is found again
	}
}
