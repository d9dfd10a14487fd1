//go:build unix

package guard

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// watch reads the guard's reports until the guard ends, and then kills the groups that it left behind.
func (p *Pool) watch() {
	defer close(p.done)
	p.kill(ByLoss, p.follow())
	state, err := p.proc.Wait()
	disown(p.proc.Pid)
	_, _ = p.commands.Close(), p.reports.Close()
	p.writer.Wait()
	_ = p.null.Close()

	var groups sync.WaitGroup // concurrently, so that an unkillable group cannot keep the others alive
	p.mu.Lock()
	p.detail = cmp.Or(p.detail, describeExit(state, err))
	for _, pr := range p.running {
		groups.Go(func() { p.takeOver(pr) })
	}
	p.mu.Unlock()
	groups.Wait()
}

func describeExit(guard *os.ProcessState, err error) string {
	if err != nil {
		return err.Error()
	}
	return guard.String()
}

// follow reads reports until the guard is gone. If the guard failed, it returns a description of the failure.
func (p *Pool) follow() (fault string) {
	in := bufio.NewScanner(p.reports)
	in.Buffer(nil, 8*maxLine) // an error can quote an argument, which JSON makes longer
	for first := true; in.Scan(); first = false {
		var r report
		switch err := json.Unmarshal(in.Bytes(), &r); {
		case err != nil:
			return "malformed report: " + err.Error()
		case first:
			p.hello <- r
		case !p.note(r):
			return cmp.Or(r.Error, "unknown report "+r.Op)
		}
	}
	return ""
}

// note handles a report about a command, and returns false for any other report.
func (p *Pool) note(r report) bool {
	if r.Pid != 0 {
		owns(r.Pid) // so that ReapOrphans leaves the group alone
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	pr := p.running[r.ID]
	if pr == nil {
		return false
	}
	switch r.Op {
	case opStarted:
		pr.pgid = r.Pid
		if pr.lineage != nil {
			pr.lineage[r.Pid] = ""
		}
		if !pr.adopts {
			offer(pr.command.Unadopted, r.Pid)
		}
		close(pr.started)
	case opFailed:
		pr.err, pr.exit = failure(r), Exit{Code: r.Code, Killed: r.Killed}
		pr.finish()
	case opStopped:
		if p.ended != NotKilled {
			break // we suspended the command ourselves, in killFirst, so don't report it
		}
		select {
		case <-p.stops:
		default:
		}
		p.stops <- syscall.Signal(r.Signal) // cannot block, because no other goroutine sends
	case opKilling:
		pr.killing, pr.killed = true, cmp.Or(r.Killed, pr.killed)
	case opRelayed:
		pr.relayed = true
	case opExited:
		if pr.command.Daemons && !pr.exited && r.exit() == (Exit{}) {
			close(pr.daemonized)
		}
		pr.exit, pr.exited = pr.asKilled(r.exit()), true
	case opLeft:
		pr.exit.Leftovers = true
		pr.endMain()
	case opEmptied:
		pr.emptied = true
	case opClaimed:
		delete(r.Lineage, ownSession()) // our session also contains the guards, which must not be killed
		maps.Copy(pr.lineage, r.Lineage)
	case opSurveyed:
		pr.surveyed = r.Lineage
		offer(pr.command.Hidden, r.Hidden)
		offer(pr.command.Foreign, r.Foreign)
		offer(pr.command.Awaited, r.Daemon)
	case opStopping:
		pr.stopping, pr.killing, pr.exit.Killed = true, true, r.Killed
		pr.tell(Progress{})
	case opProgress:
		pr.tell(r.Progress)
	case opGone:
		pr.emptied = true
		if pr.frozen {
			break // killFirst may have suspended processes that the guard has missed, so takeOver ends the command
		}
		pr.exit.Killed, pr.exit.Stop, pr.exit.Daemon = r.Killed, r.Stop, r.Daemon
		pr.exit.DaemonCode, pr.exit.HadDaemons = r.Code, r.HadDaemons
		pr.finish()
	default:
		return false
	}
	return true
}

// offer sends pid on the channel without blocking. It does nothing if pid is 0.
func offer(to chan<- int, pid int) {
	if pid != 0 {
		select {
		case to <- pid:
		default: // the channel is nil or full
		}
	}
}

func failure(r report) error {
	switch {
	case r.Killed == ByDeadline:
		return ErrDeadline
	case r.Busy:
		return ErrBusy
	case r.Untrusted:
		return &startError{sentinel: ErrUntrusted, text: r.Error}
	case r.Code == CodeNotFound:
		return &startError{sentinel: ErrNotFound, text: r.Error}
	case r.Code == CodeNotExecutable:
		return &startError{sentinel: ErrNotExecutable, text: r.Error}
	default:
		return errors.New(r.Error)
	}
}

// startError carries the error text from the guard, and wraps a sentinel error of this package.
type startError struct {
	sentinel error
	text     string
}

func (e *startError) Error() string { return e.text }
func (e *startError) Unwrap() error { return e.sentinel }

// takeOver cleans up a command whose guard has died: it kills the remaining processes and runs the stop command. The writer goroutine and
// follow have already returned.
func (p *Pool) takeOver(pr *Process) {
	// A stop command is retried until it succeeds, unless it came from RunStop and the caller gave up by calling Close.
	abandoned := len(pr.command.Args) == 0 && p.ended == ByKill
	mustStop := pr.command.Stop != nil && pr.sent && !abandoned
	if !pr.stopping {
		if p.ended == ByLoss {
			maps.Copy(pr.lineage, pr.surveyed)
		}
		p.killInherited(pr, pr.lineage, pr.lineage.inherited, mustStop)
		p.collectInherited(pr)
	}
	if pr.command.Daemons && !pr.recorded {
		p.sweep(pr)
	}
	stop := NoStop
	if mustStop {
		stop = p.stopWithNewGuard(pr)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	pr.exit.Stop = stop
	if !pr.sent {
		pr.err = ErrLost
	}
	pr.finish()
}

// killInherited kills the descendants that the dead guard left behind. If one of them runs as another user and cannot be killed,
// killInherited keeps trying until that process is gone.
func (p *Pool) killInherited(pr *Process, l lineage, roots func() []int, mustStop bool) {
	k := killer{onRelay: func(pid int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		pr.relayed = pr.relayed || pid == pr.pgid
	}}
	for ; ; time.Sleep(k.pause()) {
		k.pass(l, roots)
		if k.survivor == 0 {
			return
		}
		if news, due := k.news(); due {
			p.tell(pr, news)
		}
		if mustStop {
			mustStop = false
			p.stopWithNewGuard(pr) // the stop command may be the only way to end the survivor
		}
	}
}

// sweep kills the daemons of a dead guard that are in no lineage. It repeats until none is left, because the children of a process that
// /proc hides appear only when that process has died. All commands of a pool have ended, so it does not matter whose daemons they are.
func (p *Pool) sweep(pr *Process) {
	p.sweeping <- struct{}{} // or every command of a large pool would walk the daemons of all others
	defer func() { <-p.sweeping }()
	daemons := func() []int { return pr.withoutHelpers(unexplainedChildren()) }
	for len(groupsOf(daemons(), 0)) > 0 {
		l := lineage{}
		p.killInherited(pr, l, func() []int { return append(l.inherited(), daemons()...) }, false)
		l.collect()
	}
}

// withoutHelpers removes the processes from pids that the command may leave behind.
func (pr *Process) withoutHelpers(pids []int) []int {
	if pr.command.WaitForAll {
		return pids
	}
	return slices.DeleteFunc(pids, isHelper)
}

// collectInherited waits until a command's groups are gone, and records how the command ended.
func (p *Pool) collectInherited(pr *Process) {
	// Assume SIGKILL if the main process's status is unavailable. That happens if the guard reaped the process but died before reporting
	// its status, or if this system has no subreapers.
	exit := Exit{Signal: syscall.SIGKILL}
	if pr.pgid != 0 && !pr.emptied {
		if status, ok := collect(pr.pgid); ok {
			exit = pr.asKilled(exited(status).exit())
		}
	}
	pr.lineage.collect()
	p.mu.Lock()
	defer p.mu.Unlock()
	if pr.exited {
		exit = pr.exit
	}
	pr.exit = p.lost(pr.killed)
	pr.exit.Code, pr.exit.Signal, pr.exit.Leftovers = exit.Code, exit.Signal, exit.Leftovers
}

// lost returns the Exit of a command that ended together with its guard. If the command was already being killed, that earlier reason takes
// precedence. The guard must be gone, so that p.ended no longer changes.
func (p *Pool) lost(earlier Reason) Exit {
	if why := cmp.Or(earlier, p.ended); why != ByLoss {
		return Exit{Killed: why}
	}
	return Exit{Killed: ByLoss, Detail: p.detail}
}
