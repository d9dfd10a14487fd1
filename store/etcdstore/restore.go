package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// AfterRestore makes all Tenure stores in a cluster safe to use after the cluster was restored from a backup. Their tokens continue above
// all earlier ones, and each election waits for one TTL, so that any leader from the old cluster has stopped. Call it before members can
// reach the cluster. A second call restarts the wait. Package embedded calls it automatically.
//
// Errors: [store.ErrUnsupported] for a store written by a newer release, and the client's errors.
func AfterRestore(ctx context.Context, client *clientv3.Client) error {
	const page = 10_000
	for from, more := "\x00", true; more; {
		res, err := client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithKeysOnly(), clientv3.WithLimit(page))
		if err != nil {
			return fmt.Errorf("etcd: look for stores: %w", err)
		}
		for _, kv := range res.Kvs {
			from = string(kv.Key) + "\x00"
			prefix, isRecord := strings.CutSuffix(string(kv.Key), revisions.RecordKey)
			if !isRecord {
				continue
			}
			if err := protect(ctx, client, prefix); err != nil {
				return fmt.Errorf("etcd: the store under %q: %w", prefix, err)
			}
		}
		more = res.More
	}
	return nil
}

// protect applies AfterRestore to the store under prefix: it raises the store's tokens and starts its wait.
func protect(ctx context.Context, client *clientv3.Client, prefix string) error {
	key := prefix + revisions.RecordKey
	for {
		res, err := client.Get(ctx, key)
		if err != nil || len(res.Kvs) == 0 {
			return err
		}
		ops, err := revisions.AfterRestore(res.Kvs[0].Value, store.Revision(res.Header.Revision), func(ttl time.Duration) (store.LeaseID, error) {
			lease, err := client.Grant(ctx, int64(math.Ceil(ttl.Seconds())))
			if err != nil {
				return store.NoLease, err
			}
			return store.LeaseID(lease.ID), nil
		})
		if errors.Is(err, store.ErrUnavailable) { // not a valid record, so no member can lead under this prefix
			return nil
		}
		if err != nil {
			return err
		}
		var puts []clientv3.Op
		for _, op := range ops {
			puts = append(puts, clientv3.OpPut(prefix+op.Key, string(op.Value), clientv3.WithLease(clientv3.LeaseID(op.Lease))))
		}
		done, err := client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", res.Kvs[0].ModRevision)).Then(puts...).Commit()
		if err != nil || done.Succeeded {
			return err
		}
	}
}
