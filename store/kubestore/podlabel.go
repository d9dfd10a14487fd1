package kubestore

import (
	"context"
	"errors"
	"time"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/retry"
)

// labelPause is the time between two checks of the label.
const labelPause = 5 * time.Second

// PodLabel is a label for the pod of a leader, for the selector of a Service.
type PodLabel struct {
	// Namespace of the pod. Default "default".
	Namespace string
	// Pod is the name of the pod in which this process runs. Default: the host's name, which is that of the pod unless
	// the pod has another one, or uses the host's network.
	Pod string
	// Key and Value are the label, such as "jobs/leader" and "yes". No two elections of a namespace may share one.
	Key, Value string
}

// LabeledPod is a pod that has the label of the leader.
type LabeledPod struct {
	*labeler
	ctx  context.Context
	stop context.CancelFunc
	done chan struct{} // closed when keep has returned
}

// LabelPod gives this pod a label, and takes it from all others: a leader that was killed could not do that itself. Call it
// in the function of Member.Lead, and Remove when the work has stopped:
//
//	pod, err := kubestore.LabelPod(ctx, conf, kubestore.PodLabel{Namespace: "jobs", Key: "jobs/leader", Value: "yes"})
//	if err != nil {
//		return err
//	}
//	defer pod.Remove()
//
// A Service that selects the label follows the leader. It may do so some time late, so it does not replace a token.
//
// The role needs one more rule:
//
//   - apiGroups: [""]
//     resources: [pods]
//     verbs: [list, patch]
//
// Errors: those of ctx, store.ErrDenied, store.ErrInvalid and store.ErrUnavailable.
func LabelPod(ctx context.Context, conf *rest.Config, label PodLabel) (*LabeledPod, error) {
	labels, err := newLabeler(conf, label)
	if err != nil {
		return nil, err
	}
	p := &LabeledPod{labeler: labels, done: make(chan struct{})}
	if err := p.move(ctx); err != nil {
		return nil, err
	}
	p.ctx, p.stop = context.WithCancel(ctx)
	go p.keep() // Remove waits for it
	return p, nil
}

// keep checks the label now and then: a request of an earlier leader may have been late.
func (p *LabeledPod) keep() {
	defer close(p.done)
	for retry.Sleep(p.ctx, labelPause) {
		_ = p.move(p.ctx) // tried again
	}
}

// move has this pod alone have the label.
func (p *LabeledPod) move(ctx context.Context) error {
	labeled, err := p.labeled(ctx)
	if err != nil {
		return err
	}
	found := false
	for _, pod := range labeled {
		if pod.Name == p.label.Pod {
			found = true
			continue
		}
		if err := p.set(ctx, pod.Name, nil); err != nil && !errors.Is(err, errNoPod) {
			return err
		}
	}
	if found {
		return nil
	}
	return p.set(ctx, p.label.Pod, &p.label.Value)
}

// set changes the label of a pod. Without a value it removes the label.
func (p *LabeledPod) set(ctx context.Context, pod string, value *string) error {
	return p.patch(ctx, pod, change{Labels: map[string]*string{p.label.Key: value}})
}

// Remove takes the label from the pod.
func (p *LabeledPod) Remove() error {
	p.stop()
	<-p.done
	if err := p.set(context.WithoutCancel(p.ctx), p.label.Pod, nil); err != nil && !errors.Is(err, errNoPod) {
		return err
	}
	return nil
}
