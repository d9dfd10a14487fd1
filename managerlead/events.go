package managerlead

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
)

// eventTimeout is the timeout for each of the two steps of recording an Event: reading the Lease, and creating the Event. It limits how
// long Events can delay the return from Start.
const eventTimeout = 5 * time.Second

// eventRule is the RBAC rule that is needed to record Events. The election works without it.
const eventRule = `- {apiGroups: [""], resources: [events], verbs: [create]}`

// events records Kubernetes Events about the Lease, in the same form as client-go. The manager's own recorder won't do: it writes to the
// manager's cluster rather than LeaderElectionConfig's, and drops the last Event when the manager stops.
type events struct {
	leases  coordinationclient.LeaseInterface
	sink    coreclient.EventInterface
	lease   kubestore.OldLease
	log     *slog.Logger
	pending sync.WaitGroup
}

func newEvents(conf *rest.Config, lease kubestore.OldLease, log *slog.Logger) (*events, error) {
	if conf == nil {
		return nil, fmt.Errorf("%w: no cluster configuration; pass one, such as the result of ctrl.GetConfig", store.ErrInvalid)
	}
	conf = rest.AddUserAgent(rest.CopyConfig(conf), "leader-election")
	leases, err := coordinationclient.NewForConfig(conf)
	if err != nil {
		return nil, err
	}
	sink, err := coreclient.NewForConfig(conf)
	if err != nil {
		return nil, err
	}
	return &events{leases: leases.Leases(lease.Namespace), sink: sink.Events(lease.Namespace), lease: lease, log: log}, nil
}

// record writes an Event in the background, so that it never delays any work.
func (e *events) record(what string) {
	now := meta.Now()
	e.pending.Go(func() {
		err := e.write(what, now)
		if apierrors.IsForbidden(err) {
			err = fmt.Errorf("%w; the role in the namespace %q needs the rule: %s", err, e.lease.Namespace, eventRule)
		}
		if err != nil {
			e.log.Warn("the Event was not recorded", "event", what, "error", err)
		}
	})
}

// subject returns the Lease that the Events refer to. It reads the Lease because kubectl describe selects Events by UID. If that fails, it
// returns only the name, which is enough for other tools.
func (e *events) subject() *coordination.Lease {
	ctx, cancel := context.WithTimeout(context.Background(), eventTimeout)
	defer cancel()
	for {
		lease, err := e.leases.Get(ctx, e.lease.Name, meta.GetOptions{})
		if err == nil {
			return lease
		}
		if !apierrors.IsNotFound(err) || !retry.Sleep(ctx, 250*time.Millisecond) { // the mirror may be about to create it
			break
		}
	}
	return &coordination.Lease{Namespace: e.lease.Namespace, Name: e.lease.Name}
}

func (e *events) write(what string, at meta.Time) error {
	lease := e.subject()
	ctx, cancel := context.WithTimeout(context.Background(), eventTimeout)
	defer cancel()
	_, err := e.sink.Create(ctx, &core.Event{
		Name: fmt.Sprintf("%s.%x", lease.Name, at.UnixNano()),
		InvolvedObject: core.ObjectReference{
			APIVersion: "coordination.k8s.io/v1", Kind: "Lease",
			Namespace: lease.Namespace, Name: lease.Name, UID: lease.UID, ResourceVersion: lease.ResourceVersion,
		},
		Type: core.EventTypeNormal, Reason: "LeaderElection", Message: e.lease.Identity + " " + what,
		Source: core.EventSource{Component: e.lease.Identity}, ReportingController: e.lease.Identity,
		FirstTimestamp: at, LastTimestamp: at, Count: 1,
	}, meta.CreateOptions{})
	return err
}
