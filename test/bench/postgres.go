package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore"
)

const (
	postgresPart = "postgres"
	postgresRest = "postgres-rest"
	// settled is when all members are in line, and the server has counted the requests for that.
	settled = 20 * time.Second
)

// postgres measures hand-overs over one PostgreSQL server, in comparison with other solutions
// there.
func (b *bench) postgres(ctx context.Context) error {
	const largest = 100 // a server does not have enough connections for more
	for _, setting := range []string{"fsync=on", "fsync=off"} {
		measure := func(ctx context.Context, n int) ([]*sample, error) { return b.postgresOf(ctx, n, setting) }
		if err := b.besideFloor(ctx, "PostgreSQL with "+setting, largest, measure); err != nil || b.idle < settled { // -short: one table
			return err
		}
	}
	return nil
}

func (b *bench) postgresOf(ctx context.Context, n int, setting string) (_ []*sample, err error) {
	srv, err := pgtest.Start(ctx, "-c", setting)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, srv.Close()) }()
	url := srv.URL("postgres")
	listeners := min(n, sharedStores) // as many as Tenure has
	floor := &sample{what: "floor: a row updated, to its notification"}
	crowded := &sample{what: fmt.Sprintf("the same, to one of %d listeners", listeners)}
	if err := errors.Join(notified(ctx, url, 1, b.plan.handOvers, floor), notified(ctx, url, listeners, b.plan.handOvers, crowded)); err != nil {
		return nil, err
	}
	samples := []*sample{floor, crowded}
	for _, c := range []struct {
		what   string
		rounds int
		enrol  func(ctx context.Context, url string, n int) (field, error)
	}{
		{"Tenure", b.plan.handOvers, enrolTenure},
		{"River", max(b.plan.handOvers/10, 2), enrolRiver},
		{"pg_try_advisory_lock every second", max(b.plan.handOvers/10, 2), enrolAdvisory},
	} {
		s := &sample{what: c.what}
		samples = append(samples, s)
		f, err := c.enrol(ctx, url, n)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.what, err)
		}
		if err := errors.Join(handOver(ctx, f, c.rounds, s), f.close()); err != nil {
			return nil, fmt.Errorf("%s: %w", c.what, err)
		}
	}
	return samples, nil
}

// notified measures the time from a call that updates one row to the notification of another
// client. The server notifies all listeners, and each round measures the next one.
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
		s.add(took[round%listeners])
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

func enrolTenure(ctx context.Context, url string, n int) (field, error) {
	return enrolOver(ctx, func(ctx context.Context) (store.Store, error) { return pgstore.Open(ctx, url, pgstore.Options{}) }, n)
}

// enrolAdvisory makes candidates that try to get a lock every second, as many self-written
// elections do.
func enrolAdvisory(ctx context.Context, url string, n int) (field, error) {
	f, life := newLoops(n)
	pool, err := pgxpool.New(ctx, fmt.Sprintf("%s&pool_max_conns=%d", url, n))
	if err != nil {
		return nil, err
	}
	f.closers = append(f.closers, func() error { pool.Close(); return nil })
	for i := range n {
		f.running.Go(func() { f.fail(life, f.tryLock(life, pool, i)) })
	}
	_, err = f.next(ctx)
	return f, err
}

func (f *loops) tryLock(life context.Context, pool *pgxpool.Pool, who int) error {
	conn, err := pool.Acquire(life)
	if err != nil {
		return err
	}
	defer conn.Release()
	for {
		var ours bool
		if err := conn.QueryRow(life, "SELECT pg_try_advisory_lock(42)").Scan(&ours); err != nil {
			return err
		}
		if ours {
			ended, err := f.hold(life, who)
			if err != nil {
				return err
			}
			drain(life, work)
			ended <- time.Now()
			if _, err := conn.Exec(life, "SELECT pg_advisory_unlock(42)"); err != nil {
				return err
			}
		}
		drain(life, time.Second)
	}
}

// postgresIdle measures the requests of members while nothing happens, and what the server uses for
// them.
func (b *bench) postgresIdle(ctx context.Context) error {
	t := newTable("Members over PostgreSQL that wait, with a TTL of 10 s", "members", "transactions a minute", "CPU of the server", "connections")
	sizes := []int{3, 30, 100}
	if b.idle < settled { // a little of everything
		sizes = sizes[:1]
	}
	for _, n := range sizes {
		if err := b.postgresRestOf(ctx, t, n); err != nil {
			return fmt.Errorf("%d members: %w", n, err)
		}
	}
	t.print()
	return nil
}

func (b *bench) postgresRestOf(ctx context.Context, t *table, n int) (err error) {
	srv, err := pgtest.Start(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, srv.Close()) }()
	life, cancel := context.WithCancel(ctx)
	var closers []func() error
	var running sync.WaitGroup
	defer func() { cancel(); running.Wait(); err = errors.Join(err, closeAll(closers)) }()
	for i := range n {
		st, err := pgstore.Open(ctx, srv.URL("postgres"), pgstore.Options{}) // a store for each member, because usually each member is a separate process
		if err != nil {
			return err
		}
		closers = append(closers, st.Close)
		m, err := tenure.Join(ctx, st, tenure.Options{ID: fmt.Sprint("m", i)})
		if err != nil {
			return err
		}
		closers = append(closers, m.Close)
		running.Go(func() {
			_ = m.Lead(life, "x", func(ctx context.Context, _ tenure.Term) error { <-ctx.Done(); return nil }, tenure.LeadOptions{}) // ends with life
		})
	}
	drain(ctx, min(settled, 2*b.idle))
	conn, err := pgx.Connect(ctx, srv.URL("postgres"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close(ctx)) }()
	count := func() (done, open int, err error) {
		_, err = conn.Exec(ctx, "SELECT pg_stat_clear_snapshot()")
		if err == nil {
			err = conn.QueryRow(ctx, "SELECT xact_commit + xact_rollback, numbackends FROM pg_stat_database WHERE datname = 'postgres'").Scan(&done, &open)
		}
		return done, open, err
	}
	before, _, err1 := count()
	cpu := cpuOf(srv.Processes())
	began := time.Now()
	drain(ctx, b.idle)
	after, open, err2 := count()
	now := cpuOf(srv.Processes())
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	took := time.Since(began)
	t.row(n, int(float64(after-before)/took.Minutes()), fmt.Sprintf("%.2f %% of a core", 100*(now-cpu).Seconds()/took.Seconds()), open-1)
	return nil
}

// cpuOf returns the CPU time that processes have used, without those that have ended. It reads the
// scheduler's nanoseconds: an idle backend uses less than one of the ticks that takenBy counts.
func cpuOf(pids []int) (sum time.Duration) {
	for _, pid := range pids {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", pid)) // empty if the process has ended
		var used time.Duration
		if _, err := fmt.Sscan(string(text), &used); err == nil {
			sum += used
		}
	}
	return sum
}
