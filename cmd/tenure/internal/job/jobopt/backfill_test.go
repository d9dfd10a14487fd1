package jobopt

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/memstore"
)

// An operator may repeat the command from an alert while a colleague's repeat, or a retry, is already running.
func TestAgainRefusesTheTimeThatAJobInOrderIsRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		var refusal error
		_, err := once.Do(t.Context(), st, "invoice", once.Every(time.Hour), func(ctx context.Context, r once.Run) error {
			_, refusal = Again{Schedule: once.Every(time.Hour), Zone: time.UTC}.Times(ctx, st, "invoice", []string{r.At.Format(time.RFC3339)})
			return nil
		}, once.Options{InOrder: once.DefaultBacklog})
		testenv.Check(t, err)
		if !strings.Contains(fmt.Sprint(refusal), "is running now") {
			t.Errorf("got %v", refusal)
		}
	})
}
