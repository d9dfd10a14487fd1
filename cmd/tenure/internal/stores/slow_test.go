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

func TestTheTimeToOpenGrows(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		want := []float64{10, 30, 60, 60}
		var got []float64
		slow := storeurl.Driver{Schemes: []string{"slow"}, Open: func(ctx context.Context, _ string, _ storeurl.Options) (store.Store, error) {
			if len(got) == len(want) {
				return nil, store.ErrDenied
			}
			began := time.Now()
			<-ctx.Done()
			got = append(got, time.Since(began).Seconds())
			return nil, ctx.Err()
		}}
		if _, _, err := OpenWithRetry(t.Context(), "slow://h", ToWrite, func(error) {}, slow); !slices.Equal(got, want) {
			t.Errorf("the attempts had %v s; want %v: %v", got, want, err)
		}
	})
}
