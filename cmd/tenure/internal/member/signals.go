//go:build unix

package member

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
)

const (
	// SameSignal is the window in which a second signal is ignored as a duplicate of the first. timeout(1) sends its signal twice, and a
	// terminal may do so too.
	SameSignal = 200 * time.Millisecond
	// forcedCleanup is the time allowed for cleanup after a second signal.
	forcedCleanup = time.Second
)

// Signals handles the signals of the process, as the package comment describes.
type Signals struct {
	forwards   bool
	stopSignal syscall.Signal // see Config
	nohup      bool           // HUP does not stop the process; see Config.Service, and nohup(1)
	cancel     context.CancelCauseFunc
	ch         chan os.Signal
	quit       chan struct{}
	wg         sync.WaitGroup
	overdue    atomic.Bool // stopCommand killed CMD after the grace period; never reset, as the process is exiting

	mu        sync.Mutex
	cmd       child.Guard     // nil unless CMD is running
	all       func(os.Signal) // if set, it is used instead of cmd, and signals every shard's command
	starting  bool            // CMD is starting, so signals are queued in pending
	pending   []syscall.Signal
	signalled bool           // CMD has been asked to stop
	first     syscall.Signal // the first stop signal received, or 0
	firstAt   time.Time
	second    syscall.Signal // the signal that triggered onForce, or 0
	onForce   func()
}

// catchSignals starts handling signals, and returns a context that is canceled when a signal stops the process. If the channel from is not
// nil, it supplies the signals instead of the operating system.
func catchSignals(ctx context.Context, c Config, from chan os.Signal) (context.Context, *Signals) {
	s := &Signals{forwards: c.Forward, stopSignal: c.StopSignal, ch: from, quit: make(chan struct{})}
	ctx, s.cancel = context.WithCancelCause(ctx)
	if from == nil {
		s.subscribe(c)
	}
	s.wg.Go(func() { s.serve(c) })
	return ctx, s
}

// subscribe registers the signal handlers with the operating system.
func (s *Signals) subscribe(c Config) {
	s.nohup = signal.Ignored(syscall.SIGHUP) || c.Service && !guard.HasTerminal()
	s.ch = make(chan os.Signal, 64)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // not signal.Ignore, which children would inherit
	if c.Forward {
		signal.Notify(s.ch)
		if watchdog, _ := systemd.Watchdog(); watchdog != 0 { // Start has already checked the error
			signal.Reset(syscall.SIGABRT) // let the runtime dump stacks and exit, even if we are hung
		}
	} else {
		signal.Notify(s.ch, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	}
	if c.Reload != nil {
		signal.Notify(s.ch, syscall.SIGUSR2)
	}
}

func (s *Signals) close() {
	signal.Stop(s.ch)
	close(s.quit)
	s.wg.Wait()
	s.cancel(nil)
}

func (s *Signals) serve(c Config) {
	for {
		select {
		case received := <-s.ch:
			switch sig, ok := received.(syscall.Signal); {
			case !ok || !forwardable(sig):
			case (sig == syscall.SIGHUP || sig == syscall.SIGUSR2) && c.Reload != nil:
				select {
				case c.Reload <- sig:
				default: // a reload is already pending
				}
			case s.handle(sig) && c.OnStop != nil:
				c.OnStop()
			}
		case <-s.quit:
			return
		}
	}
}

// handle handles one signal, and reports whether it is the first one that stops the process.
func (s *Signals) handle(sig syscall.Signal) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.handleLocked(sig)
}

func (s *Signals) handleLocked(sig syscall.Signal) (first bool) {
	switch {
	case !s.stopsLocked(sig):
		s.forwardLocked(sig)
	case s.first == 0:
		s.first, s.firstAt = sig, time.Now()
		s.cancel(StoppedBy(sig)) // ends the term, after which stopCommand forwards the signal
		if s.signalled && s.stopSignal == 0 {
			s.forwardLocked(sig) // stopCommand has already run, so forward it here
		}
		return true
	case time.Since(s.firstAt) < SameSignal && (sig == s.first || !s.forwards):
		// Ignore the duplicate. A different signal, such as INT after TERM, counts as a duplicate too, except in "tenure run" and "tenure
		// once", which forward signals.
	case s.cmd != nil && !s.cmd.Lingers():
		s.cmd.Kill()
	case s.onForce == nil:
		os.Exit(exitCode(sig)) // safe: the guard handles this like a crash
	case s.second == 0:
		s.second = sig
		s.onForce()
		s.after(forcedCleanup, s.quit, func() { os.Exit(exitCode(sig)) })
	}
	return false
}

// stopsLocked reports whether sig asks this process to stop.
func (s *Signals) stopsLocked(sig syscall.Signal) bool {
	if sig == s.stopSignal {
		return true
	}
	if sig == syscall.SIGQUIT || sig == syscall.SIGHUP && !s.nohup {
		return !s.forwards || s.first == 0 && s.cmd == nil && s.all == nil && !s.starting
	}
	return sig == syscall.SIGTERM || sig == syscall.SIGINT
}

func (s *Signals) forwardLocked(sig syscall.Signal) {
	switch {
	case s.all != nil:
		s.all(sig)
	case s.starting:
		s.pending = append(s.pending, sig)
	case s.cmd != nil:
		_ = s.cmd.Signal(sig) // fails only if CMD or its guard is gone, which is reported elsewhere
	}
}

// The method after calls f once d has elapsed, unless the channel done is closed first.
func (s *Signals) after(d time.Duration, done <-chan struct{}, f func()) {
	s.wg.Go(func() {
		select {
		case <-time.After(d):
			f()
		case <-done:
		}
	})
}

// Stopping reports whether a signal has stopped the process.
func (s *Signals) Stopping() bool { return s.stoppedBy() != 0 }

func (s *Signals) stoppedBy() syscall.Signal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first
}

func (s *Signals) forcedBy() syscall.Signal {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.second
}

// OnForce makes a second stop signal call f instead of exiting immediately. f must not block. The caller then has one more second to hand
// over and return Process.Result.
func (s *Signals) OnForce(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onForce = f
}

// ForwardToAll passes every forwarded signal to the given function, from now until the process exits.
func (s *Signals) ForwardToAll(all func(os.Signal)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all = all
}

// hold queues signals meant for CMD until the next call to forwardTo.
func (s *Signals) hold() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starting = true
}

// forwardTo sends queued and future signals to g. A nil g stops forwarding.
func (s *Signals) forwardTo(g child.Guard) {
	s.mu.Lock()
	defer s.mu.Unlock()
	pending := s.pending
	s.cmd, s.starting, s.signalled, s.pending = g, false, false, nil
	for _, sig := range pending {
		s.handleLocked(sig)
	}
}

// stopCommand asks CMD to stop, and kills it when the grace period expires. It sends the first of these that applies: the configured stop
// signal, the signal that stopped this process, or TERM.
func (s *Signals) stopCommand(g child.Guard, grace time.Duration) {
	s.mu.Lock()
	sig := s.first
	s.signalled = true
	s.mu.Unlock()
	if s.stopSignal != 0 || sig == 0 || sig == syscall.SIGTERM {
		g.Stop(grace)
		return
	}
	_ = g.Signal(sig)             // if this fails, CMD is still killed after the grace period
	_ = g.Signal(syscall.SIGCONT) // a suspended command would not see the signal otherwise
	s.after(grace, g.Done(), func() {
		s.overdue.Store(true)
		g.Kill()
	})
}

// exitCode returns the exit code that a shell reports for a signal.
func exitCode(sig syscall.Signal) int { return 128 + int(sig) }

// forwardable reports whether a signal may be passed on to children.
func forwardable(sig os.Signal) bool {
	switch sig {
	case syscall.SIGCHLD, syscall.SIGPIPE, syscall.SIGURG, syscall.SIGTTOU, syscall.SIGTTIN, syscall.SIGTSTP, syscall.SIGCONT:
		return false // meant for this process only, or used by the Go runtime
	}
	return true
}

// StoppedBy returns the cause to record when sig ends a term.
func StoppedBy(sig os.Signal) error { return fmt.Errorf("told to stop by a signal: %v", sig) }
