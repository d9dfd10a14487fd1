package tenure

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// requestTimeout limits each request to the store.
const requestTimeout = 10 * time.Second

// Leader describes the leader of an election.
type Leader struct {
	Member   string
	Endpoint string
	Token    Token
	Session  string
	TTL      time.Duration // of the leader's session
}

// Candidate describes a member that competes in an election.
type Candidate struct {
	Member   string
	Endpoint string
	Priority int
	// State is one of:
	//
	//	waiting     in line
	//	aside       backs off, and takes the seat only if a transfer names it
	//	ineligible  its policy or health check does not allow it to lead
	//	draining    drained by an operator
	//	leading     the leader
	//	offered     the leader, which may not have noticed yet that the seat was handed to it
	//	deposed     deposed, and has not confirmed the end of its term yet
	//	withdrawn   has left the election
	State   string
	Session string
	// Since is the revision at which the candidate entered its state. Among waiting candidates
	// with the same priority, the one with the lowest Since is next.
	Since store.Revision
}

// EventKind is the kind of an Event.
type EventKind int

const (
	// Elected: a new term has begun, and its leader is known.
	Elected EventKind = iota + 1
	// Vacant: the election has no leader.
	Vacant
	// Gap: changes after From and before To may have been missed.
	Gap
)

// Event is one change of an election's leader, as Observe yields it.
type Event struct {
	Kind   EventKind
	Leader Leader // for Elected
	// Vacancy, for Vacant, is not nil if the leader was deposed.
	Vacancy *Vacancy
	// From and To are the tokens before and after a Gap. Zero means that there was no leader.
	From, To Token
	// Revision is the revision of the store at which it happened.
	Revision store.Revision
}

// Vacancy describes a seat whose leader was deposed. The election has no leader then. The
// candidates wait until the deposed member has cleared the seat, or can no longer lead.
type Vacancy struct {
	Victim Leader // with the token of the term that was ended
	Reason Reason
}

// String returns the kind's name.
func (k EventKind) String() string {
	switch k {
	case Elected:
		return "elected"
	case Vacant:
		return "vacant"
	case Gap:
		return "gap"
	default:
		return "unknown"
	}
}

// View reads and observes one election without taking part: it has no identity and no lease.
// All methods may be called from many goroutines.
type View struct {
	st       store.Store
	election string
	last     atomic.Pointer[knownLeader]
	owner    atomic.Pointer[store.Entry] // the key members/<id> that lookFor has read last
}

// knownLeader is the leader as of a revision; nil if there was none.
type knownLeader struct {
	leader *Leader
	rev    store.Revision
}

// NewView returns a view of an election. If the name is invalid, the methods of the view return
// [ErrInvalid].
func NewView(st store.Store, election string) *View {
	return &View{st: st, election: election}
}

// Leader returns the leader as last known, without a request to the store. It knows the last
// read and the last event of Observe through this view, and any later election of a member in
// this process that uses the same store.Store. It returns false if the election had no leader
// then.
func (v *View) Leader() (Leader, bool) {
	s := v.last.Load()
	if l, ok := v.localLeader(); ok && (s == nil || s.rev < l.Token) {
		return l, true
	}
	if s != nil && s.leader != nil {
		return *s.leader, true
	}
	return Leader{}, false
}

// saw keeps the latest leader, by revision: reads can overtake each other, and a slow consumer
// of Observe lags behind.
func (v *View) saw(leader *Leader, rev store.Revision) {
	s := &knownLeader{leader, rev}
	for old := v.last.Load(); old == nil || old.rev <= rev; old = v.last.Load() {
		if v.last.CompareAndSwap(old, s) {
			return
		}
	}
}

// Read asks the store for the leader. It returns false if the election has none. Errors:
// [ErrInvalid], [ErrCorrupt], and those of the store and of ctx.
func (v *View) Read(ctx context.Context) (Leader, bool, error) {
	err := checkName("election name", v.election)
	if err != nil {
		return Leader{}, false, v.fail("read", err)
	}
	listing, err := list(ctx, v.st, store.Keys(protocol.SeatKey(v.election)))
	if err != nil {
		return Leader{}, false, v.fail("read", err)
	}
	l, err := v.lookAt(listing)
	if err != nil {
		return Leader{}, false, v.fail("read", err)
	}
	if l.status.Leader == nil {
		return Leader{}, false, nil
	}
	return *l.status.Leader, true, nil
}

// Candidates asks the store for the members that compete: first the leader, then the waiting
// candidates, next in line first. Errors as of Read.
func (v *View) Candidates(ctx context.Context) ([]Candidate, error) {
	s, err := v.Status(ctx)
	return s.Candidates, err
}

// Status is the state of an election at one revision of the store.
type Status struct {
	Election   string
	Leader     *Leader     // nil: the election has no leader
	Vacancy    *Vacancy    // not nil: the leader was deposed
	Paused     *Reason     // not nil: no member can be elected
	Candidates []Candidate // first the leader, then the waiting ones, next in line first
	Revision   store.Revision
	// Deputy is the ID of the member that ends the leader's session when the leader falls silent;
	// see Options.PeerListen. It is empty while the leader has no deputy.
	Deputy string
}

// Status asks the store for the leader and the candidates. With an [ErrCorrupt] it also returns
// all records that can be read. Other errors as of Read.
func (v *View) Status(ctx context.Context) (Status, error) {
	l, err := v.look(ctx, protocol.DeputiesPrefix)
	l.status.addDeputy(l.listing.Entries)
	if err != nil {
		return l.status, v.fail("read", err)
	}
	return l.status, nil
}

// look is one read of an election's keys.
type look struct {
	status  Status
	listing store.Listing
	seat    *store.Entry
}

func (v *View) look(ctx context.Context, also ...string) (look, error) {
	if err := checkName("election name", v.election); err != nil {
		return look{}, err
	}
	listing, err := list(ctx, v.st, store.Query{
		Keys:     []string{protocol.SeatKey(v.election), protocol.PauseKey(v.election)},
		Prefixes: append(also, protocol.CandidatesOf(v.election)),
	})
	if err != nil {
		return look{}, err
	}
	return v.lookAt(listing)
}

// lookAt decodes the keys of an election. Its errors concern single records.
func (v *View) lookAt(listing store.Listing) (look, error) {
	l := look{status: Status{Election: v.election, Revision: listing.Revision}, listing: listing}
	l.seat = l.listing.Entry(protocol.SeatKey(v.election))
	var errs []error
	for i := range listing.Entries {
		errs = append(errs, l.status.add(&listing.Entries[i]))
	}
	l.status.complete()
	v.saw(l.status.Leader, listing.Revision)
	return l, errors.Join(errs...)
}

// Survey asks the store for all elections that have a leader or a candidate, or are paused,
// sorted by name. If a record cannot be read, Survey leaves it out, and returns an [ErrCorrupt]
// with the rest.
func Survey(ctx context.Context, st store.Store) ([]Status, error) {
	l, err := list(ctx, st, store.Prefix(protocol.LeadersPrefix, protocol.CandidatesPrefix, protocol.PausePrefix, protocol.DeputiesPrefix))
	if err != nil {
		return nil, &Error{Op: "survey", Err: err}
	}
	byName := map[string]*Status{}
	var errs []error
	for i := range l.Entries {
		if strings.HasPrefix(l.Entries[i].Key, protocol.DeputiesPrefix) {
			continue
		}
		name := electionOf(l.Entries[i].Key)
		s := byName[name]
		if s == nil {
			s = &Status{Election: name, Revision: l.Revision}
			byName[name] = s
		}
		if err := s.add(&l.Entries[i]); err != nil {
			errs = append(errs, &Error{Op: "survey", Election: name, Err: err})
		}
	}
	all := make([]Status, 0, len(byName))
	for _, s := range byName {
		s.complete()
		s.addDeputy(l.Entries)
		all = append(all, *s)
	}
	slices.SortFunc(all, func(a, b Status) int { return cmp.Compare(a.Election, b.Election) })
	return all, errors.Join(errs...)
}

// electionOf returns the election to which the key of a seat, a pause or a candidate belongs.
func electionOf(key string) string {
	for _, prefix := range []string{protocol.LeadersPrefix, protocol.PausePrefix} {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			return protocol.Unescape(name)
		}
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(key, protocol.CandidatesPrefix), "/")
	return protocol.Unescape(name)
}

// add decodes the seat, a pause or one candidate.
func (s *Status) add(e *store.Entry) error {
	switch {
	case strings.HasPrefix(e.Key, protocol.LeadersPrefix):
		leader, vacancy, err := leaderOf(e)
		if err == nil && vacancy == nil {
			s.Leader = &leader
		}
		s.Vacancy = vacancy
		return err
	case strings.HasPrefix(e.Key, protocol.PausePrefix):
		c, err := protocol.DecodeControl(e.Value)
		s.Paused = (*Reason)(&c.Order) // even if the reason cannot be read
		return err
	case !strings.HasPrefix(e.Key, protocol.CandidatesPrefix):
		return nil // a key of a member (see lookFor), or an appointment
	}
	c, err := protocol.DecodeCandidate(e.Value)
	if err != nil {
		return err
	}
	s.Candidates = append(s.Candidates, Candidate{
		Member: c.Member, Endpoint: c.Endpoint, Priority: c.Priority,
		State: string(c.State), Session: c.Session, Since: e.Modified,
	})
	return nil
}

// addDeputy finds the leader's appointment in sorted entries. An unreadable one shows no deputy.
func (s *Status) addDeputy(entries []store.Entry) {
	if s.Leader == nil {
		return
	}
	prefix := protocol.DeputiesOf(s.Leader.Session)
	i, _ := slices.BinarySearchFunc(entries, prefix, func(e store.Entry, key string) int { return strings.Compare(e.Key, key) })
	if i < len(entries) && strings.HasPrefix(entries[i].Key, prefix) {
		a, _ := protocol.DecodeAppointment(entries[i].Value)
		s.Deputy = a.Deputy
	}
}

func (c *Candidate) leads() bool {
	return c.State == string(protocol.Leading) || c.State == string(protocol.Offered)
}

// complete combines the records: it marks a deposed leader, and sorts the candidates.
func (s *Status) complete() {
	for i := range s.Candidates { // until a deposed leader notices, its key says that it leads
		if c := &s.Candidates[i]; s.Vacancy != nil && c.Session == s.Vacancy.Victim.Session && c.leads() {
			c.State = "deposed"
		}
	}
	rank := func(c Candidate) int {
		switch {
		case s.Leader != nil && c.Session == s.Leader.Session:
			return 0
		case c.State == string(protocol.Waiting):
			return 1
		default:
			return 2
		}
	}
	slices.SortFunc(s.Candidates, func(a, b Candidate) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Since, b.Since))
	})
}

// leaderOf decodes a seat. If the seat holds a vacancy, it returns that and no leader.
func leaderOf(e *store.Entry) (Leader, *Vacancy, error) {
	seat, err := protocol.DecodeSeat(e.Value)
	leader := Leader{Member: seat.Member, Endpoint: seat.Endpoint, Token: e.Modified, Session: seat.Session, TTL: seat.TTL}
	if v := seat.Vacancy; v != nil {
		leader.Token = v.Token
		return Leader{}, &Vacancy{Victim: leader, Reason: Reason(v.Order)}, err
	}
	return leader, nil, err
}

// Observe yields the present state of the election first, as Elected or Vacant, and then every
// change in the order of tokens, until ctx ends. If the store has compacted its history in
// between, missed events are reported as one Gap. A slow consumer delays no other consumer. An
// outage of the store does not end the sequence. The last element is an error: that of ctx,
// [ErrInvalid], [ErrCorrupt], [store.ErrClosed], or [store.ErrUnsupported].
func (v *View) Observe(ctx context.Context) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		if err := v.follow(ctx, func(ev Event) bool { return yield(ev, nil) }, nil); err != nil {
			yield(Event{}, err)
		}
	}
}

// follow is Observe with a callback; it returns when yield returns false. If trouble is not
// nil, it gets the errors of requests that are tried again, and a seat that cannot be read does
// not end follow.
func (v *View) follow(ctx context.Context, yield func(Event) bool, trouble func(error)) error {
	if err := checkName("election name", v.election); err != nil {
		return v.fail("observe", err)
	}
	o := observer{view: v, yield: yield}
	if trouble != nil {
		o.trouble = func(err error) { trouble(v.fail("observe", err)) }
	}
	key := protocol.SeatKey(v.election)
	for batch, err := range store.Follow(ctx, v.st, key, o.trouble) {
		if err == nil {
			err = o.take(batch, key)
		}
		if err != nil {
			return v.fail("observe", err)
		}
		if o.left {
			return nil
		}
	}
	return nil
}

// observer turns the changes of a seat into events.
type observer struct {
	view    *View
	yield   func(Event) bool
	trouble func(error) // nil: a seat that cannot be read ends it
	begun   bool        // the present state has been reported
	unread  bool        // the seat is taken, but cannot be read
	token   Token       // of the leader reported last; zero: none
	left    bool        // the consumer has stopped
}

// take reports the changes in one batch. The batch may hold other seats, because the names of
// other elections can begin with this one's name.
func (o *observer) take(batch store.Batch, key string) error {
	first, changed := !o.begun, false
	for _, ev := range batch.Events {
		if ev.Entry.Key != key {
			continue
		}
		told := Event{Kind: Vacant, Revision: ev.Entry.Modified}
		if !ev.Deleted {
			leader, vacancy, err := leaderOf(&ev.Entry)
			switch {
			case err != nil && o.trouble == nil:
				return err
			case err != nil:
				o.unread = true
				o.view.saw(nil, ev.Entry.Modified)
				o.trouble(err)
				continue
			}
			told.Vacancy = vacancy
			if vacancy == nil {
				told.Kind, told.Leader = Elected, leader
			}
		}
		if batch.Listed && !first {
			o.tell(Event{Kind: Gap, From: o.token, To: told.Leader.Token, Revision: batch.Revision})
		}
		o.tell(told)
		o.unread, changed = false, true
	}
	switch {
	case first && !o.begun && !o.unread:
		o.tell(Event{Kind: Vacant, Revision: batch.Revision})
	case !first && batch.Listed && !changed && o.token == 0 && !o.unread:
		// Whole terms may have been missed. If the leader were still at its old token, none
		// could have been.
		o.tell(Event{Kind: Gap, Revision: batch.Revision})
	}
	return nil
}

func (o *observer) tell(ev Event) {
	if o.left || ev.Kind == Vacant && o.begun && o.token == 0 && !o.unread {
		return // a cleared vacancy would repeat the Vacant event
	}
	switch ev.Kind {
	case Elected:
		o.view.saw(&ev.Leader, ev.Revision)
		o.token = ev.Leader.Token
	case Vacant:
		o.view.saw(nil, ev.Revision)
		o.token = 0
	}
	o.begun = true
	o.left = !o.yield(ev)
}
