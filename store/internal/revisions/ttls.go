package revisions

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/store"
)

// After a failover, each election only has to wait for its own longest TTL (rule F1 of package failover). So the record stores a TTL per
// "scope", which is roughly an election; see failover.Scope. Every listing reads the record, so it must stay small: it only lists a few
// scopes whose TTL is above a common minimum, the "floor". Scopes whose hashes collide share the longer TTL.
const (
	lowestFloor = 10 * time.Second // equals the default TTL, so most stores record no TTL per election
	maxScopes   = 32               // with more scopes, the common minimum TTL rises to cover the shortest ones
)

// scopeTTLs maps the hash of a scope's name to its longest TTL.
type scopeTTLs map[uint32]time.Duration

func hashScope(scope string) uint32 { return crc32.ChecksumIEEE([]byte(scope)) }

// floor returns the TTL to assume for a scope (roughly, an election) that is not in r.Scopes. For a record without Floor, that is the
// store's longest TTL.
func (r record) floor() time.Duration { return max(cmp.Or(r.Floor, r.TTL), lowestFloor) }

// hasScopes reports whether per-scope TTLs matter, because the store's longest TTL is above the floor.
func (r record) hasScopes() bool { return r.floor() < r.TTL }

// ttlOf returns the longest TTL that a scope (roughly, an election) may have had.
func (r record) ttlOf(scope string) time.Duration { return max(r.floor(), r.Scopes[hashScope(scope)]) }

// covers reports whether every TTL in r is at least as long as the corresponding one in other.
func (r record) covers(other record) bool {
	for scope, ttl := range other.Scopes {
		if ttl > max(r.floor(), r.Scopes[scope]) {
			return false
		}
	}
	return r.TTL >= other.TTL && r.floor() >= other.floor()
}

// merged returns a copy of r in which each TTL is the longer of those in r and other.
func (r record) merged(other record) record {
	floor, scopes := max(r.floor(), other.floor()), scopeTTLs{}
	maps.Copy(scopes, r.Scopes)
	for scope, ttl := range other.Scopes {
		scopes[scope] = max(scopes[scope], ttl)
	}
	if excess := len(scopes) - maxScopes; excess > 0 {
		floor = max(floor, slices.Sorted(maps.Values(scopes))[excess-1])
	}
	maps.DeleteFunc(scopes, func(_ uint32, ttl time.Duration) bool { return ttl <= floor })
	r.TTL, r.Floor, r.Scopes = max(r.TTL, other.TTL), floor, scopes
	if !r.hasScopes() {
		r.Floor = 0
	}
	return r
}

// note adds the TTL in a leader's or candidate's entry, if it is longer than what r records for that scope.
func (news scopeTTLs) note(r record, key string, value []byte) {
	if scope, ok := failover.Contender(key); ok && r.ttlOf(scope) < r.TTL {
		news.add(r, scope, failover.TTLOf(value))
	}
}

func (news scopeTTLs) add(r record, scope string, ttl time.Duration) {
	ttl = min(ttl, r.TTL)
	if ttl > r.ttlOf(scope) {
		news[hashScope(scope)] = max(news[hashScope(scope)], ttl)
	}
}

// unrecorded returns the TTLs that the record must have before tx is sent.
func (s *Store) unrecorded(k known, tx store.Tx) scopeTTLs {
	if s.readOnly || !k.hasScopes() {
		return nil
	}
	news, shared := scopeTTLs{}, failover.ClaimOf(tx).Shared
	for _, op := range tx.Then {
		if op.Lease == store.NoLease {
			continue
		}
		news.note(k.record, op.Key, op.Value)
		if shared {
			news.add(k.record, failover.Shared, cmp.Or(s.leases.ttl(op.Lease), k.TTL)) // another handle's lease may have any TTL
		}
	}
	return news
}

// recordRivals records the TTLs of the leaders and candidates in a member's listing, because members of 0.4.0 and earlier do not record
// their own. They could otherwise lead concurrently with a successor after a failover.
func (s *Store) recordRivals(ctx context.Context, k known, entries []store.Entry) {
	if !k.hasScopes() || !s.leases.anyLive() {
		return
	}
	news := scopeTTLs{}
	for i := range entries {
		news.note(k.record, entries[i].Key, entries[i].Value)
	}
	if len(news) > 0 {
		ctx, cancel := sideWrite(ctx)
		defer cancel()
		_ = s.extend(ctx, k, record{Scopes: news}) // the next listing tries again
	}
}

// extend writes longer TTLs into the record k. Calls take turns, and a call does nothing if k is outdated by then. Otherwise all members
// that start together would write the record, and each write would make all of them read it again.
//
// Each write also makes the store refuse the commits in flight. To need fewer writes, extend includes the scopes of the calls that are
// waiting.
func (s *Store) extend(ctx context.Context, k known, longer record) error {
	s.wantScopes(longer.Scopes)
	select {
	case s.extending <- struct{}{}:
		defer func() { <-s.extending }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.mu.Lock()
	current := s.fresh && s.known.at == k.at
	s.mu.Unlock()
	if !current {
		return nil
	}
	longer.Scopes = s.takeWantedScopes(k, longer.Scopes)
	var with store.Tx
	if longer.TTL > k.TTL {
		var err error
		if with, err = s.prolong(ctx, k, longer.TTL); err != nil {
			return err
		}
	}
	next := k.merged(longer)
	if s.needsFounding(k) {
		next = founding(next, k.rev)
	}
	err := s.write(ctx, k, next, with)
	if errors.Is(err, store.ErrLeaseNotFound) { // don't return this error: the caller would think its own lease was gone
		return nil
	}
	return err
}

func (s *Store) wantScopes(news scopeTTLs) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.wanted, news)
}

// takeWantedScopes merges the given TTLs with those that other calls of Store.extend are waiting to write. This is only an optimization,
// because each caller checks the record again afterwards.
func (s *Store) takeWantedScopes(k known, own scopeTTLs) scopeTTLs {
	all := scopeTTLs{}
	maps.Copy(all, own)
	s.mu.Lock()
	defer s.mu.Unlock()
	for scope, ttl := range s.wanted {
		all[scope] = max(all[scope], min(ttl, k.TTL))
	}
	clear(s.wanted)
	return all
}
