//go:build unix

package guard

import (
	"maps"
	"slices"
	"syscall"
	"time"
)

// A "survey" is a periodic walk of a running command's process tree. The guard does at most one per minSurveyGap, and spends at most
// 1/surveyShare of its time on them.
const (
	minSurveyGap = 100 * time.Millisecond
	surveyShare  = 200
)

// roots returns the children of the guard that belong to g.
func (s *supervisor) roots(g *group) []int {
	if g.lineage == nil {
		return nil
	}
	if s.index == nil {
		s.index = indexChildren(syscall.Getpid())
		s.findStrays(g)
	}
	if g.waitForAll && g.inherits { // the guard runs no other command, so all its children belong to g
		return s.index.all()
	}
	roots := append(g.lineage.among(s.index), s.straysOf(g)...)
	slices.Sort(roots)
	return slices.Compact(roots)
}

// walk returns the processes of g. Along the way it reports two problems, each at most once per command: a process that the guard has no
// permission to kill, and a process whose children are hidden in /proc.
func (s *supervisor) walk(g *group) []descendant {
	all := descendantsOf(s.roots(g))
	if g.emptied {
		g.wires.aim(all)
	} else { // the walk misses the main group if /proc never lists children
		g.wires.aim(append([]descendant{{pgid: g.pgid}}, all...))
	}
	if !g.foreign {
		if pid := firstForeign(all); pid != 0 {
			g.foreign = true
			s.report(report{Op: opSurveyed, ID: g.id, Lineage: g.surveyed, Foreign: pid})
		}
	}
	if g.lineage == nil || g.hidden || g.ended {
		return all
	}
	// Add the main process, because the slice all is missing it if /proc never lists children.
	parents := append([]descendant{{pid: g.pgid}}, all...)
	if g.daemons { // the guard inherits what hidden processes leave, so it only needs to see its own children
		parents = []descendant{{pid: syscall.Getpid()}}
	}
	if pid := firstHidden(parents); pid != 0 {
		g.hidden = true
		s.report(report{Op: opSurveyed, ID: g.id, Lineage: g.surveyed, Hidden: pid})
	}
	return all
}

// claim adds all current descendants to g's lineage, so that they end with g even if they are orphaned. Call it before sending a signal
// that may kill their parents.
func (s *supervisor) claim(g *group) {
	g.claimed = true
	if g.lineage.claim(s.walk(g)) {
		s.reportClaim(g)
	}
}

// reportClaim sends g's lineage to the parent immediately. The parent may kill the guard right after the next signal, and then needs the
// lineage to find the processes that the signal orphaned.
func (s *supervisor) reportClaim(g *group) {
	s.report(report{Op: opClaimed, ID: g.id, Lineage: g.lineage})
	s.flush()
}

// survey records the sessions and groups of a running command's descendants. The result is used only if another process kills the command
// or its guard, which leaves no chance to call claim first.
func (s *supervisor) survey(g *group) {
	began := bootNow()
	if began < g.nextSurvey {
		return
	}
	s.refreshGroups(g)
	seen := lineageOf(s.walk(g))
	if !maps.Equal(seen, g.surveyed) {
		g.surveyed = seen
		s.report(report{Op: opSurveyed, ID: g.id, Lineage: seen})
	}
	took := time.Duration(bootNow() - began)
	g.nextSurvey = addClamped(began, max(minSurveyGap, took*surveyShare*time.Duration(len(s.groups))))
}

// revisit walks the process tree of each command whose nextVisit is due. Heartbeats trigger such walks too, but may be far apart, so a
// running command is also walked each time its age doubles. A command that survived a kill is killed again.
func (s *supervisor) revisit() {
	for _, g := range s.groups {
		switch now := bootNow(); {
		case g.nextVisit == 0 || now < g.nextVisit:
		case g.killing:
			s.killTree(g)
		default:
			s.survey(g)
			g.nextVisit = max(g.nextSurvey, addClamped(now, time.Duration(now-g.began)))
		}
	}
}

// daemonOf returns a child of the guard that is still there after g has ended, or 0. In a pool it always returns 0, because the child could
// belong to any command. With Command.Daemons it returns 0 too, because only helpers are left.
func (s *supervisor) daemonOf(g *group) int {
	if g.inherits && !g.daemons {
		for _, children := range s.index {
			return children[0]
		}
	}
	return 0
}
