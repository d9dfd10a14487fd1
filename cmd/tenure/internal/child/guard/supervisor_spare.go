//go:build unix

package guard

import (
	"slices"
	"syscall"
)

// A signal to a whole process group can kill processes that the command still needs. If "tee" dies of a stop, the script's clean-up dies of
// SIGPIPE at its first line of output. If gunicorn's workers die of a reload, their requests fail. This file sends signals past them.

// send sends sig to some of the command's process groups, but spares loggers, and for a reload signal also workers. The main process is
// never spared. Like group.signal, it needs an unreaped process in each group.
func (g *group) send(sig syscall.Signal, groups []int) {
	for _, pgid := range groups {
		receivers, spares := g.receivers(sig, pgid)
		if !spares {
			_ = syscall.Kill(-pgid, sig) // it can fail if only zombies are left
			continue
		}
		// Suspend all receivers first. Otherwise, in "dump | psql", psql could see the end of its input, and commit, before it gets the signal.
		// Do not suspend the group as a whole: a child that is being forked would inherit SIGSTOP, but not SIGCONT.
		signalEach(receivers, syscall.SIGSTOP)
		again, _ := g.receivers(sig, pgid)
		forked := slices.DeleteFunc(again, func(d descendant) bool { return slices.Contains(receivers, d) })
		signalEach(forked, syscall.SIGSTOP)
		receivers = append(receivers, forked...)
		signalEach(receivers, sig)
		if !g.held {
			slices.Reverse(receivers) // children first, because su suspends itself if it finds its child suspended
			signalEach(receivers, syscall.SIGCONT)
		}
		g.spared = true
	}
}

func signalEach(all []descendant, sig syscall.Signal) {
	for _, d := range all {
		_ = syscall.Kill(d.pid, sig) // an error means that it has ended
	}
}

// receivers returns the processes of one group that should get sig, and reports whether any process is spared.
func (g *group) receivers(sig syscall.Signal, pgid int) (receivers []descendant, spares bool) {
	reloads := sig == syscall.SIGHUP || sig == syscall.SIGUSR1 || sig == syscall.SIGUSR2
	stops := sig == syscall.SIGTERM || sig == syscall.SIGINT || sig == syscall.SIGQUIT || sig == g.request()
	if g.processes == nil || !reloads && !stops {
		return nil, false
	}
	all := g.processes()
	var workers map[int]bool
	if !stops {
		workers = workersAmong(all, sig)
	}
	sparesLoggers := !g.left || g.stopped // if the command ended by itself, they have already had leftoverDelay
	members := slices.DeleteFunc(all, func(d descendant) bool { return d.pgid != pgid })
	receivers = slices.DeleteFunc(slices.Clone(members), func(d descendant) bool {
		return d.pid != g.pgid && (workers[d.pid] || sparesLoggers && isLogger(d.pid))
	})
	// Only a signal to the group reaches the children of a hidden process.
	return receivers, len(receivers) < len(members) && firstHidden(members) == 0
}

// endLoggers stops the loggers of a stopping command once nothing else has happened for leftoverDelay. They normally exit by themselves, but
// a daemon that is allowed to stay may keep their pipe open, or a script may be waiting for them.
func (g *group) endLoggers() {
	switch {
	case !g.spared || g.grace == 0 || g.killing:
		g.loggersEnd = 0
	case bootNow() >= g.loggersEnd:
		before := g.waiting
		g.waiting, g.loggersEnd = waitingState(g.processes()), addClamped(bootNow(), leftoverDelay)
		if before != "" && g.waiting == before {
			for _, d := range g.processes() {
				if isLogger(d.pid) {
					_ = syscall.Kill(d.pid, syscall.SIGTERM) // an error means that it has ended
				}
			}
		}
	}
}
