package jobstop

import (
	"context"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/store"
)

// StopDetached orders the end of the overlapping commands and background processes of a job's runs, up to the run with the token.
// That work has no term, so its replica polls for the order. Later runs have higher tokens, so the order can stay in the store.
func StopDetached(ctx context.Context, st store.Store, job string, token store.Revision, order keyspace.Order) error {
	request := keyspace.NewControl(order)
	request.Token, request.Stop = token, true
	put := store.Put(keyspace.DataPrefix+keyspace.JobStopKey(job), keyspace.Encode(request), store.NoLease)
	return store.Await(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_, err := st.Commit(ctx, store.Tx{Then: []store.Op{put}})
		return err
	}, nil)
}

// StoppedUpTo returns the token of the last order of StopDetached, or 0.
func StoppedUpTo(ctx context.Context, st store.Store, job string) (store.Revision, error) {
	l, err := list(ctx, st, store.Keys(keyspace.DataPrefix+keyspace.JobStopKey(job)))
	if err != nil || len(l.Entries) == 0 {
		return 0, err
	}
	order, _ := keyspace.DecodeControl(l.Entries[0].Value) // the next order replaces an unreadable one
	return order.Token, nil
}
