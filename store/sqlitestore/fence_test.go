package sqlitestore_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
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
