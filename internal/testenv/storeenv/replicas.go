//go:build unix

package storeenv

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

// Replication is a way to run a store on several servers.
type Replication string

// The replications that Replicated starts.
const (
	PostgresAsync  Replication = "postgres-async"  // a primary and a standby
	PostgresSync   Replication = "postgres-sync"   // the same, and each commit waits for the standby
	PostgresQuorum Replication = "postgres-quorum" // a primary and two standbys, of which any one confirms each commit
	RedisQuorum    Replication = "redis-quorum"    // a master and two replicas, of which any one confirms each write
	RedisAsync     Replication = "redis-async"     // a master and a replica behind a load balancer
	RedisSentinel  Replication = "redis-sentinel"  // a master, three sentinels, and two replicas of which one confirms each write
	NATSCluster    Replication = "nats-cluster"    // three servers
	MySQLAsync     Replication = "mysql-async"     // a primary and a replica behind a load balancer
	MySQLGalera    Replication = "mysql-galera"    // three servers behind a load balancer

	RedisFullAsync    Replication = "redis-full-async"    // RedisAsync with the full store
	RedisFullQuorum   Replication = "redis-full-quorum"   // RedisQuorum with the full store
	RedisFullSentinel Replication = "redis-full-sentinel" // RedisSentinel with the full store
	RedisFullRanked   Replication = "redis-full-ranked"   // RedisFullSentinel, whose sentinels prefer one replica even if it lags
	RedisCluster      Replication = "redis-cluster"       // three shards, each with two replicas of which one confirms each write
	RedisClusterAsync Replication = "redis-cluster-async" // three shards, each with one replica
)

// Replicas are the faults of a store with several servers. A function is nil if the replication
// does not have the fault.
type Replicas struct {
	// PrimaryURL is for clients that reach only the first primary.
	PrimaryURL string
	// Detach waits until the replicas have all commits so far, and keeps later ones from them.
	Detach func()
	// FailOver kills the primary, and makes a replica the primary unless the servers do that themselves.
	FailOver func()
	// FallBehind is Detach for the replica that FailOver will promote. The primary goes on confirming commits.
	FallBehind func()
	// Promoted waits until a replica has replaced the first primary, and returns its address.
	Promoted func() string
	// SwitchOver makes a replica the primary. The old primary keeps its connections. Over PostgreSQL and MySQL it
	// becomes read-only, and over Redis a replica that accepts writes and gets nothing from its master.
	// In a Redis Cluster it becomes an ordinary replica.
	SwitchOver func()
	// Lag keeps later commits from one replica, while another one confirms them. promote makes the first one the primary, and returns
	// a URL that leads there. Where the servers allow it, the other replica follows the old primary until Rejoin.
	Lag func() (promote func() (url string))
	// Rejoin makes the other replica follow the primary that Lag has promoted.
	Rejoin func()
	// Planned replaces the primary as an operator does while all servers are healthy, and waits until they are healthy again. It can
	// be called many times.
	Planned func()
	// MoveSlot moves the keys of the store to another shard, one by one. It calls between before each key and after the last.
	MoveSlot func(between func())
}

// Replicated returns a store on servers that end with the test. Its URL leads to whichever server is
// the primary. Its links lead to the first primary.
func Replicated(tb testing.TB, r Replication) *Store {
	tb.Helper()
	switch r {
	case PostgresAsync, PostgresSync:
		return replicatedPostgres(tb, r == PostgresSync)
	case PostgresQuorum:
		return quorumPostgres(tb)
	case RedisQuorum:
		return quorumRedis(tb, Redis)
	case RedisFullQuorum:
		return quorumRedis(tb, RedisFull)
	case RedisAsync:
		return balancedRedis(tb, Redis)
	case RedisFullAsync:
		return balancedRedis(tb, RedisFull)
	case RedisSentinel:
		return watchedRedis(tb, Redis)
	case RedisFullSentinel:
		return watchedRedis(tb, RedisFull)
	case RedisFullRanked:
		return rankedRedis(tb)
	case RedisCluster:
		return clusteredRedis(tb, 2)
	case RedisClusterAsync:
		return clusteredRedis(tb, 1)
	case MySQLAsync:
		return replicatedMySQL(tb)
	case MySQLGalera:
		return galeraMySQL(tb)
	case NATSCluster:
		return clusteredNATS(tb)
	}
	tb.Fatalf("there is no replication %q", r)
	return nil
}

func replicatedPostgres(tb testing.TB, synchronous bool) *Store {
	s, ctx := Own(tb, Postgres), tb.Context()
	primary := s.Server.(*pgtest.Server)
	standby := testenv.Own(tb, func(ctx context.Context) (*pgtest.Server, error) { return primary.Replicate(ctx) })
	sql := func(server *pgtest.Server, statements ...string) string {
		out, err := server.SQL(ctx, statements...)
		testenv.Check(tb, err)
		return out
	}
	if synchronous {
		sql(primary, "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()")
		testenv.Eventually(tb, "replication is synchronous", func() bool {
			return sql(primary, "SELECT sync_state FROM pg_stat_replication") == "sync"
		})
		s.params = "&synchronous=on"
	}
	catchUp := func() {
		question := "SELECT pg_last_wal_replay_lsn() >= '" + sql(primary, "SELECT pg_current_wal_lsn()") + "'"
		testenv.Eventually(tb, "the standby has all commits", func() bool { return sql(standby, question) == "t" })
	}
	s.URL = s.urlAt(primary.Addr() + "," + standby.Addr())
	s.Replicas = &Replicas{
		PrimaryURL: s.urlAt(primary.Addr()),
		Detach: func() {
			catchUp()
			standby.Kill()
		},
		FailOver: func() {
			primary.Kill()
			if standby.Process() == nil {
				testenv.Check(tb, standby.Run(ctx))
			}
			testenv.Check(tb, standby.Promote(ctx))
		},
		SwitchOver: func() {
			sql(primary, "ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
			catchUp()
			testenv.Check(tb, standby.Promote(ctx))
		},
		Promoted: standby.Addr,
		Planned: func() {
			if synchronous {
				sql(standby, "ALTER SYSTEM SET synchronous_standby_names = '*'", "SELECT pg_reload_conf()")
			}
			catchUp()
			s.Replicas.FailOver()
			testenv.Check(tb, primary.Follow(ctx, standby))
			primary, standby = standby, primary
		},
	}
	if !synchronous {
		s.Replicas.FallBehind = s.Replicas.Detach
	}
	return s
}

// quorumPostgres returns a store whose failovers leave the old primary running for a while, with one standby.
func quorumPostgres(tb testing.TB) *Store {
	s, ctx := Own(tb, Postgres), tb.Context()
	servers := []*pgtest.Server{s.Server.(*pgtest.Server)} // the primary, the next one, and the other standby
	sql := func(statements ...string) string {
		out, err := servers[0].SQL(ctx, statements...)
		testenv.Check(tb, err)
		return out
	}
	catchUp := func() {
		question := "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum' AND replay_lsn >= '" + sql("SELECT pg_current_wal_lsn()") + "'"
		testenv.Eventually(tb, "both standbys have all commits", func() bool { return sql(question) == "2" })
	}
	// Each base backup makes a checkpoint, which would remove the WAL that a slow standby still needs.
	sql("ALTER SYSTEM SET wal_keep_size = '128MB'", "ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'", "SELECT pg_reload_conf()")
	for range 2 {
		servers = append(servers, testenv.Own(tb, func(ctx context.Context) (*pgtest.Server, error) { return servers[0].Replicate(ctx) }))
	}
	catchUp()
	s.params = "&synchronous=on"
	s.URL = s.urlAt(servers[0].Addr() + "," + servers[1].Addr() + "," + servers[2].Addr())
	rejoin := func() {
		testenv.Check(tb, servers[2].Follow(ctx, servers[1]))
		servers[0].Kill()
	}
	s.Replicas = &Replicas{
		PrimaryURL: s.urlAt(servers[0].Addr()),
		Lag: func() func() string {
			catchUp()
			testenv.Check(tb, servers[1].Promote(ctx)) // no client knows yet
			return func() string { return s.urlAt(servers[1].Addr()) }
		},
		Rejoin: rejoin,
		Planned: func() {
			testenv.Check(tb, servers[1].Promote(ctx))
			time.Sleep(time.Second) // a part of the fault: Sentinel takes as long to reach the other replica
			rejoin()
			testenv.Check(tb, servers[0].Follow(ctx, servers[1]))
			servers = append(servers[1:], servers[0])
			catchUp()
		},
	}
	s.Replicas.FailOver = s.Replicas.Planned
	return s
}

func clusteredNATS(tb testing.TB) *Store {
	servers := natstest.New(tb, 3, "")
	s := &Store{Kind: NATS, Name: "tenure", Server: servers[0], tb: tb}
	s.URL = s.urlAt(strings.ReplaceAll(servers.URL(), "nats://", ""))
	s.Replicas = &Replicas{FailOver: func() {
		leader, err := servers.StreamLeader(tb.Context())
		testenv.Check(tb, err)
		leader.Kill()
	}}
	return s
}
