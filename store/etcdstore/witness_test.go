package etcdstore

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

func plainRig(t *testing.T) *rig {
	t.Parallel()
	return newRig(t, plain.config(t))
}

// This test has real Raft terms, which a restart begins.
func TestAFreeSeatWaitsAfterAnEarlyEnd(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	for name, server := range map[string]string{"newest": "", "oldest": etcdtest.Oldest} {
		t.Run(name, func(t *testing.T) {
			testenv.Representative(t, server == "")
			t.Parallel()
			opts := etcdtest.Options{Server: server}
			c := etcdtest.New(t, opts)
			r := newRig(t, configOf(t, c, opts))
			holder := r.open()
			lease := holder.lease(longTTL)
			holder.commits(takingSeat(lease, "x"))
			var witnesses []store.LeaseID
			for range 2 {
				c.Kill()
				testenv.Check(t, c.Run(t.Context()))
				holder.renew(lease)
				witnesses = append(witnesses, holder.witnessOf(lease))
			}
			r.endEarly(lease, witnesses[0]) // all that the previous leader knew

			newcomer := r.open()
			own := newcomer.lease(longTTL)
			newcomer.waits(takingSeat(own, "x"))
			newcomer.release(lease) // as a guard or a deputy does
			newcomer.commits(takingSeat(own, "x"))
			if res, err := holder.Commit(t.Context(), takingSeat(own, "x")); err != nil || res.Committed || res.Entry(keyspace.SeatKey("x")) == nil {
				t.Errorf("got %+v, %v; want a refusal that shows the seat", res, err)
			}
		})
	}
}

func TestALeaseGetsAWitnessInEachNewTerm(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	lease := s.lease(longTTL)
	s.renew(lease)
	if got := r.witnesses(lease); len(got) > 0 {
		t.Fatalf("witnesses without an election: %x", got)
	}
	for i, change := range []int64{5, -2} { // a restore lowers the term
		r.shift.Add(change)
		s.renew(lease)
		c := s.costOf(func() { s.renew(lease) })
		if got := r.witnesses(lease); len(got) != i+1 {
			t.Errorf("after %d elections, the witnesses are %x", i+1, got)
		}
		if want := []store.LeaseID{s.witnessOf(lease), lease}; !slices.Equal(c.renewed, want) || c.requests != 1 {
			t.Errorf("a renewal costs %+v; want one read, after renewing %x in that order", c, want)
		}
	}
}

func TestAGrantsHeaderDoesNotDateItsLease(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	s.lease(longTTL) // the handle has read the store
	s.once(isGrant, func(ctx context.Context, _ any, send func(context.Context) error) error {
		defer r.shift.Add(1) // between the grant and its reply
		return send(ctx)
	})
	lease := s.lease(longTTL)
	s.renew(lease)
	if len(r.witnesses(lease)) != 1 {
		t.Error("the lease has no witness, although the previous leader has granted it")
	}
}

func TestAnEarlierReadDoesNotConfirmARenewal(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	lease := s.lease(longTTL)
	read, _ := s.term.begin()
	by := s.backings.get(lease)
	r.shift.Add(1)
	renewed, _ := s.term.begin()
	s.term.answered(read, &pb.ResponseHeader{RaftTerm: by.born}) // the reply is late
	testenv.Check(t, s.confirm(t.Context(), store.Lease{ID: lease, TTL: longTTL}, by, renewed))
	if len(r.witnesses(lease)) != 1 {
		t.Error("the lease has no witness")
	}
}

func TestAMissingWitnessIsReplaced(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	lease := s.witnessed(longTTL)
	r.endEarly(s.witnessOf(lease))
	s.renew(lease)
	if len(r.witnesses(lease)) != 1 {
		t.Error("the lease has no witness")
	}
}

func TestARenewalFailsUntilItsWitnessIsRecorded(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	lease := s.lease(longTTL)
	r.shift.Add(1)
	s.hook.Store(new(hook(func(ctx context.Context, req any, send func(context.Context) error) error {
		if err := send(ctx); err != nil || !writes(keyspace.WitnessesPrefix)(req) {
			return err
		}
		return status.Error(codes.Unavailable, "the reply is lost")
	})))
	for range 2 {
		if _, err := s.Renew(t.Context(), lease); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("Renew: %v", err)
		}
	}
	s.hook.Store(nil)
	s.release(lease)
	if got := r.witnesses(lease); len(got) > 0 {
		t.Errorf("Revoke has left the witnesses %x", got)
	}
}

func TestWritesOfWitnessesAreHedged(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	hang := func(ctx context.Context, _ any, _ func(context.Context) error) error {
		<-ctx.Done()
		return status.FromContextError(ctx.Err()).Err()
	}
	lease := s.lease(longTTL)
	for _, matches := range []func(any) bool{isGrant, writes(keyspace.WitnessesPrefix)} {
		r.shift.Add(1)
		s.once(matches, hang)
		_, err := s.Renew(t.Context(), lease)
		testenv.Check(t, err)
	}
	s.once(writes(keyspace.WitnessesPrefix), hang)
	s.release(lease)
	if got := r.witnesses(lease); len(got) > 0 {
		t.Errorf("Revoke has left the witnesses %x", got)
	}
}

func TestALateRecordDoesNotReplaceANewerWitness(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	var first *pb.TxnRequest
	s.once(writes(keyspace.WitnessesPrefix), func(ctx context.Context, req any, send func(context.Context) error) error {
		first = req.(*pb.TxnRequest)
		return send(ctx)
	})
	lease := s.witnessed(longTTL)
	earlier := s.witnessOf(lease)
	s.commits(takingSeat(lease, "x"))
	r.shift.Add(1)
	s.renew(lease)
	_, err := pb.NewKVClient(r.raw.ActiveConnection()).Txn(t.Context(), first)
	testenv.Check(t, err)
	r.endEarly(lease, earlier)
	s.waits(takingSeat(s.lease(longTTL), "x"))
}

func TestAHeartbeatNeedsNoReadForItsWitness(t *testing.T) {
	r := plainRig(t)
	s := r.open()
	beats := make(chan struct{}, 1)
	m, err := tenure.Join(t.Context(), s, tenure.Options{TTL: longTTL, Heartbeat: 100 * time.Millisecond, Trace: &tenure.Trace{
		Round: func(tenure.RoundInfo) {
			select {
			case beats <- struct{}{}:
			default:
			}
		},
	}})
	testenv.Check(t, err)
	defer m.Close()
	session, err := m.Session(t.Context())
	testenv.Check(t, err)
	r.shift.Add(1)
	testenv.Eventually(t, "the session has a witness", func() bool { return s.witnessOf(session.Lease()) != store.NoLease })
	var probes sync.Map
	s.hook.Store(new(hook(func(ctx context.Context, req any, send func(context.Context) error) error {
		if txn, _ := req.(*pb.TxnRequest); len(txn.GetSuccess()) == 1 {
			probes.Store(txn.String(), nil)
		}
		return send(ctx)
	})))
	c := s.costOf(func() {
		for range 4 {
			<-beats
		}
	})
	for probe := range probes.Range {
		t.Errorf("the driver has sent a read of its own: %s", probe)
	}
	if c.listed > 0 {
		t.Errorf("%d heartbeats have read the witnesses", c.listed)
	}
}

// A full etcd grants no witness. Its leaders can still go on, because nobody can take a seat.
func TestAFullEtcdRenewsLeasesAndGivesOutNoSeat(t *testing.T) {
	t.Parallel()
	opts := etcdtest.Options{Quota: 1 << 20}
	r := newRig(t, configOf(t, etcdtest.New(t, opts), opts))
	s := r.open()
	lease := s.lease(longTTL)
	s.commits(takingSeat(lease, "x"))
	s.commits(store.Tx{Then: []store.Op{store.Delete(keyspace.SeatKey("x"))}})
	_ = fill(t, s)
	r.shift.Add(1)
	if _, err := s.Renew(t.Context(), lease); err != nil {
		t.Errorf("Renew: %v", err)
	}
	if res, err := s.Commit(t.Context(), takingSeat(lease, "x")); !isFull(err) {
		t.Errorf("Commit: %+v, %v", res, err)
	}
}
