package redial

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/store"
)

// dateKey is the context key for the *atomic.Pointer[string] in which a Transport stores the Date header of a response.
type dateKey struct{}

// Date calls request, which must send an HTTP request through a Transport, and returns the time in the response's Date header. Client
// libraries hide that header. The status does not matter, so Date returns the error of request only if there was no response.
func Date(ctx context.Context, request func(context.Context) error) (time.Time, error) {
	var date atomic.Pointer[string]
	err := request(context.WithValue(ctx, dateKey{}, &date))
	if text := date.Load(); text != nil {
		return ParseDate(*text)
	}
	if err != nil {
		return time.Time{}, err
	}
	return ParseDate("")
}

// ParseDate parses the Date header of a response. The error is transient, because a proxy's error page may lack the header.
func ParseDate(text string) (time.Time, error) {
	t, err := http.ParseTime(text)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: the response has no valid Date header", store.ErrUnavailable)
	}
	return t, nil
}

func noteDate(ctx context.Context, header http.Header) {
	if date, wanted := ctx.Value(dateKey{}).(*atomic.Pointer[string]); wanted {
		date.Store(new(header.Get("Date")))
	}
}
