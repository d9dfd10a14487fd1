package once

import (
	"context"
	"time"

	"github.com/tenure-go/tenure/store"
)

// within sends one request to the store, with a time limit.
func within[Request, Reply any](ctx context.Context, limit time.Duration, send func(context.Context, Request) (Reply, error), r Request) (Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return send(ctx, r)
}

func listWithin(ctx context.Context, st store.Store, q store.Query) (store.Listing, error) {
	return within(ctx, requestTimeout, st.List, q)
}

func commitWithin(ctx context.Context, st store.Store, tx store.Tx) (store.Result, error) {
	return within(ctx, requestTimeout, st.Commit, tx)
}

// unchanged requires that a key is as it was read. known is its entry, or nil if it was absent.
func unchanged(key string, known *store.Entry) store.Cond {
	if known == nil {
		return store.Absent(key)
	}
	return store.ModifiedAt(key, known.Modified)
}

// compareAndSwap returns a transaction that writes a key if it is unchanged and all conditions hold. Otherwise it reads the key.
func compareAndSwap(key string, known *store.Entry, value []byte, conds ...store.Cond) store.Tx {
	return store.Tx{
		If: append([]store.Cond{unchanged(key, known)}, conds...), Then: []store.Op{store.Put(key, value, store.NoLease)}, Else: []string{key},
	}
}
