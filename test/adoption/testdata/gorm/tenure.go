package main

import (
	"context"
	"database/sql"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/pgstore"
)

func lead(ctx context.Context, db *sql.DB) error {
	st, err := pgstore.FromDB(ctx, db, pgstore.Options{})
	if err != nil {
		return err
	}
	defer st.Close()
	return tenure.Lead(ctx, st, "work", func(ctx context.Context, _ tenure.Term) error {
		log.Print("the program leads")
		<-ctx.Done()
		return nil
	})
}
