package cli

import (
	"cmp"
	"fmt"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
)

// Exit codes. "tenure run" ends with the exit code of CMD. For its own failures it uses codes that
// commands rarely use.
const (
	ExitFailed     = 1
	ExitUsage      = 2
	ExitNobody     = 3 // no leader, or no live node
	ExitNoKey      = 4
	ExitTimeout    = 5
	ExitTrouble    = 6   // a job has failed or is late, or a server has a problem
	ExitRunTimeout = 124 // the same as timeout(1)
	ExitRunFailed  = guard.CodeNotStarted
)

// ExitError carries an exit code; its message may be empty.
type ExitError struct {
	Code int
	Err  error
}

// ExitWith returns an error that ends the command with a code. It prints nothing for a nil error.
func ExitWith(code int, err error) error { return &ExitError{code, err} }

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// RunResult returns the result of a command that ends with the exit code of CMD. An error never has the code 0.
func RunResult(code int, err error) error {
	if code == 0 && err == nil {
		return nil
	}
	return ExitWith(cmp.Or(code, ExitRunFailed), err)
}
