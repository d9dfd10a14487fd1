package guard

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// procIsOurs reports whether /proc shows this process's PID namespace. If not, the IDs in /proc refer to other processes.
var procIsOurs = sync.OnceValue(func() bool {
	self, err := os.Readlink("/proc/self")
	return err == nil && self == strconv.Itoa(os.Getpid())
})

// childrenOf lists the children of a process. It finds none without /proc, or if the kernel lacks CONFIG_PROC_CHILDREN.
func childrenOf(pid int) (children []int) {
	if !procIsOurs() {
		return nil
	}
	threads, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task") // an error means that the process is gone
	for _, thread := range threads {
		walkStep()
		list, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "task", thread.Name(), "children")) // empty if the thread is gone
		for word := range strings.FieldsSeq(string(list)) {
			if child, err := strconv.Atoi(word); err == nil && !isThread(child) {
				children = append(children, child)
			}
		}
	}
	return children
}

// isThread reports whether id is a thread other than its process's main thread, or no longer exists. gVisor lists every thread of a child
// as a child. Without this filter, a walk would visit each process once for every combination of its ancestors' threads.
func isThread(id int) bool { return errors.Is(unix.Tgkill(id, id, 0), unix.ESRCH) }

// firstHidden returns a process whose children childrenOf cannot list, or 0. With the mount option hidepid, /proc hides the processes of
// other users, and those with a setgid bit or a file capability. Some kernels and sandboxes list no children at all.
func firstHidden(all []descendant) int {
	for _, d := range all {
		pid := strconv.Itoa(d.pid)
		if procIsOurs() && unix.Access(filepath.Join("/proc", pid, "task", pid, "children"), unix.F_OK) == nil {
			continue
		}
		if _, exists := lookUp(d.pid); exists { // if it no longer exists, it is not hidden but has just exited
			return d.pid
		}
	}
	return 0
}

// Indexes into the result of statFields; see proc_pid_stat(5).
const statState, statParent, statGroup, statStart, statExit = 0, 1, 2, 19, 49

// statFields returns the fields of a file /proc/PID/stat that follow the name. The name is in parentheses, and can itself contain
// any characters, including parentheses.
func statFields(stat []byte) [][]byte { return bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]) }

// noProcess is what statOf returns if the process does not exist.
const noProcess = "-"

// statsOf returns the fields of /proc/PID/stat, or an empty slice if the process is gone.
func statsOf(pid int) [][]byte {
	walkStep()
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	return statFields(stat)
}

// statOf returns one field of /proc/PID/stat.
func statOf(pid, field int) string {
	if fields := statsOf(pid); field < len(fields) {
		return string(fields[field])
	}
	return noProcess
}

// procFile returns the content of /proc/PID/name, or "" if the process is gone or hidden.
func procFile(pid int, name string) string {
	walkStep()
	content, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/" + name)
	return string(content)
}

// nameOf returns the name of a process, or "" if it is gone or hidden.
func nameOf(pid int) string { return strings.TrimSuffix(procFile(pid, "comm"), "\n") }

func lookUp(pid int) (d descendant, exists bool) {
	walkStep()
	session, err := unix.Getsid(pid)
	if err != nil {
		return d, false
	}
	pgid, err := unix.Getpgid(pid)
	return descendant{pid, pgid, session}, err == nil
}

// lookUpAll looks up each process, and skips those that no longer exist.
func lookUpAll(pids []int) (all []descendant) {
	for _, pid := range pids {
		if d, exists := lookUp(pid); exists {
			all = append(all, d)
		}
	}
	return all
}

// indexChildren lists the children of a process, including zombies.
func indexChildren(parent int) childIndex {
	index := childIndex{}
	for _, d := range lookUpAll(childrenOf(parent)) {
		index[d.session] = append(index[d.session], d.pid)
		index[d.pgid] = append(index[d.pgid], d.pid)
	}
	return index
}

// descendantsOf returns the roots and all their descendants, each after its parent.
func descendantsOf(roots []int) (all []descendant) {
	for _, pid := range roots {
		if d, exists := lookUp(pid); exists {
			all = append(append(all, d), descendantsOf(childrenOf(pid))...)
		}
	}
	return all
}

// ownNumbers returns the session and group IDs of tenure itself and its caller. These IDs must never be attributed to a command, or tenure
// would kill itself or its caller.
func ownNumbers() []int {
	parents, _ := unix.Getpgid(os.Getppid()) // an error means that the parent is gone
	return []int{0, 1, ownSession(), unix.Getpgrp(), parents}
}

// lineageOf returns the current sessions and groups of these processes.
func lineageOf(all []descendant) lineage {
	l, own := lineage{}, ownNumbers()
	for _, d := range all {
		l.add(own, d.pgid, d.session)
	}
	return l
}

// claim adds the sessions and groups of these processes to l. It also adds their process IDs, which would be the IDs of any session or
// group that they create later. It reports whether l has grown.
func (l lineage) claim(all []descendant) (grown bool) {
	before, own := len(l), ownNumbers()
	for _, d := range all {
		l.add(own, d.pid, d.pgid, d.session)
	}
	return len(l) > before
}

func (l lineage) add(except []int, numbers ...int) {
	for _, n := range numbers {
		if l[n] == "" && !slices.Contains(except, n) {
			l[n] = statOf(n, statStart)
		}
	}
}

// among returns the children in index that belong to the lineage.
func (l lineage) among(index childIndex) (children []int) {
	for n := range l {
		if len(index[n]) > 0 && !l.reused(n) {
			children = append(children, index[n]...)
		}
	}
	slices.Sort(children)
	return slices.Compact(children)
}

// reused reports whether the ID n now belongs to a newer process than the one that l recorded.
func (l lineage) reused(n int) bool {
	if l[n] == "" {
		return false
	}
	start := statOf(n, statStart)
	return start != noProcess && start != l[n]
}

// freeze suspends the roots and all their descendants, and adds them to l. It spares the groups of relays such as sudo. A process can fork
// until it is suspended, and a walk of the tree misses a process whose parent dies meanwhile. So freeze repeats until it finds no new group
// and no new root. It returns the suspended groups and the processes seen in all walks.
func (l lineage) freeze(roots func() []int, relays []descendant) (groups []int, all []descendant) {
	const maxWalks = 100 // another user's process can't be suspended, and may fork forever
	var tops []int
	for range maxWalks {
		before, earlier := len(groups), tops
		tops = roots()
		groups = suspend(groups, lookUpAll(tops), relays) // before the walk, which may be slow
		found := descendantsOf(tops)
		groups = suspend(groups, found, relays)
		l.claim(found)
		all = append(all, found...)
		if len(groups) == before && slices.Equal(tops, earlier) {
			break
		}
	}
	return groups, all
}

// suspend sends SIGSTOP to the groups of these processes and appends them to groups. It skips groups that are already listed, the relays'
// groups, and tenure's own.
func suspend(groups []int, all, relays []descendant) []int {
	own := ownNumbers()
	for _, d := range all {
		if !slices.Contains(groups, d.pgid) && !slices.Contains(own, d.pgid) && !inGroup(relays, d.pgid) {
			_ = syscall.Kill(-d.pgid, syscall.SIGSTOP) // killer.pass detects processes that we may not signal
			groups = append(groups, d.pgid)
		}
	}
	return groups
}

// groupsOf returns the process groups of these children, leaving out the group in the parameter except. The groups are safe to signal until
// this process reaps a child, because their IDs cannot be reused before then.
func groupsOf(children []int, except int) (groups []int) {
	for _, pid := range children {
		if pgid, err := unix.Getpgid(pid); err == nil && pgid != except && !slices.Contains(groups, pgid) && adopted(pgid) {
			groups = append(groups, pgid)
		}
	}
	return groups
}

// adopted reports whether a group contains a child of this process, and is not the group of this process or of its parent.
func adopted(pgid int) bool {
	return !slices.Contains(ownNumbers(), pgid) &&
		unix.Waitid(unix.P_PGID, pgid, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil
}

// collect kills and reaps the lineage's groups that this process has inherited from a dead guard.
func (l lineage) collect() {
	for l != nil {
		groups := groupsOf(l.inherited(), 0)
		if len(groups) == 0 {
			return
		}
		for _, pgid := range groups {
			collect(pgid)
		}
	}
}
