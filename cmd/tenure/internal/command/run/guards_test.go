//go:build unix

package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// This file simulates the guards of a host, and their processes. It keeps the promises of package guard, and knows no election.

// program says how a process behaves. Without exits or traps, it runs until a signal kills it.
type program struct {
	exits, traps bool // it ends with code, after its start or after the signal to stop
	after        time.Duration
	code         int
	says         string // the output of a check
	err          error  // of its start
}

// programs are those of a new host. The last argument of a command selects one, so they also serve as shell commands.
var programs = map[string]program{
	"sleep":    {},
	"orderly":  {traps: true, after: time.Second, code: 6},
	"clean":    {traps: true},
	"stubborn": {traps: true, after: 1000 * time.Hour},
	"true":     {exits: true},
	"false":    {exits: true, code: 1},
	"brief":    {exits: true, after: 3 * time.Second},
	"long":     {exits: true, after: time.Minute},
	"up":       {exits: true},
	"down":     {exits: true, code: 7, says: "no answer"},
	"typo":     {exits: true, code: 127},
	"missing":  {err: guard.ErrNotFound},
	"folder":   {err: guard.ErrNotExecutable},
}

func (h *host) Start(context.Context, guard.Streams, *guard.Session) (child.Guard, error) {
	h.guards.Add(1)
	return h.newProcess(), nil
}

func (h *host) StartPool(context.Context, *guard.Session) (child.Pool, error) {
	h.guards.Add(1)
	return pool{h}, nil
}

type pool struct{ *host }

func (pool) Lost() bool            { return false }
func (pool) Done() <-chan struct{} { return nil }
func (l pool) Close()              { l.guards.Add(-1) }

func (l pool) Run(_ context.Context, c guard.Command, s guard.Streams, d guard.Deadline) (child.Pooled, error) {
	p := l.newProcess()
	_, err := p.Run(c, d)
	if p.isCheck() {
		_, _ = s.Out.WriteString(p.says)
		_ = s.Out.Close() // virtual time stands still while a goroutine reads a pipe
	}
	return p, err
}

func (l pool) RunStop(_ context.Context, c guard.Command) (guard.StopResult, error) {
	c.Progress <- guard.Progress{}
	p := l.newProcess()
	if _, err := p.Run(guard.Command{Args: c.Stop.Args, Env: c.Env}, guard.DeadlineAt(time.Now().Add(time.Hour))); err != nil {
		return guard.NoStop, err
	}
	p.Wait()
	return guard.StopSucceeded, nil
}

// process is a process together with its guard.
type process struct {
	program
	h        *host
	name     string
	cmd      guard.Command
	began    time.Duration
	deadline *time.Timer
	stops    chan syscall.Signal
	exit     atomic.Pointer[guard.Exit]
	done     chan struct{}
}

func (h *host) newProcess() *process {
	return &process{h: h, stops: make(chan syscall.Signal), done: make(chan struct{})}
}

func (p *process) Run(c guard.Command, d guard.Deadline) (int, error) {
	p.cmd, p.name, p.began = c, c.Args[len(c.Args)-1], p.h.w.now()
	if p.timeUntil(d) <= 0 {
		return 0, guard.ErrDeadline
	}
	if err := p.h.load(p); err != nil {
		return 0, err
	}
	p.note("starts")
	p.deadline = p.killAfter(cmp.Or(c.Limit, p.timeUntil(d)), guard.ByDeadline)
	if p.exits {
		p.endAfter(p.after, guard.Exit{Code: p.code})
	}
	return 1, nil
}

func (p *process) timeUntil(d guard.Deadline) time.Duration {
	left := time.Until(time.Unix(0, max(d.Wall, 0)))
	if p.cmd.Stop != nil {
		left -= p.cmd.Stop.Timeout
	}
	return left
}

func (p *process) Extend(d guard.Deadline) error {
	p.deadline.Reset(p.timeUntil(d))
	return nil
}

func (p *process) Signal(s os.Signal) error {
	if p.Lingers() {
		return os.ErrProcessDone
	}
	sig := s.(syscall.Signal)
	if sig != syscall.SIGCONT {
		p.note("gets " + child.SignalName(sig))
	}
	switch {
	case sig != syscall.SIGTERM && sig != syscall.SIGINT && sig != p.cmd.StopSignal:
	case p.traps:
		p.endAfter(p.after, guard.Exit{Code: p.code})
	default:
		p.endAfter(0, guard.Exit{Signal: sig})
	}
	return nil
}

func (p *process) Stop(grace time.Duration) {
	_ = p.Signal(cmp.Or(p.cmd.StopSignal, syscall.SIGTERM))
	p.killAfter(grace, guard.ByGrace)
}

func (p *process) Wait() guard.Exit {
	<-p.done
	return *p.exit.Load()
}

func (p *process) Kill()                        { p.killAfter(0, guard.ByKill) }
func (p *process) Close()                       { p.h.guards.Add(-1) }
func (p *process) Done() <-chan struct{}        { return p.done }
func (p *process) Stops() <-chan syscall.Signal { return p.stops }
func (p *process) Lingers() bool                { return p.exit.Load() != nil }
func (p *process) Foreground() bool             { return false }
func (p *process) Main() guard.MainProcess      { panic("only jobs have a background") }
func (p *process) isCheck() bool                { return p.cmd.Limit != 0 }
func (p *process) works() bool                  { return p.cmd.Progress != nil && p.exit.Load() == nil } // only CMD reports its progress

func (p *process) killAfter(d time.Duration, why guard.Reason) *time.Timer {
	return p.endAfter(d, guard.Exit{Signal: syscall.SIGKILL, Killed: why})
}

// endAfter ends the process unless it has ended before, and then runs its stop command.
func (p *process) endAfter(d time.Duration, exit guard.Exit) *time.Timer {
	return time.AfterFunc(d, func() {
		if !p.exit.CompareAndSwap(nil, &exit) {
			return
		}
		p.note(fmt.Sprint("exits ", exit.ShellCode()))
		if p.cmd.Stop != nil {
			exit.Stop, _ = pool{p.h}.RunStop(context.Background(), p.cmd)
		}
		close(p.done)
	})
}

func (p *process) note(what string) {
	if !p.isCheck() {
		_, _ = fmt.Fprintf(&p.h.w.events, "\n%v %s: %s %s", p.h.w.now(), p.h.id, p.name, what)
	}
}

// env returns the values of variables, whose names lack TENURE_. It leaves out one that is not set, and repeats one that is set twice.
func (p *process) env(names string) string {
	var values []string
	for name := range strings.FieldsSeq(names) {
		for _, v := range p.cmd.Env {
			if value, ok := strings.CutPrefix(v, "TENURE_"+name+"="); ok {
				values = append(values, value)
			}
		}
	}
	return strings.Join(values, " ")
}
