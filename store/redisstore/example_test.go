package redisstore_test

import (
	"context"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/redisstore"
)

// Run this program on each replica. One of them leads at a time. It needs a server, so go test only compiles it.
func Example() {
	ctx := context.Background()
	st, err := redisstore.OpenURL(ctx, "redis://redis-1/?name=billing")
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
