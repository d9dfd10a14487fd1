package consulstore

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/store/internal/redial"
)

// retryAfterError is the error for a response with Retry-After.
type retryAfterError struct {
	api.StatusError
	wait time.Duration
}

func (e retryAfterError) Unwrap() error { return e.StatusError }

// retryAfterReader turns a response with Retry-After into a retryAfterError, because the errors of Consul's client have no headers.
type retryAfterReader struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (r retryAfterReader) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := r.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	wait := redial.RetryAfter(res.StatusCode, res.Header)
	if wait == 0 {
		return res, nil
	}
	defer func() { _ = res.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(res.Body, 4<<10)) // only explains the status
	return nil, retryAfterError{api.StatusError{Code: res.StatusCode, Body: strings.TrimSpace(string(body))}, wait}
}

// CloseIdleConnections is called by http.Client.
func (r retryAfterReader) CloseIdleConnections() {
	(&http.Client{Transport: r.next}).CloseIdleConnections()
}

// retryRead repeats a read after a 429 or 5xx response, within a budget. It leaves a response with Retry-After to the caller, unless a term
// is about to end. A lost connection is not retried: package regstore must see that error, because the servers may have been restored from
// a snapshot.
func (r *registers) retryRead(ctx context.Context, read func() error) error {
	return r.reads.Do(func(err error) bool {
		wait, _ := retry.Busy(err)
		return transient(err) && (wait == 0 || retry.IsUrgent(ctx))
	}, read)
}
