package etcdstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// listConcurrency is how many requests one List call has in flight. Sent sequentially, the reads for one heartbeat of a member with 10,000
// elections would take 79 round trips.
const listConcurrency = 16

// List implements store.Store. It sends one request for every 128 keys and prefixes.
func (s etcd) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if s.reader != nil {
		return s.reader.list(ctx, s.Store, q)
	}
	expiry.OfferAges(ctx, s.age)
	return s.list(ctx, q)
}

// list reads the first part of a query at the current revision, and then the other parts at that same revision.
func (s *Store) list(ctx context.Context, q store.Query) (store.Listing, error) {
	parts := split(q)
	l, err := s.listPart(ctx, parts[0], 0)
	if err != nil {
		return store.Listing{}, err
	}
	for some := range slices.Chunk(parts[1:], listConcurrency) {
		found, errs := make([]store.Listing, len(some)), make([]error, len(some))
		var reading sync.WaitGroup
		for i, part := range some {
			reading.Go(func() { found[i], errs[i] = s.listPart(ctx, part, l.Revision) })
		}
		reading.Wait()
		if err := cmp.Or(errs...); err != nil {
			return store.Listing{}, err
		}
		for _, part := range found {
			l.Entries = append(l.Entries, part.Entries...)
		}
	}
	slices.SortFunc(l.Entries, func(a, b store.Entry) int { return cmp.Compare(a.Key, b.Key) })
	l.Entries = slices.CompactFunc(l.Entries, func(a, b store.Entry) bool { return a.Key == b.Key })
	return l, nil
}

// listPart reads a query that fits into one transaction. Its entries are not sorted.
func (s *Store) listPart(ctx context.Context, q store.Query, rev store.Revision) (store.Listing, error) {
	res, err := s.txn(ctx, "list", s.reads(q, rev, fromOneServer(ctx)))
	if errors.Is(err, store.ErrCompacted) { // the first part's revision has since been compacted
		err = fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	if err != nil {
		return store.Listing{}, err
	}
	l := store.Listing{Revision: store.Revision(res.GetHeader().GetRevision())}
	for _, r := range res.GetResponses() {
		for _, kv := range r.GetResponseRange().GetKvs() {
			l.Entries = append(l.Entries, s.entry(kv))
		}
	}
	return l, nil
}

// split divides a query into parts that each fit in one transaction. It returns at least one part.
func split(q store.Query) (parts []store.Query) {
	for len(parts) == 0 || len(q.Keys)+len(q.Prefixes) > 0 {
		var part store.Query
		part.Keys, q.Keys = take(q.Keys, maxOps)
		part.Prefixes, q.Prefixes = take(q.Prefixes, maxOps-len(part.Keys))
		parts = append(parts, part)
	}
	return parts
}

// take splits a slice into its first n elements and the rest.
func take(all []string, n int) (first, rest []string) {
	n = min(n, len(all))
	return all[:n], all[n:]
}

// reads returns a transaction that reads all of q at revision rev. If serializable is set, one server answers from its local, possibly
// stale data.
func (s *Store) reads(q store.Query, rev store.Revision, serializable bool) *pb.TxnRequest {
	req := &pb.TxnRequest{}
	for _, key := range q.Keys {
		req.Success = append(req.Success, read(s.prefix+key, "", rev))
	}
	for _, prefix := range q.Prefixes {
		end := clientv3.GetPrefixRangeEnd(s.prefix + prefix)
		if prefix == revisions.ReservedPrefix { // every listing reads these keys, and must not read the witnesses of all members
			end = s.prefix + revisions.UnlistedPrefix
		}
		req.Success = append(req.Success, read(s.prefix+prefix, end, rev))
	}
	if len(req.Success) == 0 {
		req.Success = append(req.Success, s.probe(store.Tx{})) // empty query: read only to learn the revision
	}
	for _, op := range req.Success {
		op.GetRequestRange().Serializable = serializable
	}
	if s.readsThroughLog() {
		req.Failure = append(req.Failure, throughLog) // goes in Failure because Success may be at maxOps
	}
	return req
}
