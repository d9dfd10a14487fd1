package shard

import (
	"cmp"
	"maps"
	"slices"

	"github.com/tenure-go/tenure/store"
)

// These steps of a decision choose particular shards. The steps in plan.go decide how many each member holds.

// placement is the part of a plan that names shards. Older releases ignore it, and obey only the quotas.
type placement struct {
	// Moves has the token of each term that should end for a quota. With MaxMoves, a shard stays until its next term is Settle old.
	Moves map[string]store.Revision `json:"moves,omitempty"`
	// Placed has the holders of the last shards that were transferred or given up. A holder gives these up last.
	Placed map[string]store.LeaseID `json:"placed,omitempty"`
}

const maxPlaced = 64

// health is how shards fare on a member. A shard that members have given up is left out of the balance until it works again.
// Otherwise each of its moves would move a healthy shard too.
type health struct {
	failing int // shards that it holds, and that have a failure
	extra   int // shards that it holds on top of its share
	gaveUp  int // shards that it has given up, and that do not work yet
}

// countHealth fills in the health of the members, and keeps the placed shards that are still in their place.
func (r *draft) countHealth() {
	s := r.s
	for shard, lease := range s.placement.Placed {
		if a := r.byLease[lease]; a != nil && s.seats[shard].lease == lease {
			r.Placed[shard] = lease
			if a.legacy() {
				a.extra++ // it would give up its newest shard, which is this one
			}
		}
	}
	for shard := range s.failures {
		f, ok := s.failure(shard)
		holder := r.byLease[s.seats[shard].lease]
		if ok && holder != nil && !f.isWatched() {
			holder.failing++
			holder.extra += min(len(f.GaveUp), 1)
		}
		for _, id := range f.GaveUp {
			if a := r.byID[id]; a != nil && a != holder {
				a.gaveUp++
			}
		}
	}
}

// place gives out the free shards that are being transferred, or that members have given up.
func (r *draft) place() {
	s := r.s
	r.countHealth()
	var free []int
	for _, shard := range slices.AppendSeq(slices.Collect(maps.Keys(s.orders)), maps.Keys(s.failures)) {
		if index, ok := s.index(shard); ok && s.seats[shard].token == 0 {
			free = append(free, index)
		}
	}
	slices.Sort(free)
	for _, index := range slices.Compact(free) {
		shard := s.spec.Name(index)
		f, _ := s.failure(shard)
		if old := s.members[s.placement.Placed[shard]]; old != nil && old.legacy() {
			f.GaveUp = nil // an older release has given it up for a quota, and would get it back for ever
		}
		var to *account
		if target := s.target(shard); target != nil {
			to = r.byLease[target.lease]
		}
		if to == nil || to.held >= to.room {
			to = r.fallbackHolder(f.GaveUp)
		}
		if to == nil {
			continue
		}
		if !r.assign(index, to) {
			break
		}
		r.Placed[shard] = to.lease
		if len(f.GaveUp) > 0 {
			to.extra, to.failing = to.extra+1, to.failing+1
			if a := r.byID[f.GaveUp[len(f.GaveUp)-1]]; a != nil && f.Failures > 0 && a.mostlyFails() {
				r.toQuarantine = append(r.toQuarantine, a.lease)
			}
		}
	}
	if over := len(r.Placed) - min(maxPlaced, r.maxNamed); over > 0 {
		age := func(shard string) uint64 { return uint64(s.seats[shard].token - 1) } // a free shard is the newest
		for _, shard := range slices.SortedFunc(maps.Keys(r.Placed), func(a, b string) int {
			return cmp.Or(cmp.Compare(age(a), age(b)), cmp.Compare(a, b))
		})[:over] {
			delete(r.Placed, shard)
		}
	}
}

// mostlyFails reports whether a member has more failing and given-up shards than working ones. Then the host is the likely cause.
func (a *account) mostlyFails() bool { return a.gaveUp+a.failing > a.held-a.failing }

// fallbackHolder returns the next holder of a shard that members have given up, or nil. If all members with room have
// given it up, it returns the one that did so first.
func (r *draft) fallbackHolder(gaveUp []string) (best *account) {
	if len(gaveUp) == 0 {
		return nil
	}
	turn := map[string]int{}
	for i, id := range gaveUp {
		turn[id] = i + 1
	}
	better := func(a, b *account) bool {
		return cmp.Or(
			cmp.Compare(turn[a.ID], turn[b.ID]),
			prefer(a.held < r.allowed(a), b.held < r.allowed(b)),
			// Given-up shards count as load. Otherwise a bad host would win, because it is empty.
			cmp.Compare((a.held+a.gaveUp)*b.Weight, (b.held+b.gaveUp)*a.Weight),
			prefer(a.settled, b.settled), cmp.Compare(a.tieBreak, b.tieBreak),
		) < 0
	}
	for i := range r.all {
		if a := &r.all[i]; a.held < a.room && (best == nil || better(a, best)) {
			best = a
		}
	}
	return best
}

// allowed returns the most shards that a member should hold. The quarantine ends early once several shards work on the member.
func (r *draft) allowed(a *account) int {
	if tries, ok := r.quarantined[a.lease]; ok && a.held-a.failing <= 1 {
		return min(max(a.held, tries), a.room)
	}
	return a.room
}

// lacks returns how many shards may be taken from other members for a member.
func (r *draft) lacks(a *account) int {
	if r.quarantined[a.lease] > 0 && a.held == 0 { // its trial
		return min(a.share, 1)
	}
	return max(a.share-a.held-a.gaveUp, 0)
}

// keepMoves keeps the moves whose old term has ended, and whose new term is not Settle old.
func (r *draft) keepMoves() {
	for shard, token := range r.s.placement.Moves {
		now := r.s.seats[shard].token
		_, exists := r.s.index(shard)
		begun := exists && now != token
		if begun && (now == 0 || !r.warm(shard)) {
			r.Moves[shard] = token
		}
	}
}

// nameMoves names the shards that the quotas should free. A name stays while its quota does, because the holder may have acted on it.
func (r *draft) nameMoves() {
	s, named := r.s, map[store.LeaseID]int{}
	name := func(shard string) {
		seat := s.seats[shard]
		quota, limited := r.quotas[seat.lease]
		needsName := limited && named[seat.lease] < r.byLease[seat.lease].held-quota
		if needsName && len(r.Moves) < r.maxNamed {
			r.Moves[shard] = seat.token
			named[seat.lease]++
		}
	}
	for _, shard := range slices.Sorted(maps.Keys(s.placement.Moves)) {
		if _, ok := s.current(shard); ok && s.seats[shard].token == s.placement.Moves[shard] {
			name(shard)
		}
	}
	for i := range r.all {
		a := &r.all[i]
		quota, limited := r.quotas[a.lease]
		// The earlier names are enough, unless the quota has fallen or the member gets more shards.
		before, wasLimited := s.quotas[a.lease]
		namedBefore := wasLimited && before <= quota && !r.served[a.member]
		if !limited || namedBefore || len(r.Moves) == r.maxNamed {
			continue
		}
		for _, shard := range r.evictionOrder(a) {
			if r.Moves[shard] != s.seats[shard].token {
				name(shard)
			}
		}
	}
}

// evictionOrder returns the shards of a member in the order in which it should give them up.
func (r *draft) evictionOrder(a *account) []string {
	type candidate struct {
		shard       string
		rank, index int
		token       store.Revision
	}
	var all []candidate
	for shard := range r.s.shardsOf(a.lease) {
		index, current := r.s.current(shard)
		c := candidate{shard: shard, index: index, token: r.s.seats[shard].token}
		f, _ := r.s.failure(shard)
		switch home, first := r.homeOf(index); {
		case !current:
			continue
		case a.legacy(): // it gives up the newest, whatever the plan says
		case len(f.GaveUp) > 0:
			c.rank = 5
		case r.Placed[shard] != 0:
			c.rank, c.token = 4, -c.token // the latest order holds longest
		case home == a && first:
			c.rank = 3
		case home == a: // it keeps the shard for a member that is away
			c.rank = 2
		case home == nil || !home.settled || r.lacks(home) == 0:
			c.rank = 1
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.token, a.token), cmp.Compare(b.index, a.index))
	})
	shards := make([]string, len(all))
	for i, c := range all {
		shards[i] = c.shard
	}
	return shards
}
