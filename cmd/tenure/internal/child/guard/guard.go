//go:build unix

package guard

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// Guard is a guard process that runs a single command. Unlike a command in a Pool, that command inherits the guard's standard streams and
// may get the terminal.
type Guard struct {
	pool     *Pool
	ownInput bool          // the command reads this process's stdin
	begun    chan struct{} // closed when process is set
	done     chan struct{} // closed when the command's group is gone, or the guard ended without a command
	exit     Exit          // valid once done is closed

	mu      sync.Mutex // lock before pool.mu
	process *Process   // nil until Run
	tty     *terminal  // nil unless the terminal is lent to the command
}

// Start starts a guard process, and returns when it is ready for a command. args is the full command line, program name included, that
// makes this program call Main. If the guard is started before the election is won, starting the command afterward costs only one write and
// one fork.
func Start(ctx context.Context, args ...string) (*Guard, error) {
	return StartWith(ctx, Streams{os.Stdin, os.Stdout, os.Stderr}, args...)
}

// StartWith is like Start, for a command whose standard streams are not the parent's. The command gets the terminal only if streams.In is
// os.Stdin.
func StartWith(ctx context.Context, streams Streams, args ...string) (*Guard, error) {
	p := &Pool{single: true}
	if err := p.start(ctx, streams, args); err != nil {
		return nil, err
	}
	g := &Guard{pool: p, ownInput: streams.In == os.Stdin, begun: make(chan struct{}), done: make(chan struct{})}
	go g.finish()
	return g, nil
}

// finish waits for the end of the command, takes the terminal back, and ends the guard process.
func (g *Guard) finish() {
	defer close(g.done)
	select {
	case <-g.begun:
		select {
		case <-g.process.daemonized: // a daemon has no terminal, so Ctrl-C must reach this process
			g.mu.Lock()
			g.tty.takeBack(g.process.Pid())
			g.tty = nil
			g.mu.Unlock()
		case <-g.process.done:
		}
		<-g.process.done
	case <-g.pool.done:
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.process == nil {
		g.exit = g.pool.lost(NotKilled)
		return
	}
	g.exit = g.process.exit
	if g.process.Pid() == 0 {
		g.exit.Signal = 0 // there was no process to kill
	}
	g.tty.takeBack(g.process.Pid())
	g.pool.kill(ByKill, "") // we are no longer a subreaper for this command, so we won't inherit its daemons
}

// Run starts cmd and returns its process id, which is also the id of its group. It returns when
// cmd runs, when cmd cannot be started, or when d has passed. The error is ErrNotFound,
// ErrNotExecutable, ErrDeadline, ErrBusy, ErrUntrusted, ErrLost or a system error. After an error, the next command needs
// a new guard.
func (g *Guard) Run(cmd Command, d Deadline) (pid int, err error) {
	pr, err := g.begin(cmd, d)
	if err != nil {
		return 0, err
	}
	pr.awaitStart()
	if pr.Pid() != 0 {
		return pr.Pid(), nil
	}
	switch exit := g.Wait(); {
	case exit.Killed == ByDeadline:
		return 0, ErrDeadline
	case pr.err != nil:
		return 0, pr.err
	}
	return 0, ErrLost
}

// begin sends the request to run cmd.
func (g *Guard) begin(cmd Command, d Deadline) (*Process, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.process != nil && !g.pool.Lost() {
		return nil, errors.New("this guard has already run a command, and cannot run another")
	}
	var tty *terminal
	if g.ownInput {
		tty = lendable()
	}
	run := pack(cmd, tty != nil)
	run.Inherit, run.Displaced = true, displaced
	if cmd.Daemons {
		trackBystanders()
	}
	pr, err := g.pool.begin(cmd, run, displaced, d)
	if err != nil {
		return nil, err
	}
	g.process = pr
	close(g.begun)
	if tty != nil {
		g.lend(tty)
	}
	return pr, nil
}

// The method with calls f on the command's Process. It returns os.ErrProcessDone if Run has not sent a command.
func (g *Guard) with(f func(*Process) error) error {
	select {
	case <-g.begun:
		return f(g.process)
	default:
		return os.ErrProcessDone
	}
}

// Extend moves the command's deadline; see Process.Extend.
func (g *Guard) Extend(d Deadline) error {
	return g.with(func(pr *Process) error { return pr.Extend(d) })
}

// Signal sends sig to the command's process group; see Process.Signal.
func (g *Guard) Signal(sig os.Signal) error {
	return g.with(func(pr *Process) error { return pr.Signal(sig) })
}

// Stop asks the command to end, and kills it after grace; see Process.Stop. If no command has been started, Stop works like Kill.
func (g *Guard) Stop(grace time.Duration) {
	if g.with(func(pr *Process) error { pr.Stop(grace); return nil }) != nil {
		g.Kill()
	}
}

// Kill kills the command's group immediately, even if the guard no longer responds. Without a stop command it does so by killing the guard:
// the main process dies with the guard, and this process kills the rest of the group.
func (g *Guard) Kill() {
	if g.with(func(pr *Process) error { pr.Kill(); return nil }) != nil {
		g.pool.kill(ByKill, "")
	}
}

// Lingers reports whether the command is in a state where Kill would not help: its stop command has begun, or one of its processes could
// not be killed.
func (g *Guard) Lingers() (lingers bool) {
	_ = g.with(func(pr *Process) error { // the result is false if there is no command
		g.pool.mu.Lock()
		defer g.pool.mu.Unlock()
		lingers = pr.lingers && !pr.over
		return nil
	})
	return lingers
}

// Done returns a channel that is closed when the command and everything in its group are gone, or
// when the guard has ended without running a command.
func (g *Guard) Done() <-chan struct{} { return g.done }

// Wait waits for Done and returns how the command ended. The parent then has the terminal back.
func (g *Guard) Wait() Exit {
	<-g.done
	return g.exit
}

// Close kills the command if it still runs, and waits until its group and the guard are gone.
func (g *Guard) Close() {
	g.pool.Close()
	<-g.done
}

// Stops returns a channel that receives the signal whenever CMD's main process is suspended, and 0 when that process runs again. Ctrl-Z is
// not reported, because the guard continues CMD immediately. The channel holds only the latest report.
func (g *Guard) Stops() <-chan syscall.Signal { return g.pool.stops }

// Foreground continues CMD in the foreground if this process is in the foreground, and reports whether it did so. The caller has to poll,
// because a shell's "fg" moves this process to the foreground without notifying it.
func (g *Guard) Foreground() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	tty := lendable()
	if !g.ownInput || tty == nil || g.process == nil || !g.process.mayHaveTerminal() {
		return false
	}
	if g.tty == nil {
		g.lend(tty)
	}
	g.tty.lend(g.process.Pid())
	return g.Signal(syscall.SIGCONT) == nil
}

// lend records that the command has the terminal, and passes the terminal to it again whenever the shell brings the parent back to the
// foreground. g.mu must be held.
func (g *Guard) lend(tty *terminal) {
	g.tty = tty
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	go func() {
		defer signal.Stop(continued)
		for {
			select {
			case <-continued:
				g.mu.Lock()
				if g.process.mayHaveTerminal() {
					g.tty.lend(g.process.Pid())
				}
				g.mu.Unlock()
				_ = g.Signal(syscall.SIGCONT) // CMD may have been stopped because it asked for the terminal
			case <-g.done:
				return
			}
		}
	}()
}
