//go:build unix

package guard

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Pool is the parent's handle on a guard process that runs many commands at a time. All methods
// are safe for concurrent use.
type Pool struct {
	single   bool          // the pool belongs to a Guard
	args     []string      // command line that starts a guard process
	rescues  chan struct{} // semaphore for stopWithNewGuard
	proc     *os.Process
	commands *net.UnixConn
	reports  *os.File
	null     *os.File            // stands in for nil streams
	hello    chan report         // receives the guard's first report
	stops    chan syscall.Signal // see Guard.Stops
	turn     chan struct{}       // semaphore, held while a command starts
	sweeping chan struct{}       // semaphore for sweep
	done     chan struct{}       // closed when the guard process and all groups are gone
	writer   sync.WaitGroup
	tracking sync.Once

	mu       sync.Mutex // also protects the fields of each Process; never held across a blocking call
	running  map[uint64]*Process
	lastID   uint64
	queue    []message
	writing  bool   // a goroutine is finishing a blocked write, so the queue must wait
	releases bool   // the guard can release a session
	ended    Reason // why the guard was killed or has ended; once this is set, no command starts
	detail   string // how the guard was lost
}

// startTimeout bounds the start of a guard process, which normally takes milliseconds.
const startTimeout = 10 * time.Second

var errSlowStart = fmt.Errorf("the process was not ready within %v; check this host's load, memory and disk", startTimeout)

// StartPool starts a guard process for many commands, and returns when it is ready. args is the
// same as for Start.
func StartPool(ctx context.Context, args ...string) (*Pool, error) {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil, fmt.Errorf("start guard process: %w", err)
	}
	p := &Pool{null: null}
	if err := p.start(ctx, Streams{null, null, os.Stderr}, args); err != nil {
		_ = null.Close() // it may be closed already
		return nil, err
	}
	return p, nil
}

// start starts the guard process and waits for its hello report.
func (p *Pool) start(ctx context.Context, s Streams, args []string) error {
	p.hello, p.stops, p.turn = make(chan report, 1), make(chan syscall.Signal, 1), make(chan struct{}, 1)
	p.done, p.running = make(chan struct{}), map[uint64]*Process{}
	p.args, p.rescues, p.sweeping = args, make(chan struct{}, maxRescues), make(chan struct{}, 1)
	err := p.spawn(s, args)
	if err != nil {
		return fmt.Errorf("start guard process: %w", err)
	}
	go p.watch()
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, errSlowStart)
	defer cancel()
	select {
	case r := <-p.hello:
		err = r.checkHello()
		p.releases = r.Releases
	case <-p.done:
		err = fmt.Errorf("%w: it exited before it was ready", ErrLost)
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		p.Close()
		return fmt.Errorf("start guard process: %w", err)
	}
	return nil
}

func (p *Pool) spawn(s Streams, args []string) (err error) {
	self, err := selfPath()
	if err != nil {
		return err
	}
	var commandEnd, reportEnd *os.File
	p.commands, commandEnd, err = socketPair()
	if err != nil {
		return err
	}
	defer func() { _, _ = commandEnd.Close(), reportEnd.Close() }()
	p.reports, reportEnd, err = os.Pipe()
	if err == nil {
		p.proc, err = forkGuard(self, args, &os.ProcAttr{
			Files: []*os.File{s.In, s.Out, s.Err, commandEnd, reportEnd},
			// The guard gets its own process group, so that a signal to the parent's group does not kill it.
			Sys: &syscall.SysProcAttr{Setpgid: true},
		})
	}
	if err != nil {
		_, _ = p.commands.Close(), p.reports.Close()
	}
	return err
}

// Run starts cmd in its own process group. A nil stream means the null device. The caller may close the streams once Run has returned.
// Commands start one at a time: ctx bounds the wait for earlier starts, and d bounds the start itself.
//
// If Run returns an error, cmd has definitely not started. The error is ErrNotFound, ErrNotExecutable, ErrDeadline, ErrBusy, ErrUntrusted,
// ErrLost, the cause of ctx or a system error. Only after ErrLost does the next command need a new pool. If the guard is lost while it
// starts cmd, cmd may have run briefly, so Run returns a process that has ended.
func (p *Pool) Run(ctx context.Context, cmd Command, s Streams, d Deadline) (*Process, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	fds, err := descriptorsOf(s, p.null)
	if p.Lost() { // report the loss first, because err may only mean that p.null was closed
		return nil, ErrLost
	}
	if err != nil {
		return nil, err
	}
	if cmd.Daemons {
		p.tracking.Do(trackBystanders) // only once, or it would record the earlier commands
	}
	pr, err := p.begin(cmd, pack(cmd, false), fds, d)
	if err != nil {
		return nil, err
	}
	pr.awaitStart()
	if pr.Pid() == 0 && pr.err != nil {
		return nil, pr.err
	}
	return pr, nil
}

// begin sends the request to run a command. fds are the descriptors that the command does not inherit from the guard.
func (p *Pool) begin(cmd Command, run *runCommand, fds []int, d Deadline) (*Process, error) {
	d = d.earlier(cmd.StopTime())
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case run.invalid():
		return nil, errors.New("no command given")
	case p.ended != NotKilled:
		return nil, ErrLost
	case d.passed():
		return nil, ErrDeadline
	}
	// Check the length here, because an oversized request would end the guard and all its other commands.
	line := encode(command{Op: opRun, ID: p.lastID + 1, Run: run, Until: &d})
	if len(line) > maxLine {
		return nil, fmt.Errorf("%w: its arguments and environment are too long", ErrNotExecutable)
	}
	p.lastID++
	pr := newProcess(p, p.lastID, d)
	pr.command = cmd
	if !cmd.OwnGroupOnly {
		pr.lineage = lineage{}
	}
	if pr.lineage != nil && len(cmd.Args) > 0 {
		pr.wires = newTripwires(p.single)
	}
	var rights []byte
	if all := slices.Concat(fds, pr.wires.fds); len(all) > 0 { // the wires come last, so they are dropped first if the guard has no room
		rights = syscall.UnixRights(all...)
	}
	p.running[pr.id] = pr
	pr.adopts = adoptOrphans() // before the fork, so that this process always inherits the guard's orphans
	p.send(message{line: line, rights: rights, starts: pr})
	return pr, nil
}

// Extend calls Process.Extend for all running commands. Use it only if they all belong to one session.
func (p *Pool) Extend(d Deadline) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, pr := range p.running {
		_ = pr.extend(d) // fails only for a command that is already being killed
	}
}

// Lost reports whether the guard process has ended or is being killed. Then no command can start.
func (p *Pool) Lost() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ended != NotKilled
}

// Done returns a channel that is closed when the guard process and all groups are gone.
func (p *Pool) Done() <-chan struct{} { return p.done }

// Close kills all commands that still run, and waits for Done. It releases no session.
func (p *Pool) Close() {
	p.kill(ByKill, "")
	<-p.done
}

// kill locks p.mu and calls end.
func (p *Pool) kill(why Reason, detail string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.end(why, detail)
}

// end kills the guard. The watch goroutine notices that and cleans up. p.mu must be held.
func (p *Pool) end(why Reason, detail string) {
	if p.ended == NotKilled {
		p.ended, p.detail = why, detail
		killFirst(p)
		noteBystanders(p)
		_ = p.proc.Kill()
	}
}

// onDeath tells the guard which session to release if this process dies. If r is nil, the guard releases no session.
func (p *Pool) onDeath(r *Release) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.releases {
		p.send(message{line: encode(command{Op: opRelease, Release: packRelease(r)})})
	}
}
