package managerlead

import (
	"context"
	"errors"
	"testing"
	"time"

	storerenewal "github.com/tenure-go/tenure/internal/storectx/renewal"
	"github.com/tenure-go/tenure/store"
)

// unconfirmed is a store whose renewals fail in their last step.
type unconfirmed struct{ store.Store }

func (unconfirmed) Renew(ctx context.Context, _ store.LeaseID) (time.Duration, error) {
	return time.Minute, storerenewal.Finish(ctx, func(context.Context) error { return store.ErrUnavailable })
}

// If the last step were left to the first caller, the others would count a renewal that nobody has confirmed.
func TestASharedRenewalIsComplete(t *testing.T) {
	ctx, _ := storerenewal.Defer(t.Context())
	if _, err := newSlowStore(t.Context(), unconfirmed{}, time.Minute).Renew(ctx, 1); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("got %v, want the error of the last step", err)
	}
}
