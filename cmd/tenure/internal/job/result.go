//go:build unix

package job

import (
	"errors"
	"fmt"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/once"
)

// result returns what a job's function returns for a command that has ended: nil, an error of its output, a
// *once.ExitError, or once.ErrLost if the command was killed because its deadline passed or its guard
// was lost. cause says why the command was stopped. It and the output may be nil.
func result(exit guard.Exit, cause error, output *tail) error {
	switch {
	case exit.Killed == guard.ByDeadline:
		return fmt.Errorf("%w: command killed: %s", once.ErrLost, exit.Killed)
	case exit.Killed == guard.ByLoss:
		return fmt.Errorf("%w: command killed: %s: %s", once.ErrLost, exit.Killed, exit.Detail)
	case exit.Signal != 0:
		return fmt.Errorf("killed by %s: %w", child.SignalName(exit.Signal), &once.ExitError{Code: exit.ShellCode(), Output: output.String()})
	case exit.ShellCode() != 0, errors.Is(cause, once.ErrTimeout): // a run at its time limit has failed, whatever its code
		return &once.ExitError{Code: exit.ShellCode(), Output: output.String()}
	}
	return output.failure()
}
