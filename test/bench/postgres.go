package bench

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// postgres compares hand-overs with those of other solutions over PostgreSQL.
func (b *bench) postgres(t *testing.T, s *storeenv.Store, tab *table) {
	ctx, url := t.Context(), s.Server.(*pgtest.Server).URL("postgres")
	for _, n := range b.sizes(2, 100) {
		var floor sample
		testenv.Check(t, notified(ctx, url, n, b.samples, &floor))
		ours := b.handOvers(t, s, n)
		blocking := handOvers(t, b.samples, func() (field, error) { return enrolAdvisory(ctx, url, n, blockingLock) })
		polled := polledHandOvers(t, b.samples, 2, advisoryRetry, func() (field, error) { return enrolAdvisory(ctx, url, n, polledLock) })
		tab.row(titles[s.Kind], n, "`pg_advisory_lock`", ours, blocking, floor)
		tab.row(titles[s.Kind], n, "`pg_try_advisory_lock` every second", ours, polled, floor)
	}
}

// notified measures the time from a call that updates one row to the notification of another
// client. The server notifies all listeners, and each round measures another one.
func notified(ctx context.Context, url string, listeners, rounds int, s *sample) error {
	var conns []*pgx.Conn
	defer func() {
		for _, conn := range conns {
			_ = conn.Close(ctx) // the sample is complete, or there is another error
		}
	}()
	for range 1 + listeners {
		conn, err := pgx.Connect(ctx, url)
		if err != nil {
			return err
		}
		conns = append(conns, conn)
	}
	writer, readers := conns[0], conns[1:]
	if _, err := writer.Exec(ctx, "CREATE TABLE IF NOT EXISTS floor AS SELECT 0 AS n"); err != nil {
		return err
	}
	for _, reader := range readers {
		if _, err := reader.Exec(ctx, "LISTEN floor"); err != nil {
			return err
		}
	}
	for round := range rounds {
		took, err := notifyOnce(ctx, writer, readers)
		if err != nil {
			return err
		}
		s.add(took[round*max(listeners/rounds, 1)%listeners])
	}
	return nil
}

// notifyOnce updates the row after a term, and returns how long each reader's notification took.
func notifyOnce(ctx context.Context, writer *pgx.Conn, readers []*pgx.Conn) (took []time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	arrived, errs := make([]time.Time, len(readers)), make([]error, len(readers))
	var reading sync.WaitGroup
	for i, reader := range readers {
		reading.Go(func() {
			_, errs[i] = reader.WaitForNotification(ctx)
			arrived[i] = time.Now()
		})
	}
	drain(ctx, term)
	began := time.Now()
	_, err = writer.Exec(ctx, "WITH u AS (UPDATE floor SET n = n + 1 RETURNING n) SELECT pg_notify('floor', n::text) FROM u")
	reading.Wait()
	for _, at := range arrived {
		took = append(took, at.Sub(began))
	}
	return took, errors.Join(err, errors.Join(errs...))
}

// advisoryRetry is the time between two attempts, as in many self-written elections.
const advisoryRetry = time.Second

// advisoryLock is a way to take an advisory lock.
type advisoryLock struct {
	query string // reports whether it has got the lock
	retry time.Duration
}

var (
	blockingLock = advisoryLock{"SELECT true FROM pg_advisory_lock($1)", 0}
	polledLock   = advisoryLock{"SELECT pg_try_advisory_lock($1)", advisoryRetry}
)

const advisoryUnlock = "SELECT pg_advisory_unlock($1)"

// enrolAdvisory makes candidates for a new advisory lock. Each has its connection and its prepared statements before the first one begins.
func enrolAdvisory(ctx context.Context, url string, n int, lock advisoryLock) (_ field, err error) {
	f, life := newLoops(n)
	defer func() {
		if err != nil {
			err = errors.Join(err, f.close())
		}
	}()
	conns, key := make([]*pgx.Conn, n), rand.Int64()
	for i := range conns {
		conns[i], err = pgx.Connect(ctx, url)
		if err != nil {
			return nil, err
		}
		f.closers = append(f.closers, func() error { return conns[i].Close(ctx) })
		for _, query := range []string{lock.query, advisoryUnlock} {
			if _, err := conns[i].Exec(ctx, query, key); err != nil {
				return nil, err
			}
		}
	}
	for i, conn := range conns {
		f.running.Go(func() { f.fail(life, f.takeLock(life, conn, lock, key, i)) })
	}
	_, err = f.next(ctx)
	return f, err
}

func (f *loops) takeLock(life context.Context, conn *pgx.Conn, lock advisoryLock, key int64, who int) error {
	drain(life, phase(lock.retry))
	for {
		var ours bool
		if err := conn.QueryRow(life, lock.query, key).Scan(&ours); err != nil {
			return err
		}
		if ours {
			ended, err := f.hold(life, who)
			if err != nil {
				return err
			}
			drain(life, work)
			ended <- time.Now()
			if _, err := conn.Exec(life, advisoryUnlock, key); err != nil {
				return err
			}
		}
		drain(life, lock.retry)
	}
}
