package guard

import (
	"slices"
	"sync"
	"syscall"
)

// killFirst prepares for killing the guard. It suspends the descendants of all commands and records them in each command's lineage, while
// they can still be found below the guard in the process tree. The kernel then kills each main process when the guard dies, and takeOver
// kills the rest. p.mu must be held.
func killFirst(p *Pool) {
	shared := sync.OnceValue(func() childIndex { return indexChildren(p.proc.Pid) })
	roots := func(pr *Process) []int {
		if !p.single {
			return pr.lineage.among(shared())
		}
		index := indexChildren(p.proc.Pid)
		known := append(pr.lineage.among(index), index[ownSession()]...)
		if pr.command.Daemons {
			known = append(known, pr.withoutHelpers(index.all())...)
		}
		slices.Sort(known)
		return slices.Compact(known)
	}
	var working []*Process
	for _, pr := range p.running {
		if pr.lineage != nil && !pr.stopping {
			working = append(working, pr)
			pr.frozen = len(suspend(nil, lookUpAll(roots(pr)), nil)) > 0 // suspend first, so that no command runs during the slow tree walks below
		}
	}
	for _, pr := range working {
		groups, all := pr.lineage.freeze(func() []int { return roots(pr) }, nil)
		pr.frozen = pr.frozen || len(groups) > 0
		pr.recorded = p.single && p.ended != ByLoss && pr.frozen && firstHidden(all) == 0
	}
}

// collect kills a process group that this process inherited from a dead guard, and waits until it is gone. An unreaped child keeps the
// group ID in use, so the signal cannot reach an unrelated group. If the guard had not yet reaped the group's leader, collect returns the
// leader's wait status.
func collect(pgid int) (leader syscall.WaitStatus, found bool) {
	for {
		var status syscall.WaitStatus
		pid, err := wait4(-pgid, &status, syscall.WNOHANG)
		switch {
		case err != nil: // no child of this process is in the group
			waitOutside(pgid)
			return leader, found
		case pid == 0:
			_ = syscall.Kill(-pgid, syscall.SIGKILL)
			pid, _ = wait4(-pgid, &status, 0)
		}
		if pid == pgid {
			leader, found = status, true
		}
	}
}
