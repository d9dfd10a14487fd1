package tenure_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func ExampleMember_TryLead() {
	ctx := context.Background()
	st := memstore.New()
	defer st.Close()
	reindex := func(id string, meanwhile func()) {
		m, err := tenure.Join(ctx, st, tenure.Options{ID: id})
		if err != nil {
			log.Fatal(err)
		}
		defer m.Close()
		err = m.TryLead(ctx, "reindex", func(context.Context, tenure.Term) error {
			fmt.Println(id, "works")
			meanwhile()
			return nil
		}, tenure.LeadOptions{})
		switch {
		case errors.Is(err, tenure.ErrTaken):
			fmt.Println(id, "skips:", err)
		case errors.Is(err, store.ErrUnavailable):
			fmt.Println(id, "cannot tell:", err)
		case err != nil:
			fmt.Println(id, "has failed:", err)
		}
	}
	reindex("a", func() { reindex("b", func() {}) })
	reindex("c", func() {})
	// Output:
	// a works
	// b skips: try "reindex": tenure: the election is taken: member "a" leads
	// c works
}
