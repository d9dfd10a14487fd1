package once

import (
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// judge returns r in the state that users should see. A host that dies can't update its record, so the result depends on whether the run's
// owner is still alive. The owner is the run's term or, for detached work, its replica. l must contain the job's seat and the members.
// Retries use the stored state instead.
//
//	the stored record                       the owner is alive       the owner is gone
//	--------------------------------------  -----------------------  -----------------
//	running                                 running                  lost
//	done, but its command is still running  running                  lost
//	ended, with background processes        as stored, with a note   as stored
func (r Record) judge(job string, l *store.Listing) Record {
	if r.State == Running && r.Token != leadingToken(l, job) {
		r.State = Lost
	}
	r.marks.DetachedAlive = r.marks.Detached != "" && l.Entry(keyspace.MemberKey(r.Member)) != nil
	switch {
	case r.awaitsCommand() && r.marks.DetachedAlive:
		r.State, r.Ended, r.Note = Running, time.Time{}, jobrecord.GoesOn
	case r.awaitsCommand():
		r.State, r.Ended, r.Note, r.Error = Lost, time.Time{}, jobrecord.Overlapped, "its replica disappeared without recording the result"
	case r.marks.DetachedAlive:
		r = r.withNote(jobrecord.InBackground)
	}
	return r
}

// withNote returns r with text appended to its note, unless the note already ends with text.
func (r Record) withNote(text string) Record {
	if !strings.HasSuffix(r.Note, text) {
		r.Note = strings.TrimPrefix(r.Note+"; "+text, "; ")
	}
	return r
}

func (r Record) awaitsCommand() bool {
	return r.State == Done && r.marks.Detached == jobrecord.DetachedCommand
}

// leadingToken returns the token of the job's leader, or 0 if it has none.
func leadingToken(l *store.Listing, job string) tenure.Token {
	e := l.Entry(keyspace.SeatKey(job))
	if e == nil {
		return 0
	}
	if seat, _ := keyspace.DecodeSeat(e.Value); seat.Vacancy != nil { // ignore a decoding error, because the token is the entry's revision
		return 0
	}
	return e.Modified
}

// isUnfinished reports whether a stored record is still running or waiting for a retry.
func (r Record) isUnfinished() bool { return r.State == Running || !r.marks.RetryAt.IsZero() }

// awaitsRetry reports whether a retry of r is planned, and not so long overdue that all its hosts must be gone.
func (r Record) awaitsRetry(now time.Time) bool {
	return !r.marks.RetryAt.IsZero() && now.Sub(r.marks.RetryAt) < maxAllowance
}

// isSuccess reports whether a stored record has a successful result.
func (r Record) isSuccess() bool { return r.State == Done && !r.awaitsCommand() }

func (r Record) isUnsuccessful() bool { return r.State == Failed || r.State == Lost }

// lost returns the running record r marked as lost, for use after its term has ended.
func (r Record) lost() Record {
	r.State, r.marks.Limit, r.marks.NoRepeat = Lost, 0, false
	if !r.marks.Stopped {
		r.marks.Losses++
	}
	return r
}

// stops returns how many tries, up to and including r, were interrupted by a graceful stop.
func (r Record) stops() int {
	if r.marks.Stopped {
		return r.marks.Stops + 1
	}
	return r.marks.Stops
}
