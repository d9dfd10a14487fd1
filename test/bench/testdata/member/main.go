// Command member is the smallest program that leads. A build tag chooses its store, and its
// argument says where the store is. Without an argument it ends at once.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/tenure-go/tenure"
)

func main() {
	if len(os.Args) < 2 {
		return
	}
	ctx := context.Background()
	st, err := open(ctx, os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(tenure.Lead(ctx, st, "member", func(ctx context.Context, _ tenure.Term) error {
		fmt.Println("works")
		<-ctx.Done()
		return nil
	}))
}
