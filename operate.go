package tenure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/tenure-go/tenure/internal/election/orders"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// This file implements operator commands for an election or a member, such as Depose, Pause and Drain.

// Reason says who requests something, and why. It appears in the cause of a term that ends
// because of the request, and in the Status.
type Reason struct {
	By  string
	Why string
}

func (r Reason) order() (keyspace.Order, error) {
	for _, s := range []string{r.By, r.Why} {
		switch {
		case len(s) > MaxReason:
			return keyspace.Order{}, invalid("reason of %d bytes; the limit is %d", len(s), MaxReason)
		case !utf8.ValidString(s):
			return keyspace.Order{}, invalid("reason %q is not UTF-8", s)
		}
	}
	return keyspace.Order(r), nil
}

// Depose forces an election. The leader with the given token loses its seat, even if it does not respond. Token 0 means the current leader.
// Depose returns when the seat is vacant; use Wait to get the next leader. If the seat is already vacant, nothing changes.
//
// The deposed leader's term ends as soon as its process notices. The successor leads as soon as the deposed member confirms that it has
// stopped. Without that confirmation, the successor waits for the deposed member's TTL x (1 + Options.Drift) plus one commit. By then
// Term.Held is false in the deposed process, so two members never hold a term at the same time. But a function that hangs or ignores its
// context may still be running when the successor begins. The deposed member backs off for a TTL.
//
// Errors: [ErrNoLeader]; [ErrChanged] if the current leader has a different token; [ErrInvalid]; and errors from the store or ctx. After a
// store error other than [store.ErrDenied], the outcome is unknown, and the call may be repeated.
func (v *View) Depose(ctx context.Context, token Token, reason Reason) error {
	return v.operate(ctx, "depose", func(ctx context.Context) error { return v.depose(ctx, token, reason) })
}

func (v *View) depose(ctx context.Context, token Token, reason Reason) error {
	order, err := reason.order()
	if err != nil {
		return err
	}
	key := keyspace.SeatKey(v.election)
	for {
		l, err := list(ctx, v.st, store.Keys(key))
		if err != nil {
			return err
		}
		seat := l.Entry(key)
		if seat == nil {
			return ErrNoLeader
		}
		at := seat.Modified
		if s, err := keyspace.DecodeSeat(seat.Value); err == nil && s.Vacancy != nil {
			alreadyDeposed := token == 0 || token == s.Vacancy.Token || token == at
			if alreadyDeposed {
				return nil
			}
			at = 0
		}
		if token != 0 && token != at {
			return ErrChanged
		}
		res, err := v.vacate(ctx, seat, order)
		switch {
		case errors.Is(err, store.ErrConflict):
		case err != nil || res.Committed:
			return err
		}
		token = seat.Modified // pin the token, so that the retry cannot depose the next leader
	}
}

// vacate replaces the leader record with a vacancy record, which marks the leader as deposed. The commit fails if the leader record has
// changed since it was read.
func (v *View) vacate(ctx context.Context, seat *store.Entry, order keyspace.Order) (store.Result, error) {
	tx := protocol.Depose(v.election, seat, MaxTTL, order)
	if victim, err := keyspace.DecodeSeat(seat.Value); err == nil && v.st.Capabilities().VisibleEarly {
		key := keyspace.TermKey(victim.Session, v.election)
		l, err := list(ctx, v.st, store.Keys(seat.Key, key))
		if err != nil {
			return store.Result{}, err
		}
		now := l.Entry(seat.Key)
		unchanged := isAt(now, seat.Modified) && bytes.Equal(now.Value, seat.Value)
		if !unchanged {
			return store.Result{}, nil // report it like a failed condition, so that the caller reads again
		}
		tx = protocol.RequireCopy(tx, l.Entry(key))
	}
	return orders.Commit(ctx, v.st, requestTimeout, tx)
}

// Wait waits for a leader with a token higher than after, and returns it. If after is 0, it returns the current leader, or waits for the
// next one. It returns the same errors as [View.Observe].
func (v *View) Wait(ctx context.Context, after Token) (Leader, error) {
	leader, err := v.wait(ctx, after)
	if err != nil {
		return Leader{}, v.fail("wait", err)
	}
	return leader, nil
}

func (v *View) wait(ctx context.Context, after Token) (Leader, error) {
	for ev, err := range v.Observe(ctx) {
		if err != nil {
			if outer, ok := errors.AsType[*Error](err); ok {
				err = outer.Err
			}
			return Leader{}, err
		}
		if ev.Kind == Elected && ev.Leader.Token > after {
			return ev.Leader, nil
		}
	}
	return Leader{}, ctx.Err() // not reached: the sequence ends with an error
}

// Pause prevents any member from being elected until Unpause. A current leader keeps leading, but when its term ends, nobody succeeds it.
// Errors: [ErrInvalid], and errors from the store or ctx.
//
// If the store does not confirm the write, the error says that the pause may still take effect. It cannot do so after a later Unpause.
func (v *View) Pause(ctx context.Context, reason Reason) error {
	return v.operate(ctx, "pause", func(ctx context.Context) error {
		return writeOrder(ctx, v.st, keyspace.PauseKey(v.election), reason)
	})
}

// Unpause ends a Pause. If the election is not paused, it does nothing. It returns the same errors as
// [View.Pause]. A failed Unpause may still take effect later. It can then end only the pause that existed
// during the call, and never a later one.
func (v *View) Unpause(ctx context.Context) error {
	return v.operate(ctx, "unpause", func(ctx context.Context) error {
		return orders.Lift(ctx, v.st, requestTimeout, keyspace.PauseKey(v.election))
	})
}

// Drain takes a member out of service. The member hands over each of its terms as soon as the term's function has returned, and is not
// elected again until Undrain. This applies to all elections, and stays in force if the member restarts with the same ID. The member does
// not have to be running, and Drain does not wait for the hand-overs.
//
// Errors: [ErrInvalid], and errors from the store or ctx. A failed call may still take effect, as with [View.Pause].
func Drain(ctx context.Context, st store.Store, member string, reason Reason) error {
	return operateOn(ctx, "drain", member, func(ctx context.Context) error {
		return writeOrder(ctx, st, keyspace.DrainKey(member), reason)
	})
}

// Undrain ends a Drain. If the member is not drained, it does nothing. It returns the same errors as
// [Drain]. A failed Undrain may still take effect later. It can then end only the drain that existed during
// the call, and never a later one.
func Undrain(ctx context.Context, st store.Store, member string) error {
	return operateOn(ctx, "undrain", member, func(ctx context.Context) error {
		return orders.Lift(ctx, st, requestTimeout, keyspace.DrainKey(member))
	})
}

// writeOrder writes a pause or a drain.
func writeOrder(ctx context.Context, st store.Store, key string, reason Reason) error {
	order, err := reason.order()
	if err != nil {
		return err
	}
	return orders.Write(ctx, st, requestTimeout, key, func(before *store.Entry) store.Op {
		var was *keyspace.Control
		if before != nil {
			c, _ := keyspace.DecodeControl(before.Value) // an unreadable record still counts as a pause or drain
			was = &c
		}
		return store.Put(key, keyspace.Encode(keyspace.NewTimedControl(order, "", was)), store.NoLease)
	})
}

// The functions list and commit each send one request to the store, limited by requestTimeout.
func list(ctx context.Context, st store.Store, q store.Query) (store.Listing, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return st.List(ctx, q)
}

func commit(ctx context.Context, st store.Store, tx store.Tx) (store.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return st.Commit(ctx, tx)
}

// operate checks the election's name, calls f, and wraps any error in an *Error.
func (v *View) operate(ctx context.Context, op string, f func(context.Context) error) error {
	err := checkName("election name", v.election)
	if err == nil {
		err = f(ctx)
	}
	if err != nil {
		return v.fail(op, err)
	}
	return nil
}

func (v *View) fail(op string, err error) error {
	return &Error{Op: op, Election: v.election, Err: err}
}

func operateOn(ctx context.Context, op, member string, f func(context.Context) error) error {
	err := checkName("member id", member)
	if err == nil {
		err = f(ctx)
	}
	if err != nil {
		return fmt.Errorf("%s member %q: %w", op, member, err)
	}
	return nil
}
