package storetest_test

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storetest"
)

// A program can check a store before it uses it.
func Example() {
	base := memstore.New()
	err := storetest.Verify(context.Background(), storetest.Harness{
		Open: func(context.Context) (store.Store, error) { return base.Open(), nil },
		Compact: func(context.Context, store.Store) error {
			base.Compact(1 << 62)
			return nil
		},
		Slack: 5 * time.Second,
	})
	fmt.Println("rules that are broken or were not exercised:", err)
	// Output: rules that are broken or were not exercised: <nil>
}
