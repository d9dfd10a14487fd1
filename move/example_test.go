package move_test

import (
	"context"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/move"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// After a move, the tokens in the new store are higher than those in the old one. So fences need no reset.
func Example() {
	ctx := context.Background()
	open := func() store.Store { return regstore.New(regstore.NewMemory(), regstore.Options{}) }
	from, to := open(), open() // in a real program, for example SQLite and PostgreSQL
	defer from.Close()
	defer to.Close()
	leadIn := func(st store.Store) (token tenure.Token) {
		err := tenure.Lead(ctx, st, "billing", func(_ context.Context, t tenure.Term) error {
			token = t.Token()
			return nil
		})
		if err != nil {
			log.Fatal(err)
		}
		return token
	}

	before := leadIn(from)
	if err := move.Election(ctx, from, to, "billing", move.Options{}); err != nil {
		log.Fatal(err)
	}
	fmt.Println("the token has risen:", leadIn(to) > before)
	// Output: the token has risen: true
}
