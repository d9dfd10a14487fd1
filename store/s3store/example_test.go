package s3store_test

import (
	"context"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store/s3store"
)

// Run this program on each replica. One of them leads at a time. It needs a server, so go test only compiles it.
func Example() {
	ctx := context.Background()
	st, err := s3store.OpenURL(ctx, "s3://my-bucket/billing?region=eu-west-1")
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
