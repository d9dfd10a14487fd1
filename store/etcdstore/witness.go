package etcdstore

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// Say etcd's leader is frozen for longer than a TTL. The other servers elect a successor, which keeps renewing the leases. When the frozen
// server resumes, it sees them all as expired, and revokes them. Their seats look free while their holders still work. It sends 16
// revocations at a time, and each batch may wait 7 s for a timeout, so no fixed delay would be safe.
//
// But that server can revoke only leases that it knew. So a lease that has lived through one of etcd's elections gets a "witness": a second
// lease, granted in the current Raft term, and renewed together with the first. A witness whose lease is gone is an "orphan". It shows that
// the holder may still be working.
//
//	state of a lease         event                                    next state
//	self-backed, witnessed   a renewal is followed by another term    witnessed, by a new witness; an earlier one expires
//	self-backed              it expires, or Revoke is called          ended
//	witnessed                it expires, or etcd revokes it early     orphaned
//	witnessed, orphaned      Revoke is called                         ended
//	orphaned                 its witnesses expire                     ended
//
// Invariants:
//
//   - W1. A renewal counts only if its backing lease (the witness, or else the lease itself) was granted in the Raft term that a linearizable
//     request shows afterwards, or was granted after the renewal. Earlier leaders of etcd never knew that lease, the current one has seen
//     the renewal, and later ones restart the TTL. So the backing lease outlives the holder's deadline.
//   - W2. A witness's key goes only when the witness expires, or when Revoke is called, which means that the work has stopped. So a holder
//     that may work without its seat has an orphan.
//   - W3. A seat is taken only if it was free at a revision without orphans, and nobody has taken it since; see take.go.

const (
	// A hedged request is sent up to hedges times, hedgeAfter apart.
	hedges     = 3
	hedgeAfter = 250 * time.Millisecond
)

// raftTerm tracks the Raft term in the replies to linearizable requests. Those are numbered in the order in which they are sent.
type raftTerm struct {
	mu     sync.Mutex
	sent   uint64 // the number of the last request
	newest uint64 // the highest number that has a reply
	term   uint64 // the term in that reply; not the highest term, because a restore lowers it
}

// begin numbers a request. It also returns the term known so far.
func (r *raftTerm) begin() (request, term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent++
	return r.sent, r.term
}

func (r *raftTerm) answered(request uint64, h *pb.ResponseHeader) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if request > r.newest {
		r.newest, r.term = request, h.GetRaftTerm()
	}
}

// after returns the term, and reports whether a request that was sent after the given one has shown it.
func (r *raftTerm) after(request uint64) (term uint64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.term, r.newest > request
}

// backing describes what backs a lease. The zero value stands for a lease that another handle has granted.
type backing struct {
	witness store.LeaseID // NoLease while the lease backs itself
	born    uint64        // the backing lease was granted in this Raft term or a later one
	valid   bool          // born is known, and the witness has not been found missing
	alone   bool          // this handle has granted the lease, and has never tried to record a witness
	until   time.Time     // when the entry may be dropped
}

// backings remembers the backing of each lease that this handle has granted or renewed.
type backings struct {
	mu      sync.Mutex
	leases  map[store.LeaseID]backing
	pruneAt int // the number of leases at which the expired ones are dropped
}

func (b *backings) get(id store.LeaseID) backing {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.leases[id]
}

// update changes the backing of l, and keeps it for another TTL.
func (b *backings) update(l store.Lease, change func(*backing)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now, by := time.Now(), b.leases[l.ID]
	if len(b.leases) >= b.pruneAt {
		maps.DeleteFunc(b.leases, func(_ store.LeaseID, by backing) bool { return now.After(by.until) })
		b.pruneAt = 2 * (len(b.leases) + 1)
	}
	change(&by)
	by.until = now.Add(l.TTL)
	b.leases[l.ID] = by
}

// txn sends a transaction, and notes the Raft term in its reply.
func (s *Store) txn(ctx context.Context, what string, req *pb.TxnRequest) (*pb.TxnResponse, error) {
	request, _ := s.term.begin()
	res, err := do(ctx, s, what, s.conns.txn, req)
	if err == nil && !fromOneServer(ctx) {
		s.term.answered(request, res.GetHeader())
	}
	return res, err
}

// granted is a new lease.
type granted struct {
	store.Lease
	born uint64 // see backing
}

// grant creates a lease. Its Raft term is the one known before the request. The reply's header will not do: it is filled in afterwards,
// when the next term may have begun.
func (s *Store) grant(ctx context.Context, what string, seconds int64) (granted, error) {
	request, term := s.term.begin()
	res, err := do(ctx, s, what, s.conns.grant, &pb.LeaseGrantRequest{TTL: seconds})
	if err != nil {
		return granted{}, err
	}
	s.term.answered(request, res.GetHeader())
	return granted{store.Lease{ID: store.LeaseID(res.GetID()), TTL: duration(res.GetTTL())}, term}, nil
}

// confirm completes a renewal of l and its backing (W1). renewed is a request number from after the renewal's reply.
//
// The renewal's own header proves nothing. A follower forwards a renewal to the new leader, but shows the term of the last entry that it
// has applied itself.
func (s *Store) confirm(ctx context.Context, l store.Lease, by backing, renewed uint64) error {
	term, ok := s.term.after(renewed)
	if !ok {
		if _, err := s.listPart(ctx, store.Query{}, 0); err != nil {
			return err
		}
		term, _ = s.term.after(renewed)
	}
	if by.valid && term == by.born {
		s.backings.update(l, func(*backing) {})
		return nil
	}
	err := s.addWitness(ctx, l)
	switch {
	case isFull(err): // nobody can take a seat while etcd is full, so the holder keeps working
		return nil
	case errors.Is(err, store.ErrLeaseNotFound): // it may be the witness; the next renewal will tell
		return unavailable("record a witness of lease %x: one of the two leases has ended", int64(l.ID))
	}
	return err
}

// addWitness grants a witness for l, and records it.
func (s *Store) addWitness(ctx context.Context, l store.Lease) error {
	seconds := int64(l.TTL / time.Second)
	w, err := hedged(ctx, func(ctx context.Context) (granted, error) { return s.grant(ctx, "grant a witness", seconds) })
	if err != nil {
		return err
	}
	s.backings.update(l, func(by *backing) { by.alone = false }) // the write may take effect even if it fails
	s.takes.witnessed.Store(true)
	// Each witness has its own key. Otherwise a late copy of this request could replace a newer witness with one that is no longer renewed.
	onLease, onWitness := revisions.WitnessKeys(l.ID, w.ID)
	_, err = hedged(ctx, func(ctx context.Context) (*pb.TxnResponse, error) {
		return s.txn(ctx, "record a witness", &pb.TxnRequest{Success: []*pb.RequestOp{
			s.write(store.Put(onLease, nil, l.ID)),
			s.write(store.Put(onWitness, strconv.AppendInt(nil, seconds, 10), w.ID)),
			s.write(store.Put(revisions.WitnessedKey, nil, store.NoLease)),
		}})
	})
	if err == nil {
		s.backings.update(l, func(by *backing) { by.witness, by.born, by.valid = w.ID, w.born, true })
	}
	return err
}

// dismiss deletes the keys of the witnesses of a lease that has ended, and whose work has stopped (W2). If that fails, they expire.
func (s *Store) dismiss(ctx context.Context, id store.LeaseID) {
	if s.backings.get(id).alone {
		return
	}
	onLease, _ := revisions.WitnessKeys(id, store.NoLease)
	from := s.prefix + onLease
	_, _ = hedged(ctx, func(ctx context.Context) (*pb.TxnResponse, error) {
		all := &pb.DeleteRangeRequest{Key: []byte(from), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(from))}
		op := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: all}}
		return s.txn(ctx, "dismiss a witness", &pb.TxnRequest{Success: []*pb.RequestOp{op}})
	})
}

// hedged calls send again while there is no result, and returns the first one. The request must be safe to repeat.
//
// A witness is needed just when a server has failed, and every third request may still go to that server. Waiting for the next heartbeat
// would cost leaders their terms.
func hedged[T any](ctx context.Context, send func(context.Context) (T, error)) (first T, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var once sync.Once
	var copies sync.WaitGroup
	for i := range hedges {
		copies.Go(func() {
			if i == 0 || retry.Sleep(ctx, time.Duration(i)*hedgeAfter) {
				res, failed := send(ctx)
				once.Do(func() { first, err = res, failed })
				cancel()
			}
		})
	}
	copies.Wait()
	return first, err
}

// isFull reports whether err means that etcd's database has reached its quota.
func isFull(err error) bool {
	return errors.Is(err, rpctypes.ErrGRPCNoSpace) || errors.Is(err, rpctypes.ErrNoSpace)
}
