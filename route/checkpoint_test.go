package route_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/route"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestARequestWritesWithCheckpointDuringAHandOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		r, err := route.New(st, "web", route.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		led := make(chan error, 1)
		go func() { led <- tenure.Lead(ctx, st, "web", r.Serve) }()
		synctest.Wait()

		var commit, checkpoint error
		r.Handler(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
			stop()
			synctest.Wait()
			term, _ := route.TermOf(req.Context())
			tx := store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}}
			_, commit = tenure.Commit(req.Context(), term, tx)
			_, checkpoint = tenure.Checkpoint(req.Context(), term, tx)
		})).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
		stop()
		if err := errors.Join(checkpoint, <-led); err != nil || commit == nil {
			t.Errorf("only Commit must fail: it returned %v, and the others %v", commit, err)
		}
	})
}
