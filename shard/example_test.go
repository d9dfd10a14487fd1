package shard_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store/memstore"
)

// Every replica runs this program, and they divide the tenants among them. Here one replica is alone, so it serves all.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	st := memstore.New() // a real program opens a store that all hosts reach
	defer st.Close()
	member, err := tenure.Join(ctx, st, tenure.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer member.Close()

	tenants := []string{"acme", "globex", "initech"}
	started := make(chan string)
	go func() { // ends the example once all tenants are served
		defer stop()
		for range tenants {
			fmt.Println("serving", <-started)
		}
	}()

	err = shard.Run(ctx, member, "tenants", shard.Options{Names: tenants}, func(ctx context.Context, t *shard.Term) error {
		started <- t.Name()
		<-ctx.Done() // serve the tenant until it moves, or the program stops
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
	// Unordered output:
	// serving acme
	// serving globex
	// serving initech
}
