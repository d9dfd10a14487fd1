//go:build unix

package kubestore

import (
	"context"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/registerstest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestDriver(t *testing.T) {
	round.Also(t, "stores/kube")
	t.Parallel()
	conf, ns := config(t, kubetest.Member), namespace(t, allVerbs)
	registerstest.Run(t, clustertest.Sample(clustertest.OverRegisters()),
		func(_ context.Context, name string) (regstore.Registers, error) {
			return newObjects(conf, Options{Namespace: ns, Name: name})
		},
		func(ctx context.Context, name string) (*Store, error) {
			return Open(ctx, conf, Options{Namespace: ns, Name: name})
		})
}
