// Package mysqlstore is a store in MySQL 8 or MariaDB 10.11, or newer ones:
//
//	st, err := mysqlstore.OpenURL(ctx, "mysql://app@db/shop")
//
// [Open] takes the program's own *sql.DB instead. docs/stores/mysql.md has the parameters of the URL, and the rights.
//
// # How it works
//
// The registers of package regstore are rows of the table tenure_registers; see [Schema]. Each request is one statement in
// autocommit, so a frozen client holds no lock. A version is a random text. No clock of the server is used.
//
// Each statement checks that its server is writable, because a proxy can change the server of a connection. The row of the book
// names its writer: the server that has written it last. A read leads to one of these cases:
//
//	the server is                        the handle
//	read-only                            fails, and logs in again, at the next host if there is one
//	the writer                           goes on
//	another one, and replicates          does the same as for a read-only server
//	another one, and does not replicate  records a failover before its next write; docs/guide/failover.md says what waits
//
// A write takes effect only on the server that the handle has last read from. A member confirms its seat with a write, so no term
// begins in an election that waits. The nodes of a Galera cluster count as one server. With Options.Synchronous, another server becomes
// the writer without a failover.
//
// # Assumptions
//
// The titles are those of pages in MariaDB's documentation.
//
//   - A promoted replica may lack confirmed commits: semisynchronous replication turns asynchronous after 10 s ("Semisynchronous
//     Replication", rpl_semi_sync_master_timeout).
//   - read_only is off by default, and does not stop administrators ("Read-Only Replicas"). So the statements test it themselves.
//   - A statement that reads system variables is replicated by its rows, unless binlog_format is STATEMENT ("Unsafe Statements for
//     Statement-based Replication").
//   - With wsrep_sync_wait = 7, a node of Galera applies all earlier writes of the cluster before a statement ("wsrep_sync_wait").
//   - Proxies send SELECT ... FOR UPDATE to the primary (ProxySQL's "Read/Write Split"). Otherwise the read fails.
//
// The tests also rely on these, and show them on real servers:
//
//   - Of several updates of a row from one version, one succeeds, also on different nodes of Galera.
//   - A compound statement of MariaDB reports the rows that its UPDATE has changed, and only that UPDATE is logged.
//   - FOR UPDATE does not lock the rows of subqueries.
//   - Two servers differ in their host name, port or server_id.
//   - The status variable Slaves_running of MariaDB, and performance_schema.replication_applier_status of MySQL, show a replica.
//
// # Limits
//
// Two writable servers that do not replicate are two stores; OpenURL fails if the URL names both, and both answer within 2 s. A promoted
// server may lack the store's rows altogether. It then counts as a new store, until a member of the old store connects to it.
// Two Galera clusters with one wsrep_cluster_name count as one server. The SQL nodes of any other cluster count as different servers. A
// handle that opens at a server other than the writer logs in eight more times, and fails if the address leads to two writable ones.
//
// All elections of a store together have 500 kB, and each change writes all of them, so one store suits some dozens of members. See
// package regstore.
package mysqlstore
