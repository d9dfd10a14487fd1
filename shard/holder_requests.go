package shard

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file contains the holder's store requests. A commit that times out may still be applied later. To make that harmless, each commit is
// conditional on the last known revision of the member's key, and also rewrites that key. So at most one of several attempts takes effect,
// and once a commit is acknowledged, all earlier ones fail.

// keyTx returns a transaction that rewrites the member's key if it is unchanged, and otherwise reads it.
func (h *holder) keyTx(leaving bool) store.Tx {
	return store.Tx{
		If:   []store.Cond{asRead(h.key, h.keyRev)},
		Then: []store.Op{h.putKey(leaving, h.stored)},
		Else: []string{h.key},
	}
}

func (h *holder) putKey(leaving bool, n notices) store.Op {
	return store.Put(h.key, encodeMember(memberRecord{
		ID: h.m.ID(), Endpoint: h.Endpoint, Weight: h.opts.Weight, Max: h.opts.Max, Leaving: leaving,
		Level: featureLevel, Slots: h.opts.Slots > 0, List: h.opts.List != nil, Stuck: n.stuck, Crashing: n.crashing,
	}), h.session.Lease)
}

// wrote updates h.keyRev from the result of a transaction built by keyTx.
func (h *holder) wrote(res store.Result) {
	if !res.Committed {
		h.keyRev = revisionOf(res.Entry(h.key))
		if h.keyRev == 0 && h.joined != 0 {
			h.end(tenure.ErrDispossessed) // someone deleted the key; leave, since only holder.join may recreate it
		}
		return
	}
	h.keyRev = res.Revision
	h.mirror.expect(res.Revision)
}

// join writes the member's key. It retries, and returns an error only if that error is permanent.
//
// It takes two commits: the first creates the key marked as leaving, and the second activates it. The first only requires that the key is
// absent, so a delayed copy of it could be applied after the member has left. The mark then stops the planner from assigning shards to the
// absent member.
func (h *holder) join() error {
	spec := keyspace.GroupKey(h.group)
	for pauses := h.pauses(); !h.leaving(); {
		active := h.keyRev != 0
		tx := h.keyTx(!active)
		tx.If = append(tx.If, store.Exists(spec), store.ModifiedAt(keyspace.SeatKey(h.term.Election()), h.term.Token()))
		res, err := h.commit(h.ctx, tx)
		if err == nil {
			h.wrote(res)
			if res.Committed && active {
				h.joined = res.Revision
				return nil
			}
			if res.Committed {
				continue
			}
			// The group may have been deleted while this member was drained, or the store was emptied.
			err = h.restore(h.ctx)
		}
		if permanent(err) {
			return err
		}
		if err != nil && !h.leaving() {
			h.Trouble(h.group, "join group", err)
		}
		retry.Sleep(h.ctx, pauses.Next())
	}
	return nil
}

// request sends the next request, if one is needed.
func (h *holder) request() {
	leaving, early := h.leaving(), h.Store.Capabilities().VisibleEarly
	mustMark := leaving && h.marked == 0
	keyOutdated := h.keyDirty || !h.notices().equal(h.stored)
	switch {
	case h.report(leaving):
	case mustMark, keyOutdated, len(h.releasable) > 0:
		h.giveBack(leaving)
	case len(h.unconfirmed) > 0:
		h.confirm(leaving)
	case !leaving:
	case early && !h.seatsListed:
		h.listSeats()
	case !early && h.seen < h.marked: // wait until the watch reaches our leaving mark, so we know all our shards
	case len(h.running)+len(h.offered) == 0:
		h.deleteKey()
	}
}

// nextBatch returns as many of the given shard assignments as fit into one commit together with the member's key.
func (h *holder) nextBatch(seats map[string]tenure.Token) map[string]tenure.Token {
	part, most := map[string]tenure.Token{}, h.maxOps()-1
	for shard, token := range seats {
		if len(part) == most {
			break
		}
		part[shard] = token
	}
	return part
}

func (h *holder) seatKey(shard string) string { return storeKey(seatKey(h.group, shard)) }

// giveBack gives back a batch of shards whose work has stopped. The same commit rewrites the member's key with the current list of stuck
// and crashing shards, and marks the key if the member is leaving.
func (h *holder) giveBack(leaving bool) {
	seats, tx, due := h.nextBatch(h.releasable), h.keyTx(leaving), h.notices()
	tx.Then[0] = h.putKey(leaving, due)
	for shard, token := range seats {
		key := h.seatKey(shard)
		tx.If, tx.Then, tx.Else = append(tx.If, store.ModifiedAt(key, token)), append(tx.Then, store.Delete(key)), append(tx.Else, key)
	}
	h.send("give shards back", func(ctx context.Context) (func(), error) {
		res, err := h.commit(ctx, tx)
		if !due.equal(notices{}) && errors.Is(err, store.ErrTooLarge) { // omit the stuck and crashing lists, to make room
			h.dropNotices()
			return func() { h.stored = notices{} }, nil
		}
		// If the store is too full to mark the key as leaving, delete the key instead. That also stops the planner from assigning shards to
		// this member.
		if leaving && errors.Is(err, store.ErrTooLarge) {
			tx.Then[0] = store.Delete(h.key)
			res, err = h.commit(ctx, tx)
		}
		return func() {
			h.wrote(res)
			h.keyDirty = !res.Committed
			if res.Committed {
				h.stored, h.outdated = due, due.outdated()
			}
			if leaving && res.Committed && h.marked == 0 {
				h.marked = res.Revision
			}
			for shard, token := range seats {
				if h.releasable[shard] == token && (res.Committed || h.seatChanged(res, shard, token)) {
					delete(h.releasable, shard)
				}
			}
		}, err
	})
}

// seatChanged reports whether the result of a refused commit shows that the shard is no longer assigned with the given token.
func (h *holder) seatChanged(refusal store.Result, shard string, token tenure.Token) bool {
	return revisionOf(refusal.Entry(h.seatKey(shard))) != token
}

// confirm checks that newly assigned seats (the keys that name the shards' holders) are durable and belong to this member. A store with
// VisibleEarly can show a write that a failover later loses.
//
// First it rewrites the member's key, because an acknowledged write makes all earlier commits durable. Then it reads the seats to check
// that they are on the member's lease. A revision condition can't replace that read: after a failover, another member can have the same
// seat at the same revision.
func (h *holder) confirm(leaving bool) {
	seats, tx, version := h.nextBatch(h.unconfirmed), h.keyTx(leaving), h.version
	var q store.Query
	for shard := range seats {
		q.Keys = append(q.Keys, h.seatKey(shard))
	}
	h.send("confirm shards", func(ctx context.Context) (func(), error) {
		res, err := h.commit(ctx, tx)
		if err != nil || !res.Committed {
			return func() { h.wrote(res) }, err
		}
		l, err := h.list(ctx, q)
		return func() {
			h.wrote(res)
			for shard, token := range seats {
				e := l.Entry(h.seatKey(shard))
				switch {
				case h.unconfirmed[shard] != token: // the watch has reported a newer assignment in the meantime
					continue
				case e == nil || e.Lease != h.session.Lease || e.Modified != token:
					h.mirror.markStale(version)
				case token > res.Revision: // newer than our commit (after a failover), so not yet known to be durable
					continue
				default:
					h.offered[shard] = token
				}
				delete(h.unconfirmed, shard)
			}
		}, err
	})
}

// listSeats reads the member's shard assignments directly from the store, after its key was marked as leaving. With VisibleEarly, the local
// copy can't be trusted for this, because it may show writes that a failover has lost.
func (h *holder) listSeats() {
	prefix := storeKey(seatsPrefix(h.group))
	h.send("read shards", func(ctx context.Context) (func(), error) {
		l, err := list(ctx, h.Store, store.Prefix(prefix))
		return func() {
			h.seatsListed = true
			for _, e := range slices.DeleteFunc(l.Entries, func(e store.Entry) bool { return e.Lease != h.session.Lease }) {
				shard := keyspace.Unescape(strings.TrimPrefix(e.Key, prefix))
				if t := h.running[shard]; t == nil || t.token != e.Modified {
					h.offered[shard] = e.Modified
				}
			}
		}, err
	})
}

// deleteKey deletes the member's key, which is the last step of leaving the group.
func (h *holder) deleteKey() {
	tx := h.keyTx(true)
	tx.Then[0] = store.Delete(h.key)
	h.send("leave group", func(ctx context.Context) (func(), error) {
		res, err := h.commit(ctx, tx)
		return func() {
			h.keyRev = revisionOf(res.Entry(h.key))
			h.gone = h.keyRev == 0
		}, err
	})
}
