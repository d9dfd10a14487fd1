package once_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store/faultstore"
	"github.com/tenure-go/tenure/store/memstore"
)

func TestARunThatEndsInAnOutageIsRecordedAfterIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		st := faultstore.New(memstore.New())
		defer st.Close()
		runs := 0
		opts := once.Options{Member: tenure.Options{TTL: 2 * time.Minute, Heartbeat: 3 * time.Second}}
		_, err := once.Do(t.Context(), st, "job", once.Every(time.Hour), func(ctx context.Context, _ once.Run) error {
			runs++
			time.Sleep(38 * time.Second) // virtual time
			time.AfterFunc(110*time.Second, st.Inject(faultstore.Fault{Kind: faultstore.Partition}))
			time.Sleep(20 * time.Second) // virtual time
			return ctx.Err()
		}, opts)
		if err != nil || runs != 1 {
			t.Errorf("%d runs: %v", runs, err)
		}
	})
}
