package guard

import (
	"errors"
	"os"
	"syscall"
	"time"
)

// Errors that Start, Run, Extend and Signal return. If no command runs, Extend and Signal return
// os.ErrProcessDone.
var (
	ErrNotFound      = errors.New("command not found")
	ErrNotExecutable = errors.New("command cannot be executed")
	ErrDeadline      = errors.New("deadline passed")
	ErrLost          = errors.New("guard process lost")
	ErrBusy          = errors.New("another tenure on this host is still running or stopping the same work")
	ErrUntrusted     = errors.New("another user holds the lock of the stop command")
	ErrUnsupported   = errors.New("not supported on this system")
)

// Exit codes for a command that could not be started, as shells and env(1) use them.
const (
	CodeNotStarted    = 125 // the cause is not the command itself
	CodeNotExecutable = 126
	CodeNotFound      = 127
)

// Reason says why a command's process group was killed.
type Reason string

// Reasons for killing a group. ByGrace: the grace period of Stop ran out. ByKill: Kill or Close
// was called. ByLoss: the guard process died, or it sent a malformed report.
const (
	NotKilled   Reason = ""
	ByDeadline  Reason = "deadline passed"
	ByGrace     Reason = "grace ran out"
	ByKill      Reason = "killed"
	ByLoss      Reason = "guard process lost"
	byOrphaning Reason = "parent gone" // never seen by the parent, which is dead
	byLeftovers Reason = "left over"   // only background jobs were killed; the command had already ended
)

// Exit describes how a command ended. Killed can be set with any Code, because a group can be
// killed when only its background jobs are left.
type Exit struct {
	Code   int            // exit code of the main process, if no signal ended it
	Signal syscall.Signal // signal that ended the main process, or 0; SIGKILL if it passed a kill on, as sudo does
	Killed Reason
	Detail string // for the log: how the guard process was lost
	// Leftovers is true if the main process exited without being asked to, and left other processes in its group.
	Leftovers bool
	Stop      StopResult
	// Daemon is the ID of a process that escaped from a Guard's command and is still running, or 0 if none is known.
	Daemon int `json:",omitempty"`
	// DaemonCode is the ShellCode of the last daemon, if Command.Daemons kept the command running after its main process, and nobody asked
	// it to end. Otherwise it is 0.
	DaemonCode int `json:",omitempty"`
	// HadDaemons is set if, with Command.Daemons, the guard has seen a daemon of the command.
	HadDaemons bool `json:",omitempty"`
}

// ShellCode returns the exit code that a shell would report.
func (e Exit) ShellCode() int {
	if e.Signal != 0 {
		return 128 + int(e.Signal)
	}
	return e.Code
}

// Command is a command to run. If Env is nil or Dir is empty, the command gets the guard's environment or directory. The guard inherits
// both from the process that called Start.
type Command struct {
	Args []string
	Env  []string
	Dir  string
	// Credential is the user that the command runs as. If it is nil, that is the guard's user.
	Credential *Credential
	// NoTerminal starts the command in a session of its own, so it cannot open /dev/tty.
	NoTerminal bool
	// OwnGroupOnly spares the other process groups that the command creates. A hook may start a server in one.
	OwnGroupOnly bool
	// Background lets the rest of the group keep running after the main process has ended; see Process.Main.
	Background bool
	// Daemons makes daemons part of the command, except helpers such as ssh-agent. If the main process exits with 0, the command continues
	// until its last daemon has ended. Daemons has an effect only on Linux, and cannot be combined with Stop. In a Pool it needs NoTerminal.
	Daemons bool
	// WaitForAll, with Daemons, treats helpers and background jobs as daemons too.
	WaitForAll bool
	// Limit, if positive, kills the command when it has run for this long. The guard measures that time from the start of the program. If
	// the main process has ended by then, its result counts, and only its background jobs are killed.
	Limit time.Duration
	// StopSignal, if not 0, replaces SIGTERM as the request to end. As in a container, only the main process gets it. If the main process
	// then exits, the remaining processes get SIGTERM. If it dies of a signal instead, they get StopSignal.
	StopSignal syscall.Signal
	// Stop, if not nil, must succeed before the command counts as ended. It cannot be combined with Background.
	Stop *StopCommand
	// Progress, if not nil, holds the latest update while the command is being stopped. It needs a buffer of one.
	Progress chan Progress
	// Hidden, if not nil, receives the ID of a process whose children the guard cannot see in /proc, so that they may survive. The
	// channel needs a buffer of one.
	Hidden chan int
	// Foreign, if not nil, receives the ID of a process that the guard has no permission to kill. The channel needs a buffer of one.
	Foreign chan int
	// Awaited, if not nil, receives the ID of a daemon that keeps the command running after its main process has ended, unless WaitForAll
	// is set. The channel needs a buffer of one.
	Awaited chan int
	// Unadopted, if not nil, receives the ID of the main process if tenure cannot adopt orphans, because Linux refuses to make it a
	// subreaper. The channel needs a buffer of one.
	Unadopted chan int
}

// Credential is a user with its groups. Only root can run a command as another user.
type Credential struct {
	UID    uint32   `json:"uid"`
	GID    uint32   `json:"gid"`
	Groups []uint32 `json:"groups"` // supplementary groups
}

// Streams are the standard streams of a command and of its guard.
type Streams struct{ In, Out, Err *os.File }
