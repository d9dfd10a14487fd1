package s3store

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store"
)

// requestError wraps an error of package store (kind) together with its cause and advice on how to fix it.
type requestError struct {
	kind, cause error
	help        string
	// atStart, if not nil, replaces the field kind while the store is being opened. At that point the cause is probably a wrong setting,
	// which needs operator action. Later the same cause is treated as an outage: for example, a server may be missing its bucket
	// temporarily.
	atStart error
}

func (e *requestError) Error() string {
	if e.help == "" {
		return fmt.Sprintf("%v: s3: %v", e.kind, e.cause)
	}
	return fmt.Sprintf("%v: s3: %v; %s", e.kind, e.cause, e.help)
}

func (e *requestError) Unwrap() []error { return []error{e.kind, e.cause} }

func (r *registers) atStart(err error) error {
	if e, ok := errors.AsType[*requestError](err); ok && e.atStart != nil && !r.opened.Load() {
		return &requestError{kind: e.atStart, cause: e.cause, help: e.help}
	}
	return err
}

// noAnswer converts a transport error into a store error, with advice for TLS problems.
func noAnswer(err error) error {
	e := &requestError{kind: store.ErrUnavailable, cause: err}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		e.atStart, e.help = store.ErrInvalid, "use a host name that the certificate lists, and specify its CA with cacert= or in AWS_CA_BUNDLE"
	} else if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		e.atStart, e.help = store.ErrInvalid, "the port does not use TLS: specify the HTTPS port, or use endpoint=http://HOST:PORT"
	} else if credentials.RefusesCertificate(err) {
		e.atStart, e.help = store.ErrDenied, "the server wants a valid client certificate: specify one with cert= and certkey="
	}
	if e.atStart != nil {
		e.kind = errclass.LastingError{Err: e.kind}
	}
	return e
}

const unfitHelp = "two members could lead, so use a server with conditional writes, such as Amazon S3, or another store"

// explain converts an unexpected response into a store error, with advice on how to fix it.
func (c *client) explain(q request, a answer) error {
	what := fmt.Sprintf("%s %s: status %d", q.method, cmp.Or(q.path, c.bucket+"/"+c.folder+q.name), a.status)
	if a.Code != "" {
		what += fmt.Sprintf(" %.300q", a.Code+": "+a.Message)
	}
	e := &requestError{kind: store.ErrUnavailable, cause: errors.New(what)}
	switch {
	case a.throttled():
		e.help = "the server is throttling requests: use a longer TTL or heartbeat, fewer members, or a folder that nothing else uses"
	case a.status == http.StatusNotImplemented:
		e.kind, e.help = store.ErrUnsupported, unfitHelp
	case a.status >= http.StatusInternalServerError, a.status == http.StatusConflict, a.status == http.StatusRequestTimeout, a.is("RequestTimeout"):
	case a.is("NoSuchBucket"):
		e.atStart, e.help = store.ErrInvalid, "create the bucket, or check its name and endpoint="
	case a.is("RequestTimeTooSkewed"):
		e.kind, e.help = store.ErrDenied, "correct this host's clock"
	case a.is("ExpiredToken", "TokenRefreshRequired"):
		e.kind, e.help = store.ErrDenied, "renew the credentials; those in AWS_SESSION_TOKEN cannot be renewed automatically, so prefer a role or a profile"
	case a.badKeys():
		e.kind, e.help = store.ErrDenied, "check the keys and endpoint=, and that no proxy changes the Host header"
	case a.is("AuthorizationHeaderMalformed", "PermanentRedirect", "IllegalLocationConstraintException"):
		e.atStart, e.help = store.ErrInvalid, "specify the bucket's region with region=, and check endpoint="
	case a.is("PathStyleDomainForbidden", "SecondLevelDomainForbidden"): // returned by Tencent and Alibaba
		e.kind, e.help = store.ErrInvalid, "the server requires the bucket in the host name: use endpoint=https://"+c.bucket+".HOST"
	case a.status == http.StatusForbidden, a.status == http.StatusUnauthorized:
		e.kind, e.help = store.ErrDenied, fmt.Sprintf("the policy must allow s3:GetObject, s3:PutObject and s3:DeleteObject on arn:aws:s3:::%s/%s*, "+
			"and s3:ListBucket on arn:aws:s3:::%[1]s", c.bucket, c.folder)
		e.help += c.encryptionHelp(q)
	case strings.HasPrefix(a.Code, "KMS."):
		e.atStart, e.help = store.ErrInvalid, "kms_key_id= or the bucket must name a key that is enabled, and in the bucket's region"
		if a.is("KMS.DisabledException", "KMS.NotFoundException", "KMS.KMSInvalidStateException") {
			e.kind = errclass.LastingError{Err: e.kind}
		}
	case a.status == http.StatusRequestEntityTooLarge, a.is("EntityTooLarge"):
		e.kind, e.help = store.ErrTooLarge, fmt.Sprintf("configure the server and its proxies to accept %d bytes", headerSize+limit)
	case a.Code == "":
		e.help = "this response is not from S3: check the scheme and the port of endpoint=, and any proxy"
		if a.status != http.StatusNotFound { // a 404 may be transient: proxies return it while they have no backend
			e.atStart = store.ErrInvalid
		}
	case a.status == http.StatusBadRequest:
		e.atStart = store.ErrInvalid
	}
	if errors.Is(e.kind, store.ErrUnavailable) && (a.throttled() || a.status >= http.StatusInternalServerError) {
		e.cause = retry.BusyError{Err: e.cause, Wait: a.retryAfter(), Throttled: a.status == http.StatusTooManyRequests && !a.uncertain}
	}
	return e
}

// encryptionHelp returns advice about encryption settings, to append to the advice for a denied request.
func (c *client) encryptionHelp(q request) string {
	switch {
	case c.kmsKey != "":
		return "; the policy must also allow kms:GenerateDataKey and kms:Decrypt on the key, and may require the key's full ARN in kms_key_id="
	case q.method != http.MethodPut:
		return ""
	case c.encryption == withKMS:
		return "; " + defaultKeyHelp
	case c.encryption == "":
		return "; if the policy requires encryption, add sse=AES256, or kms_key_id=ARN for a KMS key"
	}
	return "; if the policy requires a KMS key, replace sse= with kms_key_id=ARN"
}

const defaultKeyHelp = "sse=aws:kms alone selects the key alias/aws/s3, not the bucket's default key: specify the key with kms_key_id="

// unknown returns the error for a write whose earlier attempt may have taken effect. It does not wrap err, because an error such as
// store.ErrDenied would tell the caller that nothing was written.
func unknown(err error) error {
	return &requestError{kind: store.ErrUnavailable, cause: fmt.Errorf("the reply to a write was lost, and a follow-up request failed: %s", err.Error())}
}
