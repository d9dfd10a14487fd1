package sqlitestore_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/sqlitestore"
)

func Example() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ctx := context.Background()

	// Every process of the host opens the same file.
	st, err := sqlitestore.Open(ctx, filepath.Join(dir, "tenure.db"), sqlitestore.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = st.Close() }()

	err = tenure.Lead(ctx, st, "billing", func(_ context.Context, t tenure.Term) error {
		fmt.Println("leading:", t.Held())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: leading: true
}
