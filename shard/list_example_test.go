package shard_test

import (
	"context"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/memstore"
)

// Each tenant gets a shard. Shards start and stop as the result of the function changes.
func ExampleRun_list() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	st := memstore.New() // a real program opens a store that all hosts reach
	defer st.Close()
	m, err := tenure.Join(ctx, st, tenure.Options{})
	if err != nil {
		log.Print(err)
		return
	}
	defer m.Close()

	tenants := func(context.Context) ([]string, error) {
		return []string{"acme"}, nil // a real program queries its database
	}
	err = shard.Run(ctx, m, "tenants", shard.Options{List: tenants}, func(ctx context.Context, t *shard.Term) error {
		fmt.Println("serving", t.Name())
		stop()
		<-ctx.Done()
		return nil
	})
	fmt.Println(err)
	// Output:
	// serving acme
	// run shards "tenants": context canceled
}
