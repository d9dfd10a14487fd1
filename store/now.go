package store

import (
	"context"
	"fmt"
	"time"
)

// Now returns the time on the store's server, at some moment during the call. The result may be rounded down to a whole second. Schedulers
// use it to find a host whose clock is wrong. Elections and leases never depend on it.
//
// A driver provides it through the method Now(context.Context) (time.Time, error). Now returns [ErrUnsupported] if the store has no server,
// like SQLite, or if the server does not tell its time.
func Now(ctx context.Context, st Store) (time.Time, error) {
	if s, ok := find[interface {
		Now(ctx context.Context) (time.Time, error)
	}](st); ok {
		return s.Now(ctx)
	}
	return time.Time{}, fmt.Errorf("%w: %s has no clock to read", ErrUnsupported, st.Capabilities().Name)
}
