package service

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Main is the body of a program's main function. It opens the store in TENURE_STORE with one of the drivers, waiting while that store is
// unreachable, and calls run. Then it closes the store. The store has the driver's own type, such as *pgstore.Store.
//
// SIGINT and SIGTERM cancel the context of run. Further signals are ignored, because wrappers such as sudo often deliver one twice. Main
// returns after a clean stop. After any other error, it logs the error and exits with code 1.
//
// Tests call run directly, with a memstore. So does a program that has its own connection pool or handles signals itself.
func Main(run func(context.Context, store.Store) error, drivers ...storeurl.Driver) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := withStore(ctx, run, drivers)
	failed := err != nil && !onlyStopped(ctx, err)
	stop()
	if failed {
		slog.Error("the service has failed", "error", err)
		os.Exit(1)
	}
}

func withStore(ctx context.Context, run func(context.Context, store.Store) error, drivers []storeurl.Driver) error {
	var st store.Store
	err := await(ctx, warn.Logger(nil), "the store has answered", func(ctx context.Context) (err error) {
		st, err = storeurl.FromEnv(ctx, drivers...)
		return err
	})
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx) // a driver may report the canceled attempt as an outage
	}
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // run has closed its members, so nothing is left to hand over
	return run(ctx, st)
}
