package kubestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/kube/clientgotiming"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/silence"
	"github.com/tenure-go/tenure/store/regstore"
)

// ErrLeaseLost is the cancellation cause of a LeaseLock's context when the Lease could not be renewed in time, or another holder has taken
// it.
var ErrLeaseLost = errors.New("kubestore: the Lease was lost")

// OldLease describes the Lease that an existing program uses for client-go's leader election, and that program's timing settings.
type OldLease struct {
	// Namespace of the Lease. Default "default".
	Namespace string
	// Name of the Lease.
	Name string
	// Identity of this process in the Lease. It must be unique. Default: the host name plus a random suffix.
	Identity string
	// Election optionally names the Tenure election that this process leads while it holds the Lease. The name must be unique in the
	// cluster, for example the store's URL plus the election's name. If an earlier leader of the same election still holds the Lease, this
	// process takes the Lease immediately: it is the leader now, so the earlier one has already stopped.
	Election string
	// LeaseDuration, RenewDeadline and RetryPeriod are the settings of the program that uses client-go. Default: 15 s, 10 s and 2 s, as in
	// controller-runtime and most programs.
	LeaseDuration, RenewDeadline, RetryPeriod time.Duration
	// Outage is the longest API server outage that the lock must survive, no matter when it begins. A lower value than RenewDeadline +
	// RetryPeriod, the longest outage that client-go can survive, is raised to that sum. To survive it, the holder may renew more often
	// than every RetryPeriod. If that is not enough, it also writes a longer duration into the Lease, which client-go honors.
	Outage time.Duration
	// Metadata, if not nil, holds labels and annotations that this process sets on the Lease when it takes or renews it.
	Metadata *Metadata
}

func (o OldLease) withDefaults() (OldLease, error) {
	o.Namespace = cmp.Or(o.Namespace, "default")
	o.LeaseDuration = cmp.Or(o.LeaseDuration, 15*time.Second)
	o.RenewDeadline = cmp.Or(o.RenewDeadline, 10*time.Second)
	o.RetryPeriod = cmp.Or(o.RetryPeriod, 2*time.Second)
	o.Outage = max(o.Outage, o.RenewDeadline+o.RetryPeriod)
	if o.Identity == "" {
		host, err := os.Hostname()
		if err != nil {
			return o, fmt.Errorf("kubernetes: cannot get the host name for the default Lease identity: %w", err)
		}
		o.Identity = host + "_" + rand.Text()
	}
	if m := o.Metadata; m != nil {
		if err := m.validate(); err != nil {
			return o, fmt.Errorf("%w: kubernetes: %w", store.ErrInvalid, err)
		}
		o.Metadata = &Metadata{Labels: merged(m.Labels), Annotations: merged(m.Annotations)} // copy, because the caller may modify its maps
	}
	switch {
	case o.Name == "":
		return o, fmt.Errorf("%w: kubernetes: the Lease name is empty; specify the Lease that the existing client-go program uses", store.ErrInvalid)
	case o.LeaseDuration <= o.RenewDeadline || o.RenewDeadline <= o.RetryPeriod || o.RetryPeriod <= 0:
		return o, fmt.Errorf("%w: kubernetes: the lease duration is %v, the renew deadline %v and the retry period %v; each must be shorter than the one before",
			store.ErrInvalid, o.LeaseDuration, o.RenewDeadline, o.RetryPeriod)
	}
	return o, nil
}

// longestWork is how long a client-go leader may keep working after its last write to the Lease. That can exceed the Lease's duration,
// because a slow response to a renewal delays client-go's own deadline, but not the Lease's expiry.
func (o OldLease) longestWork() time.Duration {
	return o.requestTimeout() + o.RetryPeriod + o.RenewDeadline
}

// requestTimeout is the timeout of each request. It is computed as in controller-runtime.
func (o OldLease) requestTimeout() time.Duration { return max(o.RenewDeadline/2, time.Second) }

// heartbeat is the time between two renewals.
func (o OldLease) heartbeat() time.Duration {
	return min(clientgotiming.Heartbeat(o.Outage, o.LeaseDuration, o.RetryPeriod), o.RetryPeriod)
}

// lasts returns the lease duration that this process writes into the Lease.
func (o OldLease) lasts() time.Duration {
	return max(o.LeaseDuration, clientgotiming.TTL(o.Outage, o.heartbeat()))
}

// LeaseLock holds the Lease that client-go's leader election uses. While a Tenure member holds it, processes that still use client-go wait.
// This lets a rolling update switch from client-go to Tenure, or back, without two leaders at once.
type LeaseLock struct {
	old    OldLease
	leases leases
	last   *coordination.Lease // result of the last successful write
	sent   time.Time           // when that write was sent

	ctx  context.Context // returned by Context
	lose context.CancelCauseFunc

	renewing context.Context // outlives ctx, so that renewals continue until Unlock or Abandon
	stop     context.CancelFunc
	done     chan struct{} // closed when follow has returned
}

// electionKey is the annotation that a LeaseLock writes, with the value "ELECTION HOLDER". It includes the holder because client-go
// preserves annotations: if client-go takes the Lease later, the annotation no longer matches the holder and is ignored.
const electionKey = "tenure-go.github.io/election"

// leases reads and writes Lease objects. It is implemented by *objects.
type leases interface {
	lease(ctx context.Context, name string) (*coordination.Lease, error)
	write(ctx context.Context, l *coordination.Lease) (*coordination.Lease, error)
}

// LockLease waits until the Lease is free, and then holds it until Unlock. Call it at the start of the function that you pass to
// Member.Lead, and work until the lock's context ends:
//
//	lock, err := kubestore.LockLease(ctx, conf, kubestore.OldLease{Namespace: "jobs", Name: "operator"})
//	if err != nil {
//		return err
//	}
//	defer lock.Unlock()
//	return work(lock.Context())
//
// If the holder has vanished, the Lease becomes free after its duration. If that holder was client-go, LockLease waits another 2 s with the
// default settings, because client-go may keep leading that long after its Lease has expired.
//
// During an outage, the context ends one second before the Lease expires, or a tenth of the Lease's duration if that is less. The work must
// stop within that time.
//
// LockLease retries while the API server is unreachable. It fails with the error of ctx, [store.ErrDenied] or [store.ErrInvalid].
func LockLease(ctx context.Context, conf *rest.Config, old OldLease) (*LeaseLock, error) {
	old, err := old.withDefaults()
	if err != nil {
		return nil, err
	}
	client, conns, err := newClient(conf)
	if err != nil {
		return nil, err
	}
	return lockLease(ctx, &objects{client: client, silence: silence.New(conns.Retire), namespace: old.Namespace}, old)
}

func lockLease(ctx context.Context, leases leases, old OldLease) (*LeaseLock, error) {
	l := &LeaseLock{old: old, leases: leases, done: make(chan struct{})}
	if err := l.acquire(ctx); err != nil {
		return nil, fmt.Errorf("lock the Lease %s/%s: %w", old.Namespace, old.Name, err)
	}
	l.ctx, l.lose = context.WithCancelCause(ctx)
	l.renewing, l.stop = context.WithCancel(context.WithoutCancel(ctx))
	go l.follow() // Unlock waits for it
	return l, nil
}

// conflictPause is the delay before retrying after another process's write won the race.
const conflictPause = 10 * time.Millisecond

// acquire blocks until this process holds the Lease, ctx ends, or a permanent error occurs.
func (l *LeaseLock) acquire(ctx context.Context) error {
	var seen unchanged
	for ctx.Err() == nil {
		err := l.try(ctx, &seen)
		if err == nil || errors.Is(err, store.ErrDenied) || errors.Is(err, store.ErrInvalid) {
			return err
		}
		pause := l.old.RetryPeriod
		if errors.Is(err, regstore.ErrRefused) { // the conflicting write may have been a release, so retry soon
			pause = min(pause, conflictPause)
		}
		retry.Sleep(ctx, pause)
	}
	// The last write may have succeeded even though ctx ended, so release the Lease.
	return errors.Join(context.Cause(ctx), l.release(ctx))
}

// unchanged records the last spec seen in a Lease, and when it was first seen. Expiry is measured from that time, on the local clock.
type unchanged struct {
	spec  coordination.LeaseSpec
	since time.Time
}

// try takes the Lease if it is free.
func (l *LeaseLock) try(ctx context.Context, seen *unchanged) error {
	found, err := l.get(ctx)
	if err != nil {
		return err
	}
	if found == nil {
		return l.create(ctx)
	}
	if seen.since.IsZero() || !equality.Semantic.DeepEqual(seen.spec, found.Spec) {
		*seen = unchanged{found.Spec, time.Now()}
	}
	if !l.free(found, time.Since(seen.since)) {
		return errLeaseHeld
	}
	return l.hold(ctx, found)
}

var errLeaseHeld = errors.New("the Lease has another holder")

// free reports whether lease can be taken, given how long it has been unchanged.
func (l *LeaseLock) free(lease *coordination.Lease, unchanged time.Duration) bool {
	holder := holderOf(lease.Spec)
	if holder == "" || holder == l.old.Identity || l.old.Election != "" && lease.Annotations[electionKey] == l.mark(holder) {
		return true
	}
	lasts := l.old.LeaseDuration
	if seconds := lease.Spec.LeaseDurationSeconds; seconds != nil {
		lasts = time.Duration(*seconds) * time.Second
	}
	if strings.HasSuffix(lease.Annotations[electionKey], " "+holder) { // held by a LeaseLock, which stops before the Lease expires
		return unchanged > lasts
	}
	return unchanged > max(lasts, l.old.longestWork())
}

func (l *LeaseLock) mark(holder string) string { return l.old.Election + " " + holder }

func holderOf(spec coordination.LeaseSpec) string {
	if spec.HolderIdentity == nil {
		return ""
	}
	return *spec.HolderIdentity
}

func (l *LeaseLock) get(ctx context.Context) (*coordination.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, l.old.requestTimeout())
	defer cancel()
	return l.leases.lease(ctx, l.old.Name)
}

func (l *LeaseLock) put(ctx context.Context, lease *coordination.Lease) error {
	ctx, cancel := context.WithTimeout(ctx, l.old.requestTimeout())
	defer cancel()
	sent := time.Now()
	written, err := l.leases.write(ctx, lease)
	if err == nil {
		l.last, l.sent = written, sent
	}
	return err
}

// create creates the Lease with this process as its holder.
func (l *LeaseLock) create(ctx context.Context) error {
	return l.hold(ctx, &coordination.Lease{Namespace: l.old.Namespace, Name: l.old.Name})
}

// hold writes a Lease with this process as its holder.
func (l *LeaseLock) hold(ctx context.Context, lease *coordination.Lease) error {
	lease = lease.DeepCopy()
	now := meta.NewMicroTime(time.Now())
	if spec := &lease.Spec; holderOf(*spec) != l.old.Identity {
		transitions := int32(0)
		if spec.LeaseTransitions != nil {
			transitions = *spec.LeaseTransitions + 1
		}
		spec.HolderIdentity, spec.AcquireTime, spec.LeaseTransitions = &l.old.Identity, &now, &transitions
	}
	if m := l.old.Metadata; m != nil {
		lease.Labels, lease.Annotations = merged(lease.Labels, m.Labels), merged(lease.Annotations, m.Annotations)
	}
	lease.Annotations = merged(lease.Annotations, map[string]string{electionKey: l.mark(l.old.Identity)})
	seconds := int32((l.old.lasts() + time.Second - 1) / time.Second) // round up, so the Lease lasts as long as we assume
	lease.Spec.LeaseDurationSeconds, lease.Spec.RenewTime = &seconds, &now
	return l.put(ctx, lease)
}

// follow keeps renewing the Lease, and cancels the lock's context if the Lease is lost. The deadline is measured from when the last
// successful renewal was sent, not from when it was answered.
func (l *LeaseLock) follow() {
	defer close(l.done)
	var err error
	heartbeat := l.old.heartbeat()
	for {
		deadline := l.sent.Add(clientgotiming.Trust(l.old.Outage, heartbeat))
		pause := time.Until(l.sent.Add(heartbeat))
		if err != nil {
			pause = clientgotiming.Pause(heartbeat)
		}
		if !retry.Sleep(l.renewing, min(pause, time.Until(deadline))) {
			return
		}
		if !time.Now().Before(deadline) {
			l.lose(errors.Join(ErrLeaseLost, err))
			return
		}
		ctx, cancel := context.WithDeadline(l.renewing, deadline)
		err = l.renew(ctx)
		cancel()
		if errors.Is(err, ErrLeaseLost) {
			l.lose(err)
			return
		}
	}
}

func (l *LeaseLock) renew(ctx context.Context) error {
	err := l.hold(ctx, l.last)
	if !errors.Is(err, regstore.ErrRefused) {
		return err
	}
	found, err := l.get(ctx)
	switch {
	case err != nil:
		return err
	case found == nil: // recreate it, like client-go; if another process wins, the next renewal notices
		return l.create(ctx)
	case holderOf(found.Spec) != l.old.Identity:
		return fmt.Errorf("%w: its holder is %q", ErrLeaseLost, holderOf(found.Spec))
	}
	return l.hold(ctx, found) // still ours: a renewal's response was lost, or somebody edited the Lease
}

// Context returns the context for the work. It ends when the context passed to LockLease ends, when Unlock or Abandon is called, or with
// the cause [ErrLeaseLost]. Unless the Lease is lost, renewals continue until Unlock or Abandon, so the work may take its time to stop.
func (l *LeaseLock) Context() context.Context { return l.ctx }

// Unlock releases the Lease. Call it after the work has stopped. If the API server is unreachable, the Lease expires after its duration.
func (l *LeaseLock) Unlock() error {
	l.Abandon()
	return l.release(l.ctx)
}

// Abandon stops renewing the Lease, so that it expires after its duration. Call it instead of Unlock if the work may still be running and
// the process is about to exit.
func (l *LeaseLock) Abandon() {
	l.lose(nil)
	l.stop()
	<-l.done
}

// release clears the Lease's holder if it is this process, the same way that client-go does.
func (l *LeaseLock) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*l.old.requestTimeout())
	defer cancel()
	for {
		found, err := l.get(ctx)
		if err != nil || found == nil || holderOf(found.Spec) != l.old.Identity {
			return err
		}
		now, second := meta.NewMicroTime(time.Now()), int32(1)
		found.Spec.HolderIdentity, found.Spec.LeaseDurationSeconds = nil, &second
		found.Spec.AcquireTime, found.Spec.RenewTime = &now, &now
		if err = l.put(ctx, found); !errors.Is(err, regstore.ErrRefused) {
			return err
		}
	}
}
