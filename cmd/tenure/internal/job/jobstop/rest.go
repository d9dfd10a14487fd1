package jobstop

import (
	"context"

	"github.com/tenure-go/tenure/internal/keyspace"
	"github.com/tenure-go/tenure/store"
)

// StopRests orders the end of the overlapping commands and background processes of a job's runs, up to the run with the token.
// That work has no term, so its replica polls for the order. Later runs have higher tokens, so the order can stay in the store.
func StopRests(ctx context.Context, st store.Store, job string, token store.Revision, order keyspace.Order) error {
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
