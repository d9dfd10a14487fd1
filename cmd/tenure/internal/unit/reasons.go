//go:build unix

package unit

import (
	"fmt"

	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/format/unstopped"
)

// "tenure status" shows only the start of the reason why work has not stopped, and a unit's name can be longer than that. If a command with
// the name would be cut off, the reason uses a placeholder, and names the unit once, at the end.

// stuckReason says that a unit's stop has failed, and what to do. The argument retried is true if tenure repeats its ExecStopPost=.
func stuckReason(id string, retried bool) string {
	remedy := "end its work by hand"
	reset := func(id string) string { return name.Command("systemctl reset-failed", id) }
	command := reset
	if retried { // a reset has no effect during a retry, and "stop" waits for the retry to end
		remedy = "tenure repeats its ExecStopPost=; or " + remedy
		command = func(id string) string { return name.Command("systemctl stop", id) + "; " + reset(id) }
	}
	return fitting(
		fmt.Sprintf(`the stop of %s has failed; %s, and then run "%s"`, id, remedy, command(id)),
		fmt.Sprintf(`the stop of UNIT has failed; end its work by hand, and then run "%s"; UNIT is %s`, command("UNIT"), name.ForShell(id)))
}

// mountedReason says that a mount unit cannot be stopped, and where to find the cause.
func mountedReason(id string) string {
	return fitting(
		fmt.Sprintf(`%s cannot be unmounted; "journalctl -u %s" says why`, id, name.ForShell(id)),
		`UNIT cannot be unmounted; "journalctl -u UNIT" says why; UNIT is `+name.ForShell(id))
}

// fitting returns full if a report has room for it, and short otherwise.
func fitting(full, short string) string {
	if len(full) <= unstopped.MaxReason {
		return full
	}
	return short
}
