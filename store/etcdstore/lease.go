package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/tenure-go/tenure/internal/storectx/renewal"
	"github.com/tenure-go/tenure/store"
)

// Grant implements store.Store. The TTL is rounded up to whole seconds, and to at least Capabilities.MinTTL.
func (s etcd) Grant(ctx context.Context, ttl time.Duration) (store.Lease, error) {
	if s.reader != nil {
		return store.Lease{}, errReadOnly
	}
	seconds := int64(ttl / time.Second)
	if ttl%time.Second > 0 {
		seconds++
	}
	l, err := s.grant(ctx, fmt.Sprintf("grant a lease of %v", ttl), max(seconds, 1))
	if err == nil {
		s.backings.update(l.Lease, func(by *backing) { *by = backing{born: l.born, valid: true, alone: true} })
	}
	return l.Lease, err
}

// duration converts seconds to a Duration. It clamps the result, because etcd's maximum TTL would overflow.
func duration(seconds int64) time.Duration {
	const longest = int64(1<<63-1) / int64(time.Second)
	return time.Duration(min(seconds, longest)) * time.Second
}

// Renew implements store.Store. It also renews the lease's witness, or grants one; see witness.go.
func (s etcd) Renew(ctx context.Context, id store.LeaseID) (time.Duration, error) {
	if s.reader != nil {
		return 0, errReadOnly
	}
	by, ids := s.backings.get(id), []store.LeaseID{id}
	if by.witness != store.NoLease {
		ids = []store.LeaseID{by.witness, id} // in this order, the witness of a crashed member expires first, and delays no takeover
	}
	ttls, err := s.keepAlive(ctx, fmt.Sprintf("renew lease %x", int64(id)), ids)
	if err != nil {
		return 0, err
	}
	l := store.Lease{ID: id, TTL: ttls[len(ttls)-1]}
	if l.TTL <= 0 {
		return 0, fmt.Errorf("%w: etcd: lease %x", store.ErrLeaseNotFound, int64(id))
	}
	by.valid = by.valid && ttls[0] > 0
	renewed, _ := s.term.begin()
	if err := renewal.Finish(ctx, func(ctx context.Context) error { return s.confirm(ctx, l, by, renewed) }); err != nil {
		return 0, err
	}
	return l.TTL, nil
}

// keepAlive renews leases in order, in one round trip, and returns their TTLs. The TTL of a missing lease is not positive.
func (s *Store) keepAlive(ctx context.Context, what string, ids []store.LeaseID) ([]time.Duration, error) {
	ttls := make([]time.Duration, len(ids))
	err := s.call(ctx, what, func(ctx context.Context, opts []grpc.CallOption) error {
		s.conns.beginRenewal()
		stream, err := s.conns.keepAlive(ctx, opts...)
		if err != nil {
			return err
		}
		for _, id := range ids {
			_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)}) // if Send fails, Recv returns the error
		}
		for i := range ids {
			res, err := stream.Recv()
			if err != nil {
				return err
			}
			ttls[i] = duration(res.GetTTL())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.conns.renewed()
	return ttls, nil
}

// age returns a lower bound on the time since a lease was last renewed. It subtracts a second because etcd rounds the remaining TTL down.
func (s etcd) age(ctx context.Context, id store.LeaseID) (least time.Duration, exists bool, err error) {
	res, err := do(ctx, s.Store, fmt.Sprintf("read lease %x", int64(id)), s.conns.timeToLive, &pb.LeaseTimeToLiveRequest{ID: int64(id)})
	if err != nil || res.GetTTL() < 0 {
		return 0, false, err
	}
	return duration(max(res.GetGrantedTTL()-res.GetTTL()-1, 0)), true, nil
}

// Revoke implements store.Store.
func (s etcd) Revoke(ctx context.Context, id store.LeaseID) error {
	if s.reader != nil {
		return errReadOnly
	}
	_, err := do(ctx, s.Store, fmt.Sprintf("revoke lease %x", int64(id)), s.conns.revoke, &pb.LeaseRevokeRequest{ID: int64(id)})
	if err == nil || errors.Is(err, store.ErrLeaseNotFound) {
		s.dismiss(ctx, id)
	}
	return err
}
