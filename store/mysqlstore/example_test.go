package mysqlstore_test

import (
	"context"
	"database/sql"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/mysqlstore"
)

// Run this program on each replica. One of them leads at a time. It needs a server, so go test only compiles it.
func Example() {
	ctx := context.Background()
	db, err := sql.Open("mysql", "app@tcp(localhost)/shop")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	st, err := mysqlstore.Open(ctx, db, mysqlstore.Options{})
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
