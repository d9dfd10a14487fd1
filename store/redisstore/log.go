package redisstore

import (
	"context"
	"fmt"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/feed"
)

// itemsPerRead is the largest number of commits in one read of the log.
const itemsPerRead = 256

// excerpt is the result of one read of the commit log.
type excerpt struct {
	items []item
	head  point // the store's latest revision at the time of the read
	gone  bool  // the requested commits are no longer in the log
}

// missing returns the keys whose values were left out of the excerpt, but that the filter wants accepts.
func (e excerpt) missing(wants func(key string) bool) []string {
	all := make([]store.Changes, len(e.items))
	for i, it := range e.items {
		all[i] = it.Changes
	}
	return feed.Missing(wants, all...)
}

// readLog reads up to count commits after a revision. selection holds the trailing arguments of the "log" operation in store.lua, which
// choose the events and values to return.
func (k *rawStore) readLog(ctx context.Context, send sender, after store.Revision, count int, selection ...any) (excerpt, error) {
	a, err := k.eval(ctx, send, byNone, append([]any{"log", int64(after), count}, selection...))
	e := excerpt{head: a.point, gone: a.outcome == refused}
	for pairs := a.rest; err == nil && len(pairs) >= 2; pairs = pairs[2:] {
		var it item
		it, err = parseItem(pairs[0], pairs[1])
		e.items = append(e.items, it)
	}
	return e, err
}

// history reads the next commits after a revision. It may leave out the values of keys that the filter wants rejects.
func (k *rawStore) history(ctx context.Context, send sender, after store.Revision, wants func(key string) bool) (excerpt, error) {
	e, err := k.readLog(ctx, send, after, itemsPerRead, "keys")
	if err != nil {
		return e, err
	}
	return k.fill(ctx, send, e, wants)
}

// fill completes an excerpt of the log. It rereads the commits if a value is missing for a key that the filter wants accepts. It then calls
// expand to add the deletions caused by ended leases.
func (k *rawStore) fill(ctx context.Context, send sender, e excerpt, wants func(key string) bool) (_ excerpt, err error) {
	if keys := e.missing(wants); len(keys) > 0 {
		selection := []any{"keys"}
		for _, key := range keys {
			selection = append(selection, key)
		}
		if e, err = k.readLog(ctx, send, e.items[0].Revision-1, len(e.items), selection...); err != nil {
			return e, err
		}
	}
	return k.expand(ctx, send, e)
}

// expand adds a delete event for each key of a lease that a commit ended. For a lease with many keys, the log records only the lease ID, so
// the keys are fetched from the index.
func (k *rawStore) expand(ctx context.Context, send sender, e excerpt) (excerpt, error) {
	for i := range e.items {
		it := &e.items[i]
		for after, more := "", it.large != store.NoLease; more; {
			a, err := k.eval(ctx, send, byNone, []any{"ended", formatID(it.large), int64(it.Revision), after})
			if err != nil || a.outcome != succeeded {
				return excerpt{head: a.point, gone: true}, err
			}
			for _, key := range a.rest {
				it.deletes(key)
				after = "/" + key
			}
			more = len(a.rest) > 0
		}
	}
	return e, nil
}

// await blocks until the next commit, or for k.blockFor. It reads only one log entry, because XREAD can't leave out large values. That
// entry is either a small commit, or the summary (notice) that precedes a large one. The result now is the store's revision just after the
// read, or 0 if unknown.
func (k *rawStore) await(ctx context.Context, send sender, after store.Revision) (e excerpt, now store.Revision, err error) {
	block := k.blockFor()
	r, err := send(ctx, invocation{
		blocks: block,
		args:   []any{"XREAD", "COUNT", 1, "BLOCK", block.Milliseconds(), "STREAMS", k.keys.log, fmt.Sprintf("%d-1", after)},
		hint:   []any{"HGET", k.keys.data, "revision"},
	})
	if err != nil {
		return e, 0, err
	}
	now, _ = parseRevision(r.hint)
	e.items, err = parseLog(r.value)
	if len(e.items) > 0 && e.items[0].Revision != after+1 {
		e = excerpt{gone: true}
	}
	return e, now, err
}

// excerptFrom calls the function read on the regular connection, not the one that blocks in XREAD. It returns store.ErrCompacted if the
// commits are no longer in the log.
func (k *rawStore) excerptFrom(ctx context.Context, read func(context.Context, sender) (excerpt, error)) (excerpt, error) {
	value, err := k.request(ctx, func(ctx context.Context, send sender) (any, error) { return read(ctx, send) })
	e, _ := value.(excerpt) // zero if err is set
	if err == nil && e.gone {
		err = store.ErrCompacted
	}
	return e, err
}

// logUnder returns a function with which a watch reads past commits under prefix.
func (k *rawStore) logUnder(prefix string) feed.Log {
	return func(ctx context.Context, after store.Revision) (feed.Page, error) {
		e, err := k.excerptFrom(ctx, func(ctx context.Context, send sender) (excerpt, error) {
			e, err := k.readLog(ctx, send, after, itemsPerRead, "under", prefix)
			if err != nil {
				return e, err
			}
			return k.expand(ctx, send, e)
		})
		p := feed.Page{Upto: e.head.revision, Now: e.head.revision}
		for _, it := range e.items {
			p.Changes, p.Upto = append(p.Changes, it.Changes), it.Revision
		}
		return p, err
	}
}
