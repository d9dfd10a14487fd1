package revisions

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/tenure-go/tenure/store"
)

const (
	maxFacts  = 1024    // keys that a handle remembers; at this number it forgets half of them
	maxLearnt = 64      // keys that one reply adds at most
	maxAsked  = 4 << 10 // the largest value, in bytes, that a handle reads only to compare it
)

var valueSeed = maphash.MakeSeed()

// fact is the state of a key as a reply has shown it. In one history of the store a fact stays
// true for ever, so the order in which replies arrive does not matter.
type fact struct {
	from, to store.Revision // the key had this state at these revisions, and between them
	created  store.Revision // 0: not known
	value    uint64         // a hash
	lease    store.LeaseID
	exists   bool
	large    bool
	own      bool // this handle has put the key on a lease, as it does with a seat
}

// present returns the fact that e was the entry of its key at revision rev.
func present(e *store.Entry, rev store.Revision) fact {
	return fact{
		from: e.Modified, to: rev, created: e.Created, exists: true,
		value: maphash.Bytes(valueSeed, e.Value), lease: e.Lease, large: len(e.Value) > maxAsked,
	}
}

// absent returns the fact that a key did not exist at revision rev.
func absent(rev store.Revision) fact { return fact{from: rev, to: rev} }

// born returns the first revision of which f says whether the key existed.
func (f fact) born() store.Revision { return cmp.Or(f.created, f.from) }

// contradicts reports whether no history of a store has both facts.
func (f fact) contradicts(g fact) bool {
	if f.born() > g.to || g.born() > f.to {
		return false
	}
	if f.exists != g.exists || f.created != 0 && g.created != 0 && f.created != g.created {
		return true
	}
	return f.exists && f.from <= g.to && g.from <= f.to && (f.from != g.from || f.value != g.value || f.lease != g.lease)
}

// memory has the newest fact of some keys, all under one base.
type memory map[string]fact

// add remembers a fact. It returns false if the fact contradicts the remembered one.
func (m memory) add(key string, f fact) bool {
	old, ok := m[key]
	switch {
	case ok && old.contradicts(f):
		return false
	case ok && old.to > f.to:
		return true
	case !ok && len(m) >= maxFacts:
		for _, key := range m.ranked()[maxFacts/2:] {
			delete(m, key)
		}
	}
	f.own = f.own || old.own
	m[key] = f
	return true
}

// ranked returns the keys, the most useful first: half of the places that remain after forgetting
// go to the handle's own keys, and the others to the newest facts.
func (m memory) ranked() []string {
	var first, rest []string
	for _, key := range slices.SortedFunc(maps.Keys(m), func(a, b string) int { return cmp.Compare(m[b].to, m[a].to) }) {
		if m[key].own && len(first) < maxFacts/4 {
			first = append(first, key)
		} else {
			rest = append(rest, key)
		}
	}
	return append(first, rest...)
}

// listed adds the facts of a listing, whose query has named keys. Like add, it returns false after a
// contradiction.
func (m memory) listed(keys []string, l *store.Listing) bool {
	for i, key := range keys {
		if _, ok := m[key]; (ok || i < maxLearnt) && l.Entry(key) == nil && !m.add(key, absent(l.Revision)) {
			return false
		}
	}
	if len(l.Entries) > maxLearnt {
		return m.sampled(l)
	}
	for i := range l.Entries {
		if e := &l.Entries[i]; !m.add(e.Key, present(e, l.Revision)) {
			return false
		}
	}
	return true
}

// sampled compares a long listing with the remembered keys. It adds only the newest entries,
// because a loss takes those first.
func (m memory) sampled(l *store.Listing) bool {
	var newest store.Revision
	for i := range l.Entries {
		e := &l.Entries[i]
		if _, ok := m[e.Key]; ok && !m.add(e.Key, present(e, l.Revision)) {
			return false
		}
		newest = max(newest, e.Modified)
	}
	for i, learnt := 0, 0; i < len(l.Entries) && learnt < maxLearnt; i++ {
		if e := &l.Entries[i]; e.Modified > newest-maxLearnt {
			m.add(e.Key, present(e, l.Revision)) // it was compared above
			learnt++
		}
	}
	return true
}

// committed adds the facts of a transaction's result.
func (m memory) committed(tx store.Tx, res *store.Result) bool {
	if !res.Committed {
		for i := range res.Entries {
			if e := &res.Entries[i]; !m.add(e.Key, present(e, res.Revision)) {
				return false
			}
		}
		return true
	}
	for _, op := range tx.Then {
		f := absent(res.Revision)
		if !op.Delete {
			f = present(&store.Entry{Value: op.Value, Lease: op.Lease, Modified: res.Revision}, res.Revision)
			f.own = op.Lease != store.NoLease
		} else if _, ok := m[op.Key]; !ok {
			continue
		}
		if !m.add(op.Key, f) {
			return false
		}
	}
	return true
}

// watched adds the facts of one step of a watch. An event shows its key at its own revision alone.
func (m memory) watched(events []store.Event) bool {
	for i := range events {
		e := &events[i].Entry
		if _, ok := m[e.Key]; !ok && i < len(events)-maxLearnt {
			continue
		}
		f := absent(e.Modified)
		if !events[i].Deleted {
			f = present(e, e.Modified)
		}
		if !m.add(e.Key, f) {
			return false
		}
	}
	return true
}
