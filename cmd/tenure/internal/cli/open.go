package cli

import (
	"context"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/store"
)

// Open opens the store that the flags name, and returns its absolute URL.
func (c *Flags) Open(ctx context.Context) (store.Store, string, error) {
	url, err := c.StoreURL()
	if err != nil {
		return nil, "", err
	}
	return stores.Open(ctx, url, c.access, c.Drivers...)
}

// OpenWithRetry is Open for a command that waits until the store answers.
func (c *Flags) OpenWithRetry(ctx context.Context, trouble func(error)) (store.Store, string, error) {
	url, err := c.StoreURL()
	if err != nil {
		return nil, "", err
	}
	return stores.OpenWithRetry(ctx, url, c.access, trouble, c.Drivers...)
}

// Reading returns a copy of c for commands that only read.
func (c *Flags) Reading() *Flags {
	r := *c
	r.access = stores.ToRead
	return &r
}

// OpenFrugally is OpenWithRetry for a command that runs many times at once.
// The store holds no connection while it is idle, and few while it is not.
func (c *Flags) OpenFrugally(ctx context.Context, trouble func(error)) (store.Store, string, error) {
	frugal := *c
	frugal.access = stores.Frugally
	return frugal.OpenWithRetry(ctx, trouble)
}
