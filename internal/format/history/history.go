// Package history defines how an election's history is stored: a list of its most recent terms, each written by that term's leader. The
// package does no I/O and reads no clock.
package history

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// Limits of a record. Every write replaces the whole record, so it must stay small.
const (
	MaxTerms = 100
	MaxText  = 256       // maximum bytes in an endpoint or a cause
	MaxSize  = 128 << 10 // maximum bytes in an encoded record
)

// shares limits one election's history to 1/shares of a store whose total size is limited.
const shares = 64

// Limit returns the maximum size in bytes of a record in a store with capabilities c.
func Limit(c store.Capabilities) int {
	return min(MaxSize, cmp.Or(c.MaxValue, MaxSize), cmp.Or(c.MaxTotal/shares, MaxSize))
}

const format = 1

// noReason replaces an empty cause, because an empty cause means that the term has not ended.
const noReason = "no reason given"

// Term records one term of leadership. It is written only by its leader, or by the leader's guard process if the leader died.
type Term struct {
	Token    keyspace.Token `json:"token"`
	Member   string         `json:"member"`
	Endpoint string         `json:"endpoint,omitempty"`
	// From and To are read from the leader's wall clock. To is zero until the term ends.
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"`
	// Cause is why the term ended. It is empty until the leader has recorded the end.
	Cause string `json:"cause,omitempty"`
}

// NewTerm returns a term that has not ended.
func NewTerm(token keyspace.Token, member, endpoint string, from time.Time) Term {
	return Term{Token: token, Member: member, Endpoint: shortened(endpoint), From: moment(from)}
}

// End returns a copy of t with its end time and cause set.
func (t Term) End(to time.Time, cause string) Term { return t.EndWith(to, cause, Notes{}) }

// moment converts t to UTC and truncates it to milliseconds, so that stored times are easy to read and compare.
func moment(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// shortened returns a text as valid UTF-8 of at most MaxText bytes.
func shortened(text string) string {
	const more = "..."
	text = strings.ToValidUTF8(text, "?")
	if len(text) > MaxText {
		return cut.Head(text, MaxText-len(more)) + more
	}
	return text
}

// Record is the stored history of an election: its last terms, in the order of their tokens.
type Record struct {
	Format int    `json:"v"`
	Terms  []Term `json:"terms"`
}

// Decode reads a record. It returns ErrCorrupt for a value that this package has not written.
func Decode(b []byte) (Record, error) {
	var r Record
	if err := json.Unmarshal(b, &r); err != nil {
		return Record{}, fmt.Errorf("%w: history: %w", keyspace.ErrCorrupt, err)
	}
	if r.Format != format {
		return Record{}, fmt.Errorf("%w: history has format %d, but this program reads format %d", keyspace.ErrCorrupt, r.Format, format)
	}
	var before keyspace.Token
	for _, t := range r.Terms {
		if t.Token <= before {
			return Record{}, fmt.Errorf("%w: history is out of order: token %d follows token %d", keyspace.ErrCorrupt, t.Token, before)
		}
		before = t.Token
	}
	return r, nil
}

// Put adds a term, or replaces the term with the same token. If there are more than MaxTerms, it
// removes the oldest.
func (r *Record) Put(t Term) {
	i, known := slices.BinarySearchFunc(r.Terms, t.Token, func(t Term, token keyspace.Token) int { return cmp.Compare(t.Token, token) })
	if known {
		r.Terms[i] = t
		return
	}
	r.Terms = slices.Insert(r.Terms, i, t)
	r.Terms = r.Terms[max(len(r.Terms)-MaxTerms, 0):]
}

// EndOpen records the end of the term with this token, and returns true. If the term is missing or has already ended, it does nothing and
// returns false.
func (r *Record) EndOpen(token keyspace.Token, to time.Time, cause string) bool {
	i := slices.IndexFunc(r.Terms, func(t Term) bool { return t.Token == token && t.Cause == "" })
	if i >= 0 {
		r.Terms[i] = r.Terms[i].End(to, cause)
	}
	return i >= 0
}

// Encode returns the record as JSON. It leaves out the oldest terms until the result fits in limit bytes, but always keeps the newest.
func (r *Record) Encode(limit int) ([]byte, error) {
	kept := Record{Format: format, Terms: r.Terms}
	for {
		b, err := json.Marshal(kept)
		if err != nil { // JSON cannot encode a time after the year 9999
			return nil, fmt.Errorf("history: %w", err)
		}
		if len(b) <= limit || len(kept.Terms) <= 1 {
			return b, nil
		}
		kept.Terms = kept.Terms[1:]
	}
}
