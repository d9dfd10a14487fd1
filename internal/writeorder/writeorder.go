// Package writeorder keeps an abandoned write of a term from taking effect after a later, acknowledged one. A write is abandoned if
// its call has returned with an unknown outcome.
//
// Each write requires that the member's record, members/<id>, has the revision that the session knows. To void abandoned writes, the
// session writes that record again with the same value. So the order needs no room in a small store, and no key that earlier releases
// do not know.
//
//	state     event                            action
//	--------  -------------------------------  ---------------------------------------------------
//	settled   a write begins                   it requires the record's revision
//	settled   a write is abandoned             the state becomes "in doubt"
//	in doubt  a write begins                   it requires that revision, and rewrites the record
//	in doubt  a reply shows a newer revision   the state becomes "settled"
//	any       a newer revision refuses a write the write has had no effect, and is sent again
//
// Invariant: when a write is acknowledged, the record has left each revision that a write required which was abandoned before its start.
//
// No write waits for another one. Waiting would not do: a request can arrive at any time after its timeout.
package writeorder

import (
	"context"
	"slices"
	"sync"

	"github.com/tenure-go/tenure/internal/errclass"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/store"
)

// Writer sends the writes of all terms of one session. It is safe for concurrent use.
type Writer struct {
	st     store.Store
	record store.Op

	mu        sync.Mutex
	revision  store.Revision // of the record; 0: somebody else has deleted or replaced it, so writes have no order
	abandoned store.Revision // the highest revision that an abandoned write requires
}

// New returns the Writer of a session that has put its member's record at a revision.
func New(st store.Store, record store.Op, at store.Revision) *Writer {
	return &Writer{st: st, record: record, revision: at}
}

// Commit applies tx if the condition on the term's seat holds. A refusal has the entry of the seat, and may have that of the record.
//
// A transaction without room for one more condition and read still voids earlier writes, but later writes cannot void it.
func (w *Writer) Commit(ctx context.Context, seat store.Cond, tx store.Tx) (store.Result, error) {
	tx = requiring(tx, seat)
	if len(tx.Then) == 0 {
		return w.st.Commit(ctx, tx)
	}
	canRequire := w.hasRoom(len(tx.If)+failover.Conditions) && w.hasRoom(len(tx.Else))
	canRewrite := canRequire && w.hasRoom(len(tx.Then))
	if _, inDoubt := w.state(); inDoubt && !canRewrite {
		if res, err := w.send(ctx, seat, requiring(store.Tx{}, seat), true); err != nil || !res.Committed {
			return res, err
		}
	}
	if !canRequire {
		return w.st.Commit(ctx, tx)
	}
	return w.send(ctx, seat, tx, canRewrite)
}

// send commits tx under the record's revision, until that revision is not the reason of a refusal.
func (w *Writer) send(ctx context.Context, seat store.Cond, tx store.Tx, canRewrite bool) (store.Result, error) {
	for ctx.Err() == nil {
		revision, inDoubt := w.state()
		if revision == 0 {
			return w.st.Commit(ctx, tx)
		}
		sameRecord := store.ModifiedAt(w.record.Key, revision)
		ordered, rewrites := requiring(tx, sameRecord), inDoubt && canRewrite
		if rewrites {
			ordered.Then = append(slices.Clip(tx.Then), w.record)
		}
		res, err := w.st.Commit(ctx, ordered)
		switch record := res.Entry(w.record.Key); {
		case err != nil:
			if errclass.MayTakeEffect(err) {
				w.abandon(revision)
			}
		case res.Committed:
			if rewrites {
				w.advance(revision, res.Revision)
			}
		case seat.Holds(res.Entry(seat.Key)) && !sameRecord.Holds(record):
			w.advance(revision, w.revisionOf(record))
			continue
		}
		return res, err
	}
	return store.Result{}, ctx.Err()
}

// requiring returns tx with one more condition, and a read of its key.
func requiring(tx store.Tx, c store.Cond) store.Tx {
	return store.Tx{If: append(slices.Clip(tx.If), c), Then: tx.Then, Else: append(slices.Clip(tx.Else), c.Key)}
}

// hasRoom reports whether a transaction with n operations of one kind can have one more.
func (w *Writer) hasRoom(n int) bool {
	most := w.st.Capabilities().MaxOps
	return most == 0 || n < most
}

// revisionOf returns 0 unless the record belongs to this session.
func (w *Writer) revisionOf(record *store.Entry) store.Revision {
	if record == nil || record.Lease != w.record.Lease {
		return 0
	}
	return record.Modified
}

// state compares revisions, and keeps no flag, because a failover can take back a revision that a refusal has shown.
func (w *Writer) state() (revision store.Revision, inDoubt bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.revision, w.revision != 0 && w.abandoned >= w.revision
}

func (w *Writer) abandon(required store.Revision) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.abandoned = max(w.abandoned, required)
}

// advance notes the record's revision, unless another reply has done that first.
func (w *Writer) advance(from, to store.Revision) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.revision == from {
		w.revision = to
	}
}
