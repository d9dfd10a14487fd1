//go:build unix

package faults

import (
	"context"
	"database/sql"
	"io"
	"os"
	"sync"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"

	"github.com/tenure-go/tenure/internal/suites/leftout"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/storetest"
)

// throughHandles makes all tests and their members open a store from a program's handle, with settings that would harm an election.
var throughHandles = os.Getenv("TENURE_FAULTS_HANDLES") != ""

var handles sync.Map

// handle returns the one handle of this process for a URL. It closes fresh if there is one already.
func handle[H io.Closer](url string, fresh H) H {
	kept, found := handles.LoadOrStore(url, fresh)
	if found {
		_ = fresh.Close() // it was never used
	}
	return kept.(H)
}

func openPostgres(ctx context.Context, url string, opts pgstore.Options) (store.Store, error) {
	if !throughHandles {
		return pgstore.Open(ctx, url, opts)
	}
	db, err := sql.Open("pgx", url)
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1)
	db.SetMaxIdleConns(0)
	return pgstore.FromDB(ctx, handle(url, db), opts)
}

func openRedis(ctx context.Context, url string, opts redisstore.Options) (store.Store, error) {
	if !throughHandles {
		return redisstore.Open(ctx, url, opts)
	}
	at, err := redis.ParseFailoverURL(url) // it also reads the addresses of the other kinds
	if err != nil {
		return nil, err
	}
	conf := &redis.UniversalOptions{Addrs: at.SentinelAddrs, MasterName: at.MasterName, MaxRetries: 10, PoolSize: 1}
	client := handle(url, redis.NewUniversalClient(conf))
	if at.MasterName == "" && client.ClusterInfo(ctx).Err() == nil {
		conf.IsClusterMode, conf.RouteRandomly = true, true
		client = handle("cluster "+url, redis.NewUniversalClient(conf))
	}
	return redisstore.FromClient(ctx, client, opts)
}

type leasesClient struct{ client rest.Interface }

func (c leasesClient) RESTClient() rest.Interface { return c.client }

func openKube(ctx context.Context, conf *rest.Config, opts kubestore.Options) (store.Store, error) {
	if !throughHandles {
		return kubestore.Open(ctx, conf, opts)
	}
	conf.NegotiatedSerializer = serializer.NewCodecFactory(runtime.NewScheme()).WithoutConversion()
	conf.RateLimiter = flowcontrol.NewFakeNeverRateLimiter()
	client, err := rest.UnversionedRESTClientFor(conf)
	if err != nil {
		return nil, err
	}
	return kubestore.FromClient(ctx, leasesClient{client}, opts)
}

func TestHandlesConform(t *testing.T) {
	round.Also(t, "faults/handles")
	if !throughHandles {
		t.Skip(`"make round ONLY=faults" runs this test`)
	}
	for _, s := range []setup{
		single(storeenv.Postgres, 0), single(storeenv.RedisFull, 0), single(storeenv.Kube, 0),
		replicated(storeenv.RedisFullSentinel, 0), replicated(storeenv.RedisCluster, 0),
	} {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			url := s.start(t, 0).URL
			if s.kind == storeenv.Postgres { // as GORM's PreferSimpleProtocol; the gateway of the faults does not know its requests
				url += "&default_query_exec_mode=simple_protocol"
			}
			var may leftout.Cases
			if s.kind == storeenv.Kube {
				may = leftout.OverRegisters
			}
			h := storetest.Harness{
				Open: func(ctx context.Context) (store.Store, error) { return open(ctx, url) },
				Compact: func(ctx context.Context, st store.Store) error {
					return st.(interface{ Compact(context.Context) error }).Compact(ctx)
				},
				TTL: shortTTL, Slack: 10 * time.Second,
			}
			for _, c := range storetest.Cases() {
				t.Run(c.Name, func(t *testing.T) { may.Check(t, c.Name, c.Run(t.Context(), h)) })
			}
		})
	}
}
