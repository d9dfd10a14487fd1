package diagnose

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/scratch"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

const evicts = "the server evicts keys"

// evicting is a store whose driver has found a risk.
type evicting struct{ store.Store }

func (e evicting) List(ctx context.Context, q store.Query) (store.Listing, error) {
	failover.AnswerSafety(ctx, func() failover.Safety { return failover.Safety{Risk: evicts} })
	return e.Store.List(ctx, q)
}

func TestAtRiskMeansRefusedUnlessAccepted(t *testing.T) {
	base, drivers := memstore.New(), stores.Drivers
	t.Cleanup(func() { stores.Drivers = drivers })
	stores.Drivers = []storeurl.Driver{{Schemes: []string{"evicting"}, Open: func(_ context.Context, url string, _ storeurl.Options) (store.Store, error) {
		if !strings.HasSuffix(url, "accept=data-loss") || strings.Count(url, "?") != 1 {
			return nil, &failover.RiskError{Risk: evicts}
		}
		return evicting{base.Open()}, nil
	}}}
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	for url, says := range map[string]string{
		"evicting://host":                  "members refuse it",
		"evicting://host?name=a":           "members refuse it",
		"evicting://host?accept=data-loss": "its URL accepts",
	} {
		t.Setenv(stores.StoreEnv, url)
		f := trialFlags{Flags: &cli.Flags{}, timeout: time.Minute, quiet: true, judges: true}
		testenv.Check(t, f.run(cmd, "verify", VerifyRequests, func(ctx context.Context, tried *trial) error {
			v := verification{risks: tried.risks(), refused: tried.refused}
			text := unwrapped(v.summary(false))
			if !strings.HasPrefix(text, "AT RISK") || !strings.Contains(text, says) || !strings.Contains(text, "Risk: "+evicts) || !v.json().OK {
				t.Errorf("%s: %s", url, text)
			}
			return tried.awaitWrites(ctx, time.Second) // the tests can open the store, too
		}))
	}

	t.Setenv(stores.StoreEnv, "evicting://host")
	f := trialFlags{Flags: &cli.Flags{}, timeout: time.Minute, quiet: true}
	err := f.run(cmd, "bench", benchRequests, func(context.Context, *trial) error { return nil })
	if _, refused := errors.AsType[*failover.RiskError](err); !refused {
		t.Errorf("bench returned %v, want the refusal that members get", err)
	}
}

// waiting is a store that refuses writes until a given time.
type waiting struct {
	store.Store
	until time.Time
}

func (w waiting) List(ctx context.Context, q store.Query) (store.Listing, error) {
	if time.Now().Before(w.until) {
		failover.Report(ctx, failover.Wait{})
	}
	return w.Store.List(ctx, q)
}

func (w waiting) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	if left := time.Until(w.until); left > 0 {
		return store.Result{}, &failover.Error{Length: time.Minute, Left: left}
	}
	return w.Store.Commit(ctx, tx)
}

func TestTrialBeginsWhenTheStoresWaitEnds(t *testing.T) {
	t.Parallel()
	for _, wait := range []time.Duration{0, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			base, until := memstore.New(), time.Now().Add(wait)
			open := func(context.Context) (store.Store, error) { return waiting{base.Open(), until}, nil }
			tried := trial{space: scratch.New("verify", open, VerifyRequests), progress: newProgress(true, false)}
			testenv.Check(t, tried.awaitWrites(t.Context(), time.Minute))
			if late := time.Since(until); late != 0 {
				t.Errorf("the trial began %v after a wait of %v had ended", late, wait)
			}
		})
	}
}
