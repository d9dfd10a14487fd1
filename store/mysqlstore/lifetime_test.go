package mysqlstore

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/tenure-go/tenure/internal/testenv"
)

// programsPool returns the pool that Open makes for a DB with this connector.
func programsPool(t *testing.T, c driver.Connector) *pool {
	t.Helper()
	db := sql.OpenDB(c)
	testenv.CloseAtEnd(t, db)
	p, err := poolLike(db)
	testenv.Check(t, err)
	t.Cleanup(func() { testenv.Check(t, p.close()) })
	return p
}

func TestAnOldConnectionServesUntilANewOneWorks(t *testing.T) {
	t.Parallel()
	for _, refusal := range []error{nil, &mysql.MySQLError{Number: errConnections}} {
		synctest.Test(t, func(t *testing.T) {
			s := &fakeServer{}
			p := programsPool(t, s)
			p.program.SetConnMaxLifetime(time.Minute)
			for range 200 {
				testenv.Check(t, writeWithin(t, p, 10*time.Millisecond))
				s.with(func() { s.loginTakes, s.refusal = 2*time.Second, refusal })
				time.Sleep(time.Second) // virtual
			}
			s.with(func() {
				if s.logins < 4 || s.logins > 6 || s.open != 1 {
					t.Errorf("with the refusal %v, three lifetimes have caused %d logins, and left %d connections", refusal, s.logins, s.open)
				}
			})
		})
	}
}

func TestAnUnusedConnectionClosesAsTheDBSays(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		total, idle time.Duration
		open        int
	}{{0, 0, 1}, {time.Hour, time.Hour, 1}, {time.Minute, 0, 0}, {0, time.Minute, 0}, {time.Hour, time.Minute, 0}} {
		synctest.Test(t, func(t *testing.T) {
			s := &fakeServer{}
			p := programsPool(t, s)
			p.program.SetConnMaxLifetime(c.total)
			p.program.SetConnMaxIdleTime(c.idle)
			testenv.Check(t, writeWithin(t, p, time.Second))
			time.Sleep(2 * time.Minute) // virtual
			s.with(func() {
				if s.open != c.open {
					t.Errorf("%+v: %d connections", c, s.open)
				}
			})
			testenv.Check(t, writeWithin(t, p, time.Second))
		})
	}
}

func TestAConnectionThatTheDriverRejectsIsReplaced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServer{}
		p := programsPool(t, s)
		testenv.Check(t, writeWithin(t, p, time.Second))
		s.with(func() { s.invalid, s.silent = 1, 1 })
		testenv.Check(t, writeWithin(t, p, time.Second))
	})
}

func TestTheHookOfEachLoginHasADeadline(t *testing.T) {
	t.Parallel()
	conf := mysql.NewConfig()
	testenv.Check(t, conf.Apply(mysql.BeforeConnect(func(ctx context.Context, _ *mysql.Config) error {
		if deadline, ok := ctx.Deadline(); !ok || time.Until(deadline) > longestLogin {
			t.Errorf("the hook has until %v", deadline)
		}
		return context.Canceled
	})))
	hooked, err := mysql.NewConnector(conf)
	testenv.Check(t, err)
	p := programsPool(t, hooked)
	for range keepEvery {
		_ = writeWithin(t, p, time.Hour) // the hook refuses
	}
}
