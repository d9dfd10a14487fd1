// Package pgstore runs leader elections over PostgreSQL, in the database that your program already has.
//
//	st, err := pgstore.Open(ctx, "postgres://app@db-1,db-2/app", pgstore.Options{})
//
// The URL has the same meaning as in psql, including multiple hosts, the variables PGHOST, PGUSER and so on, and password and service
// files. Open rejects a parameter that asks for a security feature the store doesn't support, such as gssencmode=require or sslcrl. OpenURL
// takes the same URLs as the tenure command. New copies the settings of an existing pool, and FromDB those of a *sql.DB.
//
// # Fencing
//
// Because your rows and the leadership are in one database, [Store.Tx] can let a transaction commit only while a term is current. That
// needs no clock, and no token in your tables. If a leader freezes in such a transaction, another member terminates its backend once the
// lease has expired. All members should therefore use the same user, or users with the role pg_signal_backend. Otherwise the store reports
// a Warning.
//
// # Guarantees
//
// The store implements the whole contract of package store. An acknowledged commit survives a server crash and a power failure, unless
// synchronous_commit is off.
//
// Leases do not use the server's clock, so it is safe to change that clock. Members observe each other's leases, and end one that has not
// been renewed for its TTL, measured on their own clock. A process that has just connected has to wait a whole TTL. If all members are
// dead, it still lists them until then: see [store.AwaitOverdue]. A read-only handle hides expired leases instead of ending them, except on
// a standby or a logical subscriber.
//
// # Failover
//
// Leaders keep leading after a promotion that has lost none of the store's commits. docs/guide/ttl.md lists the operations that have to
// wait.
//
// With synchronous replication (synchronous_standby_names, and synchronous_commit on or higher), set Options.Synchronous. If every standby
// confirms each commit, nothing waits after a failover. If only some have to confirm, as with ANY 1 of two, the promoted standby may be
// missing acknowledged commits, and the other one may still follow the old primary. In that case, elections without a leader wait for their
// TTL, counted from when a standby confirms a write of the new primary, and tokens jump. Give all servers the same
// synchronous_standby_names. When a standby disconnects, commits wait for 2 s. The store ignores the option after a failover if the
// settings of the old or the new primary contradict it.
//
// If somebody cancels the server's wait for a standby, the write fails with [store.ErrUnavailable], and its outcome is unknown.
//
// With asynchronous replication the last commits can be lost, including one that elected a leader. The store detects the promotion. An
// election without a leader then waits for its longest TTL, so that any such leader has stopped, and tokens jump to the time in
// microseconds, past any that may have been lost. If a former primary keeps running alongside the new one, each elects a leader. So the tool that
// promotes a standby must stop the former primary first.
//
// A copy of the tables, such as a restored dump or a former logical subscriber, counts as a failover that has lost commits, even with
// Options.Synchronous. While a subscription includes the tables, only a read-only store can use them.
//
// If the server refuses pg_current_wal_lsn(), as Aurora does by default, the store treats each restart as a promotion.
//
// # Operating
//
// The tables are in their own schema, "tenure". Open creates or upgrades them, or an administrator runs the output of Schema. In the second
// case members need the privileges that Rights lists, and Open checks them. If Open is not allowed to upgrade older tables, the store
// reports a Warning. With Options.ReadOnly, a schema without tables is an empty store. The store runs no long transactions, and holds no
// lock outside a transaction. It needs PostgreSQL 12 or newer.
//
// A store uses one connection for its calls, or up to four if some calls are slow. It closes the extra ones about 2 s after it last needed
// them. While there are watches, it uses one more connection to receive notifications. Notifications do not pass through a transaction
// pooler, such as PgBouncer in transaction mode. If the store detects such a pooler, it prepares no statements, and watches poll: every 50
// ms, and about twice a second once they have seen no change for some seconds.
//
// A notification contains the keys of a commit, and the values if they are small. The store reads other values only if a watch needs them.
// Notifications use a channel with a secret name, so a role without privileges on the schema can neither read nor forge them. Dumps do
// not contain that name.
//
// Commits that arrive while another one is in flight share one statement, and therefore one disk flush on the server. Reads that wait for a
// connection share the round trip of the next statement, except behind a pooler, with Options.Synchronous, or if the default isolation
// level is stricter than read committed. Writes are never pipelined behind each other.
//
// With Options.OneConnection, watches poll over the same connection as the calls. A store also does that for some seconds if the server
// refuses the notification connection because it has too many clients. Calls then also make do with the connections that are already open.
//
// When a call is overdue, the network may be silently dropping the packets of the open connections, so the store logs in again. It keeps
// the old connections if they answer first. A statement whose context has ended keeps running until its connection is replaced, for at most
// a minute, so a write may take effect late. With several hosts, the store remembers the one that works. It searches for that host at
// startup and after a failure, which costs one extra login.
package pgstore
