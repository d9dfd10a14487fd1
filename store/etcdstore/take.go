package etcdstore

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure/internal/concurrency/batch"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/revisions"
)

// A seat may be free only because etcd has ended its holder's lease early; see witness.go. So a commit that takes a free seat (a "take")
// must rule out orphans (W3). While there is no witness, that is one more condition. Otherwise a take has three steps:
//
//  1. Check that the commit's conditions hold, so the seat is free at some revision R.
//  2. List the witnesses at R or later, until there is no orphan. A single take does this in the same request as step 1. Concurrent takes
//     share their listings.
//  3. Commit, provided that neither the seat's "stamp" nor WitnessedKey was written after R, and rewrite the stamp.
//
// Step 3 may arrive late, after a rival has taken the seat and lost it early. Either that rival has rewritten the stamp, or it took the seat
// while there was no witness, and its own witness has rewritten WitnessedKey.
//
// A take needs no memory, so a process that starts after the early end waits, too.
//
// The conditions are added to the caller's transaction. Nesting it would be simpler, but etcd's quota ignores nested writes.

const (
	// orphanPatience is how long a take waits for orphans before it fails. After a crash or a Revoke, a witness goes just after its lease.
	orphanPatience = 500 * time.Millisecond
	// The delay between two listings of the witnesses doubles from minOrphanPoll to maxOrphanPoll.
	minOrphanPoll, maxOrphanPoll = 2 * time.Millisecond, 64 * time.Millisecond
)

// takes is the state that the takes of one handle share. It only saves requests.
type takes struct {
	witnessed atomic.Bool  // there were witnesses when the handle last looked
	running   atomic.Int32 // the number of takes in progress
	listings  batch.Queue[struct{}, []orphan]
	turns     sync.Map // a semaphore for each stamp; see Store.awaitTurn
}

// orphan is a witness whose lease is gone.
type orphan struct {
	witness store.LeaseID
	ttl     time.Duration // 0 if it is unknown
}

// verdict is what a request of a take has shown.
type verdict struct {
	final   *pb.TxnResponse   // the commit has taken effect, or one of the caller's conditions has failed
	free    int64             // otherwise, a revision at which the caller's conditions held
	listing *pb.RangeResponse // the witnesses at that revision; nil if they were not read
}

// take commits tx, which takes a free seat.
func (s *Store) take(ctx context.Context, tx store.Tx, t revisions.Take) (*pb.TxnResponse, error) {
	s.takes.running.Add(1)
	defer s.takes.running.Add(-1)
	var v verdict
	var err error
	if s.takes.witnessed.Load() {
		v, err = s.check(ctx, tx)
	} else {
		v, err = s.commitIf(ctx, tx, unchangedUnder(s.prefix+revisions.WitnessesPrefix, 0))
	}
	stamped := tx
	stamped.Then = append(slices.Clip(tx.Then), store.Put(t.Stamp, nil, store.NoLease))
	for try := 1; err == nil && v.final == nil; try++ {
		if try == 2 {
			done, err := s.awaitTurn(ctx, t.Stamp)
			if err != nil {
				return nil, err
			}
			defer done()
			if v, err = s.check(ctx, tx); err != nil || v.final != nil {
				return v.final, err
			}
		}
		if err := s.awaitOrphans(ctx, v.listing, t.Longest); err != nil {
			return nil, err
		}
		guards := []*pb.Compare{unchanged(s.prefix+t.Stamp, v.free), unchanged(s.prefix+revisions.WitnessedKey, v.free)}
		if len(tx.If)+len(guards) > maxOps { // one range covers both keys, but also the stamps of other seats
			guards = []*pb.Compare{unchangedUnder(s.prefix+revisions.UnlistedPrefix, v.free)}
		}
		v, err = s.commitIf(ctx, stamped, guards...)
	}
	return v.final, err
}

// awaitTurn orders the takes of this handle that have collided on a stamp. Thousands of elections have only 256 stamps, and if all losers
// retried together, the number of requests would be quadratic.
func (s *Store) awaitTurn(ctx context.Context, stamp string) (done func(), err error) {
	value, _ := s.takes.turns.LoadOrStore(stamp, make(chan struct{}, 1))
	turn := value.(chan struct{})
	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// commitIf commits tx if the guards hold, too. If it is refused, the verdict says whether the caller's conditions held.
func (s *Store) commitIf(ctx context.Context, tx store.Tx, guards ...*pb.Compare) (verdict, error) {
	req, check := s.request(tx), s.checkRequest(tx)
	req.Compare, req.Failure = append(req.Compare, guards...), nil
	if length(req)+length(check) <= maxOps { // etcd's limit applies to the sum
		req.Failure = []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: check}}}
	}
	res, err := s.txn(ctx, "commit", req)
	switch {
	case err != nil || res.GetSucceeded():
		return verdict{final: res}, err
	case len(res.GetResponses()) == 0:
		return s.check(ctx, tx)
	}
	return verdictOf(check, res.GetHeader(), res.GetResponses()[0].GetResponseTxn()), nil
}

// check evaluates the conditions of tx, and writes nothing.
func (s *Store) check(ctx context.Context, tx store.Tx) (verdict, error) {
	req := s.checkRequest(tx)
	res, err := s.txn(ctx, "commit", req)
	if err != nil {
		return verdict{}, err
	}
	return verdictOf(req, res.GetHeader(), res), nil
}

// checkRequest returns tx without its writes. If no other take is running, it lists the witnesses instead.
func (s *Store) checkRequest(tx store.Tx) *pb.TxnRequest {
	req := s.request(store.Tx{If: tx.If, Else: tx.Else})
	if s.takes.running.Load() == 1 {
		req.Success[0] = s.readWitnesses() // replaces the probe
	}
	return req
}

// verdictOf interprets the reply to a check. The header is that of the outermost transaction.
func verdictOf(check *pb.TxnRequest, header *pb.ResponseHeader, res *pb.TxnResponse) verdict {
	if !res.GetSucceeded() {
		return verdict{final: &pb.TxnResponse{Header: header, Responses: res.GetResponses()}}
	}
	v := verdict{free: header.GetRevision()}
	if isProbe := check.Success[0].GetRequestRange().GetCountOnly(); !isProbe && len(res.GetResponses()) > 0 {
		v.listing = res.GetResponses()[0].GetResponseRange()
	}
	return v
}

// awaitOrphans returns once a listing shows no orphan that may have held the seat. It begins with the given listing, unless that is nil.
// longest is the longest TTL of the seat's holders, so an election never waits for a neighbor with a longer TTL.
func (s *Store) awaitOrphans(ctx context.Context, listing *pb.RangeResponse, longest time.Duration) (err error) {
	var orphans []orphan
	if listing != nil {
		orphans = s.orphansIn(listing)
	} else if orphans, err = s.takes.listings.Do(ctx, struct{}{}); err != nil {
		return err
	}
	giveUp := time.Now().Add(atMostHalf(ctx, orphanPatience))
	for delay := minOrphanPoll; ; delay = min(2*delay, maxOrphanPoll) {
		i := slices.IndexFunc(orphans, func(o orphan) bool { return o.ttl-time.Second < max(longest, s.minTTL) }) // TTLs are rounded up
		switch {
		case i < 0:
			return nil
		case time.Now().After(giveUp):
			return s.earlyEnd(ctx, orphans[i])
		case !retry.Sleep(ctx, delay):
			return ctx.Err()
		}
		if orphans, err = s.takes.listings.Do(ctx, struct{}{}); err != nil {
			return err
		}
	}
}

// earlyEnd returns the error of a take that has to wait for o.
func (s *Store) earlyEnd(ctx context.Context, o orphan) error {
	ctx, cancel := context.WithTimeout(ctx, atMostHalf(ctx, orphanPatience))
	defer cancel()
	left := o.ttl // only for display, so an upper bound will do
	if res, err := do(ctx, s, "read a witness", s.conns.timeToLive, &pb.LeaseTimeToLiveRequest{ID: int64(o.witness)}); err == nil {
		left = duration(max(res.GetTTL(), 0))
	}
	return revisions.EarlyEndError(o.ttl, left)
}

// listOrphans reads the witnesses once for a batch of takes.
func (s *Store) listOrphans(ctx context.Context, takes []struct{}) ([][]orphan, error) {
	req := s.request(store.Tx{})
	req.Success[0] = s.readWitnesses() // replaces the probe
	res, err := s.txn(ctx, "list witnesses", req)
	switch {
	case err != nil:
		return nil, err
	case len(res.GetResponses()) == 0:
		return nil, unavailable("list witnesses: the reply is empty")
	}
	return slices.Repeat([][]orphan{s.orphansIn(res.GetResponses()[0].GetResponseRange())}, len(takes)), nil
}

func (s *Store) readWitnesses() *pb.RequestOp {
	from := s.prefix + revisions.WitnessesPrefix
	return read(from, clientv3.GetPrefixRangeEnd(from), 0)
}

// orphansIn returns the orphans in a listing of the witnesses, and notes whether it has any witness.
func (s *Store) orphansIn(listing *pb.RangeResponse) (orphans []orphan) {
	s.takes.witnessed.Store(len(listing.GetKvs()) > 0)
	var alive string // the listing is sorted, so the key on a lease directly precedes those on its witnesses
	for _, kv := range listing.GetKvs() {
		switch lease, _, onWitness := strings.Cut(string(kv.Key[len(s.prefix+revisions.WitnessesPrefix):]), "/"); {
		case !onWitness:
			alive = lease
		case lease != alive:
			seconds, _ := strconv.ParseInt(string(kv.Value), 10, 64)
			orphans = append(orphans, orphan{store.LeaseID(kv.Lease), duration(seconds)})
		}
	}
	return orphans
}

// boundedTake is like take, but limits the whole take if ctx has no deadline, because it may consist of any number of requests.
func (s *Store) boundedTake(ctx context.Context, tx store.Tx, t revisions.Take) (*pb.TxnResponse, error) {
	if _, ok := ctx.Deadline(); ok {
		return s.take(ctx, tx, t)
	}
	bounded, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	res, err := s.take(bounded, tx, t)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.secure.explain(unavailable("commit: no answer within %v", s.timeout))
	}
	return res, err
}

// atMostHalf returns limit, or half the time until ctx's deadline if that is less.
func atMostHalf(ctx context.Context, limit time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(limit, time.Until(deadline)/2)
	}
	return limit
}

// length returns the length of the longest list in req.
func length(req *pb.TxnRequest) int { return max(len(req.Compare), len(req.Success), len(req.Failure)) }

// unchanged returns a condition that holds unless key exists and was written after rev.
func unchanged(key string, rev int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD, Result: pb.Compare_LESS, TargetUnion: &pb.Compare_ModRevision{ModRevision: rev + 1}}
}

// unchangedUnder is like unchanged for all keys with a prefix. With a rev of 0, it holds if there are none.
func unchangedUnder(prefix string, rev int64) *pb.Compare {
	c := unchanged(prefix, rev)
	c.RangeEnd = []byte(clientv3.GetPrefixRangeEnd(prefix))
	return c
}
