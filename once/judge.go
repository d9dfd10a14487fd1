package once

import (
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/internal/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// judge returns a stored record as all readers get it. The listing must have the job's seat and the members. Retries go by the
// stored state instead, as they do in earlier releases.
//
//	the stored record                   its term lives, or, if detached, its replica  it is gone
//	----------------------------------  --------------------------------------------  ----------
//	running                             running                                       lost
//	done, and its command goes on       running                                       lost
//	ended, with background processes    as stored, with a note                        as stored
func (r Record) judge(job string, l *store.Listing) Record {
	if r.State == Running && r.Token != leadingToken(l, job) {
		r.State = Lost
	}
	r.marks.DetachedAlive = r.marks.Detached != "" && l.Entry(keyspace.MemberKey(r.Member)) != nil
	switch {
	case r.awaitsCommand() && r.marks.DetachedAlive:
		r.State, r.Ended, r.Note = Running, time.Time{}, jobrecord.GoesOn
	case r.awaitsCommand():
		r.State, r.Ended, r.Note, r.Error = Lost, time.Time{}, jobrecord.Overlapped, "its replica has gone without recording the result"
	case r.marks.DetachedAlive:
		r = r.withNote(jobrecord.InBackground)
	}
	return r
}

// withNote returns the record with a further note, unless it ends with that one.
func (r Record) withNote(text string) Record {
	if !strings.HasSuffix(r.Note, text) {
		r.Note = strings.TrimPrefix(r.Note+"; "+text, "; ")
	}
	return r
}
