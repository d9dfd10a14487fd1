package core_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestANestedLeadSaysWhatItWaitsFor(t *testing.T) {
	var log testenv.Output
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		idle := func(context.Context, tenure.Term) error { return nil }
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := tenure.Lead(ctx, st, "same", func(ctx context.Context, _ tenure.Term) error {
			return errors.Join(tenure.Lead(ctx, st, "other", idle), tenure.Lead(ctx, st, "same", idle))
		})
		if got := log.String(); err == nil || strings.Count(got, "nested") != 1 || !strings.Contains(got, "election=same") {
			t.Errorf("got %v, and the log %q", err, got)
		}
	})
}
