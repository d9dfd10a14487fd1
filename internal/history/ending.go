package history

import (
	"fmt"
	"strings"
)

// Ending is the way in which a term has ended. A record has only the text of the cause, so all code that decides
// by a cause calls EndingOf.
type Ending int

// The endings of a term.
const (
	Other         Ending = iota // any other cause, such as a drain or an error of the program
	Open                        // the record has no end: the term goes on, or its leader has crashed
	Unrecorded                  // an Open term that View.History knows to be over
	Released                    // the leader has resigned, or its member was closed
	Lost                        // the session has expired, or the seat was taken
	HandedOver                  // by a transfer, or to a candidate with a higher priority
	Unhealthy                   // the health check of the leader has failed
	CommandFailed               // the command of "tenure run" has failed
	RunFailed                   // the run of a job has failed
)

// The stored cause of a failed command begins with CommandFailedTag. If the command has exited, ExitFormat follows.
const (
	CommandFailedTag = "command failed"
	ExitFormat       = ": exit code %d"
)

// ExitCode returns the exit code in the stored cause of a term, or in the stored error of a shard.
func ExitCode(cause string) (code int, ok bool) {
	_, rest, _ := strings.Cut(cause, CommandFailedTag)
	_, err := fmt.Sscanf(rest, ExitFormat, &code)
	return code, err == nil
}

// endings maps the beginnings of causes. These texts are a stored format, so they are not taken from the errors:
// old records keep the old text of an error, and old releases know no other.
var endings = []struct {
	prefix string
	ending Ending
}{
	{"no word of its end", Unrecorded},
	{"tenure: resigned", Released},
	{"tenure: member closed", Released},
	{"tenure: leadership lost", Lost},
	{"tenure: session expired", Lost},
	{"tenure: leadership unproven for too long", Lost},
	{"tenure: seat taken away", Lost},
	{"tenure: deposed", Lost},
	{"tenure: transferred", HandedOver},
	{"tenure: preempted", HandedOver},
	{"tenure: unhealthy", Unhealthy},
	{CommandFailedTag, CommandFailed},
	{"failed: ", RunFailed},
}

// EndingOf returns the ending for the cause of a Term or of a tenure.PastTerm.
func EndingOf(cause string) Ending {
	if cause == "" {
		return Open
	}
	for _, e := range endings {
		if strings.HasPrefix(cause, e.prefix) {
			return e.ending
		}
	}
	return Other
}
