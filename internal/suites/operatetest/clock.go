package operatetest

import (
	"context"
	"fmt"
	"time"

	"github.com/tenure-go/tenure/store"
)

// TellsTime checks store.Now on a store whose server runs on this host, and so has the same clock.
func TellsTime(ctx context.Context, st store.Store) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var before, now time.Time
	if err := store.Await(ctx, func(ctx context.Context) (err error) {
		before = time.Now()
		now, err = store.Now(ctx, st)
		return err
	}, nil); err != nil {
		return err
	}
	const cached = 2 * time.Second // some servers round the time down, and refresh it only once a second
	if after := time.Now(); now.Before(before.Add(-cached)) || now.After(after) {
		return fmt.Errorf("the store's time is %v, want a time between %v and %v", now, before, after)
	}
	return nil
}
