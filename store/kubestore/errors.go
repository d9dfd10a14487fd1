package kubestore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// rule is the RBAC rule that the store needs, in a form that can be pasted below "rules:" in a Role.
const rule = `- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, delete]}`

// refusal maps the error of a conditional create, update or delete. It returns regstore.ErrRefused if the Lease was not at the expected
// version.
func (o *objects) refusal(err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsUnexpectedServerError(err): // from a proxy, which may have forwarded the request
	case byPolicy(err), detailsOf(err).Kind == "resourcequotas": // these can look like a version conflict, but are not
	case apierrors.IsConflict(err), apierrors.IsAlreadyExists(err):
		return regstore.ErrRefused
	case objectMissing(err) && !namespaceMissing(err):
		return regstore.ErrRefused
	}
	return o.fail(err)
}

// objectMissing reports whether the API server says that an object does not exist. Such a 404 names the object in its Status. Any other 404
// comes from a proxy that has lost its route to the server.
func objectMissing(err error) bool {
	return apierrors.IsNotFound(err) && !apierrors.IsUnexpectedServerError(err) && detailsOf(err).Name != ""
}

// statusOf returns the API server's Status in err, or the zero value if there is none.
func statusOf(err error) meta.Status {
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		return meta.Status{}
	}
	return status.Status()
}

func detailsOf(err error) meta.StatusDetails {
	if details := statusOf(err).Details; details != nil {
		return *details
	}
	return meta.StatusDetails{}
}

// messageContains reports whether the API server's error message contains text. The server returns 403 for a missing permission, a quota
// and an admission policy alike, so only the message tells them apart.
func messageContains(err error, text string) bool {
	return strings.Contains(statusOf(err).Message, text)
}

// namespaceMissing reports whether an object could not be created because its namespace does not exist.
func namespaceMissing(err error) bool {
	return apierrors.IsNotFound(err) && detailsOf(err).Kind == "namespaces"
}

// byPolicy reports whether an admission webhook or a ValidatingAdmissionPolicy rejected a request. It matches the message, because these
// choose their own status code.
func byPolicy(err error) bool {
	return statusOf(err).Code < http.StatusInternalServerError && !apierrors.IsTooManyRequests(err) &&
		(messageContains(err, "admission webhook") && messageContains(err, "denied the request") ||
			messageContains(err, "AdmissionPolicy") && messageContains(err, "denied request"))
}

// overQuota reports whether a ResourceQuota has refused a Lease.
func overQuota(err error) bool {
	return apierrors.IsForbidden(err) && messageContains(err, "exceeded quota")
}

// noRoomForOne matches the message of a quota that is too low for the store and one member.
var noRoomForOne = regexp.MustCompile(`limited: \S+=[01]$`)

// roleRefuses reports whether RBAC denied a request because the client is missing a permission.
func roleRefuses(err error) bool {
	return apierrors.IsForbidden(err) && !byPolicy(err) && messageContains(err, " cannot ") && messageContains(err, ` resource "`)
}

// refusedAccount extracts the service account's namespace and name from an RBAC error message.
var refusedAccount = regexp.MustCompile(`User "system:serviceaccount:([^:"]+):([^:"]+)"`)

// roleRemedy returns advice on how to grant the RBAC rule whose absence caused err. The advice is a best guess, because the API server does
// not tell a client which roles and bindings exist. It only reports a binding whose role is missing.
func roleRemedy(err error, namespace, rule string) string {
	account := refusedAccount.FindStringSubmatch(statusOf(err).Message)
	if account == nil { // a missing namespace causes the same error, because it has no roles
		return fmt.Sprintf("the namespace %q must exist, and the role in it needs the rule: %s", namespace, rule)
	}
	home, name := account[1], account[2]
	grant := fmt.Sprintf("a RoleBinding with the subject {kind: ServiceAccount, name: %s, namespace: %s}, and its Role needs the rule: %s", name, home, rule)
	switch {
	case home != namespace:
		return fmt.Sprintf("the service account belongs to the namespace %q, not to %q: use its own namespace, as kube:///NAME does; or else %[2]q must exist and have %s",
			home, namespace, grant)
	case messageContains(err, "role.rbac.authorization.k8s.io") && messageContains(err, "not found"):
		return fmt.Sprintf("a RoleBinding names a role that does not exist: correct its roleRef, or create that Role in the namespace %q, with the rule: %s", namespace, rule)
	case messageContains(err, " cannot create "), messageContains(err, " cannot patch "): // an earlier read succeeded, so the binding exists
		return fmt.Sprintf("the service account's Role needs the rule: %s", rule)
	case name == "default":
		return fmt.Sprintf("the pod runs as the default service account: set its serviceAccountName; otherwise the namespace %q needs %s", namespace, grant)
	}
	return fmt.Sprintf("the namespace %q needs %s", namespace, grant)
}

// fail wraps err in the matching error of package store, and adds advice on how to fix it.
func (o *objects) fail(err error) error {
	cause, remedy, kind := o.explain(err)
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) { // a starting server has not loaded its roles and authenticators
		err = coldstart.RefusalError{Err: err}
	}
	return fmt.Errorf("%w: kubernetes: %s%w%s", kind, cause, err, remedy)
}

// explain classifies err for the method fail. It returns the text to put before err, the advice to put after it, and the store error to
// wrap.
func (o *objects) explain(err error) (cause, remedy string, kind error) {
	var untrusted *tls.CertificateVerificationError
	switch {
	case byPolicy(err):
		return "an admission policy rejected the Lease: ",
			"; exempt the store's Leases, or set what the policy requires with label=KEY=VALUE and annotation=KEY=VALUE in the URL, or with Options.Metadata", store.ErrDenied
	case namespaceMissing(err):
		return fmt.Sprintf("the namespace %q does not exist: ", o.namespace), "; create it, or use another namespace", store.ErrInvalid
	case apierrors.HasStatusCause(err, "NamespaceTerminating"):
		return fmt.Sprintf("the namespace %q is being deleted: ", o.namespace), "; use another namespace", store.ErrInvalid
	case messageContains(err, "status unknown for quota"), messageContains(err, "not yet ready to handle request"): // transient: new quota, or server startup
	case overQuota(err):
		kind = store.ErrUnavailable // worth a retry: another member may exit, as in a rolling update
		if noRoomForOne.MatchString(statusOf(err).Message) {
			kind = store.ErrDenied
		}
		return fmt.Sprintf("a quota of the namespace %q allows no more Leases: ", o.namespace),
			"; raise count/leases.coordination.k8s.io: the store needs one Lease, and one more for each member", kind
	case roleRefuses(err):
		return "", "; " + roleRemedy(err, o.namespace, rule), store.ErrDenied
	case apierrors.IsForbidden(err):
		return "the API server, or a proxy in front of it, rejected the request: ", "", store.ErrDenied
	case apierrors.IsUnauthorized(err):
		return "the API server does not accept the credentials: ", "; renew the token or the client certificate", store.ErrDenied
	case apierrors.IsRequestEntityTooLargeError(err):
		return "", "", store.ErrTooLarge
	case apierrors.HasStatusCause(err, meta.CauseTypeTooLong):
		return "", "; remove the annotations that other programs have added to the Lease", store.ErrTooLarge
	case apierrors.IsInvalid(err) && !apierrors.IsUnexpectedServerError(err):
		return "", "", store.ErrInvalid
	case errors.As(err, &untrusted):
		return "the API server's certificate is not trusted: ",
			"; check the server's name, and specify its CA in the kubeconfig or with cacert=FILE", store.ErrDenied
	case credentials.RefusesCertificate(err):
		return "the API server, or a proxy in front of it, rejected the client certificate: ", "; use a valid certificate from a CA that it trusts", store.ErrDenied
	case errors.Is(err, http.ErrSchemeMismatch), apierrors.IsBadRequest(err) && messageContains(err, "HTTP request to an HTTPS server"):
		return "", "; correct the scheme of the server's address", store.ErrInvalid
	case strings.Contains(err.Error(), "getting credentials: exec: executable") && strings.Contains(err.Error(), " not found"):
		return "the kubeconfig's credential plugin is not installed: ", "", store.ErrInvalid
	}
	return "", "", store.ErrUnavailable
}
