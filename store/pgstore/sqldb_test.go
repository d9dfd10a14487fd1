//go:build unix

package pgstore

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/handle"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

func programDB(t *testing.T, url string, hooks ...stdlib.OptionOpenDB) *sql.DB {
	t.Helper()
	conf, err := pgx.ParseConfig(url)
	testenv.Check(t, err)
	db := stdlib.OpenDB(*conf, hooks...)
	testenv.CloseAtEnd(t, db)
	return db
}

func fromDB(t *testing.T, db *sql.DB) *Store {
	t.Helper()
	s, err := FromDB(t.Context(), db, Options{})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, s)
	return s
}

// writeAnew commits on a new connection.
func writeAnew(ctx context.Context, s *Store) error {
	s.pool.Retire()
	_, err := s.Commit(ctx, store.Tx{Then: []store.Op{store.Put("k", []byte{0, 255}, store.NoLease)}})
	return err
}

func TestAnExhaustedDBDelaysNothingAndStaysOpen(t *testing.T) {
	t.Parallel()
	db := programDB(t, newDatabase(t)+"&default_query_exec_mode=simple_protocol") // GORM's PreferSimpleProtocol
	db.SetMaxOpenConns(1)
	s := fromDB(t, db)
	busy, err := db.Conn(t.Context())
	testenv.Check(t, err)
	testenv.Check(t, writeAnew(t.Context(), s))

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := FromDB(ctx, db, Options{}); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), "SetMaxOpenConns") {
		t.Errorf("a start without a free connection: %v", err)
	}
	testenv.Check(t, errors.Join(s.Close(), busy.Close(), db.PingContext(t.Context())))
}

func TestTheHooksOfADBGiveThePasswordAndTheRole(t *testing.T) {
	t.Parallel()
	const idle = 6
	for round, limit := range []int{0, idle, idle} {
		url, user := newDatabase(t), "u"+strings.ToLower(rand.Text())
		exec1(t, url, "CREATE ROLE "+user+"_owner SUPERUSER")
		exec1(t, url, "CREATE ROLE "+user+" LOGIN NOINHERIT IN ROLE "+user+"_owner")
		var password atomic.Pointer[string]
		rotate := func() {
			password.Store(new(rand.Text()))
			exec1(t, url, "ALTER ROLE "+user+" PASSWORD '"+*password.Load()+"'")
		}
		rotate()
		db := programDB(t, url, stdlib.OptionBeforeConnect(func(_ context.Context, c *pgx.ConnConfig) error {
			c.User, c.Password = user, *password.Load()
			return nil
		}), stdlib.OptionAfterConnect(func(ctx context.Context, c *pgx.Conn) error {
			return c.PgConn().Exec(ctx, "SET ROLE "+user+"_owner").Close()
		}))
		if connector, _ := handle.Connector(db); round < 2 { // a wrapper hides the hooks
			db = handle.OpenDB(connector)
			testenv.CloseAtEnd(t, db)
		}
		db.SetMaxOpenConns(limit)
		db.SetMaxIdleConns(idle)
		var conns []*sql.Conn
		for range idle {
			conn, err := db.Conn(t.Context())
			testenv.Check(t, err)
			conns = append(conns, conn)
		}
		for _, conn := range conns {
			testenv.Check(t, conn.Close())
		}
		rotate()
		s := fromDB(t, db)
		rotate()
		for i := range limit { // a full pool
			var err error
			conns[i], err = db.Conn(t.Context())
			testenv.Check(t, err)
		}
		err := writeAnew(t.Context(), s)
		for _, conn := range conns[:limit] {
			testenv.Check(t, conn.Close())
		}
		testenv.Check(t, err)
		rotate()
		listener, _, err := s.listen(t.Context())
		testenv.Check(t, err)
		connpool.HangUp(t.Context(), listener)

		exec1(t, url, "ALTER ROLE "+user+" PASSWORD 'unknown to the hook'")
		for range 3 {
			if err := writeAnew(t.Context(), s); !errors.Is(err, store.ErrDenied) {
				t.Errorf("with a wrong password: %v", err)
			}
		}
		if left := db.Stats().OpenConnections; left < idle {
			t.Errorf("the program has %d of its %d connections left", left, idle)
		}
	}
}

func TestAHandleThatReadsFromAStandbyLeadsToThePrimary(t *testing.T) {
	t.Parallel()
	primary, standby, url := pair(t)
	url = strings.Replace(url, primary.Addr()+","+standby.Addr(), standby.Addr()+","+primary.Addr(), 1)
	for _, params := range []string{"", "&target_session_attrs=prefer-standby"} {
		testenv.Check(t, writeAnew(t.Context(), fromDB(t, programDB(t, url+params))))
	}
	if _, err := FromDB(t.Context(), programDB(t, standby.URL("postgres")), Options{}); err == nil || !strings.Contains(err.Error(), "standby") {
		t.Errorf("a DB with only a standby: %v", err)
	}
	fromPool := func(url string) *Store {
		pool, err := pgxpool.New(t.Context(), url)
		testenv.Check(t, err)
		t.Cleanup(pool.Close)
		s, err := New(t.Context(), pool, Options{})
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, s)
		return s
	}
	testenv.Check(t, writeAnew(t.Context(), fromPool(url)))
	testenv.Eventually(t, "the standby has the tables", func() bool {
		return exec1(t, standby.URL("postgres"), "SELECT (to_regclass('tenure.state') IS NOT NULL)::text") == "true"
	})
	if got := fromPool(standby.URL("postgres")).Warning(); !strings.Contains(got, "standby") {
		t.Errorf("a pool with only a standby has the warning %q", got)
	}
}

// otherDriver hides that its connections are those of pgx.
type otherDriver struct{ driver.Connector }

func (o otherDriver) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := o.Connector.Connect(ctx)
	return struct{ driver.Conn }{conn}, err
}

func TestADBWithAnotherDriverIsRefused(t *testing.T) {
	t.Parallel()
	conf, err := pgx.ParseConfig(server(t).URL("postgres"))
	testenv.Check(t, err)
	other := sql.OpenDB(otherDriver{stdlib.GetConnector(*conf)})
	testenv.CloseAtEnd(t, other)
	for _, db := range []*sql.DB{nil, other} {
		if _, err := FromDB(t.Context(), db, Options{}); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "sql.Open") {
			t.Errorf("got %v, want a refusal with the remedy", err)
		}
	}
}
