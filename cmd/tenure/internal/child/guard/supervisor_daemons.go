//go:build unix

package guard

import "slices"

// A daemon has left its parent and its session, so no lineage identifies it. The guard still inherits it, as a subreaper. This file decides
// which command it belongs to, and whether that command waits for it. See "Daemons" in the package comment.

// stray is a child of the guard that was in no command's lineage when the guard first saw it.
type stray struct {
	owner uint64 // ID of the command that started it, or 0 if that is unknown
	seen  int64  // boot time at which the guard first saw it
}

// findStrays updates s.strays from a new s.index. The commands of a guard agree on Command.Daemons, so g stands for all of them.
func (s *supervisor) findStrays(g *group) {
	if !g.daemons {
		return
	}
	known := map[int]bool{}
	for _, other := range s.groups {
		for _, pid := range other.lineage.among(s.index) {
			known[pid] = true
		}
	}
	strays, byOwner := map[int]stray{}, map[uint64][]int{}
	for _, pid := range s.index.all() {
		st, old := s.strays[pid]
		if !old && known[pid] {
			continue
		}
		if !old {
			st = stray{owner: markOf(pid), seen: bootNow()}
		}
		strays[pid], byOwner[st.owner] = st, append(byOwner[st.owner], pid)
	}
	s.strays, s.byOwner = strays, byOwner
}

// straysOf returns the strays that end with g. If a stray's owner is unknown, it is safer to end it with the wrong command than to let it
// outlive the right one.
func (s *supervisor) straysOf(g *group) []int {
	if !g.daemons {
		return nil
	}
	unowned := slices.DeleteFunc(slices.Clone(s.byOwner[0]), func(pid int) bool { return s.strays[pid].seen < g.began })
	return slices.DeleteFunc(append(unowned, s.byOwner[g.id]...), func(pid int) bool { return !g.waitForAll && isHelper(pid) })
}

// waitsForDaemons reports whether only daemons are left of a running command. Nothing can change that until the guard reaps one of them.
func (g *group) waitsForDaemons() bool {
	return g.daemonized && g.emptied && len(g.awaited) > 0 && g.leftoverEnd == 0 && g.grace == 0 && !g.killing
}

// refreshGroups updates g.others once the main process has ended. Call it before a signal too, because nothing wakes the guard when a daemon
// changes its group.
func (s *supervisor) refreshGroups(g *group) {
	if g.ended {
		g.awaited = s.roots(g)
		g.setOthers(groupsOf(g.awaited, g.pgid))
	}
}

// firstDaemon returns one of g's daemons, or 0.
func (s *supervisor) firstDaemon(g *group) int {
	for _, pid := range s.roots(g) {
		if isDaemon(pid, g.session) {
			return pid
		}
	}
	return 0
}

// noteDaemons sets Exit.HadDaemons for the command of a Guard. It runs before reaping, so it also sees a daemon that crashed at its start.
func (s *supervisor) noteDaemons() {
	for _, g := range s.groups {
		if g.daemons && g.inherits && !g.hadDaemons && !g.claimed && !g.killing {
			g.hadDaemons = s.firstDaemon(g) != 0
		}
	}
}

// awaitDaemons clears g.daemonized if only background jobs are left, so that checkGroup stops them. It waits for leftoverDelay first,
// because a new daemon needs a moment to leave its session.
func (s *supervisor) awaitDaemons(g *group) {
	if !g.daemonized || g.waitForAll || g.grace != 0 || g.killing || bootNow() < g.leftoverEnd {
		return
	}
	pid := s.firstDaemon(g)
	if pid != 0 && g.leftoverEnd != 0 {
		s.walk(g) // arm the daemon's tripwire now, because surveys are rare in a large pool
		s.report(report{Op: opSurveyed, ID: g.id, Lineage: g.surveyed, Daemon: pid})
	}
	g.daemonized, g.leftoverEnd = pid != 0, 0
}

// findMasters chooses the processes that get Command.StopSignal in place of the main process.
func (s *supervisor) findMasters(g *group) {
	switch {
	case g.stopSignal == 0:
	case g.waitForAll:
		g.masters = s.roots(g)
	case g.daemonized:
		g.masters = slices.DeleteFunc(s.roots(g), func(pid int) bool { return !isDaemon(pid, g.session) })
		if len(g.masters) == 0 {
			g.stopSignal = 0 // background jobs get SIGTERM
		}
	}
}
