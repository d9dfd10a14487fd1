package sqlitestore_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/fencetest"
	"github.com/tenure-go/tenure/internal/testenv"
)

// Package fence needs a real database, and the root module requires none.

func TestFencesHoldOverSQLite(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	// A transaction that waits for another one waits for as long as it takes. It is no matter what a power failure does.
	db, err := sql.Open("sqlite", "file:"+filepath.Join(t.TempDir(), "app.db")+"?_pragma=busy_timeout(600000)&_pragma=synchronous(off)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := fencetest.SQL(t.Context(), db); err != nil {
		t.Error(err)
	}
}

// withFences runs a test for both kinds of fence, each with a new database. The test may also open the database by its source name.
func withFences(t *testing.T, test func(t *testing.T, db *sql.DB, source string, try func(*sql.DB, fence.Term) error)) {
	for name, try := range map[string]func(*sql.DB, fence.Term) error{
		"Tx":       func(db *sql.DB, term fence.Term) error { return set(t.Context(), db, term, 1) },
		"SQLMarks": func(db *sql.DB, term fence.Term) error { return fence.SQLMarks(db).Raise(t.Context(), term) },
	} {
		t.Run(name, func(t *testing.T) {
			source := "file:" + filepath.Join(t.TempDir(), "app.db") + "?_pragma=synchronous(off)"
			db, err := sql.Open("sqlite", source)
			testenv.Check(t, err)
			defer db.Close()
			_, err = db.ExecContext(t.Context(), fence.CreateTable+"; CREATE TABLE prices (price INTEGER)")
			testenv.Check(t, err)
			test(t, db, source, try)
		})
	}
}

func fenceTerm(election string, token, epoch tenure.Token) fence.Term {
	return fence.Term{Election: election, Token: token, Epoch: epoch}
}

func TestFencesRefuseOnlyOlderTerms(t *testing.T) {
	t.Parallel()
	withFences(t, func(t *testing.T, db *sql.DB, _ string, try func(*sql.DB, fence.Term) error) {
		for _, step := range []struct {
			term      fence.Term
			refusedBy string // the token that the error names
		}{
			{fenceTerm("prices", 4, 0), ""},
			{fenceTerm("prices", 7, 0), ""},
			{fenceTerm("prices", 7, 0), ""},
			{fenceTerm("prices", 4, 0), "7"},
			{fenceTerm("orders/0", 12, 10), ""},
			{fenceTerm("orders/1", 11, 10), ""},
			{fenceTerm("orders/1", 13, 10), ""},
			{fenceTerm("orders/1", 11, 10), "13"},
			{fenceTerm("orders/0", 21, 20), ""},
			{fenceTerm("orders/1", 13, 10), "20"},
			{fenceTerm("orders/2", 14, 10), "20"}, // it has no mark
		} {
			err := try(db, step.term)
			refused := errors.Is(err, fence.ErrStale) && strings.Contains(err.Error(), "token "+step.refusedBy)
			if step.refusedBy == "" && err != nil || step.refusedBy != "" && !refused {
				t.Errorf("%v: got %v; the token that must refuse it is %q", step.term, err, step.refusedBy)
			}
		}
	})
}

// interleaved is a connection that calls before ahead of each statement. It commits each statement at once, because a transaction would
// lock all of SQLite. So a rival can write in between, as it can in PostgreSQL to the rows that the transaction has not changed.
type interleaved struct {
	driver.Conn
	before func(statement string)
}

func (c interleaved) Connect(context.Context) (driver.Conn, error) { return c, nil }
func (interleaved) Driver() driver.Driver                          { return nil }
func (c interleaved) Begin() (driver.Tx, error)                    { return c, nil }
func (interleaved) Commit() error                                  { return nil }
func (interleaved) Rollback() error                                { return nil }

func (c interleaved) Prepare(statement string) (driver.Stmt, error) {
	c.before(statement)
	if strings.HasPrefix(statement, "SAVEPOINT") { // it would begin a transaction
		statement = "SELECT 1"
	}
	return c.Conn.Prepare(statement)
}

func TestFencesKeepTheHighestTokenOfRivals(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mine, rival, stale fence.Term
		before             string // a part of the statement that the rival precedes
	}{
		"an older leader makes the row": {fenceTerm("prices", 7, 0), fenceTerm("prices", 4, 0), fenceTerm("prices", 4, 0), "SELECT"},
		"a shard passes a rising floor": {fenceTerm("orders/0", 21, 20), fenceTerm("orders/1", 23, 0), fenceTerm("orders/1", 22, 20), " IN ("},
	} {
		t.Run(name, func(t *testing.T) {
			withFences(t, func(t *testing.T, db *sql.DB, source string, try func(*sql.DB, fence.Term) error) {
				testenv.Check(t, try(db, fenceTerm("orders/1", 11, 0)))
				conn, err := db.Driver().Open(source)
				testenv.Check(t, err)
				raced := false
				slow := sql.OpenDB(interleaved{conn, func(statement string) {
					if !raced && strings.Contains(statement, c.before) {
						raced = try(db, c.rival) == nil
					}
				}})
				defer slow.Close()
				if err := try(slow, c.mine); err != nil || !raced {
					t.Errorf("%v: got %v; the rival has written: %v", c.mine, err, raced)
				}
				if err := try(db, c.stale); !errors.Is(err, fence.ErrStale) {
					t.Errorf("%v afterwards: got %v, want ErrStale", c.stale, err)
				}
			})
		})
	}
}

// set is a transaction of a leader. It is in docs/guide/fencing.md.
func set(ctx context.Context, db *sql.DB, mine fence.Term, price int) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback() // after a commit it does nothing
	if err := fence.Tx(ctx, tx, mine); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, "UPDATE prices SET price = ?", price); err != nil {
		return err
	}
	return tx.Commit()
}

// A leader that sets prices is paused. The next leader sets a new price. Then the first wakes up, and writes the price
// that it had computed before.
func Example_fence() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	db, err := sql.Open("sqlite", filepath.Join(dir, "app.db"))
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	exec := func(statement string) {
		if _, err := db.ExecContext(ctx, statement); err != nil {
			log.Fatal(err)
		}
	}
	show := func(what string) {
		var price int
		if err := db.QueryRowContext(ctx, "SELECT price FROM prices").Scan(&price); err != nil {
			log.Fatal(err)
		}
		fmt.Println(what, price)
	}
	exec("CREATE TABLE prices (price INTEGER)")
	exec("INSERT INTO prices VALUES (0)")

	exec("UPDATE prices SET price = 20") // by the next leader
	exec("UPDATE prices SET price = 10") // by the one that was paused
	show("without a fence:")

	exec(fence.CreateTable) // once in the life of the database
	for _, leader := range []struct {
		token tenure.Token
		price int
	}{{7, 20}, {4, 10}} { // the one that was paused comes last
		mine := fence.Term{Election: "prices", Token: leader.token}
		err := set(ctx, db, mine, leader.price)
		fmt.Println("token", leader.token, "is refused:", errors.Is(err, fence.ErrStale))
	}
	show("with a fence:")
	// Output:
	// without a fence: 10
	// token 7 is refused: false
	// token 4 is refused: true
	// with a fence: 20
}
