package redial

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Date sends req, and returns the time in the Date header of the response, whatever its status. Client libraries hide that header.
func Date(client *http.Client, req *http.Request) (time.Time, error) {
	res, err := client.Do(req)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	defer func() { _ = res.Body.Close() }()      // only read, so the error doesn't matter
	_, _ = io.CopyN(io.Discard, res.Body, 4<<10) // so that the connection can be reused
	return DateIn(res.Header)
}

// DateIn parses the Date header of a response. The error is transient, because a proxy's error page may lack the header.
func DateIn(header http.Header) (time.Time, error) {
	t, err := http.ParseTime(header.Get("Date"))
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: the response has no valid Date header", store.ErrUnavailable)
	}
	return t, nil
}
