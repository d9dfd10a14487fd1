package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Ending classifies how a term ended. It is stored as a prefix (a "tag") of the term's cause: Cause adds the tag, and EndingOf parses it.
// It is not a separate JSON field, because a small store does not trim a history that has a field unknown to the writer.
type Ending int

// The endings of a term.
const (
	Other         Ending = iota // any other cause, such as a drain or a canceled context
	Open                        // no end is recorded: the term is still running, or its leader crashed
	Unrecorded                  // no end is recorded, but View.History knows that the term has ended
	Released                    // the leader resigned, or its member was closed
	Lost                        // the lease expired, or leadership was taken away
	HandedOver                  // an operator transferred leadership, or a higher-priority candidate took it
	Unhealthy                   // the leader's health check failed
	CommandFailed               // the leader's command, the command's check, or a function failed
	RunFailed                   // a job's run failed
)

// UnrecordedCause is the cause that View.History gives an Unrecorded term.
const UnrecordedCause = "no word of its end (crashed, cut off, or just over)"

// Causes for a term whose leader process died. Like the tags, they are stored and parsed, so they must not change.
const (
	// ProcessDied is stored with the ending Lost. If no other member remains, the election is then reported as having an outage, just as if
	// no end had been recorded.
	ProcessDied = "its tenure process was killed or has crashed"
	// ClientDied is stored with the ending CommandFailed.
	ClientDied = "the client was killed, or has crashed"
)

// Died reports whether the stored cause of an ended term shows that its leader died.
func Died(cause string) bool {
	return cause == "" || strings.HasSuffix(cause, ProcessDied) || strings.HasSuffix(cause, ClientDied)
}

const (
	commandFailedTag = "command failed"
	exitFormat       = ": exit code %d" // appended to commandFailedTag if the command exited
)

// ErrCommandFailed is the cause of a term whose command has failed.
var ErrCommandFailed = errors.New(commandFailedTag)

// Exited returns an error that wraps ErrCommandFailed and includes the command's exit code.
func Exited(code int) error { return fmt.Errorf("%w"+exitFormat, ErrCommandFailed, code) }

// ExitCode returns the exit code in the stored cause of a term, or in the stored error of a shard.
func ExitCode(cause string) (code int, ok bool) {
	_, rest, _ := strings.Cut(cause, commandFailedTag)
	_, err := fmt.Sscanf(rest, exitFormat, &code)
	return code, err == nil
}

// tags lists the prefixes by which a stored cause is recognized as each Ending. All releases parse them, so they must not change. Cause
// writes the first one in each list.
var tags = map[Ending][]string{
	Other:         {"error"},
	Unrecorded:    {UnrecordedCause},
	Released:      {"tenure: resigned", "tenure: member closed"},
	HandedOver:    {"tenure: transferred", "tenure: preempted"},
	Unhealthy:     {"tenure: unhealthy"},
	CommandFailed: {commandFailedTag},
	RunFailed:     {"failed: "},
	Lost: {
		"tenure: leadership lost", "tenure: session expired", "tenure: leadership unproven for too long",
		"tenure: seat taken away", "tenure: deposed",
	},
}

// Cause returns the cause to store for an ended term. It prefixes message with the ending's tag, unless message already parses as that
// ending. So EndingOf always recovers the given ending, however the message is worded.
func Cause(ending Ending, message string) string {
	message = cmp.Or(message, noReason)
	if EndingOf(message) == ending {
		return message
	}
	return strings.TrimSuffix(tags[ending][0], ": ") + ": " + message
}

// EndingOf classifies the Cause field of a Term or a tenure.PastTerm.
func EndingOf(cause string) Ending {
	if cause == "" {
		return Open
	}
	for ending, tags := range tags {
		if slices.ContainsFunc(tags, func(tag string) bool { return strings.HasPrefix(cause, tag) }) {
			return ending
		}
	}
	return Other
}
