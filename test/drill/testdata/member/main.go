// Member is a service whose function fails after 10 s while the file $BROKEN exists.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

func main() {
	ctx := context.Background()
	st, err := storeurl.FromEnv(ctx, pgstore.Driver(), etcdstore.Driver())
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(service.New(st, "work", service.Options{Member: tenure.Options{TTL: 30 * time.Second}}).Run(ctx, work))
}

func work(ctx context.Context, _ tenure.Term) error {
	log.Print("the work begins")
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(10 * time.Second):
		}
		if _, err := os.Stat(os.Getenv("BROKEN")); err == nil {
			return errors.New("no broker")
		}
	}
}
