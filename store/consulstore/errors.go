package consulstore

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/concurrency/coldstart"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// fail wraps err in the matching error of package store, and adds advice on how to fix it.
func (r *registers) fail(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err // drop the URL, which only adds noise
	}
	answer, _ := errors.AsType[api.StatusError](err)
	var undone api.TxnResponse
	if answer.Code == http.StatusConflict && json.Unmarshal([]byte(answer.Body), &undone) == nil && len(undone.Errors) > 0 {
		answer.Body = undone.Errors[0].What
		err = errors.New(answer.Body)
	}
	untrusted, _ := errors.AsType[*tls.CertificateVerificationError](err)
	kind, help, setting := store.ErrUnavailable, "", right
	switch {
	case strings.Contains(answer.Body, "index is stale"):
		return regstore.ErrRefused
	case strings.Contains(answer.Body, "Permission denied"): // the status is 403 for a read, and 409 for a write
		kind, help = store.ErrDenied, fmt.Sprintf("; the token's policy needs the rule: key_prefix %q { policy = \"write\" }", r.folder)
	case strings.Contains(answer.Body, "ACL not found"):
		kind, help = store.ErrDenied, "; the servers do not recognize the token: set a valid token in CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE"
	case answer.Code == http.StatusForbidden:
		kind = store.ErrDenied
	case answer.Code == http.StatusUnauthorized:
		kind, help = store.ErrDenied, "; a proxy in front of the agent requires a login: put USER:PASSWORD in CONSUL_HTTP_AUTH"
	case answer.Code == http.StatusTooManyRequests:
		help = "; raise http_max_conns_per_client or request_limits in the agent's limits, or close other connections"
	case untrusted != nil:
		setting, help = wrong, "; "+untrustedCertHelp(untrusted)
	case errors.Is(err, http.ErrSchemeMismatch):
		setting, help = wrong, "; the port speaks plain HTTP: use the agent's HTTPS port, or connect with consul:// and without CONSUL_HTTP_SSL"
	case strings.Contains(answer.Body, "No path to datacenter"):
		setting = doubtful // may be transient: a restarted server knows no other datacenter yet
		help = fmt.Sprintf("; the servers do not know the datacenter %q: check that \"consul catalog datacenters\" lists it", r.conf.Datacenter)
	case credentials.RefusesCertificate(err):
		kind, help = store.ErrDenied, "; the agent wants a valid client certificate from an authority that it trusts: "+
			"specify one with cert= and certkey=, or in CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY"
	case strings.Contains(answer.Body, "HTTP request to an HTTPS server"):
		kind, help = store.ErrInvalid, "; the port speaks TLS: connect with consuls://, or with https:// in an address"
	case answer.Code == http.StatusBadRequest:
		kind = store.ErrInvalid
	case answer.Code == http.StatusRequestEntityTooLarge:
		kind = store.ErrTooLarge
	}
	if errors.Is(kind, store.ErrUnavailable) && transient(err) {
		delayed, _ := errors.AsType[retryAfterError](err)
		err = retry.BusyError{Err: err, Wait: delayed.wait, Throttled: answer.Code == http.StatusTooManyRequests}
	}
	if setting == doubtful || errors.Is(kind, store.ErrDenied) && answer.Code != 0 { // a starting server has not loaded its tokens and policies
		err = coldstart.RefusalError{Err: err}
	}
	if setting == wrong {
		kind = errclass.LastingError{Err: kind}
	}
	return &failure{kind, err, help, setting}
}

// failure is the error of a failed request, with advice on how to fix it.
type failure struct {
	kind, cause error
	help        string
	setting     verdict
}

// verdict says whether an error that looks like an outage is really caused by a wrong setting: no, possibly, or certainly.
type verdict int

const (
	right verdict = iota
	doubtful
	wrong
)

func (f *failure) Error() string   { return fmt.Sprintf("%v: consul: %v%s", f.kind, f.cause, f.help) }
func (f *failure) Unwrap() []error { return []error{f.kind, f.cause} }

// transient reports whether err is a 429 or 5xx response.
func transient(err error) bool {
	answer, _ := errors.AsType[api.StatusError](err)
	return answer.Code == http.StatusTooManyRequests || answer.Code >= http.StatusInternalServerError
}

// atStart turns an outage error into store.ErrInvalid if a wrong setting may have caused it. Only Open calls atStart, because once the
// store has worked, the same error is worth retrying.
func atStart(err error) error {
	if f, ok := errors.AsType[*failure](err); ok && f.setting != right {
		return &failure{store.ErrInvalid, f.cause, f.help, f.setting}
	}
	return err
}

// untrustedCertHelp returns advice for an error in verifying the agent's certificate.
func untrustedCertHelp(err error) string {
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return "connect to a name that the agent's certificate lists, or set that name in CONSUL_TLS_SERVER_NAME"
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return "renew the agent's certificate, or correct this host's clock"
	}
	return "specify the CA that signed the agent's certificate, with cacert= or in CONSUL_CACERT"
}
