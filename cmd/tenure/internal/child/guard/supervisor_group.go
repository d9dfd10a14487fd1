//go:build unix

package guard

import (
	"cmp"
	"fmt"
	"slices"
	"syscall"
	"time"
)

// After a command's main process exits on its own, its background jobs get leftoverDelay to finish. They then get SIGTERM, and SIGKILL
// after LeftoverGrace. The delay is for jobs that cannot finish before the script does, such as the logger in "exec > >(tee log)".
const (
	leftoverDelay = time.Second
	LeftoverGrace = 2 * time.Second
)

// group is the guard's state for one command, from its start until its process groups are empty.
type group struct {
	id          uint64
	term        term
	pgid        int  // ID of the main process and of its group
	session     int  // a descendant in any other session is a daemon once it has lost its parent
	inherits    bool // see runCommand.Inherit
	lingers     bool // see Command.Background
	daemons     bool // see Command.Daemons
	waitForAll  bool // see Command.WaitForAll
	ended       bool
	daemonized  bool   // the main process exited with 0, and its daemons may carry on the work
	hadDaemons  bool   // see Exit.HadDaemons
	lastDaemon  Exit   // how the latest process ended while daemonized was set
	stopped     bool   // the parent has asked the command to end
	held        bool   // suspended by supervisor.holdOverdue
	suspended   bool   // opStopped has reported that the main process is suspended
	left        bool   // opLeft has been reported
	last        report // how CMD's main process ended
	outside     bool   // no remaining process in the group is a child of the guard, so the group must be polled
	emptied     bool   // CMD's own group is gone, so pgid may be reused
	others      []int  // the command's other process groups, once the main process has ended
	awaited     []int  // the children of the guard that others was derived from; nil once one of them is reaped
	killing     bool
	frozen      bool // suspended by kill, and waiting for killFrozen
	killer      killer
	wires       tripwires
	deadline    Deadline
	grace       int64 // boot time at which the grace period ends; 0 if not asked to stop
	graceFor    Reason
	limit       int64 // boot time at which Command.Limit ends; 0 if there is no limit
	leftoverEnd int64 // boot time at which leftoverDelay ends; 0 if it does not apply
	killed      Reason

	stopSignal syscall.Signal // see Command.StopSignal; 0 once SIGTERM has replaced it
	askedMain  bool           // so far, only the main process or the masters were asked to end
	masters    []int          // with daemons, unreaped children of the guard that get stopSignal like a main process

	processes  func() []descendant // walks the command's process tree; nil if send must spare nothing
	spared     bool                // send has spared a process
	loggersEnd int64               // boot time of the next check in endLoggers, or 0
	waiting    string              // the waitingState at the last check

	lineage    lineage // identifies the guard's children that belong to this command
	claimed    bool    // its descendants were recorded by supervisor.claim, so the command was told to end
	hidden     bool    // a process with hidden children has been reported
	foreign    bool    // a process of another user has been reported
	surveyed   lineage // result of the latest supervisor.survey
	nextSurvey int64   // earliest boot time for the next survey
	nextVisit  int64   // boot time at which supervisor.revisit is due, or 0
	began      int64   // boot time at which the command started
}

// due returns the time at which the group must be killed.
func (g *group) due() Deadline {
	d := g.deadline
	if g.grace != 0 {
		d.Boot = min(d.Boot, g.grace)
	}
	if g.limit != 0 {
		d.Boot = min(d.Boot, g.limit)
	}
	return d
}

// delayLeftovers gives the command's background jobs leftoverDelay to finish, unless the command was told to end. Checks, hooks and stop
// commands get no delay, because it would count against their time limits.
func (g *group) delayLeftovers() {
	isWork := g.lineage != nil && g.limit == 0 && g.id&attemptBit == 0
	if !isWork || g.lingers || g.daemonized && g.waitForAll || g.claimed || g.last.Signal != 0 {
		return
	}
	g.leftoverEnd = addClamped(bootNow(), leftoverDelay)
	if !g.daemonized {
		g.stopSignal = 0 // the stop signal was meant only for the main process
	}
}

// stop asks the group to end, and schedules a kill after grace. It never postpones a kill that is already scheduled.
func (g *group) stop(grace time.Duration, why Reason) {
	end := addClamped(bootNow(), grace)
	if g.grace == 0 || end < g.grace {
		g.grace, g.graceFor = end, why
	}
	asked := g.masters
	if len(asked) == 0 && !g.ended {
		asked = []int{g.pgid}
	}
	g.askedMain = g.stopSignal != 0 && len(asked) > 0
	if g.askedMain {
		for _, pid := range asked {
			_ = syscall.Kill(pid, g.stopSignal) // it has not been reaped, so its ID cannot have been reused
		}
	} else {
		g.send(g.request(), g.groups())
	}
	if !g.held {
		g.signal(syscall.SIGCONT) // a stopped process cannot handle the request
	}
}

// request returns the signal that asks the group to end.
func (g *group) request() syscall.Signal { return cmp.Or(g.stopSignal, syscall.SIGTERM) }

// signal sends sig to the command's process groups. Each group must still have an unreaped process, or its ID might already belong to an
// unrelated group.
func (g *group) signal(sig syscall.Signal) {
	for _, pgid := range g.groups() {
		_ = syscall.Kill(-pgid, sig) // it can fail if only zombies are left
	}
}

// groups returns the process groups that get the command's signals.
func (g *group) groups() []int {
	if g.emptied {
		return g.others
	}
	return append([]int{g.pgid}, g.others...)
}

// setOthers replaces the list of the command's other process groups. If the command has been asked to end, new groups are asked too.
func (g *group) setOthers(others []int) {
	for _, pgid := range others {
		if g.grace != 0 && !g.killing && !g.askedMain && !slices.Contains(g.others, pgid) {
			g.send(g.request(), []int{pgid})
			_ = syscall.Kill(-pgid, syscall.SIGCONT) // a stopped process needs SIGCONT to react
		}
	}
	g.others = others
}

// killReason returns the reason to report to the parent. Killing only background jobs counts as NotKilled, because it says nothing about
// the command's own result.
func (g *group) killReason() Reason {
	if g.killed == byLeftovers {
		return NotKilled
	}
	return g.killed
}

// daemonCode returns the value for Exit.DaemonCode.
func (g *group) daemonCode() int {
	if !g.hadDaemons || g.stopped || g.killing {
		return 0
	}
	return g.lastDaemon.ShellCode()
}

// failure returns an error if the command did not succeed. timeout is the time that it was allowed, for the message.
func (g *group) failure(timeout time.Duration) error {
	switch {
	case g.killed == ByDeadline:
		return fmt.Errorf("killed, because it has not ended within %v", timeout)
	case g.last.Signal != 0:
		return fmt.Errorf("ended by signal %d", g.last.Signal)
	case g.last.Code != 0:
		return fmt.Errorf("exit code %d", g.last.Code)
	}
	return nil
}

// stoppedBy returns the signal that has stopped a process. On some systems, Go's WaitStatus
// mistakes SIGSTOP for SIGCONT, so stoppedBy decodes the status itself.
func stoppedBy(status syscall.WaitStatus) (syscall.Signal, bool) {
	return syscall.Signal(status >> 8 & 0xff), status&0xff == 0x7f && !continued(status)
}

// continued reports whether a stopped process runs again. Systems encode this in three different
// ways.
func continued(status syscall.WaitStatus) bool {
	return status == 0xffff || status == 0x7f|syscall.WaitStatus(syscall.SIGCONT)<<8 || status == syscall.WaitStatus(syscall.SIGCONT)
}
