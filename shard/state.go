package shard

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// state is the decoded contents of one group's keys at one revision. It has no lock, does no I/O and reads no clock. It changes only by
// applying store events.
type state struct {
	group string
	rev   store.Revision // 0 before the first batch

	spec    Spec           // empty if the key is absent or unreadable
	specRev store.Revision // 0 if the spec key is absent
	stored  specRecord     // the record that spec was decoded from
	quotas  quotas
	planRev store.Revision // 0 if the plan key is absent
	members map[store.LeaseID]*member
	seats   map[string]seat // by shard name
	corrupt map[string]error

	// Failure records and orders; see hints.go.
	failures map[string]failure // by shard
	orders   map[string]order   // by shard

	placement placement // from the last plan that included a placement
	homes     []byte    // encoded previous holders (homes.go); only the planner decodes them
	homesRev  store.Revision

	// Derived from the fields above.
	indexes  map[string]int // position of each name in spec.Names
	holdings map[store.LeaseID]*holding
	taken    []uint64 // bitmap by shard index: set if it is assigned under the current spec
	held     int      // number of shards assigned under the current spec
}

// member is the decoded key of a member.
type member struct {
	memberRecord
	lease    store.LeaseID
	created  store.Revision // lowest for the oldest member
	modified store.Revision
}

// seat is the key that assigns a shard to a member. Its lease identifies the holder, and its revision is the fencing token.
type seat struct {
	lease store.LeaseID
	token store.Revision
}

// holding is the set of shards that are assigned to one lease.
type holding struct {
	shards  map[string]struct{}
	current int // how many of those shards belong to the current spec
}

func newState(group string) *state {
	return &state{
		group: group, members: map[store.LeaseID]*member{}, seats: map[string]seat{},
		corrupt: map[string]error{}, holdings: map[store.LeaseID]*holding{},
		failures: map[string]failure{}, orders: map[string]order{},
	}
}

// apply applies a batch from store.Follow on the group's prefix in tenure.Data. The first batch of a Follow replaces the whole state. The
// cost is proportional to the number of events, unless the spec changes.
func (s *state) apply(b store.Batch) {
	if b.Listed && b.Since == 0 {
		*s = *newState(s.group)
	}
	prefix := keyspace.GroupOf(s.group)
	for _, ev := range b.Events {
		if part, ok := strings.CutPrefix(ev.Entry.Key, prefix); ok {
			s.take(part, ev)
		}
	}
	s.rev = max(s.rev, b.Revision)
}

// take applies one event. The argument part is the key without the group's prefix. Unknown keys are ignored, since a newer version may
// write them.
func (s *state) take(part string, ev store.Event) {
	e := ev.Entry
	if ev.Deleted {
		e.Modified = 0
	}
	var err error
	switch {
	case strings.HasPrefix(part, keyspace.GroupSeats):
		s.setSeat(keyspace.Unescape(part[len(keyspace.GroupSeats):]), seat{e.Lease, e.Modified})
	case strings.HasPrefix(part, keyspace.GroupSessions):
		err = s.setMember(part[len(keyspace.GroupSessions):], ev)
	case part == keyspace.GroupPlan:
		var r planRecord
		if !ev.Deleted {
			r, err = decodePlan(e.Value)
		}
		s.quotas, s.planRev = r.Quotas, e.Modified
		if r.Placement != nil {
			s.placement = *r.Placement
		}
	case part == keyspace.GroupHomes:
		s.homes, s.homesRev = nil, e.Modified
		if !ev.Deleted {
			s.homes = e.Value
		}
	case part == keyspace.GroupSpec:
		s.stored, s.specRev = (specRecord{}), e.Modified
		if !ev.Deleted {
			s.stored, err = decodeSpec(e.Value)
		}
		if s.stored.Edition == 0 && e.Modified > e.Created { // a changed spec that was stored without an edition
			s.stored.Edition = e.Modified
		}
		s.spec = s.stored.spec()
		s.recount()
	default:
		s.takeHint(part, ev)
	}
	delete(s.corrupt, e.Key)
	if err != nil {
		s.corrupt[e.Key] = fmt.Errorf("key %q: %w", keyspace.DataPrefix+e.Key, err)
	}
}

func (s *state) setMember(session string, ev store.Event) error {
	lease, ok := keyspace.LeaseOf(session)
	if ok {
		delete(s.members, lease)
	}
	if ev.Deleted {
		return nil
	}
	r, err := decodeMember(ev.Entry.Value)
	if err == nil && (!ok || lease != ev.Entry.Lease) {
		err = fmt.Errorf("%w: the key is not attached to the lease that it names", keyspace.ErrCorrupt)
	}
	if err == nil {
		s.members[lease] = &member{r, lease, ev.Entry.Created, ev.Entry.Modified}
	}
	return err
}

// setSeat replaces a shard's assignment, or deletes it if now.token is 0.
func (s *state) setSeat(shard string, now seat) {
	if old, ok := s.seats[shard]; ok {
		s.count(shard, -1)
		delete(s.seats, shard)
		h := s.holdings[old.lease]
		delete(h.shards, shard)
		if len(h.shards) == 0 {
			delete(s.holdings, old.lease)
		}
	}
	if now.token == 0 {
		return
	}
	if s.holdings[now.lease] == nil {
		s.holdings[now.lease] = &holding{shards: map[string]struct{}{}}
	}
	s.seats[shard], s.holdings[now.lease].shards[shard] = now, struct{}{}
	s.count(shard, 1)
}

// count adds (sign 1) or removes (sign -1) a shard's assignment in s.taken, s.held and s.holdings. It ignores an assignment under an old
// spec.
func (s *state) count(shard string, sign int) {
	if i, ok := s.current(shard); ok {
		s.taken[i/64] ^= 1 << (i % 64)
		s.held += sign
		s.holdings[s.seats[shard].lease].current += sign
	}
}

// recount rebuilds the derived fields after the spec has changed.
func (s *state) recount() {
	s.indexes = make(map[string]int, len(s.spec.Names))
	for i, n := range s.spec.Names {
		s.indexes[n] = i
	}
	s.taken, s.held = make([]uint64, (s.spec.Len()+63)/64), 0
	for _, h := range s.holdings {
		h.current = 0
	}
	for shard := range s.seats {
		s.count(shard, 1)
	}
}

// index returns the index of a shard, if the spec has it.
func (s *state) index(shard string) (int, bool) {
	if s.spec.Count == 0 {
		i, ok := s.indexes[shard]
		return i, ok
	}
	i, err := strconv.Atoi(shard)
	canonical := err == nil && (shard == "0" || shard[0] > '0') // no sign and no leading zero
	return i, canonical && i < s.spec.Count
}

// current returns a shard's index, and reports whether the shard is assigned under the current spec. That is false if the shard's name was
// removed, or if it was assigned before the count changed. Its holder must then give it back.
func (s *state) current(shard string) (index int, ok bool) {
	seat, held := s.seats[shard]
	index, ok = s.index(shard)
	ofPresentCount := s.spec.Count == 0 || seat.token > s.specRev
	return index, ok && held && ofPresentCount
}

// shardsOf yields the shards that are assigned to a lease, under any spec, in any order.
func (s *state) shardsOf(lease store.LeaseID) iter.Seq[string] {
	return maps.Keys(s.holdingOf(lease).shards)
}

func (s *state) holdingOf(lease store.LeaseID) holding {
	if h := s.holdings[lease]; h != nil {
		return *h
	}
	return holding{}
}

// free yields the shards that have no holder under the current spec, in the order of the spec.
func (s *state) free() iter.Seq[string] {
	return func(yield func(string) bool) {
		for w, word := range s.taken {
			for rest := ^word; rest != 0; rest &= rest - 1 {
				if i := w*64 + bits.TrailingZeros64(rest); i >= s.spec.Len() || !yield(s.spec.Name(i)) {
					return
				}
			}
		}
	}
}

// err returns a tenure.ErrCorrupt that names the keys that cannot be read, or nil.
func (s *state) err() error {
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(s.corrupt)) {
		errs = append(errs, s.corrupt[key])
	}
	return errors.Join(errs...)
}
