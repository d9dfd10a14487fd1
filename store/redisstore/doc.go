// Package redisstore runs leader elections over Redis, or over a compatible server such as Valkey.
//
//	st, err := redisstore.OpenURL(ctx, "redis://user:password@db1:6379/0?name=billing")
//
// OpenURL takes the same URL as the tenure command. name= is the name of the store, and rediss:// uses TLS. With Sentinel, give the
// sentinels and the name of the master:
//
//	redis://sentinel1:26379/0?name=billing&master_name=main&addr=sentinel2:26379&addr=sentinel3:26379
//
// [Open] takes a go-redis URL instead, [FromClient] takes a client, and [New] takes a client's options. These three read the store's name
// from Options.Name. A store with a name is called a full store; see "The old form" for one without.
//
// # Rights
//
// These ACL rules are enough for a store named "billing". A read-only user needs only the first line:
//
//	~tenure:{billing}:* +select +role +info +ping +eval +evalsha +exists +hget +hmget +zrangebylex +xrange +xread
//	+hset +hdel +zadd +zrem +zlexcount +xadd +xtrim +unlink +wait
//
// If a permission is missing, the request fails with [store.ErrDenied], and changes nothing.
//
// # What it keeps
//
// Redis replicates asynchronously, so a failover can lose the newest writes. So can a restart, unless the server has "appendonly yes" and
// "appendfsync always". To detect both, the store records its master's replication ID, and whether that server syncs each write. On a new
// or restarted master, tokens jump to the time in microseconds, and elections without a leader wait for one TTL; see docs/guide/ttl.md.
// Terms that the master knows about continue. Nobody waits after the restart of a server that syncs each write and has no replicas, provided
// that members may read its settings (+config|get).
//
// An empty store also begins with that wait, because it looks like one that was flushed while its leaders still work.
//
// That doesn't cover a partition. A master that is cut off from its replicas still answers the members on its side, while members on the
// other side may elect another leader. To prevent that, set Options.Replicas, the number of replicas that each write must reach. A master
// that is cut off then can't confirm renewals, so its leader stops in time. Choose enough for a majority of all servers: one replica of
// two, or two of four.
//
// Even then, the promoted replica may be missing confirmed writes, and the other replicas may still follow the old master. So the one-TTL
// wait starts only when a majority confirms a write on the new master. A commit also waits up to 2 s for the replicas beyond the majority,
// so a planned failover among healthy servers loses no commits.
//
// With Sentinel, writes wait for a majority by default once the sentinels know two or more replicas. Sentinels remember replicas that were
// removed, so an unresponsive replica stops counting, provided that a majority of the sentinels still responds. Once the required number is
// one or more, it never returns to zero while the store is open. Options.NoReplicas turns this default off.
//
// The store replaces a connection that stops responding or whose server has become a replica. It never uses a reply from a replica.
//
// Opening fails if the server can give two leaders unnoticed:
//
//   - It may evict keys that have no expiry.
//   - Sentinel or a Redis Cluster can promote its only replica.
//   - Scripts cannot read its replication ID, as on some hosted servers. Forgetful is then set in [store.Capabilities].
//
// Options.AcceptDataLoss lifts all three refusals, and Options.Replicas or Options.NoReplicas the last two. While members run, the store
// checks again every minute, and whenever the master or its number of replicas changes. If it finds such a risk then, terms continue, but
// no new one begins, and [store.Warning] says why.
//
// While the server is out of memory, puts and lease grants fail. Renewals, deletions and revocations still work.
//
// The store consists of three keys: tenure:{NAME}:data, tenure:{NAME}:index and tenure:{NAME}:log. Back up, restore and delete them
// together. If the index is missing, or the log is newer than the data, requests fail with an error that says so.
//
// # Redis Cluster
//
// Put any node in the URL, and add more with addr=HOST:PORT. The database must be 0, and the user also needs +asking +cluster|nodes. The
// three keys share a hash slot, so one shard holds the whole store. The store follows the slot when it migrates. Requests wait while the
// keys are split across two nodes, so a migration that stalls in that state for longer than the TTL ends all terms. If the store is still
// empty, requests wait until the migration has finished.
//
// As with Sentinel, a majority confirms each write by default if the shard has two or more replicas. The store counts them when it
// connects, when a replica joins, and when a write is overdue. A node that the cluster has marked as failed does not count.
//
// # Limits
//
// The driver needs Redis 6.2 or later, or Valkey. A store's size is limited only by the server's memory. A value can be up to 1 MiB, and a
// transaction can write up to 128 keys and 4 MiB. The log keeps the last 4 MiB of commits, or about 8,000 small ones. A Store uses one
// extra connection while it has watches.
//
// # The old form
//
// Without a name, the store is a single hash, named by Options.Key or by key= in the URL. Only [Open] and [New] have a default, which is
// "tenure". All its elections together must fit in 512 kB, and every change is sent to all members; see package regstore. It does not work
// on a Redis Cluster. "tenure move" migrates it to a full store. For the key "tenure" it needs these ACL rules; a read-only user needs only
// those before +eval:
//
//	~tenure &tenure +select +role +info +ping +hget +hgetall +subscribe +eval +hset +hdel +hincrby +publish +wait
package redisstore
