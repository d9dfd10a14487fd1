package interop

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/go-redsync/redsync/v4"
	"github.com/redis/go-redis/v9"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
)

// This is the code of advisory-locks.md, redsync.md and gocron.md in docs/coming-from.

func withAdvisoryLock(ctx context.Context, db *sql.DB, work func(context.Context) error) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := conn.ExecContext(ctx, "SELECT pg_advisory_lock(42)"); err != nil {
		return err
	}
	defer conn.ExecContext(context.WithoutCancel(ctx), "SELECT pg_advisory_unlock(42)")
	return work(ctx)
}

func withMutex(ctx context.Context, rs *redsync.Redsync, work func(context.Context) error) error {
	mutex := rs.NewMutex("report", redsync.WithExpiry(10*time.Second))
	if err := mutex.LockContext(ctx); err != nil {
		return err
	}
	defer mutex.Unlock()
	return work(ctx)
}

func fromAdvisoryLocks(ctx context.Context, db *sql.DB, work func(context.Context) error) error {
	st, err := pgstore.FromDB(ctx, db, pgstore.Options{})
	if err != nil {
		return err
	}
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{}) // once in a process
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "report", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return work(ctx)
	}, tenure.LeadOptions{})
}

func fromRedsync(ctx context.Context, client redis.UniversalClient, work func(context.Context) error) error {
	st, err := redisstore.FromClient(ctx, client, redisstore.Options{Name: "tenure"})
	if err != nil {
		return err
	}
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{}) // once in a process
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "report", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return work(ctx)
	}, tenure.LeadOptions{})
}

func fromATryLock(ctx context.Context, m *tenure.Member, work func(context.Context) error) error {
	err := m.TryLead(ctx, "report", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return work(ctx)
	}, tenure.LeadOptions{})
	if errors.Is(err, tenure.ErrTaken) {
		return nil // another replica is at work
	}
	return err
}

func holdingAnAdvisoryLock(ctx context.Context, m *tenure.Member, db *sql.DB, work func(context.Context) error) error {
	return m.Lead(ctx, "report", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return withAdvisoryLock(ctx, db, work)
	}, tenure.LeadOptions{})
}

func holdingAMutex(ctx context.Context, m *tenure.Member, rs *redsync.Redsync, work func(context.Context) error) error {
	return m.Lead(ctx, "report", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return withMutex(ctx, rs, work)
	}, tenure.LeadOptions{})
}

func schedule(ctx context.Context, addJobs func(gocron.Scheduler) error, options ...gocron.SchedulerOption) error {
	s, err := gocron.NewScheduler(append(options, gocron.WithStopTimeout(365*24*time.Hour))...)
	if err != nil {
		return err
	}
	if err := addJobs(s); err != nil {
		return errors.Join(err, s.Shutdown())
	}
	s.Start()
	<-ctx.Done()
	return s.Shutdown() // cancels the jobs, and waits for them
}

func fromGocron(ctx context.Context, m *tenure.Member, addJobs func(gocron.Scheduler) error) error {
	return m.Lead(ctx, "scheduler", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return schedule(ctx, addJobs)
	}, tenure.LeadOptions{})
}

func holdingALocker(ctx context.Context, m *tenure.Member, locker gocron.Locker, addJobs func(gocron.Scheduler) error) error {
	return m.Lead(ctx, "scheduler", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		return schedule(ctx, addJobs, gocron.WithDistributedLocker(locker))
	}, tenure.LeadOptions{})
}

func holdingAnElector(ctx context.Context, m *tenure.Member, startElector func() (gocron.Elector, func()), addJobs func(gocron.Scheduler) error) error {
	return m.Lead(ctx, "scheduler", func(ctx context.Context, t tenure.Term) error {
		defer exitIfLate(t)()
		elector, stop := startElector() // your old code
		defer stop()
		for elector.IsLeader(ctx) != nil {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(100 * time.Millisecond):
			}
		}
		return schedule(ctx, addJobs, gocron.WithDistributedElector(elector))
	}, tenure.LeadOptions{})
}
