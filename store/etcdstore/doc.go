// Package etcdstore runs leader elections over an etcd cluster.
//
//	st, err := etcdstore.Open(ctx, etcdstore.Config{
//		Endpoints: []string{"https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"},
//	})
//
// # Guarantees
//
// The store implements the whole contract of package store, except that etcd can end a lease early; see "Leases". Commits and listings are linearizable.
// Acknowledged commits are lost only if a majority of etcd's members lose their disks, or run with --unsafe-no-fsync.
//
// Revisions and tokens are etcd's own revisions plus an offset, which is stored under .tenure/ below the prefix. In a new store, they begin
// at the Unix time in microseconds. When a cluster is wiped or restored from a backup, its revisions go backwards, and fencing tokens would
// too. If an open Store remembers a higher revision, it raises the offset. For one election TTL after the data loss, requests then fail
// with [store.ErrWentBack], which gives every earlier leader time to stop. If no process remembers a higher revision after a restore,
// tokens can repeat; [AfterRestore] prevents that.
//
// A write is retried only if the server replied that it did not execute it. If a request gets no reply, its outcome is unknown
// ([store.ErrUnavailable]). A call ends when its context does. If the context has no deadline, a call times out after 10 s, Open as
// described at Config.DialTimeout, and New after 5 s.
//
// If a watch receives nothing for 5 s, it asks the server for a progress notification. If none arrives within another 5 s, or if the server
// has lost contact with the cluster, the watch ends with ErrUnavailable. store.Follow then starts a new watch, most likely on another
// server. etcd may take 100 ms to start it, but no change is lost. A member's own watches ask only after 20 s, because its heartbeats find
// any change that they have missed.
//
// # Leases
//
// Leases are timed by the monotonic clock of etcd's leader. When etcd elects a new leader, it resets every lease to its full TTL plus one
// election timeout. So leases survive etcd's own elections, but a takeover at that moment takes correspondingly longer. etcd checks for
// expired leases every 500 ms, so keys may be deleted up to 500 ms late. It expires at most 1000 leases per second.
//
// If etcd's leader is frozen for longer than a TTL, it can revoke valid leases when it resumes. Their terms end, but the next term waits
// until the old one has stopped. For that, a lease that survives one of etcd's elections gets a second lease, its "witness", which the
// former leader does not know. While a witness exists without its lease, a commit that takes a free seat or shard fails with
// ErrUnavailable. That lasts until the holder calls Revoke, or for at most its TTL. [Store.LockKey] and your own keys on a lease have no such
// protection. A direct call of Renew costs one more read; a member's heartbeat does not.
//
// TTLs are rounded up to whole seconds. The minimum is 1.5 times the servers' election timeout, also rounded up: 2 s by default. The store
// learns the minimum from the server when it is opened, and reports it in Capabilities.MinTTL.
//
// # Servers
//
// Every member of the cluster must run etcd 3.5.13 or newer. Older versions have these bugs:
//
//   - A former etcd leader that had been stalled by its disk could revoke leases that the new leader had just renewed (etcd issue 15247,
//     fixed by pull request 16822).
//   - A renewal could be rejected because the lease was still being created (issue 13675).
//   - A watch could lose events after a compaction (pull request 17612).
//
// Open and New check the version of every endpoint that responds, and fail if one is too old. They can't check members that aren't listed
// as endpoints, so list them all.
//
// Before 3.5.28, and in 3.6 before 3.6.9, a linearizable read can miss the latest writes after a server was paused or etcd's leader
// changed. A leader that has already been replaced could then keep leading. So while any endpoint runs such a version, the store sends its
// reads through etcd's Raft log, like commits. Each read then costs the servers a disk write, and a member of an election reads about three
// times per TTL. [Store.Warning] names the servers to upgrade.
//
// A server whose version is unknown is assumed to have this bug. Versions 3.5.28 to 3.5.31 and 3.6.9 to 3.6.11 report their version only to
// users with the root role, so Open falls back to requesting /version over HTTP from the same endpoint. The store checks the versions when
// it is opened, and again every 10 minutes while it is in use, so it notices an upgrade.
//
// Endpoints may be learners, which do not vote yet and reject most requests. The store then immediately tries the next endpoint.
//
// The store uses only the endpoints that it was given. It does not switch to the addresses that the cluster advertises, which may belong to
// another network. Requests go to the endpoints round-robin, so the store keeps working when the cluster loses a member. Host names are
// resolved again when connections break.
//
// # Versions of etcd's modules
//
// The driver works with the modules go.etcd.io/etcd/client/v3 and api/v3 of 3.5 (from 3.5.13
// on), 3.6 and 3.7. Their version may differ from that of the servers. A program that embeds an
// etcd server keeps the version that it already uses. Other programs start with 3.5.13 and gRPC 1.59, and can upgrade with "go get
// go.etcd.io/etcd/client/v3@latest".
//
// An embedded etcd server reports the version of the api/v3 module it was built with, not its own. Keep server/v3 and api/v3 at the same
// version. Otherwise an old server looks like a newer one, and the checks under "Servers" miss its bugs.
//
// # Reading
//
// Config.ReadOnly is for programs that only read, such as an operator's commands. Such a store
// writes nothing, so it works while etcd's database is full.
//
// While etcd has no leader, it serves no linearizable reads. On a read-only store, List then retries for 3 s, or for half of its context's
// remaining time if that is less, and falls back to one server's local data. That data can be stale, so Config.Stale is called each time.
// Elections never rely on it, because their stores are not read-only. A watch ends with ErrUnavailable while there is no leader.
//
// Without a leader, etcd can't check passwords either. A store that has already logged in can still read. A new one needs a client
// certificate, or a cluster without authentication.
//
// # Connections
//
// Open makes its own connections. After an outage of any length, it reconnects within 2.5 s of the servers becoming reachable, because the
// backoff between attempts is at most 1.4 s. If a name has several addresses, an unresponsive one costs 250 ms. Connections are direct
// unless Config.Proxy names a proxy. When a request is overdue, later requests use new connections, so a hung connection doesn't cost a
// leader its term. If the old connection responds before a new one works, requests switch back to it. While there is no connection, each
// lease renewal triggers its own connection attempt, at most twice per second.
//
// With New, elections share the connections of the caller's client. A burst of application traffic then delays renewals, so leaders may
// step down. The client also decides how it connects: it obeys the proxy environment variables, and has its own certificates. While
// requests are waiting, the store cuts the client's reconnect backoff short. The client keeps a hung connection until its own keep-alive
// fails, and logs each request that times out on it. To avoid all this, use Open for elections, keep your own client for other requests,
// and fence that client's transactions with [Store.Compare].
//
// # Certificates
//
// Each new connection performs a full TLS handshake. So once TLS.GetClientCertificate returns a renewed certificate, all new connections
// use it. Existing connections stay in use until etcd denies their user a permission. With [OpenURL], each new connection also rereads the
// CA file. If the servers reject a client certificate, for example because it has expired, the error matches both [store.ErrDenied] and
// [store.ErrUnavailable], and names the certificate. If the rejection is certain, the error also matches [ErrCertificate].
//
// # Rights
//
// A user needs permission to read and write the keys under Config.Prefix, and nothing else. A read-only store needs only read permission.
//
// With a user name and password, a store logs in once and keeps the auth token until etcd rejects it. That happens when the token goes
// unused for 5 minutes (--auth-token-ttl; a JWT expires after a fixed time), when a server restarts, and when a password changes. The store
// then calls Config.PasswordFunc and logs in again. A login costs the server about 80 ms of CPU time (--bcrypt-cost), so after a restart
// etcd spends that much on every member. Client certificates have no such cost. With New, the caller's client handles logins, and logs in
// for each watch and each renewal.
//
// # Limits
//
// The limits are etcd's defaults: 128 operations in each of a transaction's lists, and 1.5 MiB per request. This driver limits a value to 1
// MiB.
package etcdstore
