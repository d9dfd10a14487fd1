//go:build unix

package stores

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/consultest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

func TestMain(m *testing.M) { os.Exit(testenv.Main(m, 8)) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnIdleFrugalStoreHoldsNoConnection(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	kinds := []storeenv.Kind{storeenv.Postgres, storeenv.Redis, storeenv.NATS}
	if testenv.FullBreadth() {
		kinds = append(kinds, storeenv.Etcd, storeenv.Consul, storeenv.Kube, storeenv.MySQL, storeenv.S3)
	}
	for _, kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			link := storeenv.Shared(t, kind).Link()
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			st, _, err := OpenWithRetry(ctx, link.URL, Frugally, func(error) {})
			must(t, err)
			testenv.CloseAtEnd(t, st)
			check := func(when string) {
				must(t, store.Await(ctx, func(ctx context.Context) error {
					_, err := st.List(ctx, store.Prefix(""))
					return err
				}, nil))
				testenv.Eventually(t, "no connection "+when, func() bool { return !link.Proxy.Connected() })
			}
			check("after the first listing")
			m, err := tenure.Join(ctx, st, tenure.Options{TTL: time.Minute})
			must(t, err)
			_, err = m.Campaign(ctx, "job", tenure.CampaignOptions{})
			must(t, err)
			must(t, m.Close())
			check("after a term")
			check("after another listing")
		})
	}
}

func TestTooManyConnectionsPass(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	const limit = 4
	servers := map[string]func(*testing.T) (scheme, addr string){
		"maxclients": func(t *testing.T) (string, string) {
			return "redis", redistest.New(t, "--maxclients", "4").Addr() + "?key=k"
		},
		"max_connections": func(t *testing.T) (string, string) { return "nats", natstest.New(t, 1, "max_connections: 4")[0].Addr() },
	}
	if testenv.FullBreadth() {
		servers["http_max_conns_per_client"] = func(t *testing.T) (string, string) {
			return "consul", consultest.New(t, 1, "-hcl", "limits { http_max_conns_per_client = 4 }")[0].Addr()
		}
	}
	for setting, start := range servers {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			scheme, addr := start(t)
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			var others []store.Store
			leave := func() {
				for _, st := range others {
					must(t, st.Close())
				}
			}
			defer leave()
			url := scheme + "://" + addr
			for named := false; !named; { // the server may close the connection before the client has read the reason
				switch st, _, err := Open(ctx, url, ToWrite); {
				case err == nil && len(others) <= limit:
					others = append(others, st)
				case !Away(err):
					t.Fatalf("with %d stores open: %v", len(others), err)
				default:
					named = strings.Contains(err.Error(), "raise "+setting)
				}
			}
			st, _, err := OpenWithRetry(ctx, url, Frugally, func(error) { leave() })
			must(t, err)
			must(t, st.Close())
		})
	}
}
