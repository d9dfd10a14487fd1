package history

import (
	"strings"
	"testing"
	"time"
)

func TestNotesSurviveALongCause(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 2*MaxText)
	for n, want := range map[Notes]string{
		{}:                                   "",
		{Overran: 5 * time.Minute}:           " (its work took 5m0s to stop)",
		{Killed: true, Overran: time.Minute}: KilledAfterGrace,
		{Killed: true, Deposed: long}:        " (before its work had stopped: " + shortened(long) + ")" + KilledAfterGrace,
	} {
		cause, notes := CutNotes(Term{}.EndWith(time.Now(), long, n).Cause)
		if cause != shortened(long) || notes != want {
			t.Errorf("%+v: got %q and %q, want the notes %q", n, cause, notes, want)
		}
	}
}
