// Package mysqlstore runs leader elections on MySQL or MariaDB. It requires at least MySQL 8 or MariaDB 10.11.
//
//	st, err := mysqlstore.OpenURL(ctx, "mysql://app@db/shop")
//
// To use the settings of an existing *sql.DB, call [Open] instead. See docs/stores/mysql.md for the URL parameters and the required
// privileges.
//
// # Failover
//
// The data is kept in the table tenure_registers; see [Schema]. The store detects a failover by recording which server wrote to it last.
// A restored dump counts as a failover, too.
// docs/guide/ttl.md describes which operations wait after a failover. The driver's assumptions about the server are listed in registers.go.
//
// # Limits
//
// Two writable servers that don't replicate to each other are two separate stores. OpenURL fails if the URL lists both and both answer
// within 2 s. A promoted server may not have the store's rows at all. It is then treated as a new store until a member of the old store
// connects to it.
//
// Two Galera clusters with the same wsrep_cluster_name count as one server. The SQL nodes of any other kind of cluster count as different
// servers. If Open reaches a server other than the last writer, it logs in eight more times, and fails if the address leads to two writable
// servers.
//
// All elections in a store share 500 kB, and every change rewrites all of that data, so one store suits a few dozen members. See package
// regstore.
package mysqlstore
