package move

import (
	"context"
	"errors"
	"time"

	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/store"
)

// holdTTL is how long the old store elects nobody after the caller has died in the middle of a hand-over.
const holdTTL = 15 * time.Second

// drift is the largest difference between the rates of two hosts' clocks that a member may be set to.
const drift = 0.1

// close closes the election in the old store. The leader stops, however long its function takes. Meanwhile the
// pause is on a lease, so that the members go on if the caller dies or fails. to is the ID of the new store.
func (m *mover) close(ctx context.Context, from *side, to string) error {
	lease, err := m.grant(ctx)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
		defer cancel()
		_ = m.from.Revoke(ctx, lease.ID) // or it ends by itself
	}()
	tx := store.Tx{
		If:   []store.Cond{as(from.seatKey, from.seat), store.Absent(from.pauseKey)},
		Then: []store.Op{store.Put(from.pauseKey, m.mark("out", to, "moves to another store"), lease.ID)},
	}
	if from.taken() && from.leader.Vacancy == nil {
		tx.Then = append(tx.Then, store.Put(protocol.TransferKey(m.election), m.stop(from), from.seat.Lease))
	}
	committed, err := m.commit(ctx, m.from, tx)
	if err != nil || !committed {
		return err
	}
	return m.await(ctx, lease)
}

// stop is the order to the leader to give up its seat. Since the election is paused, nobody gets the seat.
func (m *mover) stop(from *side) []byte {
	c := protocol.NewControl(protocol.Order(m.opts.Reason))
	c.Token, c.To = from.seat.Modified, "another store"
	if from.leader.Member == c.To {
		c.To = "a store" // a leader ignores an order to hand over to itself
	}
	return protocol.Encode(c)
}

// await waits until the seat is free, and then closes the election for good.
func (m *mover) await(ctx context.Context, lease store.Lease) error {
	var vacated time.Time // when a vacancy was first seen
	for {
		if err := m.renew(ctx, lease); errors.Is(err, store.ErrLeaseNotFound) {
			return nil // the next step reads both stores again
		} else if err != nil {
			return err
		}
		from, err := m.look(ctx, m.from)
		if err != nil {
			return err
		}
		if from.pause == nil || from.pause.Lease != lease.ID {
			return nil // somebody has ended the pause
		}
		tx := store.Tx{
			If: []store.Cond{as(from.seatKey, from.seat), as(from.pauseKey, from.pause)},
			Then: []store.Op{
				store.Put(from.pauseKey, m.mark("out", from.went, "moved to another store"), store.NoLease),
				store.Delete(from.seatKey), store.Delete(protocol.TransferKey(m.election)),
			},
		}
		left := lease.TTL / 3 // until the next renewal
		switch {
		case !from.taken():
			left = 0
		case from.victimGone:
			left = 0
			tx.If = append(tx.If, store.Absent(protocol.CandidateKey(m.election, from.leader.Session)))
		case from.leader.Vacancy != nil: // the deposed leader stops by itself in this time
			if vacated.IsZero() {
				vacated = time.Now()
			}
			left = min(left, time.Until(vacated.Add(time.Duration(float64(from.leader.TTL)*(1+drift)))))
		}
		if left <= 0 {
			return m.handOver(ctx, from, tx)
		}
		err = m.wait(ctx, m.from, from.seatKey, left, changed(from.seat))
		if err != nil {
			return err
		}
	}
}

// handOver carries the election to the new store, closes the old one with tx, and opens the new one. The conditions
// of tx show that nobody has led since from was read.
func (m *mover) handOver(ctx context.Context, from *side, tx store.Tx) error {
	to, err := m.carry(ctx, from)
	if err != nil || to.closed != prepared || to.id != from.went {
		return err
	}
	ctx = context.WithoutCancel(ctx) // between these two commits neither store elects
	m.between = true
	if committed, err := m.commit(ctx, m.from, tx); err != nil || !committed {
		return err
	}
	return m.open(ctx, to)
}

func (m *mover) grant(ctx context.Context) (store.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return m.from.Grant(ctx, holdTTL)
}

func (m *mover) renew(ctx context.Context, lease store.Lease) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := m.from.Renew(ctx, lease.ID)
	return err
}
