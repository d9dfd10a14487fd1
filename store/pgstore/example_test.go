package pgstore_test

import (
	"context"
	"log"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/pgstore"
)

// These examples have no Output, because they need a server. So they are compiled, but do not run.

// Run this program on each replica. One of them leads at a time.
func Example() {
	ctx := context.Background()
	st, err := pgstore.OpenURL(ctx, "postgres://app@db-1,db-2/app?schema=billing")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = st.Close() }()
	err = tenure.Lead(ctx, st, "billing", func(_ context.Context, t tenure.Term) error {
		log.Println("leading, token", t.Token())
		return nil
	})
	if err != nil {
		log.Print(err)
	}
}

func ExampleStore_Tx() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, "postgres://app@db-1,db-2/app")
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()
	st, err := pgstore.New(ctx, pool, pgstore.Options{})
	if err != nil {
		log.Print(err)
		return
	}
	defer func() { _ = st.Close() }()
	err = tenure.Lead(ctx, st, "billing", func(ctx context.Context, t tenure.Term) error {
		return st.Tx(ctx, pool, t, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance - 10 WHERE id = 7")
			return err
		})
	})
	if err != nil {
		log.Print(err)
	}
}
