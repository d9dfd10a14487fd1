package move

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// # How it works
//
// An election must never have a leader in both stores. A move ensures that with two pauses, one in each store. They are like those of
// "tenure pause", but marked as part of a move. The election is "closed" in a store while it is paused there.
//
//	state       old store                  new store
//	running     open, has a leader         may have members
//	prepared    open, has a leader         closed; members can queue as candidates
//	handing     closed while the caller    closed
//	            renews a lease
//	moved       closed permanently         open, has a leader
//
//	running  -> prepared  immediately, unless both stores have a leader
//	prepared -> handing   when a candidate waits in the new store; the leader is asked to stop
//	handing  -> prepared  if the caller gives up or dies; the old store elects again
//	handing  -> moved     when the old store has no leader, and the data is copied to the new store
//
// # Invariants
//
//   - From the first step on, the election is closed in at least one of the two stores.
//   - It is opened in the new store only after it was closed permanently in the old one, at a revision at which it had no leader there.
//   - Before that, the new store's revision is raised above the old store's. Tokens are revisions, so they keep increasing.
//   - Raising and copying happen before the old store is closed permanently, so the election continues there if they fail.
//   - The permanent pause in the old store (the "mark") contains the new store's ID. A move from the old store to a third one is refused.
//   - A member that has seen the mark leads in the old store again only after an operator or a move back has removed it. If the store loses
//     the mark, the member writes it back. To tell removal from loss, the move also writes a "receipt" key, which survives an unpause but
//     not data loss.
//
// Each step is one commit, conditional on the state that it replaces. All state is in the stores, so an interrupted call can be repeated,
// even by another process.

// ErrTwoLeaders: the election has a leader in both stores, so members of the new store were started before the
// move. Stop them, and call Election again.
var ErrTwoLeaders = errors.New("move: the election has a leader in both stores")

// Step is a stage of a move, as passed to Options.Report.
type Step int

const (
	// Prepared: the new store is ready but elects nobody yet, and no member is waiting there. Restart the members with the new store now.
	Prepared Step = iota + 1
	// Handing: a member waits in the new store, and the leader in the old one is asked to stop.
	Handing
	// Moved: the election runs in the new store, and is closed in the old one.
	Moved
)

// Options are the settings of a move. The zero value works.
type Options struct {
	// Reason says who moves the election, and why. Members and tenure.Status show it.
	Reason tenure.Reason
	// Now hands over even if no member is waiting in the new store. The election then has no leader until a member joins there.
	Now bool
	// Report, if not nil, is called after each step.
	Report func(Step)
	// Trouble, if not nil, is called with the error whenever a store is unreachable. Election then retries.
	Trouble func(error)
}

// Election moves an election from one store to another. It first keeps the new store from electing anybody. Then it waits until a member
// becomes a candidate there, asks the leader in the old store to stop, and lets the new store elect. If the old store has no leader, it
// does not wait.
//
// It returns nil if the election has moved, even if an earlier call moved it. If it returns an error, the election continues in the old
// store, and the new store elects nobody until you call Election again. The one exception is a store that fails between the last two
// commits: then neither store elects, and the error says so.
//
// Errors: tenure.ErrPaused if an operator has paused the election in one of the stores, or if it has moved from
// the old store to another one; [ErrTwoLeaders]; [ErrGroup];
// tenure.ErrInvalid; tenure.ErrCorrupt; and those of the stores and of ctx.
func Election(ctx context.Context, from, to store.Store, election string, opts Options) error {
	err := name.Check("election name", election, tenure.MaxName)
	if err == nil {
		for _, text := range []string{opts.Reason.By, opts.Reason.Why} {
			if len(text) > tenure.MaxReason {
				err = fmt.Errorf("reason of %d bytes; the limit is %d", len(text), tenure.MaxReason)
			}
		}
	}
	if err != nil {
		return &tenure.Error{Op: "move", Election: election, Err: fmt.Errorf("%w: %w", tenure.ErrInvalid, err)}
	}
	oldStore, newStore := orders.Track(from), orders.Track(to)
	m := &mover{election: election, from: oldStore, to: newStore, opts: opts}
	if err := store.Await(ctx, m.run, opts.Trouble); err != nil {
		err = oldStore.Explain(newStore.Explain(err))
		if m.between {
			err = fmt.Errorf("%w; the election may be paused in both stores: repeat the move", err)
		}
		return &tenure.Error{Op: "move", Election: election, Err: err}
	}
	return nil
}

type mover struct {
	election string
	from, to store.Store
	opts     Options
	last     Step
	between  bool // the old store may be closed permanently, and the new one is not open yet
}

func (m *mover) report(s Step) {
	if m.opts.Report != nil && s > m.last {
		m.opts.Report(s)
	}
	m.last = max(m.last, s)
}

// run repeatedly reads both stores and takes the next step, until the move is complete.
func (m *mover) run(ctx context.Context) error {
	if err := m.refuseGroup(ctx); err != nil {
		return err
	}
	for {
		from, err := m.look(ctx, m.from)
		if err != nil {
			return fmt.Errorf("old store: %w", err)
		}
		to, err := m.look(ctx, m.to)
		if err != nil {
			return fmt.Errorf("new store: %w", err)
		}
		done, err := m.step(ctx, from, to)
		if done || err != nil {
			return err
		}
	}
}

func (m *mover) step(ctx context.Context, from, to *side) (done bool, err error) {
	inThirdStore := from.closed == moved && from.went != "" && from.went != to.id
	m.between = from.closed == moved && to.closed == prepared && !inThirdStore
	switch {
	case from.closed == prepared:
		return false, m.refuse(ctx, from, to)
	case from.closed == elsewhere:
		return false, fmt.Errorf("%w in the old store%v; unpause it first", tenure.ErrPaused, from.order)
	case inThirdStore:
		return false, fmt.Errorf("%w: it has moved to another store; specify that store as the old store", tenure.ErrPaused)
	case to.closed == elsewhere:
		return false, fmt.Errorf("%w in the new store%v; unpause it first", tenure.ErrPaused, to.order)
	case from.closed == moved && to.closed == open:
		m.report(Moved)
		return true, nil
	case from.closed == moved && to.closed == moved:
		return false, fmt.Errorf("%w: it has moved to a third store; specify that store as the new store", tenure.ErrPaused)
	case from.closed == moved:
		return false, m.finish(ctx, from)
	case from.closed == handing: // another call is handing over, or died and its lease hasn't expired yet
		return false, m.wait(ctx, m.from, from.pauseKey, recheck, changed(from.pause))
	case from.taken() && to.taken():
		return false, ErrTwoLeaders
	case to.closed != prepared || to.id == "":
		return false, m.prepare(ctx, from, to)
	}
	if from.taken() && !to.waiting && !m.opts.Now {
		m.report(Prepared)
		return false, m.wait(ctx, m.to, keyspace.CandidatesOf(m.election), recheck, waits)
	}
	m.report(Handing)
	return false, m.close(ctx, from, to.id)
}

// refuse returns the error for an old store that is itself the target of a move. If both stores show the same pause, the caller passed the
// same store twice, so it also removes the pause that mover.prepare wrote.
func (m *mover) refuse(ctx context.Context, from, to *side) error {
	if to.pause == nil || to.pause.Modified != from.pause.Modified || !bytes.Equal(to.pause.Value, from.pause.Value) {
		return fmt.Errorf("%w: another move to the old store is unfinished; finish that move first", tenure.ErrPaused)
	}
	_, err := m.commit(ctx, m.to, store.Tx{If: []store.Cond{as(to.pauseKey, to.pause)}, Then: []store.Op{store.Delete(to.pauseKey)}})
	return errors.Join(fmt.Errorf("%w: the old store and the new one are the same", tenure.ErrInvalid), err)
}

// prepare pauses the election in the new store. It also raises that store's revision ahead of time, which shortens the hand-over.
func (m *mover) prepare(ctx context.Context, from, to *side) error {
	if _, err := m.identify(ctx, m.to); err != nil {
		return err
	}
	committed, err := m.commit(ctx, m.to, store.Tx{
		If:   []store.Cond{as(to.seatKey, to.seat), as(to.pauseKey, to.pause)},
		Then: []store.Op{store.Put(to.pauseKey, m.mark("in", "", "moves here from another store", 0), store.NoLease)},
	})
	if err != nil || !committed {
		return err
	}
	return m.raise(ctx, from.revision)
}

// raise raises the new store's revision above the given revision of the old store.
func (m *mover) raise(ctx context.Context, above store.Revision) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return store.Raise(ctx, m.to, above)
}

// finish completes a move that was interrupted after it had paused the election permanently in the old store.
func (m *mover) finish(ctx context.Context, from *side) error {
	if from.went == "" { // a pause without the new store's ID was written before the data was copied
		if _, err := m.carry(ctx, from); err != nil {
			return err
		}
	}
	to, err := m.look(ctx, m.to) // read again: raising may have changed the pause's revision
	if err != nil || to.closed != prepared {
		return err
	}
	return m.open(ctx, to)
}

// open removes the new store's pause, so that it can elect. The election must already be paused permanently in the old store. It also
// writes a receipt key, so that members that remember an earlier move away from the new store don't restore that move's pause.
func (m *mover) open(ctx context.Context, to *side) error {
	_, err := m.commit(ctx, m.to, store.Tx{
		If:   []store.Cond{as(to.pauseKey, to.pause)},
		Then: []store.Op{store.Delete(to.pauseKey), keyspace.PutReceipt(m.election, to.revision)},
	})
	return err
}

// wait watches prefix until the callback returns true for a batch, or until the duration atMost has passed.
func (m *mover) wait(ctx context.Context, st store.Store, prefix string, atMost time.Duration, until func(store.Batch) bool) error {
	waiting, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	for batch, err := range store.Follow(waiting, st, prefix, m.opts.Trouble) {
		if err != nil || until(batch) {
			break
		}
	}
	return ctx.Err()
}

// waits reports whether batch shows a waiting candidate.
func waits(batch store.Batch) bool {
	return slices.ContainsFunc(batch.Events, func(ev store.Event) bool { return !ev.Deleted && inLine(&ev.Entry) })
}

// changed returns a function that reports whether a batch shows that the given entry was modified or deleted.
func changed(known *store.Entry) func(store.Batch) bool {
	return func(batch store.Batch) bool {
		for _, ev := range batch.Events {
			if ev.Entry.Key == known.Key {
				return ev.Deleted || ev.Entry.Modified != known.Modified
			}
		}
		return batch.Listed && batch.Since == 0 // missing from the initial listing, so it was deleted
	}
}
