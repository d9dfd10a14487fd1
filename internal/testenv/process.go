package testenv

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// Process is a process that a test has started. Its methods may be called from many goroutines.
type Process struct {
	Cmd   *exec.Cmd
	ended chan struct{}
	err   error // of Wait; valid once ended is closed
}

// Start starts cmd. The caller must not call cmd.Wait.
func Start(cmd *exec.Cmd) (*Process, error) {
	p := &Process{Cmd: cmd, ended: make(chan struct{})}
	dieWithParent(cmd)
	started := make(chan error)
	go func() {
		defer close(p.ended)
		// For Linux the parent is the thread that has started the process, so that thread has to stay.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			p.err = cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

// Run starts cmd, and kills it at the end of the test.
func Run(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()
	p, err := Start(cmd)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Kill)
	return p
}

// Command returns the command for a whole command line.
func Command(line ...string) *exec.Cmd { return exec.Command(line[0], line[1:]...) }

// Self returns a command that runs the binary of the tests again, with one more variable such as
// "ROLE=server". TestMain looks for that variable, and then acts as a program.
func Self(tb testing.TB, variable string, args ...string) *exec.Cmd {
	tb.Helper()
	self, err := os.Executable()
	if err != nil {
		tb.Fatal(err)
	}
	cmd := Command(append([]string{self}, args...)...)
	cmd.Env = append(os.Environ(), variable)
	return cmd
}

// Ended is closed when the process has ended and all its output is copied.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// HasEnded reports whether Ended is closed.
func (p *Process) HasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// Wait waits for the end of the process, and returns the error of [exec.Cmd.Wait].
func (p *Process) Wait() error {
	<-p.ended
	return p.err
}

// Signal sends a signal. It fails if the process has ended, and then says how.
func (p *Process) Signal(sig os.Signal) error {
	err := p.Cmd.Process.Signal(sig)
	if err != nil && p.HasEnded() {
		return fmt.Errorf("%s: %w: %v", p.Cmd, err, p.Cmd.ProcessState)
	}
	return err
}

// Kill kills the process, even if it is frozen, and waits for its end.
func (p *Process) Kill() {
	_ = p.Cmd.Process.Kill() // fails if it has ended
	<-p.ended
}

// Freeze stops the process: its connections stay open, but do not answer. Freeze returns when the
// last thread has stopped.
func (p *Process) Freeze(ctx context.Context) error {
	if err := p.Signal(sigStop); err != nil {
		return err
	}
	return Poll(ctx, func() (bool, error) { return p.HasEnded() || stopped(p.Cmd.Process.Pid), nil })
}

// Thaw continues a frozen process.
func (p *Process) Thaw() error { return p.Signal(sigCont) }
