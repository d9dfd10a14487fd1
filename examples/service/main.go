// Service is an example of a replicated service: a ledger stored in PostgreSQL. Any replica accepts requests and forwards them to the
// leader. See README.md.
package main

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/promtrace"
	"github.com/tenure-go/tenure/route"
	"github.com/tenure-go/tenure/service"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/pgstore"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// A signal during startup, before svc.Run, shows up as context.Canceled.
	if err := run(ctx); err != nil && !errors.Is(err, context.Canceled) {
		slog.Error("the replica has failed", "error", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	address := os.Getenv("ADDRESS")
	st, err := await(ctx, func() (*pgstore.Store, error) { return pgstore.OpenURL(ctx, os.Getenv("TENURE_STORE")) })
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }()
	app, err := await(ctx, func() (*ledger, error) { return openLedger(ctx, st) })
	if err != nil {
		return err
	}
	defer app.Close()
	router, err := route.New(st, "ledger", route.Options{})
	if err != nil {
		return err
	}
	defer router.Close()
	metrics, err := promtrace.New(prometheus.DefaultRegisterer, address, promtrace.Options{})
	if err != nil {
		return err
	}
	member := tenure.Options{ID: address, Endpoint: address, Logger: slog.Default()}
	svc := service.New(st, "ledger", service.Options{Member: member, Metrics: metrics})

	mux := http.NewServeMux()
	mux.Handle("/", router.Handler(app))
	mux.Handle("/tenure/", http.StripPrefix("/tenure", svc.Handler()))
	mux.Handle("/metrics", promhttp.Handler())
	return svc.Run(ctx, router.Serve, &http.Server{Addr: address, Handler: mux, ReadHeaderTimeout: 5 * time.Second})
}

// await retries a startup step while PostgreSQL is unreachable. Don't use it for the application's work, whose own timeouts would be
// mistaken for outages.
func await[T any](ctx context.Context, open func() (T, error)) (opened T, err error) {
	err = store.Await(ctx, func(context.Context) (err error) {
		opened, err = open()
		return err
	}, func(err error) { slog.Warn("waiting for the store", "error", err) })
	return opened, err
}
