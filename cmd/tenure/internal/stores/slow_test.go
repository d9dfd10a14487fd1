package stores

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// The test replaces Drivers, so it is not parallel.
func TestTheTimeToOpenGrows(t *testing.T) {
	defer func(all []storeurl.Driver) { Drivers = all }(Drivers)
	synctest.Test(t, func(t *testing.T) {
		want := []float64{10, 30, 60, 60}
		var got []float64
		Drivers = []storeurl.Driver{{Schemes: []string{"slow"}, Open: func(ctx context.Context, _ string, _ storeurl.Options) (store.Store, error) {
			if len(got) == len(want) {
				return nil, store.ErrDenied
			}
			began := time.Now()
			<-ctx.Done()
			got = append(got, time.Since(began).Seconds())
			return nil, ctx.Err()
		}}}
		if _, _, err := OpenWithRetry(t.Context(), "slow://h", ToWrite, func(error) {}); !slices.Equal(got, want) {
			t.Errorf("the attempts had %v s; want %v: %v", got, want, err)
		}
	})
}
