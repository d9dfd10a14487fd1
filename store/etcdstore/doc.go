// Package etcdstore runs leader elections over an etcd cluster.
//
//	st, err := etcdstore.Open(ctx, etcdstore.Config{
//		Endpoints: []string{"https://etcd-1:2379", "https://etcd-2:2379", "https://etcd-3:2379"},
//	})
//
// # Guarantees
//
// The store keeps the whole contract of package store. Commits and listings are linearizable.
// Acknowledged commits are lost only if a majority of etcd's members lose their disks, or run
// with --unsafe-no-fsync.
//
// A cluster that was emptied, or restored from a backup, has lower revisions than before. The
// store then adds a base to them, so revisions and tokens go on rising as long as a handle
// remembers a higher one. For an election's TTL after the loss its requests fail with
// [store.ErrWentBack], so that every earlier leader has stopped. If no process remembers, tokens
// begin anew; [AfterRestore] prevents that. The base is kept under .tenure/ below the
// prefix. Members with a release that does not know it must be restarted with a newer one after
// a restore.
//
// A request that writes is sent again only if the server has answered that it did not execute
// it. After a request without an answer the outcome is unknown ([store.ErrUnavailable]). A call
// ends with its context. Without a deadline it ends after 10 s, Open as Config.DialTimeout says,
// and New after 5 s.
//
// If a watch has received nothing for 5 s, it asks the server for a sign of life. If none comes
// for another 5 s, or if the server has lost the cluster, the watch ends with ErrUnavailable.
// store.Follow then makes a new one, most likely with another server. That may take etcd 100 ms
// to begin; no change is lost.
//
// # Leases
//
// A lease lives by the monotonic clock of etcd's leader. A new leader of etcd gives every lease
// its full TTL again, and an election timeout on top. So leases survive etcd's own elections,
// and a fail-over at that time takes that much longer. etcd looks for expired leases every 500
// ms, so keys may go that much later than their TTL. It ends at most 1000 leases a second.
//
// TTLs are whole seconds; a fraction is rounded up. The shortest is one and a half election
// timeouts of the servers, also rounded up: 2 s by default. The store asks the server for it
// when it is opened. Capabilities.MinTTL has the value.
//
// # Servers
//
// Every member of the cluster must run etcd 3.5.13 or newer. Older versions have these faults:
//
//   - A member that was the leader, and was held up by its disk, could end leases that the new
//     leader had just renewed (etcd issue 15247, fixed by pull request 16822).
//   - A renewal could be refused because the lease was still being made (issue 13675).
//   - A watch could lose events after a compaction (pull request 17612).
//
// Open and New ask every endpoint that answers for its version, and refuse an older one. They
// can check endpoints only, so name all members.
//
// Before 3.5.28, and in 3.6 before 3.6.9, a linearizable read can miss the latest writes when a
// server was paused or etcd's leader has changed. An election could then keep a leader that has
// lost its seat. So while an endpoint runs such a version, the store sends its reads through
// etcd's log, like commits. A read then costs the servers a write to their disks, and a member
// of an election reads about three times in each TTL. Warning names the servers to upgrade.
//
// An unknown version counts as one of these. The versions 3.5.28 to 3.5.31 and 3.6.9 to 3.6.11
// report theirs only to users with the root role; Open then asks for /version over HTTP at the
// same endpoint. The store asks for the versions when it is opened, and again every 10 minutes
// while it is in use, so it notices an upgrade.
//
// Endpoints may be learners, which do not vote yet and refuse most requests. The store then
// asks the next endpoint at once.
//
// The store uses only the endpoints that it was given. It does not replace them by the
// addresses that the cluster reports, which may belong to another network. Requests go to all
// endpoints in turn, so the store goes on when the cluster has lost one member. Names are
// looked up again when connections break.
//
// # Versions of etcd's modules
//
// The driver works with the modules go.etcd.io/etcd/client/v3 and api/v3 of 3.5 (from 3.5.13
// on), 3.6 and 3.7. Their version may differ from that of the servers. A program that embeds an
// etcd server keeps the version that it has. Other programs begin with 3.5.13 and gRPC 1.59,
// and get newer ones by "go get go.etcd.io/etcd/client/v3@latest".
//
// An embedded etcd server reports the version of its program's module api/v3, not its own. Keep
// server/v3 and api/v3 at the same version. Otherwise an old server passes for a newer one, and
// the checks under "Servers" do not see its faults.
//
// # Reading
//
// Config.ReadOnly is for programs that only read, such as an operator's commands. Such a store
// writes nothing, so it works while etcd's database is full.
//
// Without a leader, etcd answers no linearizable read. List then tries for 3 s, or for half of
// the time that its context leaves if that is less, and returns the data of one server. That
// answer can be old, so Config.Stale is called each time. Elections never rely on it, because
// their stores are not read-only. A watch ends with ErrUnavailable while there is no leader.
//
// Without a leader, etcd checks no password either. A store that has logged in before can still
// read. A new one needs a client certificate, or a cluster without users.
//
// # Connections
//
// Open makes its own connections. After an outage of any length they are back within 2.5 s of
// the moment at which the servers can be reached, because the pause between two attempts to
// connect is at most 1.4 s. If a name has several addresses, one that does not answer costs 250
// ms. Connections are direct, unless Config.Proxy names a proxy. When a request is overdue, later
// requests use new connections, so a connection that has fallen silent costs no term. If the old
// connection answers before a new one works, requests return to it. While there is
// no connection, each renewal makes an attempt of its own, at most two in a second.
//
// With New, elections share the connections of the caller's client. A burst of application
// traffic then delays renewals, so leaders may step down. The client also decides how it
// connects: it obeys the proxy variables of the environment, and has its own certificates. While
// the store has requests, it ends the client's pauses between attempts to connect. The client keeps
// a silent connection until its own keep-alive fails, and logs each request that times out there.
// To avoid this, use Open for elections, with your own client
// beside it, and [Store.Compare] to fence that client's transactions.
//
// # Certificates
//
// Each new connection makes a whole TLS handshake. So if TLS.GetClientCertificate returns a
// renewed certificate, all new connections use it. Open connections stay until etcd denies their user
// a right. With [OpenURL], each new connection also reads the authorities again. If the servers
// refuse a client certificate, for example because it has expired, the error is [store.ErrDenied]
// as well as [store.ErrUnavailable], and names the certificate. If the refusal is certain, the error
// is also [ErrCertificate].
//
// # Rights
//
// A user needs the right to read and write the keys under Config.Prefix, and nothing else. For
// a read-only store the right to read is enough.
//
// With a user and a password, a store logs in once and keeps the token until etcd refuses it.
// That happens when the token was not used for 5 minutes (--auth-token-ttl; with JWT, after a
// fixed time), when a server has restarted, and when a password was changed. Then the store
// calls Config.PasswordFunc and logs in again. A login takes a server about 80 ms of computing
// (--bcrypt-cost), so after a restart etcd needs that time for every member. Client
// certificates have no such cost. With New, the caller's client logs in, and does so for each
// watch and each renewal.
//
// # Limits
//
// The limits are etcd's defaults: 128 operations of a kind in a transaction, and 1.5 MiB in a
// request. This driver limits a value to 1 MiB.
package etcdstore
