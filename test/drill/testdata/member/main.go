// Member is a service whose function fails after 10 s while the file $BROKEN exists. With the argument "hang", the function hangs
// instead, and the health check of its own process notices that.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"slices"
	"sync/atomic"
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
	member := tenure.Options{TTL: 30 * time.Second, Health: health, NeverExit: true} // otherwise hung work ends with its process
	log.Fatal(service.New(st, "work", service.Options{Member: member}).Run(ctx, work))
}

var hangs atomic.Bool

func health(context.Context) error {
	if hangs.Load() {
		return errors.New("no progress")
	}
	return nil
}

func broken() bool {
	_, err := os.Stat(os.Getenv("BROKEN"))
	return err == nil
}

func work(ctx context.Context, _ tenure.Term) error {
	log.Print("the work begins")
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(10 * time.Second):
		}
		if broken() && !slices.Contains(os.Args, "hang") {
			return errors.New("no broker")
		}
		for broken() {
			hangs.Store(true)
			time.Sleep(time.Second)
		}
		hangs.Store(false)
	}
}
