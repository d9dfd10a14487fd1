// Package managerlead replaces controller-runtime's leader election, so that the next replica takes over in milliseconds instead of
// seconds. Change one line in main:
//
//	mgr, err := managerlead.New(ctrl.GetConfigOrDie(), ctrl.Options{ // was: ctrl.NewManager
//		LeaderElection:   true,
//		LeaderElectionID: "operator",
//	})
//
// Everything else stays the same. Health probes, webhooks and runnables that do not need leadership run on every replica, and the other
// runnables run only on the leader. Start returns an error if leadership is lost, and the process must then exit. If it doesn't, and
// the manager is still running when another replica is about to lead, this package ends the process; see [tenure.Options.NeverExit].
//
// WithPeers lets an operator survive a one-minute API server outage, and still replace a failed node in seconds. WithMember sets other
// options, such as the trace for metrics. In a reconciler or a runnable, route.TermOf returns the term and its token.
//
// # Rolling update
//
// During its term, the leader also holds the Lease that controller-runtime uses, so it never works concurrently with a replica of the
// previous release. Once no such replica is left or can come back, add WithoutLease.
//
// # Differences
//
// The store is the API server (see package kubestore), unless WithStore specifies another. It needs the permissions in kubebuilder's leader
// election role. The manager's options keep their meaning, except as follows:
//
//   - A leader survives an outage of RenewDeadline + RetryPeriod, no matter when it begins. If necessary, it renews more often than once
//     per RetryPeriod to achieve that, and then lengthens the lease.
//   - LeaseDuration is also the member's minimum TTL (see tenure.Options), so it cannot exceed an hour.
//   - LeaderElectionReleaseOnCancel has no effect. The next replica takes over immediately if Start has seen all runnables return.
//     Otherwise it waits for the lease to expire. That happens if GracefulShutdownTimeout is exceeded, and always if it is 0.
//   - Start first checks its permissions. If the role allows only controller-runtime's Lease, the manager logs a warning and uses only that
//     Lease for the election. If the replica could never lead, Start fails. The readiness check "tenure" passes once this check has.
//   - LeaderElectionLabels are also set on the store's Leases.
//   - New rejects LeaderElectionResourceLockInterface, and a LeaderElectionID longer than 193 characters.
package managerlead

import (
	"cmp"
	"context"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

// Option is an option for New.
type Option func(*seat)

// WithoutLease elects the leader without controller-runtime's Lease. Use it once every replica that could run uses package managerlead. The
// leader still writes its name to that Lease, for scripts and alerts, but nothing waits for the Lease.
func WithoutLease() Option { return func(s *seat) { s.withoutLease = true } }

// WithStore holds the election in a store other than the API server, so that replicas in several clusters can share one leader. The
// election's name is LeaderElectionID, regardless of the namespace.
//
// Start calls open until it succeeds, and closes the store before returning, so open must return a store that nothing else uses. The
// context applies only to the call. In the meantime, probes and webhooks run, but the replica is not ready. Start fails if the error
// indicates a wrong setting: [store.ErrInvalid] or [store.ErrUnsupported].
//
// A replica gives up leadership if its own API server has not answered for one TTL. Events and the pod label stay in the replica's cluster.
// So does controller-runtime's Lease, which locks out replicas in that cluster that use a different store or none. To add or change a
// store, therefore, run in one cluster and keep the Lease until all replicas use the new store. Then add WithoutLease, or else the
// successor of a crashed leader may have to wait for that Lease too.
func WithStore(open func(context.Context) (store.Store, error)) Option {
	return func(s *seat) { s.shared = &sharedStore{open: open} }
}

// WithPodLabel labels the leader's pod, so that a Service can select it. The pod's RBAC role needs an extra rule for this; see
// kubestore.LabelPod. The label's namespace defaults to the Lease's namespace.
func WithPodLabel(label kubestore.PodLabel) Option {
	return func(s *seat) {
		s.label = new(label)
		s.label.Namespace = cmp.Or(label.Namespace, s.store.Namespace)
	}
}

// New is like manager.New, but uses Tenure to elect the leader. If options.LeaderElection is false, it is identical to manager.New.
func New(conf *rest.Config, options manager.Options, opts ...Option) (manager.Manager, error) {
	if !options.LeaderElection {
		var unused seat
		for _, o := range opts {
			o(&unused)
		}
		if unused.shared != nil {
			loggerOf(options).Warn("WithStore has no effect, and every replica is active; set LeaderElection to elect a leader")
		}
		return manager.New(conf, options)
	}
	s, err := newSeat(conf, options, opts)
	if err != nil {
		return nil, err
	}
	e := &elected{seat: s, stopped: make(chan struct{}), waits: options.GracefulShutdownTimeout == nil || *options.GracefulShutdownTimeout != 0}
	options.LeaderElectionResourceLockInterface = s
	options.LeaderElectionReleaseOnCancel = false
	options.LeaseDuration, options.RenewDeadline, options.RetryPeriod = new(electorLease), new(electorDeadline), new(electorRetry)
	options.BaseContext, e.halt = haltable(options.BaseContext)
	options.BaseContext = s.withTerm(options.BaseContext)
	e.Manager, err = manager.New(conf, options)
	if err != nil {
		return nil, err
	}
	return e, e.AddReadyzCheck("tenure", s.rights.ready)
}
