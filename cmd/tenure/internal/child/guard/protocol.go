//go:build unix

package guard

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/store"
)

// protocolVersion is the version of the protocol between parent and guard, which exchange one JSON object per line. Both are normally the
// same executable, but on systems without /proc/self/exe the file can be replaced while the parent runs. So the guard reports its version.
const protocolVersion = 5

// Descriptors that the guard process gets from its parent.
const (
	commandFD = 3
	reportFD  = 4
)

// maxLine is the maximum length of a line in bytes. On Linux, a command line and its environment take up at most 6 MiB, and JSON encoding
// can double that.
const maxLine = 16 << 20

// command is a request from the parent to the guard. Op determines which of the other fields are set.
type command struct {
	Op     string        `json:"op"`
	ID     uint64        `json:"id,omitempty"`  // the process that the request is about
	Why    Reason        `json:"why,omitempty"` // for opKill
	Run    *runCommand   `json:"run,omitempty"`
	Until  *Deadline     `json:"until,omitempty"`  // for opRun and opExtend
	Signal int           `json:"signal,omitempty"` // for opSignal
	Grace  time.Duration `json:"grace,omitempty"`  // for opStop

	Release *releaseCommand `json:"release,omitempty"` // for opRelease; nil lets the session expire
}

// releaseCommand is a Release in the form that is sent to the guard.
type releaseCommand struct {
	Store   []byte        `json:"store"`
	Lease   store.LeaseID `json:"lease"`
	First   *runCommand   `json:"first,omitempty"`
	Timeout time.Duration `json:"timeout,omitempty"`
	Lazy    time.Duration `json:"lazy,omitempty"`
	Delay   time.Duration `json:"delay,omitempty"`
}

func packRelease(r *Release) *releaseCommand {
	if r == nil {
		return nil
	}
	packed := &releaseCommand{Store: []byte(r.Store), Lease: r.Lease, Timeout: r.Timeout, Lazy: r.Lazy, Delay: r.delay}
	if r.First != nil {
		packed.First = pack(*r.First, false)
	}
	return packed
}

// runCommand is a Command in the form that is sent to the guard. It holds bytes, because arguments
// need not be valid UTF-8 and JSON strings must be.
type runCommand struct {
	Args       [][]byte     `json:"args"`
	Env        [][]byte     `json:"env"` // nil means the guard's own environment
	Dir        []byte       `json:"dir,omitempty"`
	Foreground bool         `json:"foreground,omitempty"` // give CMD the terminal on stdin
	Inherit    bool         `json:"inherit,omitempty"`    // CMD inherits the guard's streams, and job-control stops are reported
	Displaced  []int        `json:"displaced,omitempty"`  // with Inherit, the parent's numbers for the attached descriptors
	Credential *Credential  `json:"credential,omitempty"`
	NoTerminal bool         `json:"no_terminal,omitempty"`
	Background bool         `json:"background,omitempty"`
	Daemons    bool         `json:"daemons,omitempty"`
	WaitForAll bool         `json:"wait_for_all,omitempty"`
	OwnGroup   bool         `json:"own_group,omitempty"`
	Stop       *stopCommand `json:"stop,omitempty"` // if set, Args may be empty; see Pool.RunStop

	Limit      time.Duration  `json:"limit,omitempty"`
	StopSignal syscall.Signal `json:"stop_signal,omitempty"`
}

// stopCommand is a StopCommand in the form that is sent to the guard.
type stopCommand struct {
	Args    [][]byte      `json:"args"`
	Timeout time.Duration `json:"timeout"`
	Work    []byte        `json:"work"`
	Units   string        `json:"units,omitempty"`
}

func packStop(s *StopCommand) *stopCommand {
	if s == nil {
		return nil
	}
	return &stopCommand{convert[[]byte](s.Args), s.Timeout, []byte(s.Work), s.Units}
}

func (s *stopCommand) unpack() *StopCommand {
	if s == nil {
		return nil
	}
	return &StopCommand{convert[string](s.Args), s.Timeout, string(s.Work), s.Units}
}

func (r *runCommand) invalid() bool {
	if r.Stop != nil {
		return len(r.Stop.Args) == 0 || r.Stop.Timeout <= 0
	}
	return len(r.Args) == 0
}

func pack(cmd Command, foreground bool) *runCommand {
	return &runCommand{
		Args: convert[[]byte](cmd.Args), Env: convert[[]byte](cmd.Env),
		Dir: []byte(cmd.Dir), Foreground: foreground, Credential: cmd.Credential, NoTerminal: cmd.NoTerminal, Background: cmd.Background,
		OwnGroup: cmd.OwnGroupOnly, Stop: packStop(cmd.Stop), Limit: cmd.Limit, StopSignal: cmd.StopSignal,
		Daemons: cmd.Daemons, WaitForAll: cmd.WaitForAll,
	}
}

func (r *runCommand) unpack() Command {
	return Command{
		Args: convert[string](r.Args), Env: convert[string](r.Env), Stop: r.Stop.unpack(), Limit: r.Limit, StopSignal: r.StopSignal,
		Dir: string(r.Dir), Credential: r.Credential, NoTerminal: r.NoTerminal, Background: r.Background, OwnGroupOnly: r.OwnGroup,
		Daemons: r.Daemons, WaitForAll: r.WaitForAll,
	}
}

// convert converts each element of a slice. It keeps a nil slice nil.
func convert[To, From ~string | ~[]byte](from []From) []To {
	if from == nil {
		return nil
	}
	to := make([]To, len(from))
	for i, f := range from {
		to[i] = To(f)
	}
	return to
}

func (r *releaseCommand) invalid() bool {
	return len(r.Store) == 0 || r.Lease == store.NoLease || r.First != nil && (len(r.First.Args) == 0 || r.Timeout <= 0)
}

const (
	opRun    = "run"
	opExtend = "extend"
	opSignal = "signal"
	opStop   = "stop"
	opKill   = "kill"

	opRelease = "release" // sets the session to release if the parent dies; sent only if the guard supports it
)

// report is a message from the guard to the parent. Op determines which of the other fields are set.
type report struct {
	Op         string `json:"op"`
	ID         uint64 `json:"id,omitempty"`          // the process that the report is about
	Version    int    `json:"version,omitempty"`     // for opHello
	Releases   bool   `json:"releases,omitempty"`    // for opHello; the guard supports opRelease
	Pid        int    `json:"pid,omitempty"`         // for opStarted
	Code       int    `json:"code,omitempty"`        // for opExited and opFailed; for opGone, see Exit.DaemonCode
	HadDaemons bool   `json:"had_daemons,omitempty"` // for opGone
	Signal     int    `json:"signal,omitempty"`      // for opExited and opStopped
	Killed     Reason `json:"killed,omitempty"`      // for opFailed, opKilling, opStopping and opGone
	Error      string `json:"error,omitempty"`       // for opFailed and opFault
	Busy       bool   `json:"busy,omitempty"`        // for opFailed; see ErrBusy

	Untrusted bool `json:"untrusted,omitempty"` // for opFailed; see ErrUntrusted

	Lineage  lineage    `json:"lineage,omitempty"` // for opClaimed and opSurveyed
	Hidden   int        `json:"hidden,omitempty"`  // for opSurveyed; see Command.Hidden
	Foreign  int        `json:"foreign,omitempty"` // for opSurveyed; see Command.Foreign
	Progress Progress   `json:"progress,omitzero"` // for opProgress
	Daemon   int        `json:"daemon,omitempty"`  // for opGone, see Exit.Daemon; for opSurveyed, Command.Awaited
	Stop     StopResult `json:"stop,omitempty"`    // for opGone
}

const (
	opHello   = "hello"   // the guard is ready for a command
	opStarted = "started" // CMD is running
	opFailed  = "failed"  // CMD could not be started
	opStopped = "stopped" // CMD's main process was stopped, or continued if Signal is 0
	opExited  = "exited"  // CMD's main process has ended
	opLeft    = "left"    // the main process left other processes in its group
	opKilling = "killing" // the guard has begun to kill the group
	opEmptied = "emptied" // CMD's own group is gone, but descendants in other groups remain
	opGone    = "gone"    // CMD's groups are empty, and its stop command has ended
	opFault   = "fault"   // the guard failed or got a malformed command; it kills the group

	opClaimed  = "claimed"  // new descendants of CMD were recorded; see supervisor.claim
	opSurveyed = "surveyed" // a walk of CMD's process tree has found something new; see supervisor.survey
	opRelayed  = "relayed"  // CMD's main process is a relay such as sudo, and gets SIGTERM instead of SIGKILL
	opStopping = "stopping" // CMD's groups are empty, and its stop command begins
	opProgress = "progress" // the work could not be stopped yet; Progress says why
)

func exited(status syscall.WaitStatus) report {
	if status.Signaled() {
		return report{Op: opExited, Signal: int(status.Signal())}
	}
	return report{Op: opExited, Code: status.ExitStatus()}
}

// exit converts an opExited report to an Exit.
func (r report) exit() Exit { return Exit{Code: r.Code, Signal: syscall.Signal(r.Signal)} }

// checkHello checks the first report of a guard.
func (r report) checkHello() error {
	if r.Op != opHello || r.Version != protocolVersion {
		return fmt.Errorf("%w: it uses protocol version %d, not %d", ErrLost, r.Version, protocolVersion)
	}
	return nil
}

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // cannot happen: these are plain structs of strings and integers
	}
	return append(b, '\n')
}

func decodeCommand(line []byte) (command, error) {
	var c command
	dec := json.NewDecoder(bytes.NewReader(line))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&c); err != nil {
		return c, fmt.Errorf("malformed command %.60q: %w", line, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return c, fmt.Errorf("malformed command %.60q: more than one JSON value on the line", line)
	}
	return c, c.validate()
}

func (c command) validate() error {
	var bad bool
	switch c.Op {
	case opRun:
		bad = c.Until == nil || c.Run == nil || c.Run.invalid()
	case opExtend:
		bad = c.Until == nil
	case opSignal:
		bad = c.Signal <= 0 || c.Signal > 64
	case opStop:
		bad = c.Grace < 0
	case opKill:
		bad = c.Why == NotKilled
	case opRelease:
		bad = c.Release != nil && c.Release.invalid()
	default:
		return fmt.Errorf("unknown command %.60q", c.Op)
	}
	if bad {
		return fmt.Errorf("incomplete command %q", c.Op)
	}
	return nil
}
