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

// This is the code of locks.md and gocron.md in docs/coming-from.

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
	m, err := tenure.Join(ctx, st, tenure.Options{TTL: 30 * time.Second, Heartbeat: 3 * time.Second, Margin: time.Second}) // once in a process
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "report", func(ctx context.Context, _ tenure.Term) error {
		return work(ctx)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func fromRedsync(ctx context.Context, client redis.UniversalClient, work func(context.Context) error) error {
	st, err := redisstore.FromClient(ctx, client, redisstore.Options{Name: "tenure"})
	if err != nil {
		return err
	}
	defer st.Close()
	lease := tenure.Options{TTL: 11 * time.Second, Heartbeat: 500 * time.Millisecond, Margin: 500 * time.Millisecond}
	m, err := tenure.Join(ctx, st, lease) // once in a process
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "report", func(ctx context.Context, _ tenure.Term) error {
		return work(ctx)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func fromATryLock(ctx context.Context, m *tenure.Member, work func(context.Context) error) error {
	err := m.TryLead(ctx, "report", func(ctx context.Context, _ tenure.Term) error {
		return work(ctx)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
	if errors.Is(err, tenure.ErrTaken) {
		return nil // another replica is at work
	}
	return err
}

func holdingAnAdvisoryLock(ctx context.Context, m *tenure.Member, db *sql.DB, work func(context.Context) error) error {
	return m.Lead(ctx, "report", func(ctx context.Context, _ tenure.Term) error {
		return withAdvisoryLock(ctx, db, work)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func holdingAMutex(ctx context.Context, m *tenure.Member, rs *redsync.Redsync, work func(context.Context) error) error {
	return m.Lead(ctx, "report", func(ctx context.Context, _ tenure.Term) error {
		return withMutex(ctx, rs, work)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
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
	return m.Lead(ctx, "scheduler", func(ctx context.Context, _ tenure.Term) error {
		return schedule(ctx, addJobs)
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func withTenure(m *tenure.Member) gocron.SchedulerOption {
	return gocron.WithDistributedLocker(tenureLocker{m})
}

type tenureLocker struct{ m *tenure.Member }

func (l tenureLocker) Lock(ctx context.Context, job string) (gocron.Lock, error) {
	limit := time.Now().Add(750 * time.Millisecond)
	ctx, cancel := context.WithDeadline(ctx, limit)
	defer cancel()
	term, err := l.m.TryCampaign(ctx, job, tenure.CampaignOptions{ExitIfLate: true})
	if err != nil {
		return nil, err // gocron skips this run
	}
	return tenureLock{term, limit}, nil
}

type tenureLock struct {
	term  *tenure.Leadership
	limit time.Time
}

func (l tenureLock) Unlock(ctx context.Context) error {
	time.Sleep(time.Until(l.limit)) // until the other replicas have given up
	return l.term.Resign(ctx)
}

func holdingALocker(ctx context.Context, m *tenure.Member, locker gocron.Locker, addJobs func(gocron.Scheduler) error) error {
	return m.Lead(ctx, "scheduler", func(ctx context.Context, _ tenure.Term) error {
		return schedule(ctx, addJobs, gocron.WithDistributedLocker(locker))
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}

func holdingAnElector(ctx context.Context, m *tenure.Member, startElector func() (gocron.Elector, func()), addJobs func(gocron.Scheduler) error) error {
	return m.Lead(ctx, "scheduler", func(ctx context.Context, _ tenure.Term) error {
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
	}, tenure.LeadOptions{ExitIfLate: true, DrainTimeout: 24 * time.Hour})
}
