package etcdstore

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// maxOps is etcd's limit on the length of each list (If, Then, Else) in a transaction (--max-txn-ops).
const maxOps = 128

// Commit implements store.Store. It never returns ErrConflict.
func (s etcd) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if s.reader != nil {
		return store.Result{}, errReadOnly
	}
	if err := tx.Validate(s.Capabilities()); err != nil {
		return store.Result{}, err
	}
	var res *pb.TxnResponse
	var err error
	if take, ok := revisions.TakeOf(s.revisionStore, tx); ok {
		res, err = s.boundedTake(ctx, tx, take)
	} else {
		res, err = s.txn(ctx, "commit", s.request(tx))
	}
	if err != nil {
		return store.Result{}, err
	}
	out := store.Result{Committed: res.GetSucceeded(), Revision: store.Revision(res.GetHeader().GetRevision())}
	if !out.Committed {
		for _, r := range res.GetResponses() {
			for _, kv := range r.GetResponseRange().GetKvs() {
				out.Entries = append(out.Entries, s.entry(kv))
			}
		}
	}
	return out, nil
}

// request converts tx to an etcd transaction. If tx has no writes, the first operation of its Success list is a probe.
func (s *Store) request(tx store.Tx) *pb.TxnRequest {
	req := &pb.TxnRequest{}
	for _, c := range tx.If {
		req.Compare = append(req.Compare, s.compare(c))
	}
	for _, op := range tx.Then {
		req.Success = append(req.Success, s.write(op))
	}
	for _, key := range tx.Else {
		req.Failure = append(req.Failure, read(s.prefix+key, "", 0))
	}
	if len(tx.Then) == 0 {
		// etcd evaluates a transaction that has no reads or writes against one server's local, possibly stale data. Adding a read makes it
		// linearizable.
		req.Success = append(req.Success, s.probe(tx))
		if s.readsThroughLog() {
			req.Success = append(req.Success, throughLog)
		}
	}
	return req
}

// probe returns a count-only read of the first key in tx's conditions, or of the prefix if tx has none.
func (s *Store) probe(tx store.Tx) *pb.RequestOp {
	key := s.prefix
	if len(tx.If) > 0 {
		key += tx.If[0].Key
	}
	op := read(key, "", 0)
	op.GetRequestRange().CountOnly = true
	return op
}

func (s *Store) write(op store.Op) *pb.RequestOp {
	key := []byte(s.prefix + op.Key)
	if op.Delete {
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
		RequestPut: &pb.PutRequest{Key: key, Value: op.Value, Lease: int64(op.Lease)},
	}}
}

// read returns an operation that reads key, or the range [key, end) if end is set, at revision rev. A rev of 0 means the latest revision.
func read(key, end string, rev store.Revision) *pb.RequestOp {
	r := &pb.RangeRequest{Key: []byte(key), Revision: int64(rev)}
	if end != "" {
		r.RangeEnd = []byte(end)
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func (s *Store) entry(kv *mvccpb.KeyValue) store.Entry {
	return store.Entry{
		Key:      string(kv.Key[len(s.prefix):]),
		Value:    kv.Value,
		Created:  store.Revision(kv.CreateRevision),
		Modified: store.Revision(kv.ModRevision),
		Lease:    store.LeaseID(kv.Lease),
	}
}

// Compare converts a condition to an etcd comparison, for use in your own client's transactions. Given a term's condition, a transaction
// takes effect only while that term is current:
//
//	client.Txn(ctx).If(st.Compare(leadership.Guard().Cond())).Then(...)
//
// The client must not add a namespace of its own to keys. If s has never been used, Compare first reads the offset between tokens and etcd's
// revisions, for up to 10 s. If that fails, a term's condition does not hold.
func (s *Store) Compare(c store.Cond) clientv3.Cmp {
	if c.Kind == store.CondModifiedAt && !revisions.HasOffset(s.revisionStore) {
		_, _ = s.List(s.ctx, store.Query{})
	}
	c = revisions.Own(s.revisionStore, c)
	target, result, rev := condition(c)
	revision, is := clientv3.ModRevision, map[pb.Compare_CompareResult]string{pb.Compare_EQUAL: "=", pb.Compare_GREATER: ">", pb.Compare_LESS: "<"}
	if target == pb.Compare_CREATE {
		revision = clientv3.CreateRevision
	}
	return clientv3.Compare(revision(s.prefix+c.Key), is[result], rev)
}

// compare converts c, whose revision must be a raw etcd revision, to the protobuf form used in requests. It can't reuse Compare, because
// clientv3.Cmp isn't convertible to pb.Compare in every supported version of the client.
func (s *Store) compare(c store.Cond) *pb.Compare {
	target, result, rev := condition(c)
	cmp := &pb.Compare{Key: []byte(s.prefix + c.Key), Target: target, Result: result}
	if target == pb.Compare_CREATE {
		cmp.TargetUnion = &pb.Compare_CreateRevision{CreateRevision: rev}
	} else {
		cmp.TargetUnion = &pb.Compare_ModRevision{ModRevision: rev}
	}
	return cmp
}

// condition returns the parts of an etcd comparison: the key's revision to compare (create or mod), the operator and the operand.
func condition(c store.Cond) (pb.Compare_CompareTarget, pb.Compare_CompareResult, int64) {
	switch {
	case c.Kind == store.CondAbsent:
		return pb.Compare_CREATE, pb.Compare_EQUAL, 0
	case c.Kind == store.CondExists:
		return pb.Compare_CREATE, pb.Compare_GREATER, 0
	case c.Kind == store.CondModifiedAt && c.Revision > 0:
		return pb.Compare_MOD, pb.Compare_EQUAL, int64(c.Revision)
	default: // never holds, unlike "= 0", because etcd gives an absent key revision 0
		return pb.Compare_MOD, pb.Compare_LESS, 0
	}
}
