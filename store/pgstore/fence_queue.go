package pgstore

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// A fenced transaction locks the row of its seat FOR SHARE, and the SQL functions of every release answer "busy" instead of changing
// such a row. Safety needs nothing else. This file and fence_holders.go make sure that the change gets through.
//
// PostgreSQL lets new sharers of a row pass a writer that waits, but it serves advisory locks in order. So a fence first shares two
// advisory locks, its gates: that of its term, and that of the term's lease. A change that was told "busy" is sent again, in one
// transaction with the locks of a step:
//
//	step    locks                                   is for
//	gates   the gates of its rows, or of its lease  open transactions end, and new ones queue behind the change
//	table   the table entries, for tableWait        overlapping fences without gates, as older members take them
//	rows    its rows, for rowWait                   a long fence without gates; this wait shows fence_holders.go which backend has the row
//
// Invariants:
//
//   - The statements of a step travel together, and each wait has a limit in the server. So a waiter that freezes blocks nobody for long.
//   - Only the step "table" delays other elections.

const (
	tableWait = 500 * time.Millisecond
	rowWait   = time.Second
	// answerTime is the most that a wait leaves of its context, for the server's answer.
	answerTime = 250 * time.Millisecond

	gatesSQL = `SELECT pg_advisory_xact_lock(gate) FROM unnest($1::bigint[]) gate`
	// targetSQL selects the rows on the lease $1, and those with the keys $2.
	targetSQL = `FROM "tenure".entries e WHERE (e.lease = $1::bigint AND e.lease <> 0 OR
		substr(e.key, 1, 1000) = ANY (ARRAY(SELECT substr(k, 1, 1000) FROM unnest($2::bytea[]) k)) AND e.key = ANY ($2::bytea[]))`
)

// errLocked is the result of a step whose time has run out. The step had no effect.
var errLocked = fmt.Errorf("%w: postgres: another transaction holds a lock; see pg_locks", store.ErrUnavailable)

// target is the rows of a change: those with some keys, or those on a lease.
type target struct {
	keys  [][]byte
	lease store.LeaseID
	pulse int64 // not 0: the lease has expired, unless its pulse has changed

	seats []string // the keys of the rows that exist
	gates []int64  // sorted, so that two changes cannot deadlock
}

func (t target) args() []any { return []any{int64(t.lease), append([][]byte{}, t.keys...)} }

// gateOf returns the key of the advisory lock of a term. The gate of a lease is its ID. Members of all later releases must agree on both.
func (s *Store) gateOf(key string, modified store.Revision) int64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%d", s.schema, key, modified))
	return int64(binary.BigEndian.Uint64(sum[:]))
}

// attempt sends a change after some statements, and returns the outcome of its SQL function.
type attempt func(ctx context.Context, before ...statement) (outcome string, err error)

// pastFences sends a change, and waits for the fenced transactions that hold its rows. The outcome is never "busy".
func (s database) pastFences(ctx context.Context, t target, try attempt) (outcome string, err error) {
	if outcome, err = try(ctx); err != nil || outcome != "busy" {
		return outcome, err
	}
	deadline, bounded := ctx.Deadline()
	if !bounded || time.Until(deadline) > connpool.CallTimeout {
		deadline = time.Now().Add(connpool.CallTimeout)
	}
	deadline = deadline.Add(-min(time.Until(deadline)/10, answerTime))
	if err := s.locate(ctx, &t); err != nil {
		return "", err
	}
	h := s.watchHolders(ctx, t)
	defer h.stop()
	for {
		outcome, err = s.queue(ctx, t, deadline, try)
		if errors.Is(err, errLocked) {
			outcome, err = try(ctx) // the reason for the change may be gone
		}
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			return "", fmt.Errorf("%w: %w", err, h.blocked())
		case err != nil || outcome != "busy":
			return outcome, err
		case time.Until(deadline) <= 0 || h.refused():
			return "", h.blocked()
		}
	}
}

// locate finds the seats and the gates of a target.
func (s database) locate(ctx context.Context, t *target) error {
	err := s.call(ctx, func(rows pgx.Rows) error {
		t.seats, t.gates = nil, []int64{}
		var key []byte
		var modified store.Revision
		_, err := pgx.ForEachRow(rows, []any{&key, (*int64)(&modified)}, func() error {
			t.seats, t.gates = append(t.seats, string(key)), append(t.gates, s.gateOf(string(key), modified))
			return nil
		})
		return err
	}, `SELECT key, modified `+targetSQL, t.args()...)
	if t.lease != store.NoLease { // a lease may have more keys than the server has room for locks
		t.gates = []int64{int64(t.lease)}
	}
	slices.Sort(t.gates)
	return err
}

// queue goes through the steps once.
func (s database) queue(ctx context.Context, t target, deadline time.Time, try attempt) (outcome string, err error) {
	step := func(limit time.Duration, locks ...statement) (string, error) {
		ms := max(min(limit, time.Until(deadline)).Milliseconds(), 1) // 0 would mean no limit
		limited := statement{`SELECT set_config('lock_timeout', $1, true)`, []any{strconv.FormatInt(ms, 10)}}
		return try(ctx, append([]statement{limited}, locks...)...)
	}
	if !s.ungated {
		limit := connpool.CallTimeout // a change that leaves the queue lets new transactions in
		if t.pulse != 0 {
			limit = rowWait // the holders are terminated, and a refusal must be reported soon
		}
		if outcome, err = step(limit, statement{gatesSQL, []any{t.gates}}); err != nil || outcome != "busy" {
			return outcome, err
		}
	}
	if t.lease == store.NoLease { // the holder of a lease that ends begins no more transactions
		// Commits lock the state first, so the other order would deadlock.
		outcome, err = step(tableWait, statement{sql: `SELECT FROM "tenure".state FOR UPDATE`},
			statement{sql: `LOCK TABLE "tenure".entries IN EXCLUSIVE MODE`})
		if !errors.Is(err, errLocked) {
			return outcome, err
		}
	}
	return step(rowWait, statement{`SELECT ` + targetSQL + ` ORDER BY e.key FOR UPDATE`, t.args()})
}
