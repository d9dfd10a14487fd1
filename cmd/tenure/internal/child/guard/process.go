//go:build unix

package guard

import (
	"fmt"
	"math"
	"os"
	"syscall"
	"time"
)

// killPatience is how long a pool's guard may take to confirm a kill, if the deadline leaves that much time. It is generous because the
// fallback, killing the guard, also kills all other commands.
const killPatience = 10 * time.Second

// stopSlack is how long after a deadline or the end of a grace period the parent waits for the guard to kill the group.
const stopSlack = 100 * time.Millisecond

// Process is a command in a Pool. All methods are safe for concurrent use, and only Wait blocks.
type Process struct {
	pool     *Pool
	id       uint64
	command  Command
	started  chan struct{}
	done     chan struct{}
	mainDone chan struct{}
	mainExit Exit // valid once mainDone is closed
	// daemonized is closed when the main process of a command with Command.Daemons has exited with 0.
	daemonized chan struct{}

	// The remaining fields are protected by pool.mu.
	sent      bool // the run request was written completely
	adopts    bool // this process succeeded in becoming a subreaper
	pgid      int
	deadline  Deadline
	extending bool        // an extension is in the queue
	expiry    *time.Timer // fires at the deadline, or when the guard has not confirmed a kill in time
	grace     *time.Timer
	graceEnd  time.Time
	killed    Reason  // the first reason to kill the group
	killing   bool    // the guard has confirmed the kill
	relayed   bool    // the main process forwarded the kill as SIGTERM; see opRelayed
	exited    bool    // the main process has ended, and the field exit says how
	emptied   bool    // the command's own group is gone, so pgid may be reused
	stopping  bool    // all groups are gone, and the stop command has begun
	frozen    bool    // killFirst has suspended some of its processes
	recorded  bool    // killFirst has added all its processes to lineage, including daemons
	lingers   bool    // see Guard.Lingers
	lineage   lineage // copy of the guard's lineage, without this process's session
	surveyed  lineage
	wires     tripwires
	exit      Exit
	err       error // why the command failed to start
	over      bool
}

// newProcess returns a process that is about to start. p.mu must be held.
func newProcess(p *Pool, id uint64, d Deadline) *Process {
	pr := &Process{pool: p, id: id, deadline: d, started: make(chan struct{}), done: make(chan struct{}), mainDone: make(chan struct{})}
	pr.daemonized = make(chan struct{})
	pr.expiry = pr.after(d.remaining(), func() {
		if left := pr.deadline.remaining(); left > 0 && pr.killed == NotKilled {
			pr.expiry.Reset(left)
			return
		}
		pr.kill(ByDeadline)
	})
	return pr
}

// The method after calls f once d has elapsed, with pool.mu held. It skips the call if the command has ended by then. It also skips the
// call if the guard has confirmed a kill, unless the command is killed by killing its guard; see killsGuard.
func (pr *Process) after(d time.Duration, f func()) *time.Timer {
	return time.AfterFunc(d, func() {
		pr.pool.mu.Lock()
		defer pr.pool.mu.Unlock()
		if !pr.over && (!pr.killing || pr.killsGuard()) {
			f()
		}
	})
}

// killsGuard reports whether killing the guard is the way to kill the command. The guard must have no other command, and no
// stop command to run.
func (pr *Process) killsGuard() bool { return pr.pool.single && pr.command.Stop == nil }

// Pid returns the command's process id, which is also the id of its group. It returns 0 if the
// guard was lost before it reported the id.
func (pr *Process) Pid() int { return pr.pgid }

// awaitStart waits until the command is running or has ended. After that, Pid no longer changes.
func (pr *Process) awaitStart() {
	select {
	case <-pr.started:
	case <-pr.done:
	}
}

// mayHaveTerminal reports whether the command has started, its group is not gone, and it has not left its work to daemons.
func (pr *Process) mayHaveTerminal() bool {
	pr.pool.mu.Lock()
	defer pr.pool.mu.Unlock()
	select {
	case <-pr.daemonized:
		return false
	default:
		return pr.pgid != 0 && !pr.over
	}
}

// Extend moves the deadline of this command. It returns ErrDeadline if the deadline has already
// passed, and os.ErrProcessDone if the command is gone or is being killed.
func (pr *Process) Extend(d Deadline) error {
	pr.pool.mu.Lock()
	defer pr.pool.mu.Unlock()
	return pr.extend(d)
}

func (pr *Process) extend(d Deadline) error {
	switch {
	case pr.over:
		return os.ErrProcessDone
	case pr.deadline.passed():
		return ErrDeadline
	case pr.killed != NotKilled:
		return os.ErrProcessDone
	}
	pr.deadline = d.earlier(pr.command.StopTime())
	pr.expiry.Reset(pr.deadline.remaining())
	if !pr.extending {
		pr.extending = true
		pr.pool.send(message{extends: pr})
	}
	return nil
}

// Signal sends sig to the command's process group.
func (pr *Process) Signal(sig os.Signal) error {
	number, _ := sig.(syscall.Signal)
	c := command{Op: opSignal, ID: pr.id, Signal: int(number)}
	if c.validate() != nil {
		return fmt.Errorf("signal %v: %w", sig, ErrUnsupported)
	}
	pr.pool.mu.Lock()
	defer pr.pool.mu.Unlock()
	if pr.over {
		return os.ErrProcessDone
	}
	pr.pool.send(message{line: encode(c)})
	return nil
}

// Stop sends SIGTERM to the group, and kills it after grace, or at the deadline if that is earlier. See also Command.StopSignal.
func (pr *Process) Stop(grace time.Duration) {
	grace = max(0, grace)
	pr.pool.mu.Lock()
	defer pr.pool.mu.Unlock()
	if pr.over {
		return
	}
	pr.pool.send(message{line: encode(command{Op: opStop, ID: pr.id, Grace: grace})})
	grace = min(grace, math.MaxInt64-stopSlack) + stopSlack
	switch end := time.Now().Add(grace); {
	case pr.grace == nil:
		pr.grace, pr.graceEnd = pr.after(grace, func() { pr.kill(ByGrace) }), end
	case end.Before(pr.graceEnd):
		pr.grace.Reset(grace)
		pr.graceEnd = end
	}
}

// Kill kills the group immediately.
func (pr *Process) Kill() {
	pr.pool.mu.Lock()
	defer pr.pool.mu.Unlock()
	pr.kill(ByKill)
}

// kill asks the guard to kill the group, because only the guard knows whether the group's ID is still valid. If the guard does not confirm
// that in time, this process kills the guard.
func (pr *Process) kill(why Reason) {
	if pr.killsGuard() {
		pr.pool.end(why, "")
		return
	}
	if pr.over || pr.stopping || pr.killed != NotKilled {
		return
	}
	pr.killed = why
	pr.pool.send(message{line: encode(command{Op: opKill, ID: pr.id, Why: why})})
	_ = pr.pool.proc.Signal(syscall.SIGCONT) // the guard may be stopped
	pr.expiry.Stop()
	pr.expiry = pr.after(min(killPatience, pr.deadline.remaining())+stopSlack, func() {
		pr.pool.end(ByLoss, "it did not kill a command in time")
	})
}

// Done returns a channel that is closed when the command and everything in its group are gone.
func (pr *Process) Done() <-chan struct{} { return pr.done }

// Wait waits for Done and returns how the command ended.
func (pr *Process) Wait() Exit {
	<-pr.done
	return pr.exit
}

// MainProcess is a view of a Process that counts as ended once the main process has exited, even if background jobs still run.
type MainProcess struct{ *Process }

// Main returns a view for waiting on only the main process of a command with Command.Background.
func (pr *Process) Main() MainProcess { return MainProcess{pr} }

// Done returns a channel that is closed when the group is gone, or only background jobs are left.
func (m MainProcess) Done() <-chan struct{} { return m.mainDone }

// Wait waits for Done and returns how the main process ended.
func (m MainProcess) Wait() Exit {
	<-m.mainDone
	return m.mainExit
}

// asKilled reports SIGKILL as the exit status if the main process was a program such as sudo, which passed a kill on to its child as
// SIGTERM. Otherwise killed work could appear to have succeeded, because its SIGTERM handler may exit with 0.
func (pr *Process) asKilled(exit Exit) Exit {
	if pr.relayed {
		exit.Code, exit.Signal = 0, syscall.SIGKILL
	}
	return exit
}

// endMain marks the MainProcess as ended, if it isn't already. pool.mu must be held.
func (pr *Process) endMain() {
	select {
	case <-pr.mainDone:
	default:
		pr.mainExit = pr.exit
		close(pr.mainDone)
	}
}

// finish marks the process as over and removes it from the pool. pool.mu must be held.
func (pr *Process) finish() {
	pr.over = true
	pr.wires.close()
	pr.expiry.Stop()
	if pr.grace != nil {
		pr.grace.Stop()
	}
	delete(pr.pool.running, pr.id)
	disown(pr.pgid)
	releaseOrphans()
	pr.endMain()
	close(pr.done)
}
