package consulstore

import (
	"context"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/registerstest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestDriver(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	addr := address(t)
	registerstest.Run(t, clustertest.Sample(clustertest.OverRegisters()),
		func(_ context.Context, name string) (regstore.Registers, error) {
			return connect(addr, Options{Name: name})
		},
		func(ctx context.Context, name string) (*Store, error) { return Open(ctx, addr, Options{Name: name}) })
}
