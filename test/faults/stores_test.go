//go:build unix

package faults

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/consulstore"
	"github.com/tenure-go/tenure/store/etcdstore"
	"github.com/tenure-go/tenure/store/kubestore"
	"github.com/tenure-go/tenure/store/mysqlstore"
	"github.com/tenure-go/tenure/store/natsstore"
	"github.com/tenure-go/tenure/store/pgstore"
	"github.com/tenure-go/tenure/store/redisstore"
	"github.com/tenure-go/tenure/store/s3store"
	"github.com/tenure-go/tenure/store/sqlitestore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// feature is something that a fault needs, and that a setup offers. Faults that need a later one take longer.
type feature uint

const (
	network    feature = 1 << iota // between a member and its store
	notifies                       // the server tells its clients of changes
	plainHTTP                      // a web proxy may stand before the server
	quickGrant                     // a lease needs one write; see "Known limits" for the stores where it needs more
	accounts                       // the server can refuse a member
	ownServer                      // one server, which the cell may stop or empty
	failover                       // a replica can replace the primary
	switchover                     // the primary can be demoted
	forgetful                      // a failover can lose acknowledged commits
	confirming                     // commits are visible at once, and acknowledged when a replica has them
	lagging                        // a replica can lack commits that another one has confirmed
	planned                        // an operator can replace a healthy primary
	sharded                        // the keys can move to another primary

	served = ownServer | network | accounts
)

func (f feature) has(all feature) bool { return f&all == all }

// setup is a column of the table.
type setup struct {
	name        string
	kind        storeenv.Kind
	replication storeenv.Replication // instead of kind
	offers      feature
	// only names the faults that run in CI. Empty: all that are not slow.
	only string
}

var setups = []setup{
	single(storeenv.SQLite, ownServer),
	single(storeenv.Etcd, served|quickGrant),
	single(storeenv.Postgres, served|quickGrant),
	single(storeenv.RedisFull, served),
	single(storeenv.Redis, served).shortly("leader-killed watch-silent reply-lost"),
	single(storeenv.NATS, served),
	single(storeenv.Consul, served|plainHTTP),
	single(storeenv.Kube, served|plainHTTP),
	single(storeenv.MySQL, served).polling().shortly("leader-killed leader-cut-off connections-silent watch-breaks reply-lost restored"),
	single(storeenv.S3, served|plainHTTP).polling().shortly("leader-killed leader-cut-off connections-silent proxy-says-404 watch-breaks reply-lost restored " +
		"shared-reply-lost"),
	replicated(storeenv.PostgresAsync, network|switchover|forgetful),
	replicated(storeenv.PostgresSync, network|switchover|confirming),
	replicated(storeenv.PostgresQuorum, network|lagging|planned).shortly("failover-to-laggard"),
	replicated(storeenv.RedisFullQuorum, network|lagging).shortly("failover-to-laggard failover-keeps-term"),
	replicated(storeenv.RedisQuorum, network|lagging).shortly("failover-to-laggard"),
	replicated(storeenv.RedisFullAsync, network|switchover|forgetful).shortly("failover-forgets primary-demoted election-goes-on"),
	replicated(storeenv.RedisFullSentinel, network|confirming|planned),
	replicated(storeenv.RedisCluster, network|switchover|confirming|lagging|planned|sharded).shortly("failover"),
	replicated(storeenv.RedisClusterAsync, network|switchover|forgetful|sharded).shortly("slot-moves"),
	replicated(storeenv.RedisAsync, network|switchover|forgetful).shortly("primary-demoted"),
	replicated(storeenv.RedisSentinel, network|confirming|planned).shortly("none"),
	replicated(storeenv.MySQLAsync, network|switchover|forgetful).polling().shortly("failover-forgets election-goes-on"),
	replicated(storeenv.NATSCluster, 0), // clients learn of all servers, and so pass by a proxy
}

func single(kind storeenv.Kind, offers feature) setup {
	return setup{name: string(kind), kind: kind, offers: offers | notifies}
}

func replicated(r storeenv.Replication, offers feature) setup {
	return setup{name: string(r), replication: r, offers: offers | notifies | failover}
}

// polling returns a setup whose clients learn of changes only by reading.
func (s setup) polling() setup {
	s.offers &^= notifies
	return s
}

// shortly returns a setup of which only these faults run in CI.
func (s setup) shortly(faults string) setup {
	s.only = faults
	return s
}

// isSlow reports whether a cell runs only in a round.
func (s setup) isSlow(f fault) bool {
	if f.shards {
		return shardFaults[strings.TrimSuffix(f.name, shardSuffix)] != s.name
	}
	if s.only != "" {
		return !slices.Contains(strings.Fields(s.only), f.name)
	}
	return f.slow || slices.Contains(strings.Fields(f.slowOn), s.name) ||
		s.replication != "" && !f.needs.has(failover) || s.kind == storeenv.Kube && f.needs.has(ownServer)
}

// start returns an empty store, on a shared server unless the fault would harm other cells there.
func (s setup) start(t *testing.T, needs feature) *storeenv.Store {
	switch {
	case s.replication != "":
		return storeenv.Replicated(t, s.replication)
	case needs.has(ownServer), needs.has(accounts) && s.kind != storeenv.Postgres && s.kind != storeenv.Kube:
		return storeenv.Own(t, s.kind)
	}
	return storeenv.Shared(t, s.kind)
}

// open opens the store at a URL of storeenv. If there is an error, the store must not be used.
func open(ctx context.Context, address string) (store.Store, error) {
	scheme, rest, _ := strings.Cut(address, ":")
	rest, query, _ := strings.Cut(rest, "?")
	hosts, name, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "/")
	params, err := url.ParseQuery(query)
	if err != nil {
		return nil, err
	}
	take := func(param string) string {
		defer params.Del(param)
		return params.Get(param)
	}
	switch storeenv.Kind(scheme) {
	case storeenv.SQLite:
		return sqlitestore.Open(ctx, rest, sqlitestore.Options{})
	case storeenv.Etcd:
		return etcdstore.Open(ctx, etcdstore.Config{Endpoints: strings.Split(hosts, ","), Prefix: name + "/"})
	case storeenv.Postgres:
		opts := pgstore.Options{Schema: take("schema"), Synchronous: take("synchronous") == "on"}
		return openPostgres(ctx, "postgres:"+rest+"?"+params.Encode(), opts)
	case storeenv.Redis:
		opts := redisstore.Options{Key: take("key"), Name: take("name"), AcceptDataLoss: take("accept") != ""}
		opts.Replicas, _ = strconv.Atoi(take("replicas")) // 0 without the parameter
		return openRedis(ctx, "redis://"+hosts+"/0?"+params.Encode(), opts)
	case storeenv.NATS:
		return natsstore.Open(ctx, hosts, natsstore.Options{Name: name})
	case storeenv.Consul:
		return consulstore.Open(ctx, hosts, consulstore.Options{Name: name})
	case storeenv.MySQL, storeenv.S3:
		return storeurl.Open(ctx, address, mysqlstore.Driver(), s3store.Driver())
	case storeenv.Kube:
		conf, err := clientcmd.BuildConfigFromFlags("", take("kubeconfig"))
		if err != nil {
			return nil, err
		}
		return openKube(ctx, conf, kubestore.Options{Namespace: hosts, Name: name})
	}
	return nil, fmt.Errorf("no driver for %q", scheme)
}
