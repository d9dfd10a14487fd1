//go:build unix

package faults

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/suites/judge"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/tenuretest"
)

// note is a line that a member writes. Its time is that of this host.
type note struct {
	At     time.Time
	Kind   string
	Seat   string        `json:",omitempty"` // the election, or the shard
	Token  tenure.Token  `json:",omitempty"`
	Until  time.Time     `json:",omitzero"` // what the term has promised at a piece of work
	Lease  store.LeaseID `json:",omitempty"`
	Text   string        `json:",omitempty"`
	Error  string        `json:",omitempty"`
	Causes []string      `json:",omitempty"` // the texts of all knownErrors that the error is

	// Only workers set these.
	Event    tenuretest.Kind `json:",omitempty"`
	Revision store.Revision  `json:",omitempty"`
	Watched  watchEvent      `json:",omitzero"`

	by *member
}

// The kinds of notes.
const (
	joined      = "joined"
	lostSession = "lost its session"
	waitsForID  = "waits for its ID"
	hasDeputy   = "has the deputy"
	worked      = "worked"
	ended       = "ended"
	workedShard = "worked on shard"
	endedShard  = "ended a shard's term"
	failedShard = "failed on a shard"
	hungShard   = "hangs on shard"
	troubled    = "trouble"
	obeyed      = "obeyed"
	exited      = "exited"
	sawLeader   = "saw a leader"
	sawGap      = "saw a gap"
	sawNode     = "saw a node"
	sawNodeGo   = "saw a node go"
	reported    = "reported"
	published   = "published"
	wasRefused  = "had a write refused"
	violated    = "saw a violation"
)

// knownErrors are the errors that a test can ask for.
var knownErrors = []error{
	tenure.ErrSessionExpired, tenure.ErrUnproven, tenure.ErrDispossessed, tenure.ErrResigned, tenure.ErrDuplicateMember,
	tenure.ErrLost, tenure.ErrCorrupt, tenure.ErrWentBack, store.ErrDenied, store.ErrClosed, errRefused, errWrongResult, errUnchecked,
}

func (n *note) setError(err error) {
	if err != nil {
		n.Error = err.Error()
	}
	for _, known := range knownErrors {
		if errors.Is(err, known) {
			n.Causes = append(n.Causes, known.Error())
		}
	}
}

// is reports whether the error of the note is one of these.
func (n note) is(causes ...error) bool {
	return slices.ContainsFunc(causes, func(err error) bool { return slices.Contains(n.Causes, err.Error()) })
}

// terms returns the terms in the notes. The token of an excused term may be too low.
func terms(notes []note, excused func(judge.Term) bool) []judge.Term {
	type key struct {
		by    *member // two processes may have the same ID
		seat  string
		token tenure.Token
	}
	var all []judge.Term
	index := map[key]int{}
	for _, n := range notes {
		if n.Kind != worked && n.Kind != workedShard {
			continue
		}
		k := key{n.by, n.Seat, n.Token}
		if _, known := index[k]; !known {
			t := judge.Term{Seat: n.Seat, Member: n.by.ID, Token: uint64(n.Token), First: n.At}
			t.Excused = excused(t)
			index[k], all = len(all), append(all, t)
		}
		all[index[k]].Last = n.At
	}
	return all
}

// story returns the notes for a reader, without repetitions.
func story(notes []note) string {
	var text strings.Builder
	told := map[string]bool{}
	for _, n := range notes {
		if n.Kind == reported || n.Kind == published || n.Kind == wasRefused { // a violation quotes those that matter
			continue
		}
		line := fmt.Sprintf("%s: %s %s", n.by.ID, n.Kind, cmp.Or(n.Error, n.Text))
		if n.Token != 0 {
			line += fmt.Sprintf(" (token %d)", n.Token)
		}
		if !told[line] || n.Kind != worked && n.Kind != workedShard && n.Kind != hungShard && n.Kind != troubled {
			fmt.Fprintf(&text, "%7.2f s  %s\n", n.At.Sub(notes[0].At).Seconds(), line)
		}
		told[line] = true
	}
	return text.String()
}
