package history

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// A term's cause says why its work was told to stop. What happened afterwards, such as a kill, is stored as notes at the end of that
// cause, for the same reason as an Ending. Only this file knows their wording and their order.

// Notes are the events that followed the end of a term.
type Notes struct {
	Deposed string        // why the leader was deposed while its work was stopping
	Overran time.Duration // how long the work took to stop, if that was longer than allowed
	Killed  bool          // the command was killed because it did not stop in time
	Frozen  string        // why the loss of the term was noticed late
}

// These texts begin the notes. They are stored, so they must not change. Each begins with a space, which ends the name of a transfer's target.
const (
	deposedNote = " (before its work had stopped: "
	overranNote = " (its work took "
	// KilledAfterGrace is the note of a term whose command did not stop in time.
	KilledAfterGrace = " (the command was killed at the end of its --grace)"
)

// FailbackBy is the author of a transfer that "tenure run --failback" has ordered. It is stored, so it must not change.
const FailbackBy = "--failback"

// EndWith returns a copy of t with its end time and cause set. It shortens the cause before it appends the notes, so no note is cut off.
func (t Term) EndWith(to time.Time, cause string, n Notes) Term {
	t.To, t.Cause = moment(to), cmp.Or(shortened(cause), noReason)
	if Died(t.Cause) { // readers recognize a death by the end of the cause
		return t
	}
	var notes string
	switch {
	case n.Deposed != "":
		notes = deposedNote + shortened(n.Deposed) + ")"
	case n.Overran > 0 && !n.Killed: // a kill says as much
		notes = fmt.Sprintf("%s%v to stop)", overranNote, n.Overran)
	}
	if n.Killed {
		notes += KilledAfterGrace
	}
	if n.Frozen != "" {
		notes += "; " + n.Frozen
	}
	// Readers recognize a failback by the words after the target's name, and its priority by the end of the cause.
	const byFailback = " by " + FailbackBy
	if transfer, why, ok := strings.Cut(t.Cause, byFailback+": "); ok && notes != "" {
		t.Cause = transfer + byFailback + notes + "; requested" + byFailback + ": " + why
	} else {
		t.Cause += notes
	}
	return t
}

// CutNotes splits a stored cause into the reason why the term ended, and the notes on how its work stopped.
func CutNotes(stored string) (cause, notes string) {
	cause = stored
	for _, note := range []string{deposedNote, overranNote, KilledAfterGrace} {
		cause, _, _ = strings.Cut(cause, note)
	}
	return cause, stored[len(cause):]
}
