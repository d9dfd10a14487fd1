package storeurl_test

import (
	"context"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// A real program takes the URL from its configuration, and names drivers such as pgstore.Driver().
func Example() {
	ctx := context.Background()
	memory := storeurl.Driver{
		Schemes: []string{"memory"},
		Open:    func(context.Context, string, storeurl.Options) (store.Store, error) { return memstore.New(), nil },
	}
	st, err := storeurl.Open(ctx, "memory:", memory)
	if err != nil {
		log.Fatal(err)
	}
	defer st.Close()

	err = tenure.Lead(ctx, st, "billing", func(_ context.Context, t tenure.Term) error {
		fmt.Println("leading:", t.Held())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: leading: true
}
