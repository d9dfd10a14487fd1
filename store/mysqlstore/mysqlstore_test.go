//go:build unix

package mysqlstore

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
	url := server(t).URL()
	u, err := parseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	registerstest.Run(t, clustertest.Sample(clustertest.OverRegisters()),
		func(ctx context.Context, name string) (regstore.Registers, error) {
			p, err := u.pool()
			if err != nil {
				return nil, err
			}
			r, _, err := connect(ctx, p, Options{Name: name})
			return r, err
		},
		func(ctx context.Context, name string) (*Store, error) { return OpenURL(ctx, url+"?name="+name) })
}
