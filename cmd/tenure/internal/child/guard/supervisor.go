//go:build unix

package guard

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
)

// supervisor is the state of the guard process, which runs one event loop on one thread. Whenever it wakes, it first reads the parent's
// commands, then checks its children, and only then checks the deadlines. So an extension that was written in time counts, however late the
// guard wakes.
type supervisor struct {
	commands lines
	parent   parent
	children int // descriptor that becomes readable when a child may have changed state
	alarm    *alarm
	closed   bool // no more commands will come
	orphaned bool // the parent has died
	fault    error
	release  releaser

	died      time.Time // when the parent died
	deadTerms []term    // terms whose commands were running when the parent died

	groups   map[uint64]*group   // by ID; only groups that are not empty
	stoppers map[uint64]*stopper // by the ID of the command that they stop
	index    childIndex          // cached list of the guard's children; nil if it may be stale
	logged   map[string]bool     // keys of the messages that logOnce has written
	unsent   []byte              // encoded reports that flush has yet to write
	strays   map[int]stray       // by process ID; updated with index
	byOwner  map[uint64][]int    // the keys of strays, by stray.owner
	nextHold int64               // boot time of holdOverdue's next check
}

func (s *supervisor) serve() error {
	walkStep = s.holdOverdue
	s.report(report{Op: opHello, Version: protocolVersion, Releases: s.release.connect != nil})
	s.flush()
	err := s.loop()
	s.flush()
	signal.Ignore(syscall.SIGTTOU) // so that logging to a terminal from the background cannot stop the guard
	if err != nil || !s.orphaned {
		return err
	}
	return s.afterDeath()
}

// loop returns when no more commands will come, all groups are empty, and all stop commands have ended.
func (s *supervisor) loop() error {
	for {
		if err := s.wait(); err != nil {
			s.fail(err)
			return s.fault
		}
		s.index = nil
		s.readCommands()
		s.killFrozen()
		looked := bootNow()
		s.reap()
		s.killOverdue(looked)
		s.revisit()
		s.advanceStoppers()
		s.flush()
		if s.closed && len(s.groups)+len(s.stoppers) == 0 {
			return s.fault
		}
	}
}

func (s *supervisor) wait() error {
	fds := []int{s.children, commandFD}
	if s.closed {
		fds[1] = -1 // after EOF, the socket would always poll as readable
	}
	var pause time.Duration
	wakeIn := func(d time.Duration) { pause = min(cmp.Or(pause, d), d) }
	wakeAt := func(boot int64) { wakeIn(max(time.Duration(boot-bootNow()), time.Millisecond)) }
	for _, g := range s.groups {
		if g.outside {
			wakeIn(groupPoll)
		}
		if g.nextVisit != 0 {
			wakeAt(g.nextVisit)
		}
		if g.leftoverEnd != 0 && g.grace == 0 && !g.killing {
			wakeAt(g.leftoverEnd)
		}
		if g.loggersEnd != 0 {
			wakeAt(g.loggersEnd)
		}
	}
	if len(s.unsent) > 0 {
		wakeIn(groupPoll)
	}
	for _, st := range s.stoppers {
		if st.attempt != nil {
			fds = append(fds, st.attempt.r)
		} else if st.due != 0 {
			wakeAt(st.due)
		}
	}
	err := s.alarm.wait(fds, s.next(), pause)
	var buf [64]byte
	for n := len(buf); n == len(buf); {
		n, _ = unix.Read(s.children, buf[:])
	}
	return err
}

// next returns the earliest time at which a group must be killed, or nil if there is nothing to kill.
func (s *supervisor) next() (first *Deadline) {
	for _, g := range s.groups {
		switch d := g.due(); {
		case g.killing:
		case first == nil:
			first = new(d)
		default:
			first.Boot, first.Wall = min(first.Boot, d.Boot), min(first.Wall, d.Wall)
		}
	}
	return first
}

// killOverdue kills the groups whose deadline, time limit or grace period has passed. The parameter looked is the boot time just before the
// guard last checked its children. Command.Limit is compared with that time rather than the current time, so that a stalled guard does not
// fail a command that ended in time.
func (s *supervisor) killOverdue(looked int64) {
	defer s.releaseHeld()
	if d := s.next(); d == nil || !d.passed() {
		return
	}
	// If the guard stalled after it last read commands, an extension that was sent in time may still be unread.
	s.readCommands()
	for _, g := range s.groups {
		switch overdue := g.limit != 0 && looked >= g.limit; {
		case g.deadline.passed(), overdue && !g.ended:
			s.kill(g, ByDeadline)
		case overdue:
			s.kill(g, byLeftovers)
		case g.grace != 0 && bootNow() >= g.grace:
			s.kill(g, g.graceFor)
		}
	}
	s.killFrozen()
}

// holdOverdue suspends commands whose deadline passes during a walk of the process tree, which can be slow for a large tree or in a
// sandbox. It must not kill them, because a deadline extension may still be unread. After the walk, killOverdue decides whether to kill
// them.
func (s *supervisor) holdOverdue() {
	now := bootNow()
	if now < s.nextHold {
		return
	}
	s.nextHold = addClamped(now, groupPoll)
	for _, g := range s.groups {
		if !g.held && !g.killing && g.deadline.passed() {
			g.held = true
			g.signal(syscall.SIGSTOP)
		}
	}
}

// releaseHeld resumes the commands that holdOverdue has suspended, if their deadlines were extended in time.
func (s *supervisor) releaseHeld() {
	for _, g := range s.groups {
		if g.held && !g.killing && !g.deadline.passed() {
			g.held = false
			g.signal(syscall.SIGCONT)
		}
	}
}

func (s *supervisor) readCommands() {
	if s.closed {
		return
	}
	killed := s.parent.killed() // check before reading, so that we get everything that the parent sent
	err := s.commands.read(s.command)
	if err == nil && !killed {
		return
	}
	s.closed = true
	if err != nil && !errors.Is(err, io.EOF) {
		s.fail(err)
		return
	}
	s.orphaned = true
	s.noteDeath()
	s.killAll(byOrphaning)
}

// fail kills all groups immediately and reports err. A broken guard must not leave commands running.
func (s *supervisor) fail(err error) {
	s.fault = err
	s.killAll(ByLoss)
	s.report(report{Op: opFault, Error: err.Error()})
}

func (s *supervisor) command(line []byte) error {
	c, err := decodeCommand(line)
	if err != nil {
		return err
	}
	switch c.Op {
	case opRun:
		return s.run(c)
	case opRelease:
		s.release.what = c.Release
		if len(s.groups) > 0 {
			s.release.connectEarly()
		}
		return nil
	}
	g := s.groups[c.ID]
	if g == nil {
		return nil // the group ended while the request was in flight
	}
	switch c.Op {
	case opExtend:
		g.deadline = *c.Until
		if !g.deadline.passed() { // if overdue, skip the survey: it would suspend the command, though extensions may be unread
			s.survey(g)
		}
	case opSignal:
		if sig := syscall.Signal(c.Signal); sig == syscall.SIGINT || sig == syscall.SIGTERM || sig == syscall.SIGQUIT {
			g.stopped = true
			s.claim(g)
		} else {
			s.survey(g)
		}
		s.refreshGroups(g)
		g.send(syscall.Signal(c.Signal), g.groups())
	case opStop:
		g.stopped = true
		s.claim(g)
		s.refreshGroups(g)
		s.findMasters(g)
		g.stop(c.Grace, ByGrace)
	case opKill:
		s.kill(g, c.Why)
	}
	return nil
}

// killAll kills all commands, but lets stop commands keep running.
func (s *supervisor) killAll(why Reason) {
	for _, g := range s.groups {
		if g.id&attemptBit == 0 {
			s.kill(g, why)
		}
	}
	s.killFrozen()
}

// kill begins to kill a command. It only suspends the command, so that its descendants can still be found through their parents. The caller
// must call killFrozen to finish the job.
func (s *supervisor) kill(g *group, why Reason) {
	if g.killing {
		return
	}
	g.killing, g.frozen, g.killed = true, true, why
	g.killer.onClaim = func() { s.reportClaim(g) }
	g.killer.onRelay = func(pid int) {
		if pid == g.pgid {
			s.report(report{Op: opRelayed, ID: g.id})
			s.flush() // send it now: the parent may kill the guard at any moment, and then reaps the relay itself
		}
	}
	g.signal(syscall.SIGSTOP)
	s.index = nil
	s.report(report{Op: opKilling, ID: g.id, Killed: g.killReason()})
}

func (s *supervisor) killFrozen() {
	s.flush() // the parent waits only briefly for opKilling, and walking many trees takes time
	for _, g := range s.groups {
		if g.frozen {
			g.frozen = false
			s.killTree(g)
		}
	}
}

// killTree kills a command and all its descendants, and reports a process that cannot be killed.
func (s *supervisor) killTree(g *group) {
	g.killer.pass(g.lineage, func() []int {
		if g.foreign && g.claimed || len(g.killer.relays) > 0 {
			s.index = nil // reread: a relay such as sudo may just have been orphaned, and would be killed if the walk missed it
		}
		return s.roots(g)
	})
	if len(g.killer.relays) == 0 {
		g.signal(syscall.SIGKILL)
	}
	g.nextVisit = 0
	if g.killer.survivor != 0 {
		g.nextVisit = addClamped(bootNow(), g.killer.pause())
	}
	if news, due := g.killer.news(); due {
		s.progress(g.id, news)
	}
}

// reap reaps all children that have ended, including those that left their group, and handles
// each change of a main process.
func (s *supervisor) reap() {
	s.noteDaemons()
	s.reapIn(-1)
	for _, g := range s.groups {
		g.outside = g.ended && !g.emptied && !s.reapIn(-g.pgid)
	}
	s.index = nil // reread after reaping, to include the orphans of every process that is gone
	for _, g := range s.groups {
		if !g.ended || g.waitsForDaemons() { // a pool may have thousands of such commands
			continue
		}
		s.refreshGroups(g)
		s.awaitDaemons(g)
		s.checkGroup(g)
	}
	for _, g := range s.groups {
		g.endLoggers()
	}
}

// reapIn handles state changes of the children that the parameter which selects; it is passed to wait4 as the pid argument. reapIn reports
// whether any of these children are left.
func (s *supervisor) reapIn(which int) (left bool) {
	for {
		var status syscall.WaitStatus
		pid, err := wait4(which, &status, syscall.WNOHANG|syscall.WUNTRACED|waitContinued)
		if pid <= 0 || err != nil {
			return !errors.Is(err, syscall.ECHILD)
		}
		delete(s.strays, pid) // its ID may be reused
		for _, g := range s.groups {
			if slices.Contains(g.awaited, pid) {
				g.awaited = nil
			}
			if g.daemonized && g.inherits && (status.Exited() || status.Signaled()) {
				g.lastDaemon, g.hadDaemons = exited(status).exit(), g.hadDaemons || g.waitForAll
			}
			if g.pgid == pid && !g.ended {
				s.mainChanged(g, status)
			}
			if status.Exited() || status.Signaled() {
				g.masters = slices.DeleteFunc(g.masters, func(master int) bool { return master == pid })
			}
		}
	}
}

func (s *supervisor) mainChanged(g *group, status syscall.WaitStatus) {
	switch sig, stopped := stoppedBy(status); {
	case (stopped || continued(status)) && (!g.inherits || g.killing || g.held):
	case stopped && sig == syscall.SIGTSTP:
		g.signal(syscall.SIGCONT)
		go logline.Print(logline.Warn, "guard", "a leader cannot be suspended; resumed the command")
	case stopped:
		g.suspended = true
		s.report(report{Op: opStopped, ID: g.id, Signal: int(sig)})
	case continued(status) && g.spared && !g.suspended: // group.send has suspended it for a moment
	case continued(status):
		g.suspended = false
		s.report(report{Op: opStopped, ID: g.id})
	default:
		g.ended, g.last = true, exited(status)
		g.last.ID = g.id
		s.report(g.last)
		g.daemonized = g.daemons && !g.claimed && g.last.Code == 0 && g.last.Signal == 0
		if g.daemonized && g.suspended { // wait4 omits the continuation of a process that has exited since
			g.suspended = false
			s.report(report{Op: opStopped, ID: g.id})
		}
		g.delayLeftovers()
		if status.Signaled() && !g.killing && !g.claimed {
			maps.Copy(g.lineage, g.surveyed) // killed from outside before its descendants were recorded, so use the last periodic walk
		}
	}
}

// checkGroup checks which processes are left in a group after its main process has ended, and stops them unless they may keep running in
// the background.
func (s *supervisor) checkGroup(g *group) {
	if g.outside && groupDead(g.pgid) {
		g.outside, g.emptied = false, true
		if len(g.others) > 0 {
			s.report(report{Op: opEmptied, ID: g.id})
		}
	}
	switch {
	case g.emptied && len(g.others) == 0:
		delete(s.groups, g.id)
		g.wires.close()
		if s.stoppers[g.id] == nil {
			s.report(report{Op: opGone, ID: g.id, Killed: g.killReason(), Daemon: s.daemonOf(g), Code: g.daemonCode(), HadDaemons: g.hadDaemons})
		}
	case g.killing:
		s.killTree(g) // a process may have joined the group, or lost its parent during the last walk
	case len(g.masters) > 0: // signal nothing else yet; the master processes may be shutting down their workers
	case g.askedMain:
		if g.last.Signal == 0 { // after an exit, the rest get SIGTERM; death by signal suggests a wrapper script, so resend stopSignal
			g.stopSignal = 0
		}
		g.askedMain = false
		g.send(g.request(), g.groups())
		g.signal(syscall.SIGCONT)
	case g.grace == 0 && !g.left && !g.daemonized && bootNow() >= g.leftoverEnd:
		g.stopSignal = 0
		diedOfSignal := g.last.Signal != 0 // the other processes may be dying of the same signal, so they aren't leftovers
		if !diedOfSignal {
			g.left = true
			s.report(report{Op: opLeft, ID: g.id})
		}
		if diedOfSignal || !g.lingers {
			s.claim(g)
			g.stop(LeftoverGrace, byLeftovers)
		}
	}
}

// report queues a report for flush, so that a stopped parent cannot block the guard. Queuing also makes readCommands return after each
// start of a command, because the parent sends the next start request only after it has the reply. Reports about a stop command's own group
// are dropped.
func (s *supervisor) report(r report) {
	if r.ID&attemptBit == 0 {
		s.unsent = append(s.unsent, encode(r)...)
	}
}

// flush writes as much of the queued reports as fits in the pipe.
func (s *supervisor) flush() {
	if len(s.unsent) == 0 {
		return
	}
	switch n, err := unix.Write(reportFD, s.unsent); {
	case err == nil:
		s.unsent = s.unsent[n:]
	case !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.EINTR):
		s.unsent = nil // the parent closed the pipe; the guard will also see EOF on the command socket
	}
}
