//go:build unix

package pgstore

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/tenure-go/tenure/internal/testenv"
)

// hiddenHooks wraps a connector, as libraries for tracing do.
func hiddenHooks(t *testing.T, url string, hooks ...stdlib.OptionOpenDB) *sql.DB {
	t.Helper()
	conf, err := pgx.ParseConfig(url)
	must(t, err)
	db := sql.OpenDB(struct{ driver.Connector }{stdlib.GetConnector(*conf, hooks...)})
	testenv.CloseAtEnd(t, db)
	return db
}

// commitLevels returns a function that commits, and returns the value of synchronous_commit at the end of that transaction.
func commitLevels(t *testing.T, url string) func(*Store) string {
	t.Helper()
	admin := open(t, url, Options{})
	for _, sql := range []string{
		`CREATE TABLE seen AS SELECT '' AS level`,
		`CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
			$$ BEGIN UPDATE public.seen SET level = current_setting('synchronous_commit'); RETURN NULL; END $$`,
		`CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON tenure.state INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`,
	} {
		must(t, admin.call(t.Context(), nothing, sql))
	}
	return func(st *Store) (level string) {
		must(t, writeAnew(t.Context(), st))
		must(t, st.Compact(t.Context())) // some hooks run only on a used connection
		must(t, admin.call(t.Context(), firstRow(&level), "SELECT level FROM seen"))
		must(t, st.Close())
		return level
	}
}

func TestHooksCanOnlyStrengthenCommits(t *testing.T) {
	t.Parallel()
	base := newDatabase(t)
	levelOf := commitLevels(t, base)
	for _, c := range []struct{ param, hooked, want string }{
		{"", "off", "on"},
		{"", "remote_write", "on"},
		{"", "remote_apply", "remote_apply"},
		{"&synchronous_commit=remote_apply", "on", "remote_apply"},
		{"&synchronous_commit=local", "off", "local"},
	} {
		url := base + c.param
		setLow := func(ctx context.Context, conn *pgconn.PgConn) error {
			return conn.Exec(ctx, "SET synchronous_commit = "+c.hooked).Close()
		}
		set := func(ctx context.Context, conn *pgx.Conn) error { return setLow(ctx, conn.PgConn()) }
		param := func(_ context.Context, conf *pgx.ConnConfig) error {
			conf.RuntimeParams["synchronous_commit"] = c.hooked
			return nil
		}
		check := func(name string, st *Store) {
			if got := levelOf(st); got != c.want {
				t.Errorf("%s, %+v: the commit had %q", name, c, got)
			}
		}
		for name, change := range map[string]func(*pgxpool.Config){
			"BeforeConnect": func(p *pgxpool.Config) { p.BeforeConnect = param },
			"BeforeConnect with options": func(p *pgxpool.Config) {
				p.BeforeConnect = func(_ context.Context, conf *pgx.ConnConfig) error {
					conf.RuntimeParams = map[string]string{"options": "-c work_mem=8MB -c synchronous_commit=" + c.hooked + " -c jit=off"}
					return nil
				}
			},
			"ValidateConnect":        func(p *pgxpool.Config) { p.ConnConfig.ValidateConnect = setLow },
			"AfterConnect of pgconn": func(p *pgxpool.Config) { p.ConnConfig.AfterConnect = setLow },
			"AfterConnect":           func(p *pgxpool.Config) { p.AfterConnect = set },
			"PrepareConn": func(p *pgxpool.Config) {
				p.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) { return true, set(ctx, conn) }
			},
		} {
			st, err := New(t.Context(), programPool(t, url, change), Options{})
			must(t, err)
			check(name, st)
		}
		check("AfterConnect of a DB", fromDB(t, programDB(t, url, stdlib.OptionAfterConnect(set))))
		check("ResetSession", fromDB(t, programDB(t, url, stdlib.OptionResetSession(set))))
		check("a hidden BeforeConnect", fromDB(t, hiddenHooks(t, url, stdlib.OptionBeforeConnect(param))))
	}
}

func TestAfterReleaseCannotWeakenCommits(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	levelOf := commitLevels(t, url)
	st, err := New(t.Context(), programPool(t, url, func(p *pgxpool.Config) {
		p.AfterRelease = func(conn *pgx.Conn) bool {
			return conn.PgConn().Exec(t.Context(), "SET synchronous_commit = off").Close() == nil
		}
	}), Options{OneConnection: true})
	must(t, err)
	if got := levelOf(st); got != "on" {
		t.Errorf("the commit had %q", got)
	}
}

func TestAResetDoesNotUndoAStrongerParameterOfTheLogin(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	levelOf := commitLevels(t, url)
	st, err := New(t.Context(), programPool(t, url+"&synchronous_commit=off", func(p *pgxpool.Config) {
		p.BeforeConnect = func(_ context.Context, conf *pgx.ConnConfig) error {
			conf.RuntimeParams["synchronous_commit"] = "on"
			return nil
		}
		p.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) {
			return true, conn.PgConn().Exec(ctx, "RESET ALL").Close()
		}
	}), Options{})
	must(t, err)
	if got := levelOf(st); got != "on" {
		t.Errorf("the commit had %q", got)
	}
}

// commitTracer counts the commits among the queries. It is not a pgx.BatchTracer.
type commitTracer struct{ commits atomic.Int32 }

func (c *commitTracer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, data pgx.TraceQueryStartData) context.Context {
	if strings.Contains(data.SQL, ".commit_1(") {
		c.commits.Add(1)
	}
	return ctx
}

func (*commitTracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func TestATracerOfQueriesSeesCommitsUnderAHook(t *testing.T) {
	t.Parallel()
	var tracer commitTracer
	st, err := New(t.Context(), programPool(t, newDatabase(t), func(p *pgxpool.Config) {
		p.ConnConfig.Tracer = &tracer
		p.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return true, nil }
	}), Options{})
	must(t, err)
	testenv.CloseAtEnd(t, st)
	must(t, writeAnew(t.Context(), st))
	if tracer.commits.Load() == 0 {
		t.Error("the tracer has seen no commit")
	}
}

func TestAHookCannotWeakenCommitsBehindAPooler(t *testing.T) {
	t.Parallel()
	url := pooled(t)
	levelOf := commitLevels(t, url)
	db := programDB(t, url+"&default_query_exec_mode=exec", stdlib.OptionAfterConnect(func(ctx context.Context, conn *pgx.Conn) error {
		return conn.PgConn().Exec(ctx, "SET synchronous_commit = off").Close()
	}))
	if got := levelOf(fromDB(t, db)); got != "on" {
		t.Errorf("the commit had %q", got)
	}
}

// Hardened databases revoke set_config. Tenure must work without it, with or without hooks.
func TestHooksWorkWithoutTheRightToCallSetConfig(t *testing.T) {
	t.Parallel()
	base := newDatabase(t)
	levelOf := commitLevels(t, base)
	role, url := newRole(t, base)
	administer(t, base, grantsFor(role)+"GRANT ALL ON seen TO "+role+
		"; REVOKE EXECUTE ON FUNCTION pg_catalog.set_config(text, text, boolean) FROM PUBLIC")
	set := func(ctx context.Context, conn *pgx.Conn) error {
		return conn.PgConn().Exec(ctx, "SET synchronous_commit = remote_apply").Close()
	}
	for name, change := range map[string]func(*pgxpool.Config){
		"BeforeConnect": func(p *pgxpool.Config) {
			p.BeforeConnect = func(_ context.Context, conf *pgx.ConnConfig) error {
				conf.RuntimeParams["synchronous_commit"] = "remote_apply"
				return nil
			}
		},
		"AfterConnect": func(p *pgxpool.Config) { p.AfterConnect = set },
		"PrepareConn": func(p *pgxpool.Config) {
			p.PrepareConn = func(ctx context.Context, conn *pgx.Conn) (bool, error) { return true, set(ctx, conn) }
		},
	} {
		st, err := New(t.Context(), programPool(t, url, change), Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := levelOf(st); got != "remote_apply" {
			t.Errorf("%s: the commit had %q", name, got)
		}
	}
}
