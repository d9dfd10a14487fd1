package kubestore

import (
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// rule is what a role needs, in a form that can be pasted below "rules:".
const rule = `- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}`

// refusal returns the error of a request that names the version that it replaces.
func (o *objects) refusal(err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsUnexpectedServerError(err): // of a proxy, which may have passed the request on
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		return regstore.ErrRefused
	case objectMissing(err) && !o.namespaceMissing(err):
		return regstore.ErrRefused
	}
	return o.fail(err)
}

// objectMissing reports whether the API server says that an object does not exist. It names the object in a Status. Any other 404
// comes from a proxy that has lost its route.
func objectMissing(err error) bool {
	var status apierrors.APIStatus
	return apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err) &&
		errors.As(err, &status) && status.Status().Details != nil && status.Status().Details.Name != ""
}

// namespaceMissing reports whether an object cannot be made because its namespace does not exist.
func (o *objects) namespaceMissing(err error) bool {
	var status apierrors.APIStatus
	return errors.As(err, &status) && status.Status().Details != nil && status.Status().Details.Kind == "namespaces"
}

// fail maps an error to those of the store contract, and says what helps.
func (o *objects) fail(err error) error {
	switch {
	case o.namespaceMissing(err):
		return fmt.Errorf("%w: kubernetes: the namespace %q does not exist: create it, or name another one", store.ErrInvalid, o.namespace)
	case apierrors.IsForbidden(err):
		return fmt.Errorf("%w: kubernetes: %w; the role in the namespace %q needs the rule: %s", store.ErrDenied, err, o.namespace, rule)
	case apierrors.IsUnauthorized(err):
		return fmt.Errorf("%w: kubernetes: the API server does not accept the credentials: %w", store.ErrDenied, err)
	case apierrors.IsRequestEntityTooLargeError(err):
		return fmt.Errorf("%w: kubernetes: %w", store.ErrTooLarge, err)
	}
	return fmt.Errorf("%w: kubernetes: %w", store.ErrUnavailable, err)
}
