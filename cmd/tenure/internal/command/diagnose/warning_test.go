package diagnose

import (
	"context"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
)

func TestVerifyShowsTheWarningOfTheStore(t *testing.T) {
	t.Parallel()
	master := redistest.New(t)
	sentinel := testenv.Own(t, func(ctx context.Context) (*redistest.Server, error) { return master.Watch(ctx, 1) })
	tried := trial{url: "redis://" + sentinel.Addr() + "/?master_name=main"}
	testenv.Check(t, tried.look(t.Context(), tried.url, 0, false))
	v := verification{warning: tried.warning}
	for _, shown := range []string{unwrapped(v.summary(false)), v.json().Warning} {
		if !strings.Contains(shown, "fewer than two replicas") {
			t.Errorf("no warning in %q", shown)
		}
	}
}
