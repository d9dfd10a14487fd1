package route_test

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/route"
	"github.com/tenure-go/tenure/store"
)

// These are in docs/guide/routing.md.

func serveLeader(ctx context.Context, st store.Store, app http.Handler) error {
	r, err := route.New(st, "web", route.Options{})
	if err != nil {
		return err
	}
	defer r.Close()
	l, err := net.Listen("tcp", "10.0.0.1:8080")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: r.Handler(app)}
	go func() { _ = server.Serve(l) }()
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		_ = server.Shutdown(ctx)
	}()
	m, err := tenure.Join(ctx, st, tenure.Options{ID: "host-a", Endpoint: "10.0.0.1:8080"})
	if err != nil {
		return err
	}
	defer m.Close()
	return m.Lead(ctx, "web", r.Serve, tenure.LeadOptions{})
}

func useTerm(write func(context.Context, tenure.Token) error) http.Handler {
	app := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		term, ok := route.TermOf(req.Context())
		if !ok { // the request has not passed r.Handler
			http.Error(w, "no term", http.StatusInternalServerError)
			return
		}
		if err := write(req.Context(), term.Token()); err != nil {
			http.Error(w, "not written", http.StatusInternalServerError)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
	return app
}

func loadFirst(ctx context.Context, m *tenure.Member, r *route.Router, load func(context.Context) error) error {
	return m.Lead(ctx, "web", func(ctx context.Context, t tenure.Term) error {
		if err := load(ctx); err != nil {
			return err
		}
		return r.Serve(ctx, t) // from here on this member answers
	}, tenure.LeadOptions{})
}

var _, _, _ = serveLeader, useTerm, loadFirst
