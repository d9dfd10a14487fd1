package pgstore

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// AwaitOverdue watches the recently listed leases that look expired, and returns those that are dead; see [store.AwaitOverdue].
func (s *Store) AwaitOverdue(ctx context.Context) (dead []store.LeaseID, err error) {
	return s.observer.AwaitOverdue(ctx)
}

// OnTrouble calls report whenever the store fails to end an expired lease; see [store.OnTrouble].
func (s *Store) OnTrouble(report func(error)) (stop func()) { return s.observer.OnTrouble(report) }

// A "pulse" is the value that each renewal writes to its lease's row. From the high bits to the low, it holds a flag (the constant hinted),
// the writer's wall-clock time in milliseconds, and a counter of countBits bits. So it is never 0, which end_1 treats as "any pulse", and
// it does not repeat even if the server has lost renewals. Members that write no timestamp just count up from 1.
const (
	hinted    = 1 << 62
	countBits = 20
)

// pulses counts this process's lease renewals, from a random start.
var pulses = func() *atomic.Uint32 {
	n := new(atomic.Uint32)
	n.Store(rand.Uint32())
	return n
}()

func nextPulse() int64 {
	return hinted | time.Now().UnixMilli()<<countBits&(hinted-1) | int64(pulses.Add(1))&(1<<countBits-1)
}

// describe converts a row of the "leases" table to the form that package expiry uses.
func describe(l store.Lease, pulse int64) expiry.Pulse {
	p := expiry.Pulse{Lease: l, Mark: strconv.FormatInt(pulse, 10)}
	if pulse >= hinted {
		p.Written = time.UnixMilli((pulse - hinted) >> countBits)
	}
	return p
}

// leases implements expiry.Driver on the "leases" table.
type leases struct{ database }

// Leases implements expiry.Driver. If nothing has been committed since the state that the caller knows, the query returns a single row,
// however many leases exist.
func (s leases) Leases(ctx context.Context, known int64) (all []store.Lease, state int64, err error) {
	err = s.look(ctx, func(rows pgx.Rows) error {
		all = nil
		var l store.Lease
		var now int64
		_, err := pgx.ForEachRow(rows, []any{&now, (*int64)(&l.ID), (*int64)(&l.TTL)}, func() error {
			if l.ID == store.NoLease {
				state = now
			} else {
				all = append(all, l)
			}
			return nil
		})
		return err
	}, `WITH now AS (SELECT revision + 1 AS state FROM "tenure".state)
		SELECT state, 0::bigint, 0::bigint FROM now
		UNION ALL SELECT 0, id, ttl FROM "tenure".leases WHERE (SELECT state FROM now) <> $1`, known)
	return all, state, err
}

// Pulses implements expiry.Driver.
func (s leases) Pulses(ctx context.Context, ids []store.LeaseID) ([]expiry.Pulse, error) {
	var packed []byte
	if err := s.look(ctx, firstRow(&packed), s.pulsesSQL("$1"), numbersOf(ids)); err != nil {
		return nil, err
	}
	return unpack(packed)
}

// pulsesSQL returns a query for the pulses of the leases in the parameter ids. Members read them with each heartbeat, and the reply may
// repeat the column descriptions. To keep it small, all are packed into one value: three 8-byte numbers and a boolean for each lease.
func (s *Store) pulsesSQL(ids string) string {
	return `SELECT string_agg(int8send(id) || int8send(ttl) || int8send(pulse) || boolsend(` + s.replicaSQL() + `), '') AS p ` +
		`FROM "tenure".leases WHERE id = ANY(` + ids + `::bigint[])`
}

func numbersOf(ids []store.LeaseID) []int64 {
	numbers := make([]int64, len(ids))
	for i, id := range ids {
		numbers[i] = int64(id)
	}
	return numbers
}

// unpack decodes the result of pulsesSQL.
func unpack(packed []byte) (all []expiry.Pulse, err error) {
	for len(packed) > 0 {
		var row struct {
			ID, TTL, Pulse int64
			Replica        bool
		}
		n, err := binary.Decode(packed, binary.BigEndian, &row)
		if err != nil {
			return nil, err
		}
		p := describe(store.Lease{ID: store.LeaseID(row.ID), TTL: time.Duration(row.TTL)}, row.Pulse)
		p.Replica = row.Replica
		all, packed = append(all, p), packed[n:]
	}
	return all, nil
}

// OnReplica implements expiry.Replicated.
func (s leases) OnReplica(ctx context.Context) (replica bool, err error) {
	err = s.look(ctx, firstRow(&replica), "SELECT "+s.replicaSQL())
	return replica, err
}

// replicaSQL returns an expression that is true on a standby and on a logical subscriber. It must be part of the statement that reads the
// leases, because a separate statement may reach a different server.
func (s *Store) replicaSQL() string {
	if s.tables.subscribed.Load() {
		return "pg_is_in_recovery() OR " + connpool.SubscribedSQL(connpool.Literal(s.schema))
	}
	return "pg_is_in_recovery()"
}

// End implements expiry.Driver.
func (s leases) End(ctx context.Context, p expiry.Pulse) (ended bool, err error) {
	pulse, err := strconv.ParseInt(p.Mark, 10, 64)
	if err != nil {
		return false, err
	}
	outcome, err := s.end(ctx, p.ID, pulse)
	return err == nil && outcome != "alive", err
}

// noteLeases tells the observer about the leases that appear in new commits.
func (s *Store) noteLeases(changes ...store.Changes) {
	for _, ch := range changes {
		for _, ev := range ch.Events {
			s.observer.Saw(store.Lease{ID: ev.Entry.Lease})
		}
	}
}
