package managerlead

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

// controller-runtime always uses client-go's leader elector, which polls a lock. The seat type implements that lock. Its methods block
// until something changes, so the elector neither polls nor makes any decisions:
//
//	Get     blocks until this replica leads, and then reports that no lock exists
//	Create  is what the elector calls next; its success makes the elector lead
//	Update  is the renewal: it blocks until the manager stops the elector, and fails if leadership has ended
//
// Start watches the seat, and stops the manager when leadership ends.

// Durations for client-go's elector, chosen so that it never gives up by itself. If it did, the manager would silently stop waiting for its
// runnables, and a brief stall of the process could end a term whose TTL is longer.
const (
	electorLease    = 2 * electorDeadline
	electorDeadline = 20 * 365 * 24 * time.Hour
	electorRetry    = 100 * time.Millisecond
)

// seat holds a manager's leadership state, and is the lock that client-go's elector uses.
type seat struct {
	conf     *rest.Config
	store    kubestore.Options
	shared   *sharedStore // nil if the store is the API server
	member   tenure.Options
	election string
	old      *kubestore.OldLease // controller-runtime's own Lease
	label    *kubestore.PodLabel // nil without WithPodLabel
	retry    time.Duration       // delay after a failed campaign
	events   *events
	deferred deferredOptions

	rights rightsCheck

	withoutLease bool // the Lease is only informational; see mirror
	onlyLease    bool // RBAC denies access to the store, so there is no member and no term

	failed bool // the last campaign failed

	// These fields are set before the elector starts leading, and do not change while it leads.
	st     store.Store
	slow   *slowStore // same as st if that is a slowStore, otherwise nil
	m      *tenure.Member
	term   *tenure.Leadership
	lease  *kubestore.LeaseLock
	mirror *mirror // nil unless withoutLease is set
	pod    *kubestore.LabeledPod
	work   context.Context // ends when the term or the Lease is lost

	published atomic.Pointer[tenure.Leadership] // copy of term that is safe to read before the election

	lost    chan struct{} // closed when the work context ends
	refused chan error    // receives the reason why this replica can never lead
}

var _ resourcelock.Interface = (*seat)(nil)

var errLost = errors.New("the leadership is lost")

// Get implements resourcelock.Interface.
func (s *seat) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	if s.work != nil {
		return nil, nil, errLost
	}
	if s.failed && !retry.Sleep(ctx, wait.Jitter(s.retry, leaderelection.JitterFactor)) {
		return nil, nil, ctx.Err()
	}
	if err := s.campaign(ctx); err != nil {
		s.failed = true
		return nil, nil, err
	}
	return nil, nil, apierrors.NewNotFound(schema.GroupResource{Group: "coordination.k8s.io", Resource: "leases"}, s.election)
}

// join opens the store and joins it as a member, skipping whatever an earlier call has already done.
func (s *seat) join(ctx context.Context) (err error) {
	if s.st == nil {
		st, err := s.open(ctx)
		if err != nil {
			return err
		}
		s.st = st
	}
	if s.m == nil {
		s.m, err = tenure.Join(memberapi.ForElection(ctx, s.election), s.st, s.member)
	}
	return err
}

func (s *seat) open(ctx context.Context) (store.Store, error) {
	if s.shared != nil {
		return s.openShared(ctx)
	}
	st, err := kubestore.Open(ctx, s.conf, s.store)
	if err != nil || s.member.PeerListen != "" {
		return st, err
	}
	s.slow = newSlowStore(ctx, st, s.old.RenewDeadline)
	return s.slow, nil
}

// win campaigns until the member is elected, and returns the term.
func (s *seat) win(ctx context.Context) (*tenure.Leadership, error) {
	if err := s.join(ctx); err != nil {
		return nil, err
	}
	term, err := s.m.Campaign(ctx, s.election, tenure.CampaignOptions{})
	if err == nil && s.slow != nil {
		s.slow.keepProving(term, s.member)
	}
	return term, err
}

// campaign blocks until this process leads. If it fails, the elector calls it again.
func (s *seat) campaign(ctx context.Context) (err error) {
	select {
	case <-s.rights.passed:
	case <-ctx.Done():
		return ctx.Err()
	}
	// The elector also cancels ctx when this process starts leading, so ctx must end only the wait, not the work.
	work := context.WithoutCancel(ctx)
	var term *tenure.Leadership
	if !s.onlyLease {
		term, err = s.win(ctx)
		if err != nil {
			return err
		}
		work = term.Context()
	}
	work, cancel := context.WithCancelCause(work)
	detach := context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })
	defer detach()
	if !s.withoutLease {
		s.lease, err = kubestore.LockLease(work, s.conf, *s.old)
		if err != nil {
			return errors.Join(err, s.resign(term))
		}
		work = s.lease.Context()
	}
	if s.label != nil {
		s.pod, err = kubestore.LabelPod(work, s.conf, *s.label)
		if err != nil {
			return errors.Join(err, s.unlock(), s.resign(term))
		}
	}
	if !detach() {
		return errors.Join(ctx.Err(), s.unlabel(), s.unlock(), s.resign(term))
	}
	s.term, s.work = term, work
	s.published.Store(term)
	if s.withoutLease {
		s.mirror = s.startMirror(work)
	}
	context.AfterFunc(work, func() { close(s.lost) })
	return nil
}

// resignTimeout is how long resign waits for the hand-over, which then continues in the background.
const resignTimeout = 5 * time.Second

// resign ends a term in which no work has started.
func (s *seat) resign(term *tenure.Leadership) error {
	if term == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), resignTimeout)
	defer cancel()
	return term.Resign(ctx)
}

// Create implements resourcelock.Interface.
func (s *seat) Create(context.Context, resourcelock.LeaderElectionRecord) error {
	if s.work.Err() != nil {
		return errLost
	}
	return nil
}

// Update implements resourcelock.Interface.
func (s *seat) Update(ctx context.Context, _ resourcelock.LeaderElectionRecord) error {
	<-ctx.Done()
	if s.work.Err() != nil {
		return errLost // makes the elector set its leader metric to 0
	}
	return nil
}

// RecordEvent implements resourcelock.Interface.
func (s *seat) RecordEvent(what string) { s.events.record(what) }

// Identity implements resourcelock.Interface.
func (s *seat) Identity() string { return s.old.Identity }

// Describe implements resourcelock.Interface.
func (s *seat) Describe() string { return s.store.Namespace + "/" + s.election }

func (s *seat) unlock() error {
	if s.lease == nil {
		return nil
	}
	err := s.lease.Unlock()
	s.lease = nil
	return err
}

// leave hands over leadership and closes the store. Call it only after the elector and all runnables have stopped.
func (s *seat) leave() error {
	err := errors.Join(s.unlabel(), s.unlock())
	if s.m != nil {
		err = errors.Join(err, s.m.Close())
	}
	if s.mirror != nil { // done last, so that it does not delay the hand-over
		s.mirror.release()
	}
	if s.st != nil {
		err = errors.Join(err, s.st.Close())
	}
	return err
}

func (s *seat) unlabel() error {
	if s.pod == nil {
		return nil
	}
	err := s.pod.Remove()
	s.pod = nil
	return err
}

// abandon stops all renewals without releasing anything. Runnables may still be working, so the successor must wait for the lease to
// expire. Call it only if this replica has been the leader.
func (s *seat) abandon() {
	if s.lease != nil {
		s.lease.Abandon()
	}
	if s.onlyLease {
		return
	}
	_ = s.st.Close() // close the store first, so that the member cannot hand over
	_ = s.m.Close()  // expected to fail, since the store is closed
}
