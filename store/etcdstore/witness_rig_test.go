package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// longTTL is so long that no lease expires during a test.
const longTTL = 10 * time.Minute

// rig is a store in a real etcd. Its handles can be told that etcd has elected a new leader, and their requests can be intercepted.
type rig struct {
	*testing.T
	conf  Config
	raw   *clientv3.Client
	shift atomic.Int64 // added to the Raft term in each reply, except in those to renewals, as on a follower that lags
}

func newRig(t *testing.T, conf Config) *rig { return &rig{T: t, conf: conf, raw: newClient(t, conf)} }

// hook runs in place of a request, and calls send to pass it on.
type hook func(ctx context.Context, req any, send func(context.Context) error) error

// spy is a handle whose requests are recorded.
type spy struct {
	*Store
	r    *rig
	hook atomic.Pointer[hook]

	mu       sync.Mutex
	requests []any // all but renewals
	renewed  []store.LeaseID
	listed   int // the number of replies that had a witness's key
}

func (r *rig) open() *spy {
	r.Helper()
	s := &spy{r: r}
	client, err := clientv3.New(clientv3.Config{Endpoints: r.conf.Endpoints, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(s.unary), grpc.WithChainStreamInterceptor(s.stream),
	}})
	testenv.Check(r, err)
	r.Cleanup(func() { _ = client.Close() })
	testenv.Check(r, store.Await(r.Context(), func(ctx context.Context) (err error) {
		s.Store, err = New(ctx, client, r.conf.Prefix)
		return err
	}, nil))
	r.Cleanup(func() { _ = s.Close() })
	return s
}

func (s *spy) unary(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, next grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	s.mu.Lock()
	s.requests = append(s.requests, req)
	s.mu.Unlock()
	send := func(ctx context.Context) error { return next(ctx, method, req, reply, cc, opts...) }
	var err error
	if h := s.hook.Load(); h != nil {
		err = (*h)(ctx, req, send)
	} else {
		err = send(ctx)
	}
	if res, ok := reply.(interface{ GetHeader() *pb.ResponseHeader }); ok && res.GetHeader() != nil {
		res.GetHeader().RaftTerm += uint64(s.r.shift.Load())
	}
	if res, ok := reply.(*pb.TxnResponse); ok && hasWitness(res) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.listed++
	}
	return err
}

func hasWitness(res *pb.TxnResponse) bool {
	for _, op := range res.GetResponses() {
		for _, kv := range op.GetResponseRange().GetKvs() {
			if strings.Contains(string(kv.Key), keyspace.WitnessesPrefix) {
				return true
			}
		}
		if hasWitness(op.GetResponseTxn()) {
			return true
		}
	}
	return false
}

func (s *spy) stream(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, next grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := next(ctx, desc, cc, method, opts...)
	return spiedStream{stream, s}, err
}

type spiedStream struct {
	grpc.ClientStream
	s *spy
}

func (st spiedStream) SendMsg(m any) error {
	if req, ok := m.(*pb.LeaseKeepAliveRequest); ok {
		st.s.mu.Lock()
		st.s.renewed = append(st.s.renewed, store.LeaseID(req.ID))
		st.s.mu.Unlock()
	}
	return st.ClientStream.SendMsg(m)
}

// once runs h in place of the next request that matches.
func (s *spy) once(matches func(req any) bool, h hook) {
	var used atomic.Bool
	s.hook.Store(new(hook(func(ctx context.Context, req any, send func(context.Context) error) error {
		if matches(req) && used.CompareAndSwap(false, true) {
			return h(ctx, req, send)
		}
		return send(ctx)
	})))
}

// cost holds what a handle has sent and received.
type cost struct {
	requests int // without renewals
	renewed  []store.LeaseID
	listed   int
}

func (s *spy) costOf(f func()) cost {
	s.mu.Lock()
	s.requests, s.renewed, s.listed = nil, nil, 0
	s.mu.Unlock()
	f()
	s.mu.Lock()
	defer s.mu.Unlock()
	return cost{len(s.requests), s.renewed, s.listed}
}

func isGrant(req any) bool {
	_, ok := req.(*pb.LeaseGrantRequest)
	return ok
}

// writes returns a function that matches the transactions that put or delete a key with the given part.
func writes(part string) func(any) bool {
	return func(req any) bool {
		txn, _ := req.(*pb.TxnRequest)
		for _, op := range txn.GetSuccess() {
			if strings.Contains(string(op.GetRequestPut().GetKey())+string(op.GetRequestDeleteRange().GetKey()), part) {
				return true
			}
		}
		return false
	}
}

func (s *spy) lease(ttl time.Duration) store.LeaseID {
	s.r.Helper()
	l, err := s.Grant(s.r.Context(), ttl)
	testenv.Check(s.r, err)
	return l.ID
}

func (s *spy) renew(id store.LeaseID) {
	s.r.Helper()
	testenv.Check(s.r, store.Await(s.r.Context(), func(ctx context.Context) error {
		_, err := s.Renew(ctx, id)
		return err
	}, nil))
}

// witnessed returns a lease that has lived through one of etcd's elections.
func (s *spy) witnessed(ttl time.Duration) store.LeaseID {
	s.r.Helper()
	id := s.lease(ttl)
	s.r.shift.Add(1)
	s.renew(id)
	return id
}

func (s *spy) witnessOf(id store.LeaseID) store.LeaseID { return s.backings.get(id).witness }

func (s *spy) release(id store.LeaseID) {
	s.r.Helper()
	if err := s.Revoke(s.r.Context(), id); !errors.Is(err, store.ErrLeaseNotFound) {
		testenv.Check(s.r, err)
	}
}

func (s *spy) commits(tx store.Tx) {
	s.r.Helper()
	if res, err := s.Commit(s.r.Context(), tx); err != nil || !res.Committed {
		s.r.Fatalf("got %+v, %v; want a commit", res, err)
	}
}

func (s *spy) waits(tx store.Tx) {
	s.r.Helper()
	if res, err := s.Commit(s.r.Context(), tx); !isEarlyEnd(err) {
		s.r.Fatalf("got %+v, %v; want a wait", res, err)
	}
}

func isEarlyEnd(err error) bool {
	_, ok := errors.AsType[interface {
		error
		RetryAfter() time.Duration
	}](err)
	return ok && errors.Is(err, store.ErrUnavailable)
}

// endEarly revokes leases as a former leader of etcd does.
func (r *rig) endEarly(ids ...store.LeaseID) {
	r.Helper()
	for _, id := range ids {
		_, err := r.raw.Revoke(r.Context(), clientv3.LeaseID(id))
		testenv.Check(r, err)
	}
}

// witnesses returns the leases that are recorded as witnesses of id.
func (r *rig) witnesses(id store.LeaseID) (ids []store.LeaseID) {
	r.Helper()
	prefix, err := checkPrefix(r.conf.Prefix)
	testenv.Check(r, err)
	res, err := r.raw.Get(r.Context(), prefix+keyspace.WitnessesOf(id)+"/", clientv3.WithPrefix())
	testenv.Check(r, err)
	for _, kv := range res.Kvs {
		ids = append(ids, store.LeaseID(kv.Lease))
	}
	return ids
}

// taking returns a transaction that puts absent keys on a lease of the given TTL.
func taking(lease store.LeaseID, ttl time.Duration, keys ...string) store.Tx {
	tx := store.Tx{Else: keys[:1]}
	value := keyspace.Encode(keyspace.NewSeat(keyspace.SessionID(lease), "m", "", ttl))
	for _, key := range keys {
		tx.If, tx.Then = append(tx.If, store.Absent(key)), append(tx.Then, store.Put(key, value, lease))
	}
	return tx
}

func takingSeat(lease store.LeaseID, election string) store.Tx {
	return taking(lease, longTTL, keyspace.SeatKey(election))
}

// takingShards returns a transaction that gives out n shards of a group.
func takingShards(lease store.LeaseID, group string, n int) store.Tx {
	var keys []string
	for i := range n {
		keys = append(keys, fmt.Sprint(keyspace.DataPrefix, keyspace.GroupOf(group), keyspace.GroupSeats, i))
	}
	return taking(lease, longTTL, keys...)
}
