//go:build unix

package pgstore

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence/fencetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// fenceTTL is the TTL of a leader that freezes. The terms of other leaders must last on a busy machine.
const fenceTTL = 2 * time.Second

// ledger makes a table of a user's, and returns a connection and what reads the table.
func ledger(t *testing.T, url string) (conn *pgx.Conn, read func() string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	if _, err := conn.Exec(t.Context(), "CREATE TABLE ledger (line text)"); err != nil {
		t.Fatal(err)
	}
	reader := open(t, url, Options{}).pool.Raw()
	return conn, func() string {
		var all string
		if err := reader.QueryRow(t.Context(), "SELECT coalesce(string_agg(line, ' ' ORDER BY line), '') FROM ledger").Scan(&all); err != nil {
			t.Error(err)
		}
		return all
	}
}

func campaign(t *testing.T, st store.Store, id, election string) *tenure.Leadership {
	t.Helper()
	m, err := tenure.Join(t.Context(), st, tenure.Options{ID: id, TTL: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = m.Close() }) // its term may have ended in any way
	l, err := m.Campaign(t.Context(), election, tenure.CampaignOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestATransactionCommitsOnlyInItsTerm(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	conn, read := ledger(t, url)
	st := open(t, url, Options{})
	l := campaign(t, st, "a", "x")
	db, err := sql.Open("pgx", url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	write := func(line string) error {
		return pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
			if err := st.Fence(t.Context(), tx, l.Guard().Cond(), l.Until()); err != nil {
				return err
			}
			_, err := tx.Exec(t.Context(), "INSERT INTO ledger VALUES ($1)", line)
			return err
		})
	}
	writeSQL := func(line string) error {
		tx, err := db.BeginTx(t.Context(), nil)
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }() // after a commit it does nothing
		if err := st.FenceSQL(t.Context(), tx, l.Guard().Cond(), l.Until()); err != nil {
			return err
		}
		if _, err := tx.ExecContext(t.Context(), "INSERT INTO ledger VALUES ($1)", line); err != nil {
			return err
		}
		return tx.Commit()
	}
	if err := errors.Join(write("first"), writeSQL("second")); err != nil {
		t.Fatal(err)
	}
	until := l.Until()
	if err := l.Resign(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, write := range []func(string) error{write, writeSQL} {
		if err := write("late"); !errors.Is(err, store.ErrConflict) {
			t.Errorf("after the term: %v", err)
		}
	}
	err = pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
		return st.Fence(t.Context(), tx, l.Guard().Cond(), until) // whatever the clocks say
	})
	if !errors.Is(err, store.ErrConflict) {
		t.Errorf("after the term, with time left: %v", err)
	}
	if got := read(); got != "first second" {
		t.Errorf("the table has %q", got)
	}
}

// A program that ignores the error of the fence still cannot commit.
func TestARefusedTransactionCannotCommit(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	conn, read := ledger(t, url)
	st := open(t, url, Options{})
	l := campaign(t, st, "a", "x")
	db, err := sql.Open("pgx", url)
	if err := errors.Join(err, l.Resign(t.Context())); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	for _, until := range []time.Time{{}, time.Now().Add(time.Hour)} {
		tx, err1 := conn.Begin(t.Context())
		sqlTx, err2 := db.BeginTx(t.Context(), nil)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		_ = st.Fence(t.Context(), tx, l.Guard().Cond(), until)
		_, _ = tx.Exec(t.Context(), "INSERT INTO ledger VALUES ('pgx')")
		_ = st.FenceSQL(t.Context(), sqlTx, l.Guard().Cond(), until)
		_, _ = sqlTx.ExecContext(t.Context(), "INSERT INTO ledger VALUES ('sql')")
		if err1, err2 := tx.Commit(t.Context()), sqlTx.Commit(); err1 == nil || err2 == nil {
			t.Errorf("Commit returned %v with pgx and %v with database/sql, want errors", err1, err2)
		}
	}
	if got := read(); got != "" {
		t.Errorf("the table has %q", got)
	}
}

// A transaction delays the next leader of its own election, and nobody else.
func TestAFencedTransactionDelaysOnlyItsOwnElection(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	conn, read := ledger(t, url)
	st := open(t, url, Options{})
	l := campaign(t, st, "a", "x")
	tx, err := conn.Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Fence(t.Context(), tx, l.Guard().Cond(), time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := tx.Exec(t.Context(), "INSERT INTO ledger VALUES ('written')"); err != nil {
		t.Fatal(err)
	}
	resigned := make(chan error, 1)
	go func() { resigned <- l.Resign(t.Context()) }()
	campaign(t, open(t, url, Options{}), "b", "other")
	next := make(chan string, 1)
	go func() {
		campaign(t, open(t, url, Options{}), "c", "x")
		next <- read()
	}()
	select {
	case <-next:
		t.Error("another leads while the transaction is open")
	case <-time.After(300 * time.Millisecond):
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Error(err)
	}
	if got := <-next; got != "written" {
		t.Errorf("the next leader reads %q", got)
	}
	if err := <-resigned; err != nil {
		t.Error(err)
	}
}

const frozenEnv = "PGSTORE_TEST_FROZEN"

// frozen leads, writes in a fenced transaction, and waits before it commits.
func frozen(url string) error {
	ctx := context.Background()
	st, err := Open(ctx, url, Options{})
	if err != nil {
		return err
	}
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "frozen", TTL: fenceTTL})
	if err != nil {
		return err
	}
	l, err := m.Campaign(ctx, "x", tenure.CampaignOptions{})
	if err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, st.pool.Raw(), func(tx pgx.Tx) error {
		if err := st.Fence(ctx, tx, l.Guard().Cond(), l.Until()); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "INSERT INTO ledger VALUES ('frozen')")
		fmt.Println("has written", err)
		_, _ = os.Stdin.Read(make([]byte, 1))
		return err
	})
}

// A leader that freezes in the middle of a transaction does not keep others from leading, and cannot
// commit when it wakes up.
func TestAFrozenTransactionEndsWithItsTerm(t *testing.T) {
	t.Parallel()
	url := newDatabase(t)
	_, read := ledger(t, url)
	cmd := testenv.Self(t, frozenEnv+"="+url)
	in, err1 := cmd.StdinPipe()
	out, printed, err2 := os.Pipe()
	cmd.Stdout = printed
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	testenv.Run(t, cmd)
	must(t, printed.Close()) // the process has its own copy
	defer out.Close()
	says := bufio.NewScanner(out)
	if !says.Scan() || says.Text() != "has written <nil>" {
		t.Fatalf("the leader says %q", says.Text())
	}
	if err := cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	campaign(t, open(t, url, Options{}), "next", "x")
	if took := time.Since(began); took > 20*fenceTTL {
		t.Errorf("the next leader was elected after %v", took)
	}
	_ = cmd.Process.Signal(syscall.SIGCONT)
	if _, err := fmt.Fprintln(in, "go on"); err != nil {
		t.Fatal(err)
	}
	if !says.Scan() || !strings.HasPrefix(says.Text(), "failed: ") || says.Text() == "failed: <nil>" {
		t.Errorf("the transaction has ended with %q", says.Text())
	}
	if got := read(); got != "" {
		t.Errorf("the table has %q", got)
	}
}

// Package fence works over PostgreSQL, too.
func TestFencesOfOtherStoresHold(t *testing.T) {
	t.Parallel()
	db, err := sql.Open("pgx", newDatabase(t))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	if err := fencetest.SQL(t.Context(), db); err != nil {
		t.Error(err)
	}
}
