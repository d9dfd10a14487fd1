//go:build unix

package pgstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
	"github.com/tenure-go/tenure/store"
)

// test/bench counts the round trips that the early reads save.
func TestOpenUsesItsEarlyReadsAndLogsNoError(t *testing.T) {
	t.Parallel()
	srv := pgtest.New(t, "-c", "logging_collector=on", "-c", "log_filename=statements", "-c", "log_statement=all")
	url := srv.URL("postgres")
	role, its := newRole(t, url)
	administer(t, url, "CREATE SCHEMA theirs; CREATE TABLE theirs.state (format text); INSERT INTO theirs.state VALUES ('their format')")
	open(t, url, Options{Schema: logicalSchema, ReadOnly: true})
	open(t, url, Options{Schema: logicalSchema})
	openFails(t, url, Options{Schema: "theirs"}, store.ErrInvalid, "has not made")
	administer(t, url, within(`GRANT USAGE ON SCHEMA "tenure" TO `+role, logicalSchema))
	openFails(t, its, Options{Schema: logicalSchema}, store.ErrDenied, "GRANT SELECT")
	administer(t, url, within(grantsFor(role), logicalSchema))
	exec1(t, url, "SELECT 'an ordinary start'")
	open(t, its, Options{Schema: logicalSchema})

	exec1(t, url, "SELECT 'the last statement'")
	var log string
	testenv.Eventually(t, "the server writes its log", func() bool {
		text, err := os.ReadFile(filepath.Join(srv.Data(), "log", "statements"))
		log = string(text)
		return err == nil && strings.Contains(log, "the last statement")
	})
	if _, after, found := strings.Cut(log, "ERROR:"); found {
		t.Errorf("the server has logged an error: %.300s", after)
	}
	_, log, _ = strings.Cut(log, "an ordinary start")
	if first, _, _ := strings.Cut(log, "ts_stat"); strings.Count(first, "LOG:") != 1 {
		t.Errorf("the questions did not share the login's statement:\n%.2000s", first)
	}
	for part, want := range map[string]int{"ts_stat": 1, within(formatSQL, logicalSchema): 0, "rolcanlogin": 1} {
		if got := strings.Count(log, part); got != want {
			t.Errorf("Open has sent %d statements with %q, want %d", got, part, want)
		}
	}
}

func TestOpenAsksAgainIfAnEarlyReadFails(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, its := newRole(t, url)
	administer(t, url, Schema(DefaultSchema)+grantsFor(role)+"REVOKE EXECUTE ON FUNCTION ts_stat(text) FROM PUBLIC")
	put(t, open(t, its, Options{}), "k")
	administer(t, url, "UPDATE tenure.state SET format = 2")
	for _, user := range []string{url, its} {
		openFails(t, user, Options{}, store.ErrUnsupported, "has format 2")
	}
}

func TestOpenChecksTheRoleThatAHookSets(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	role, _ := newRole(t, url)
	administer(t, url, Schema(DefaultSchema))
	conf, err := pgxpool.ParseConfig(url)
	testenv.Check(t, err)
	conf.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "SET ROLE "+role)
		return err
	}
	pool, err := pgxpool.NewWithConfig(t.Context(), conf)
	testenv.Check(t, err)
	defer pool.Close()
	s, err := New(t.Context(), pool, Options{})
	if err == nil {
		testenv.CloseAtEnd(t, s)
	}
	if !errors.Is(err, store.ErrDenied) || !strings.Contains(err.Error(), "GRANT USAGE") {
		t.Errorf("got %v, want the privileges that the hook's role is missing", err)
	}
}

// The schema's name is part of a text with several statements, so a wrongly quoted name could add its own.
func TestSchemaNameStaysTextAtLogin(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	administer(t, url, "CREATE SEQUENCE runs")
	for _, conforming := range []string{"on", "off"} {
		for _, name := range []string{`\')); SELECT nextval($$runs$$) --`, `$1 $2 '"tenure"' \`} {
			url, opts := url+"&standard_conforming_strings="+conforming, Options{Schema: conforming + name}
			put(t, open(t, url, opts), "k")
			if c := open(t, url, opts).tables.atStart; !c.ours || c.early.format == nil || c.early.format.sql != "" || c.early.users == nil {
				t.Errorf("schema %q: the login did not find the tables: %+v", opts.Schema, c)
			}
		}
	}
	if exec1(t, url, "SELECT is_called::text FROM runs") != "false" {
		t.Error("part of a name ran as a statement")
	}
}

func TestOpenWaitsForLockedTablesAfterTheLogin(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	administer(t, url, Schema(DefaultSchema))
	restore, err := pgx.Connect(t.Context(), url)
	testenv.Check(t, err)
	defer restore.Close(t.Context())
	_, err = restore.Exec(t.Context(), "BEGIN; UPDATE tenure.state SET format = 2; LOCK tenure.state")
	testenv.Check(t, err)
	failed := make(chan error, 1)
	go func() {
		_, err := Open(t.Context(), url, Options{})
		failed <- err
	}()
	testenv.Eventually(t, "Open asks for the format again", func() bool {
		return exec1(t, url, `SELECT count(*)::text FROM pg_stat_activity
			WHERE datname = current_database() AND wait_event_type = 'Lock' AND query NOT LIKE '%pg_backend_pid%'`) == "1"
	})
	_, err = restore.Exec(t.Context(), "COMMIT")
	testenv.Check(t, err)
	if err := <-failed; !errors.Is(err, store.ErrUnsupported) {
		t.Errorf("got %v, want the refusal of format 2", err)
	}
}

func TestAReaderOpensOverTheProgramsPool(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	put(t, open(t, url, Options{}), "k")
	pool, err := pgxpool.New(t.Context(), url)
	testenv.Check(t, err)
	defer pool.Close()
	s, err := New(t.Context(), pool, Options{ReadOnly: true})
	testenv.Check(t, err)
	defer s.Close()
	if l, err := s.List(t.Context(), store.Keys("k")); err != nil || len(l.Entries) != 1 {
		t.Errorf("got %v and %v, want the key", l, err)
	}
}
