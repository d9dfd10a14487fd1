// Package connpool manages the connections for a store's calls. It wraps a pgxpool.Pool, and decides when to log in and at which host.
//
// # Rules
//
// When a call gets no answer, either the network is dropping the connection's packets or the server is slow. The two look the same, but a
// new login, which fixes the first problem, costs a slow server far more than a statement does. So the pool keeps its connections until a
// better one works. Calls wait in a queue, and the first one takes the next free connection, old or new.
//
// A "suspect" is a connection that has not answered since a call or a ping became overdue. A "generation" is a set of connections that are
// replaced together.
//
//	event                                          what the pool does
//	a call finds no connection at all              logs in
//	a call has waited as long as the last login    logs in, up to the limit of connections
//	a call or a ping is overdue                    suspects all connections, pings the idle ones, and logs in
//	the last suspect answers                       cancels the logins, and backs off
//	a login succeeds before that                   begins a new generation, unless it was about as slow as the suspects
//	a call waits during a backoff                  logs in only after waiting as long as the canceled login, or if answers stop
//	the last suspect answers during a backoff      lets the logins continue, to add a connection
//	an answer and a login both take seconds        suspends logins; see type rest
//	the connections reach their lifetime           logs in, and begins a new generation only after a success
//	a server turns out not to be the primary       begins a new generation immediately
//	a login fails                                  fails the calls that arrived before it began (but see below)
//
// If a login fails because the server has too many clients, and the pool has other connections, the calls wait for those instead.
//
// Invariants:
//
//   - No call gets a connection from an ended generation. Such a connection is closed as soon as no caller waits for its statement.
//   - No call gets a suspect before it has answered.
//   - At most two logins run at a time: the oldest, in case the server is just slow, and the newest, in case the oldest one's packets were
//     dropped.
//   - A login continues after the call that started it has returned, but not after the pool is closed.
//   - The program's hooks PrepareConn and ShouldPing, and the pings that ShouldPing asks for, don't block the queue.
//
// # Files
//
//	lending        pool.go, acquire.go, turn.go, spares.go, hooks.go
//	when to log in connect.go, loginlimit.go, rest.go, lifetime.go
//	as which user  rotation.go
//	at which host  hosts.go, search.go, readonly.go, replaced.go, standbys.go, logical.go, trial.go
//	without TLS    plaintext.go
//	poolers        pooler.go
package connpool
