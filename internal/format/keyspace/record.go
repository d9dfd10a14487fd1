package keyspace

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
)

// ErrCorrupt means that a value in the store cannot be decoded. Such a value is never treated as absent.
var ErrCorrupt = errors.New("tenure: corrupt record")

// format is the version stored in every value. Decoding rejects any other version, rather than guess what a newer release meant.
const format = 1

// Token is the fencing token of a term: the Modified revision of the leader record.
type Token = store.Revision

// Seat is the record that names an election's leader, stored under both SeatKey and TermKey. If Vacancy is set, it names the leader that
// was deposed.
type Seat struct {
	Format   int           `json:"v"`
	Session  string        `json:"session"`
	Member   string        `json:"member"`
	Endpoint string        `json:"endpoint,omitempty"`
	TTL      time.Duration `json:"ttl"` // nanoseconds
	// Transfer is true if the leader was chosen by a transfer, rather than by its position in the queue.
	Transfer bool     `json:"transfer,omitempty"`
	Vacancy  *Vacancy `json:"vacancy,omitempty"`
}

// NewSeat returns a leader's Seat in the current format.
func NewSeat(session, member, endpoint string, ttl time.Duration) Seat {
	return Seat{Format: format, Session: session, Member: member, Endpoint: endpoint, TTL: ttl}
}

// Vacancy marks a leader record (Seat) whose leader was deposed, so that the election has no leader.
type Vacancy struct {
	Token Token `json:"token"` // the deposed term's token, or the revision of whatever record was replaced
	Order
}

// Order records who issued an operator's order, such as a pause, and why.
type Order struct {
	By  string `json:"by,omitempty"`
	Why string `json:"why,omitempty"`
}

// String formats the order as a suffix for a message, such as " by alice: maintenance".
func (o Order) String() string {
	var b strings.Builder
	if o.By != "" {
		fmt.Fprintf(&b, " by %s", o.By)
	}
	if o.Why != "" {
		fmt.Fprintf(&b, ": %s", o.Why)
	}
	return b.String()
}

// Control is the value of the keys under ControlPrefix.
type Control struct {
	Format int `json:"v"`
	Order
	// Token, To and Session describe a transfer. Token identifies the term that must hand over, and To is the member that takes over.
	// Session is that member's session when it was seen in the queue, if known.
	Token   Token  `json:"token,omitempty"`
	To      string `json:"to,omitempty"`
	Session string `json:"session,omitempty"`
	// Stop marks a transfer without a target, which stops a job's run.
	Stop bool `json:"stop,omitempty"`
	// Move marks a pause written by package move. It is "in" in the new store, and "out" in the old one.
	Move string `json:"move,omitempty"`
	// Store is the new store's ID, if Move is "out". A stored pause may omit it.
	Store string `json:"store,omitempty"`
	// Left is the value that was written to ReceiptKey together with this pause, if Move is "out". A stored pause may omit it.
	Left store.Revision `json:"left,omitempty"`
	// Host names the drained host, if the member is drained only because its host is. Undraining the host then also undrains the member.
	Host string `json:"host,omitempty"`
	// Since is when an operator first issued this pause or drain, by the operator's clock. A stored order may omit it.
	Since time.Time `json:"since,omitzero"`
	// CopyOf is the revision of the operator's order, if a scheduler has copied this pause from another name of the same job.
	CopyOf store.Revision `json:"copy_of,omitempty"`
}

// NewControl returns a Control in the current format.
func NewControl(o Order) Control { return Control{Format: format, Order: o} }

// NewTimedControl returns a pause or drain with Since set to now. The parameter host is the drained host, or "". The parameter before is
// the pause or drain that is already stored under the same key, or nil. Repeating it keeps the original Since, even if that is zero, so
// that a long-forgotten pause or drain does not look new.
func NewTimedControl(o Order, host string, before *Control) Control {
	c := NewControl(o)
	c.Host, c.Since = host, time.Now().UTC().Truncate(time.Second)
	if before != nil && before.Move == "" && before.Host == host {
		c.Since = before.Since
	}
	return c
}

// Announcement is the value of an AnnounceKey: data that a leader publishes for other processes.
type Announcement struct {
	Format int    `json:"v"`
	Member string `json:"member"`
	Token  Token  `json:"token"`
	Data   []byte `json:"data"`
}

// NewAnnouncement returns an Announcement in the current format.
func NewAnnouncement(member string, token Token, data []byte) Announcement {
	return Announcement{Format: format, Member: member, Token: token, Data: data}
}

// CandidateState is the state stored in a candidate's record.
type CandidateState string

// The states of a candidate.
const (
	Waiting    CandidateState = "waiting"    // in the queue
	Aside      CandidateState = "aside"      // backing off; leads only if a transfer names it
	Ineligible CandidateState = "ineligible" // cannot lead: its health check or policy forbids it
	Draining   CandidateState = "draining"   // cannot lead: an operator has drained the member
	Offered    CandidateState = "offered"    // the previous leader has handed leadership to this candidate
	Leading    CandidateState = "leading"    // has acquired leadership itself
	Withdrawn  CandidateState = "withdrawn"  // has left; the record blocks its delayed writes (P3 in docs/design.md)
)

// Candidate is the value of a candidate's key.
type Candidate struct {
	Seat
	Priority int            `json:"priority,omitempty"`
	State    CandidateState `json:"state"`
	// Heartbeat is the interval between lease renewals, in nanoseconds. If it is 0, the interval is at most a third of the TTL.
	Heartbeat time.Duration `json:"heartbeat,omitempty"`
}

// Member is the value of a member's key. It names the session that owns the ID.
type Member struct {
	Format   int           `json:"v"`
	ID       string        `json:"id"`
	Session  string        `json:"session"`
	Instance string        `json:"instance"` // a random ID that changes each time the member starts
	Endpoint string        `json:"endpoint,omitempty"`
	TTL      time.Duration `json:"ttl"` // nanoseconds
	// Process is the process.Name of the process whose death proves that the member has stopped. It is empty if the member's work could
	// outlive that process.
	Process string `json:"process,omitempty"`
	// Host is the member's host: draining that host drains the member. Members that run jobs omit it.
	Host string `json:"host,omitempty"`
	About
}

// About describes the program that a member runs.
type About struct {
	Version string `json:"version,omitempty"` // Tenure's version
	Release string `json:"release,omitempty"` // the release of the user's program
	Checks  bool   `json:"checks,omitempty"`  // the member checks its service during each term
}

// Encode returns the value of a record. It returns no error, because strings, numbers and
// durations always encode.
func Encode(record any) []byte {
	b, err := json.Marshal(record)
	if err != nil {
		panic("tenure: cannot encode record: " + err.Error())
	}
	return b
}

// DecodeSeat decodes the value of a SeatKey or TermKey.
func DecodeSeat(b []byte) (Seat, error) { return decode(b, (*Seat).check) }

// DecodeCandidate decodes the value of a CandidateKey.
func DecodeCandidate(b []byte) (Candidate, error) {
	return decode(b, func(c *Candidate) error { return c.check() })
}

// DecodeControl decodes the value of a key under ControlPrefix.
func DecodeControl(b []byte) (Control, error) {
	return decode(b, func(c *Control) error { return checkFormat(c.Format) })
}

// DecodeAnnouncement decodes the value of an AnnounceKey.
func DecodeAnnouncement(b []byte) (Announcement, error) {
	return decode(b, func(a *Announcement) error { return checkFormat(a.Format) })
}

// DecodeMember decodes the value of a MemberKey.
func DecodeMember(b []byte) (Member, error) {
	return decode(b, func(m *Member) error { return checkFormat(m.Format) })
}

// NewMember returns a member's record in the current format.
func NewMember(id, session, instance, endpoint string, ttl time.Duration) Member {
	return Member{Format: format, ID: id, Session: session, Instance: instance, Endpoint: endpoint, TTL: ttl}
}

// decode decodes and validates a record. On error it returns the zero value, so that no caller can act on a partly decoded record.
func decode[T any](b []byte, check func(*T) error) (T, error) {
	var record, nothing T
	err := json.Unmarshal(b, &record)
	if err == nil {
		err = check(&record)
	}
	if err != nil {
		return nothing, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return record, nil
}

func checkFormat(version int) error {
	if version != format {
		return fmt.Errorf("record has format %d, but this program reads format %d", version, format)
	}
	return nil
}

// check rejects a record with an invalid session or member ID. Other members build keys from these IDs, and a transaction with an invalid
// key would fail forever.
func (s *Seat) check() error {
	switch {
	case s.Format != format:
		return checkFormat(s.Format)
	case s.Session != "" && !sessionID.MatchString(s.Session): // Session is empty if a corrupt leader record was replaced with a Vacancy
		return fmt.Errorf("%.40q is not a valid session ID", s.Session)
	case len(s.Member) > maxMember || strings.IndexByte(s.Member, 0) >= 0:
		return fmt.Errorf("%.40q is not a valid member ID", s.Member)
	}
	return nil
}

// maxMember is the maximum length of a member ID, in bytes.
const maxMember = 1 << 10

var sessionID = regexp.MustCompile(`^[0-9a-f]{16}$`)
