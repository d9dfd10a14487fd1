// Package tenure elects one leader among processes, and gives each term a fencing token with which
// other systems can refuse a former leader.
//
//	err := tenure.Lead(ctx, st, "nightly", func(ctx context.Context, t tenure.Term) error {
//		return work(ctx) // at most one process at a time is here; ctx ends with the leadership
//	})
//
// Begin with these functions:
//
//   - [Lead] waits for the leadership of an election and calls your function.
//   - [Join] makes this process a [Member], with an ID and options, that can lead many elections.
//   - [NewView] reads and observes an election without taking part.
//   - [Commit] and [GuardOf] let a write take effect only while your term is current.
//
// A process that was paused may believe that it leads until it runs again. Give Term.Token to
// every system that you write to, and let it refuse a token lower than the highest so far.
// Package fence does that for SQL, files and servers.
//
// The store st is opened by another package: store/sqlitestore for one host, and store/memstore for
// tests. For many hosts there are pgstore, mysqlstore, redisstore, natsstore, consulstore,
// etcdstore, kubestore and s3store, all below store.
//
// # States
//
// A member that campaigns is waiting, leading or stopping:
//
//	          Campaign, Lead             elected
//	outside ------------------> waiting ---------> leading
//	 ^   ^                       |   ^                |
//	 |   |  context ended,       |   |                |  clean end, or loss
//	 |   |  Close, error         |   |                |
//	 |   +-----------------------+   |                v
//	 |                               +----------- stopping
//	 |                             after a loss,      |
//	 |                             in Lead            |
//	 +------------------------------------------------+
//	        after a clean end, or, in Campaign, a loss
//
// Waiting members stand in line: the highest priority first, then the longest wait. A member
// whose session was lost gets a new one, and waits at the end of the line. A member that backs
// off (it has flapped, or was deposed), is not eligible (by its Policy or Health) or is drained
// has no place in line, and goes to its end later. A transfer may name a member that backs off.
//
// Leading is what Term.Held reports. A term ends cleanly with one of these causes:
//
//   - [ErrResigned]: the function has returned, or Resign was called
//   - the cause of the context that was given to Lead
//   - [ErrClosed]: [Member.Close]
//   - [ErrConditionFailed]: a condition of the campaign does not hold
//   - an [ErrYielded]: a transfer, a drain, a higher priority, a Policy or a Health check
//
// All other causes are an [ErrLost].
//
// While stopping, the term is not held. First Held is false, then the context of the term is
// cancelled with the cause, then the function returns, then the next member is elected. After a
// loss the next member does not wait for the function. A term of Campaign has no function: the
// next member is elected at once, or, if others have ended the term, after Resign.
//
// # When a leader dies
//
//	what dies               the next leader is elected
//	the process             in milliseconds, if something on its host notices the death: the guard
//	                        of "tenure run", sqlitestore.Options.EndWithProcess, or the next start
//	                        of a member with the same ID. Otherwise as below.
//	its host or network     after the TTL
//
// First nothing of the dead leader can work any more, and only then its seat is free. A process
// that is stopped is not dead, so its session ends after the TTL.
//
// The exact guarantees, their assumptions, the limits, and a table of everything that can fail
// are in docs/guarantees.md. docs/design.md explains the protocol.
package tenure
