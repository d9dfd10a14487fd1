package shard

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// Status is the state of a group at one revision of the store.
type Status struct {
	Group string
	Spec  Spec // empty if it cannot be read
	// Slots says that the group has slots; see Options.Slots. Spec.Len returns how many. Spec.Names normally lists the
	// numbers of the slots, which can have gaps after the group has shrunk.
	Slots bool
	// Troubles lists the shards that are failing or stuck, sorted by name. Its length is limited: a group records about 1,024 failing
	// shards (64 in a small store), and each member records up to 64 stuck ones.
	Troubles []Trouble
	// Planner is the ID of the member that assigns shards. While it is empty, holders keep working, but no shard moves.
	Planner  string
	Members  []MemberStatus // sorted by ID
	Free     []string       // the shards without a holder, in the order of Spec
	Paused   *tenure.Reason // non-nil while the group is paused, so no planner can be elected
	Revision store.Revision
}

// Trouble describes a shard whose work is failing, or is stuck and doesn't stop.
type Trouble struct {
	Shard string
	// Member is the member on which the shard is stuck, or on which it last failed. A failing shard may have moved since.
	Member string
	// Stuck says that the term has ended, and that its function has not returned within Options.DrainTimeout. After
	// [Depose], another member may hold the shard meanwhile.
	Stuck bool
	// Since is when the current series of failures began, or when the stuck term ended, by the holder's clock.
	Since time.Time
	// Error is the beginning of the last error's text. Failures is the number of consecutive failures, across all terms and members.
	Error    string
	Failures int
}

// MemberStatus is one member of a group.
type MemberStatus struct {
	ID, Endpoint string // empty if the member's key cannot be read
	Weight, Max  int
	Leaving      bool     // the member is giving its shards back, and gets no new ones
	Shards       []string // in the order of Spec
	// Stopping lists the shards that the member must still give back after a change of Spec: removed names, or the shards of the previous
	// count.
	Stopping []string
}

// Read asks the store for one group, in one request.
//
// Errors: [ErrNoGroup], [tenure.ErrInvalid], and errors from the store or ctx. With a [tenure.ErrCorrupt], it also returns the parts of the
// status that could be read.
func Read(ctx context.Context, st store.Store, group string) (Status, error) {
	if err := checkGroup(st, group); err != nil {
		return Status{}, failed("read shards", group, err)
	}
	l, err := list(ctx, st, groupQuery(group))
	if err != nil {
		return Status{}, failed("read shards", group, err)
	}
	all, err := statuses(l)
	if len(all) == 0 {
		return Status{}, failed("read shards", group, ErrNoGroup)
	}
	return all[0], err
}

// groupQuery selects the keys of a group, its planner and its pause.
func groupQuery(group string) store.Query {
	return store.Query{Keys: []string{keyspace.SeatKey(group), keyspace.PauseKey(group)}, Prefixes: []string{storeKey(keyspace.GroupOf(group))}}
}

// Groups asks the store for all groups, in one request, and sorts them by name. It returns the same errors as [Read],
// except for ErrNoGroup.
func Groups(ctx context.Context, st store.Store) ([]Status, error) {
	if st == nil {
		return nil, failed("list shards", "", errNilStore)
	}
	l, err := list(ctx, st, store.Prefix(keyspace.DataPrefix+keyspace.Shards, keyspace.LeadersPrefix, keyspace.PausePrefix))
	if err != nil {
		return nil, failed("list shards", "", err)
	}
	return statuses(l)
}

// IsPart reports whether an election is an internal part of one of the groups. A group uses one election to choose its
// planner, and one more for each of its members. Use IsPart to leave those out of a list of elections.
func IsPart(election string, groups []Status) bool {
	return slices.ContainsFunc(groups, func(g Status) bool {
		return election == g.Group || strings.HasPrefix(election, keyspace.GroupMembers(g.Group))
	})
}

func list(ctx context.Context, st store.Store, q store.Query) (store.Listing, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return st.List(ctx, q)
}

// statuses returns the status of each group in l, a listing with full store keys.
func statuses(l store.Listing) ([]Status, error) {
	events := map[string][]store.Event{}
	for _, e := range l.Entries {
		key, isData := strings.CutPrefix(e.Key, keyspace.DataPrefix)
		if group, ok := groupOfKey(key); ok && isData {
			e.Key = key
			events[group] = append(events[group], store.Event{Entry: e})
		}
	}
	var all []Status
	var errs []error
	for _, group := range slices.SortedFunc(maps.Keys(events), name.Compare) {
		s := newState(group)
		s.apply(store.Batch{Revision: l.Revision, Events: events[group]})
		if s.specRev == 0 {
			continue
		}
		status := s.status()
		err := status.readElection(l)
		all, errs = append(all, status), append(errs, failed("read shards", group, errors.Join(s.err(), err)))
	}
	return all, errors.Join(errs...)
}

// readElection sets s.Planner and s.Paused from a listing.
func (s *Status) readElection(l store.Listing) error {
	var errs []error
	if e := l.Entry(keyspace.SeatKey(s.Group)); e != nil {
		seat, err := keyspace.DecodeSeat(e.Value)
		errs = append(errs, err)
		if seat.Vacancy == nil {
			s.Planner = seat.Member
		}
	}
	if e := l.Entry(keyspace.PauseKey(s.Group)); e != nil {
		c, err := keyspace.DecodeControl(e.Value)
		s.Paused, errs = (*tenure.Reason)(&c.Order), append(errs, err) // the group is paused even if the reason is corrupt
	}
	return errors.Join(errs...)
}

func (s *state) status() Status {
	slots := s.stored.Slots || len(s.members) > 0 && s.mayBeSlots()
	status := Status{
		Group: s.group, Spec: s.spec, Slots: slots,
		Troubles: s.troubles(), Free: slices.Collect(s.free()), Revision: s.rev,
	}
	leases := slices.AppendSeq(slices.Collect(maps.Keys(s.members)), maps.Keys(s.holdings))
	slices.Sort(leases)
	for _, lease := range slices.Compact(leases) {
		status.Members = append(status.Members, s.memberStatus(lease))
	}
	slices.SortStableFunc(status.Members, func(a, b MemberStatus) int { return name.Compare(a.ID, b.ID) })
	return status
}

func (s *state) troubles() []Trouble {
	all := map[string]Trouble{}
	for _, m := range s.members {
		for shard, c := range m.Crashing {
			if _, exists := s.index(shard); exists {
				all[shard] = Trouble{Shard: shard, Member: c.Member, Since: c.Since, Error: crashError, Failures: c.Deaths}
			}
		}
	}
	for shard := range s.failures {
		freeSlot := s.stored.Slots && s.seats[shard].token == 0 // a free slot runs no job, so it can't be failing
		if f, ok := s.failure(shard); ok && f.failing() && !freeSlot {
			all[shard] = Trouble{Shard: shard, Member: f.Member, Since: f.Since, Error: f.Error, Failures: max(f.Failures, f.Streak.Failures)}
		}
	}
	for _, m := range s.members {
		for shard, since := range m.Stuck {
			if t := all[shard]; !t.Stuck || since.After(t.Since) { // report the latest stuck term: only it can still hold the shard
				t.Shard, t.Member, t.Stuck, t.Since = shard, m.ID, true, since
				all[shard] = t
			}
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b Trouble) int { return name.Compare(a.Shard, b.Shard) })
}

func (s *state) memberStatus(lease store.LeaseID) MemberStatus {
	var ms MemberStatus
	if m := s.members[lease]; m != nil {
		ms = MemberStatus{ID: m.ID, Endpoint: m.Endpoint, Weight: m.Weight, Max: m.Max, Leaving: m.Leaving}
	}
	var indexes []int
	for shard := range s.shardsOf(lease) {
		if i, ok := s.current(shard); ok {
			indexes = append(indexes, i)
		} else {
			ms.Stopping = append(ms.Stopping, shard)
		}
	}
	slices.Sort(indexes)
	for _, i := range indexes {
		ms.Shards = append(ms.Shards, s.spec.Name(i))
	}
	slices.SortFunc(ms.Stopping, name.Compare)
	return ms
}
