package child

import (
	"context"
	"os"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// Guards starts guards. No code above it touches a process, so a test that replaces it can run in virtual time. A new guard ends the
// session if this process dies.
type Guards interface {
	Start(context.Context, guard.Streams, *guard.Session) (Guard, error)
	StartPool(context.Context, *guard.Session) (Pool, error)
}

// Process is a running child with its process group: a *guard.Guard or a *guard.Process.
type Process interface {
	Extend(guard.Deadline) error
	Signal(os.Signal) error
	Stop(grace time.Duration)
	Kill()
	Done() <-chan struct{}
	Wait() guard.Exit
}

// Guard is a *guard.Guard, which runs one child.
type Guard interface {
	Process
	Run(guard.Command, guard.Deadline) (pid int, err error)
	Lingers() bool
	Stops() <-chan syscall.Signal
	Foreground() bool
	Close()
}

// Pool is a *guard.Pool, which runs many children.
type Pool interface {
	Run(context.Context, guard.Command, guard.Streams, guard.Deadline) (Pooled, error)
	RunStop(context.Context, guard.Command) (guard.StopResult, error)
	Lost() bool
	Done() <-chan struct{}
	Close()
}

// Pooled is a *guard.Process, a child in a Pool.
type Pooled interface {
	Process
	Main() guard.MainProcess
}
