// Package embedded runs an etcd server inside the process: a replicated store for programs that
// have none yet.
//
//	s, err := embedded.Start(ctx, embedded.Config{Name: "a", Dir: "/var/lib/app", Peers: map[string]string{
//		"a": "10.0.0.1:2380", "b": "10.0.0.2:2380", "c": "10.0.0.3:2380",
//	}, Client: "10.0.0.1:2379", ClientTLS: files, PeerTLS: files})
//	st, err := s.Store(ctx, "")
//	m, err := tenure.Join(ctx, st, tenure.Options{Endpoint: "10.0.0.1:8080"})
//
// Here files is a [TLS] with the certificate of this host. "tenure serve" does the same as a command.
// The server is a real etcd, and all of etcd's tools work with it.
//
// # One, three or five servers
//
// A server without peers is a cluster of one. It keeps every acknowledged write on disk. Elections
// wait while it is down. Three servers survive the loss of any one of them, five the loss of two.
// An even number is no better than the odd number below it, and two are worse than one.
//
// Start all servers of a new cluster with the same Peers. They serve as soon as a majority of them
// runs. After that, the data determine the members of the cluster. To add a server, set
// Config.Join. To replace a server that is gone for good, set Config.Replaces. [Remove] removes one. A new server
// becomes a full member when it has the data. The Peers of the first start may stay in the
// configuration. Start refuses a list that shares no other server with the data, the directory of
// another server, and peers of another cluster, because each would create a second cluster.
//
// A majority of servers with empty directories makes a new cluster, if no old server answers. An old
// server then refuses to start. One that was only cut off cannot tell the two clusters apart, so stop
// all old servers before you begin anew.
//
// A server whose disk has lost or damaged its data may have acknowledged writes that it has lost. So
// it must join as a new server: start it on an empty directory, with its own name in Config.Replaces.
// Without that, it does not vote, and Start fails as soon as a peer remembers it. Never start a server on an old copy of its data.
//
// # Health and backups
//
// Each server logs every change of the cluster's health once, with the remedy. [Server.Health] checks
// one server, and [Servers] all of them. [Backup] writes all data into a file. [Restore] makes a new
// cluster from it, which is also the way out of a lost majority.
//
//	st, err := s.Reader(ctx, "", nil)
//	from, err := embedded.Backup(ctx, st.Client(), "/var/backups/app.db", nil)
//
// # In place of an etcd server
//
// Config.Adopt ("tenure serve --adopt") continues with the data directory of an etcd server that
// has stopped. All keys stay, with their revisions and leases, and so do the members and the ID of
// the cluster. Name and Peer must be those that the cluster knows. Replace the servers of a cluster
// one at a time: meanwhile the new ones work together with those of etcd 3.6 and 3.7. Copy the data
// first: once all servers are replaced, etcd 3.6 cannot open the data any more.
//
// The data must be of etcd 3.6 or 3.7. Upgrade an older cluster first, one minor version at a time,
// and start each server of 3.6 once with --snapshot-count=1: entries that 3.5 has left in the log
// make 3.7 fail. Otherwise Start returns [ErrOldData] and changes nothing. Start also refuses data
// with users: run "etcdctl auth disable" first, and have clients show certificates instead.
//
// Config.ServiceRegister and Config.UserHandlers serve the gRPC services and HTTP handlers that a
// program had on etcd's port.
//
// # What is kept
//
// Renewals and reads write nothing, so a quiet election costs no disk writes, however many members
// it has. A hand-over adds about 1.1 KB to the database. It stays there as history for the
// Retention and, because etcd checks only that often, up to as long again. With h hand-overs a
// second that takes about
//
//	h x 2 x Retention x 1.1 KB
//
// That is 0.7 MB at one hand-over a second and the default Retention of 5 min. The Quota of 2 GiB is
// reached only above 3000 a second. The size does not grow with time.
//
// The log of writes takes up to 450 MB more: files of 64 MB, each for some 60,000 hand-overs, of
// which etcd keeps seven at most. Snapshots take little space. So 0.5 GB of disk are enough for
// most servers, and 3 GB in every case. TestYear checks the bound of the database.
//
// The application's own keys (tenure.Data) count, too. When the Quota is reached, a server drops the
// history and frees the space. If that is not enough, it logs an error, and refuses writes that add
// data until there is room.
//
// # What fails
//
//	data directory in use, or another's        Start: ErrInUse, ErrOtherCluster
//	data to adopt are of etcd 3.5 or older     Start: ErrOldData
//	address in use                             Start: ErrInUse
//	peers have other lists                     Start: ErrOtherCluster, as soon as one answers
//	peers do not answer                        Start waits, and logs their names
//	certificate expired, or of another CA      Start: ErrInvalid; a peer's is logged at Debug
//	data damaged                               Start: ErrDamaged
//	disk full, or failing                      Done, Err: ErrStopped with the reason
//	removed from the cluster                   Done, Err: ErrRemoved; and so from Start
//	most servers down                          no error, but a warning: elections wait; leaders'
//	                                           terms end when they cannot renew
//
// When etcd cannot continue, it normally ends the process. This package closes Done instead, and
// the program decides. Some of etcd's goroutines may still run then, so most programs should end,
// too.
//
// # Certificates of peers
//
// Etcd checks the certificate of a peer twice: for the host of its address, and for the address
// that it connects from. So a certificate with IP addresses or DNS names needs the source address,
// too, or a name that resolves to it. Check this on hosts with several interfaces and behind NAT. A
// peer that fails the second check sees only an EOF, and logs the address that it has connected from.
//
// # Proxies
//
// Servers connect to their peers directly and ignore HTTP_PROXY and HTTPS_PROXY. Etcd still uses
// these variables in two cases: the process has used them before, or a peer has joined later. In
// these cases, add the hosts of all servers to NO_PROXY. At the start, the server logs a warning
// for each known peer that it would reach through a proxy.
//
// # Security
//
// Servers listen on the loopback interface unless configured otherwise. On other interfaces they
// require certificates of clients and peers, or Config.Insecure. Every client may write everything.
package embedded
