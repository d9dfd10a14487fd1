package managerlead

import (
	"context"
	"fmt"
	"sync"
	"time"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/store"
)

// eventTimeout limits the recording of an Event, and so the time by which it delays the end of Start.
const eventTimeout = 5 * time.Second

// events records the Events of a Lease, in the form that client-go gives them. The recorder of the manager would write to
// the manager's cluster, not to that of LeaderElectionConfig, and it drops the last Event when the manager stops.
type events struct {
	leases    coordinationclient.LeaseInterface
	sink      coreclient.EventInterface
	namespace string
	lease     string
	noLease   bool // the Lease does not exist, and only gives the Events their name
	member    tenure.Options
	pending   sync.WaitGroup
}

func newEvents(conf *rest.Config, namespace, lease string, member tenure.Options) (*events, error) {
	if conf == nil {
		return nil, fmt.Errorf("%w: no configuration of a cluster; pass one, such as that of ctrl.GetConfig", store.ErrInvalid)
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
	return &events{leases: leases.Leases(namespace), sink: sink.Events(namespace), namespace: namespace, lease: lease, member: member}, nil
}

// record returns at once: no work waits for an Event.
func (e *events) record(what string) {
	now := meta.Now()
	e.pending.Go(func() {
		if err := e.write(what, now); err != nil {
			e.member.Logger.Warn("the Event was not recorded", "event", what, "error", err)
		}
	})
}

// subject returns the Lease that the Events belong to.
func (e *events) subject(ctx context.Context) (*coordination.Lease, error) {
	if e.noLease {
		return &coordination.Lease{ObjectMeta: meta.ObjectMeta{Namespace: e.namespace, Name: e.lease}}, nil
	}
	return e.leases.Get(ctx, e.lease, meta.GetOptions{}) // kubectl describe selects Events by the UID
}

func (e *events) write(what string, at meta.Time) error {
	ctx, cancel := context.WithTimeout(context.Background(), eventTimeout)
	defer cancel()
	lease, err := e.subject(ctx)
	if err != nil {
		return err
	}
	_, err = e.sink.Create(ctx, &core.Event{
		ObjectMeta: meta.ObjectMeta{Name: fmt.Sprintf("%s.%x", lease.Name, at.UnixNano())},
		InvolvedObject: core.ObjectReference{
			APIVersion: "coordination.k8s.io/v1", Kind: "Lease",
			Namespace: lease.Namespace, Name: lease.Name, UID: lease.UID, ResourceVersion: lease.ResourceVersion,
		},
		Type: core.EventTypeNormal, Reason: "LeaderElection", Message: e.member.ID + " " + what,
		Source: core.EventSource{Component: e.member.ID}, ReportingController: e.member.ID,
		FirstTimestamp: at, LastTimestamp: at, Count: 1,
	}, meta.CreateOptions{})
	return err
}
