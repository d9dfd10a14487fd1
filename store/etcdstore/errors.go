package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/tenure-go/tenure/store"
)

// answers maps etcd's errors to the sentinel errors of package store. Each of them means that the request had no effect. Any other error
// becomes ErrUnavailable, because its outcome is unknown or callers don't need to distinguish it.
var answers = []struct{ etcd, store error }{
	{rpctypes.ErrLeaseNotFound, store.ErrLeaseNotFound},
	{rpctypes.ErrCompacted, store.ErrCompacted},
	{rpctypes.ErrRequestTooLarge, store.ErrTooLarge},
	{rpctypes.ErrTooManyOps, store.ErrTooLarge},
	{rpctypes.ErrLeaseTTLTooLarge, store.ErrInvalid},
	{rpctypes.ErrEmptyKey, store.ErrInvalid},
	{rpctypes.ErrDuplicateKey, store.ErrInvalid},
	{rpctypes.ErrPermissionDenied, store.ErrDenied},
	{rpctypes.ErrAuthFailed, store.ErrDenied},
	{rpctypes.ErrInvalidAuthToken, store.ErrDenied},
	{rpctypes.ErrUserEmpty, store.ErrDenied},
	{rpctypes.ErrUserNotFound, store.ErrDenied},
}

// remedies holds advice for the etcd errors whose own text doesn't say how to fix them.
var remedies = []struct {
	etcd error
	text string
}{
	{rpctypes.ErrPermissionDenied, "grant the user read and write access to the keys under the prefix: "},
	{rpctypes.ErrUserEmpty, "the cluster requires a user name and password, or a client certificate: "},
	{rpctypes.ErrNoSpace, "compact and defragment etcd, then disarm its alarm, or if you use \"tenure serve\", run \"tenure servers\": "},
}

// failed wraps an etcd client error in the matching sentinel error of package store. what names the operation.
func failed(err error, what string) error {
	if ended(err) {
		return unavailable("%s: no answer: %s", what, reason(err)) // don't wrap err: the caller's context didn't end
	}
	known := rpctypes.Error(err)
	sentinel, remedy := store.ErrUnavailable, ""
	if status.Code(err) == codes.PermissionDenied { // such as another user's request to "tenure serve"
		sentinel = store.ErrDenied
	}
	for _, a := range answers {
		if errors.Is(known, a.etcd) {
			sentinel = a.store
		}
	}
	for _, r := range remedies {
		if errors.Is(known, r.etcd) {
			remedy = r.text
		}
	}
	// gRPC limits the size of messages that the client sends and that the server receives. In
	// both cases the server has not seen the request.
	if s, ok := status.FromError(err); ok && s.Code() == codes.ResourceExhausted && strings.Contains(s.Message(), "larger than max") {
		sentinel = store.ErrTooLarge
	}
	return fmt.Errorf("%w: etcd: %s: %s%w", sentinel, what, remedy, err)
}

// reason returns the text of an error without what gRPC adds to it.
func reason(err error) string {
	text := rpctypes.ErrorDesc(err)
	if _, why, ok := strings.Cut(text, whyUnconnected); ok {
		text = strings.TrimPrefix(why, "last connection error: ") // added by older versions of gRPC
	}
	if quoted, ok := strings.CutPrefix(text, "connection error: desc = "); ok {
		if plain, err := strconv.Unquote(quoted); err == nil {
			text = plain
		}
	}
	text = strings.TrimPrefix(text, "transport: Error while dialing: ")
	return strings.TrimPrefix(text, "transport: authentication handshake failed: ")
}

// whyUnconnected is the text that precedes the connection error when a gRPC request times out before it could be sent.
const whyUnconnected = "latest balancer error: "

func unavailable(format string, args ...any) error {
	return fmt.Errorf("%w: etcd: %s", store.ErrUnavailable, fmt.Sprintf(format, args...))
}

// fail converts a request's error to the one returned to the caller, taking into account the caller's context and Close.
func (s *Store) fail(caller context.Context, err error, what string) error {
	if login, ok := errors.AsType[*loginError](err); ok {
		return login.error
	}
	switch code := status.Code(err); {
	case errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied):
		return failed(err, fmt.Sprintf("%s under the prefix %q", what, s.prefix))
	case !ended(err) && code != codes.Unknown && code != codes.Unavailable:
		return failed(err, what) // the server replied with an error
	case caller.Err() != nil:
		if why := unconnected(err); why != "" {
			return s.secure.explain(fmt.Errorf("%w: etcd: %s%s", caller.Err(), what, why))
		}
		return caller.Err()
	case s.isClosed():
		return errClosed
	}
	return failed(err, what)
}

// unconnected returns ": " plus the connection error if the request timed out before it could be sent. It returns "" for a request that was
// sent.
func unconnected(err error) string {
	if !strings.Contains(rpctypes.ErrorDesc(err), whyUnconnected) {
		return ""
	}
	return ": " + reason(err)
}

// ended reports whether a request was canceled or timed out, on the client or on the server.
func ended(err error) bool {
	code := status.Code(err)
	return code == codes.Canceled || code == codes.DeadlineExceeded ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

var errClosed = fmt.Errorf("%w: etcd", store.ErrClosed)

// isClosed reports whether the store or its underlying etcd client has been closed.
func (s *Store) isClosed() bool { return s.ctx.Err() != nil || s.client.Ctx().Err() != nil }
