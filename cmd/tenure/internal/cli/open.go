package cli

import (
	"context"

	"github.com/spf13/cobra"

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

// OpenWithRetry is like Open, but retries until the store is reachable. It passes the errors to the callback trouble.
func (c *Flags) OpenWithRetry(ctx context.Context, trouble func(error)) (store.Store, string, error) {
	url, err := c.StoreURL()
	if err != nil {
		return nil, "", err
	}
	return stores.OpenWithRetry(ctx, url, c.access, trouble, c.Drivers...)
}

// OpenForOrder is like Open, for a command that changes the store without being a member.
func (c *Flags) OpenForOrder(cmd *cobra.Command) (store.Store, string, error) {
	st, url, err := c.Open(cmd.Context())
	if err != nil || c.HandlesSignals {
		return st, url, err
	}
	return reportInterrupt(cmd, st), url, nil
}

// OpenToReadOr opens the store for reading. If the parameter order is true, it calls OpenForOrder instead, so that the command can write.
func (c *Flags) OpenToReadOr(cmd *cobra.Command, order bool) (store.Store, string, error) {
	if order {
		return c.OpenForOrder(cmd)
	}
	return c.Reading().Open(cmd.Context())
}

// Reading returns a copy of c for commands that only read.
func (c *Flags) Reading() *Flags {
	r := *c
	r.access = stores.ToRead
	return &r
}

// OpenFrugally is like OpenWithRetry, for commands that run as many concurrent processes. The store uses few connections, and none while it
// is idle.
func (c *Flags) OpenFrugally(ctx context.Context, trouble func(error)) (store.Store, string, error) {
	frugal := *c
	frugal.access = stores.Frugally
	return frugal.OpenWithRetry(ctx, trouble)
}
