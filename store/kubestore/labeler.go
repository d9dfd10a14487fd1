package kubestore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/silence"
)

// podRule is the RBAC rule that labeling a pod needs, in addition to the rule for Leases.
const podRule = `- {apiGroups: [""], resources: [pods], verbs: [list, patch]}`

// labelTimeout is the timeout of each request to list or patch pods.
const labelTimeout = 5 * time.Second

var (
	errNoPod   = fmt.Errorf("%w: kubernetes: no such pod", store.ErrInvalid)
	errChanged = fmt.Errorf("%w: kubernetes: the pod was modified concurrently", store.ErrUnavailable)
)

// labeler lists and patches pods in order to manage one label.
type labeler struct {
	label    PodLabel
	client   rest.Interface
	silence  *silence.Detector
	nameHint string // advice for the error message if the pod is not found
}

func newLabeler(conf *rest.Config, label PodLabel) (*labeler, error) {
	label.Namespace = cmp.Or(label.Namespace, "default")
	if label.Pod == "" {
		host, err := os.Hostname()
		if err != nil {
			return nil, fmt.Errorf("kubernetes: cannot get the host name, which is the default pod name: %w", err)
		}
		label.Pod = host
	}
	//nolint:staticcheck // the replacement is missing in the oldest supported client-go
	if wrong := append(validation.IsQualifiedName(label.Key), validation.IsValidLabelValue(label.Value)...); len(wrong) > 0 {
		return nil, fmt.Errorf("%w: kubernetes: invalid label %q=%q: %s", store.ErrInvalid, label.Key, label.Value, wrong[0])
	}
	client, conns, err := newClient(conf)
	if err != nil {
		return nil, err
	}
	return &labeler{label: label, client: client, silence: silence.New(conns.Retire), nameHint: "set PodLabel.Pod to the name of this pod"}, nil
}

// labeled lists the pods that have the label.
func (l *labeler) labeled(ctx context.Context) ([]meta.ObjectMeta, error) {
	return l.list(ctx, "labelSelector", l.label.Key+"="+l.label.Value)
}

// listAs returns the raw list of pods that match selector. kind is "labelSelector" or "fieldSelector", and accept is the Accept header.
func (l *labeler) listAs(ctx context.Context, accept, kind, selector string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(quiet(ctx), labelTimeout)
	defer cancel()
	defer l.silence.Begin(ctx)()
	result := l.client.Get().AbsPath("/api/v1/namespaces", l.label.Namespace, "pods").Param(kind, selector).SetHeader("Accept", accept).Do(ctx)
	text, err := result.Raw()
	if err != nil {
		return nil, l.fail("list the pods", result.Error()) // unlike err, result.Error includes the server's message
	}
	return text, nil
}

// list returns the metadata of the pods that match selector. kind is "labelSelector" or "fieldSelector".
func (l *labeler) list(ctx context.Context, kind, selector string) ([]meta.ObjectMeta, error) {
	text, err := l.listAs(ctx, "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json", kind, selector)
	if err != nil {
		return nil, err
	}
	var list meta.PartialObjectMetadataList
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, fmt.Errorf("%w: kubernetes: cannot parse the list of pods: %w", store.ErrUnavailable, err)
	}
	pods := make([]meta.ObjectMeta, len(list.Items))
	for i, item := range list.Items {
		pods[i] = item.ObjectMeta
	}
	return pods, nil
}

// change is a merge patch of a pod's metadata.
type change struct {
	Labels          map[string]*string `json:"labels"` // a nil value removes the label
	Annotations     map[string]string  `json:"annotations,omitempty"`
	ResourceVersion string             `json:"resourceVersion,omitempty"` // if set and stale, the patch fails with errChanged
}

func (l *labeler) patch(ctx context.Context, pod string, c change) error {
	ctx, cancel := context.WithTimeout(quiet(ctx), labelTimeout)
	defer cancel()
	defer l.silence.Begin(ctx)()
	body, err := json.Marshal(map[string]change{"metadata": c})
	if err != nil {
		return err
	}
	err = l.client.Patch(types.MergePatchType).AbsPath("/api/v1/namespaces", l.label.Namespace, "pods", pod).Body(body).Do(ctx).Error()
	switch {
	case objectMissing(err):
		return l.noPod(pod)
	case apierrors.IsConflict(err) && !byPolicy(err):
		return errChanged
	}
	return l.fail("label the pod "+pod, err)
}

func (l *labeler) noPod(pod string) error {
	return fmt.Errorf("%w: %q in the namespace %q; %s", errNoPod, pod, l.label.Namespace, l.nameHint)
}

func (l *labeler) fail(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case byPolicy(err):
		return fmt.Errorf("%w: kubernetes: %s: %w; the admission policy must allow the label and the annotation %q", store.ErrDenied, what, err, l.label.Key)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%w: kubernetes: %s: %w; %s", store.ErrDenied, what, err, roleRemedy(err, l.label.Namespace, podRule))
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("%w: kubernetes: %s: the API server does not accept the credentials: %w", store.ErrDenied, what, err)
	}
	return fmt.Errorf("%w: kubernetes: %s: %w", store.ErrUnavailable, what, err)
}
