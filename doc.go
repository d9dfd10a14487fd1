// Package tenure elects one leader among processes, and gives each term a fencing token with which
// other systems can refuse a former leader.
//
//	err := tenure.Lead(ctx, st, "billing", func(ctx context.Context, t tenure.Term) error {
//		return work(ctx) // only the leader gets here; work must return when ctx ends
//	})
//
// The store st comes from another package. Use store/sqlitestore for one host, and store/memstore
// for tests. For many hosts, use pgstore, mysqlstore, redisstore, natsstore, consulstore,
// etcdstore, kubestore or s3store, all below store.
//
// # Words
//
//   - An election is a name for which processes compete, such as "billing".
//   - A member is a process that takes part. While it waits to lead, it is a candidate: it campaigns.
//   - A term is the time for which one member leads. Its token is a number that rises with each term.
//   - A session is a member's lease in the store. Each heartbeat renews the lease. Without a heartbeat, the
//     member's terms end within the TTL (time to live) of the lease, and the lease then expires.
//   - The seat is the record in the store that names the leader. No other member is elected while the seat is
//     taken. After a clean end of its term, a member keeps the seat until its work has stopped.
//   - A hand-over is the write with which a member gives its seat to the next candidate.
//   - A revision is a number that the store raises with each write.
//   - A deputy is another member that watches a member over UDP, and ends that member's session if it falls
//     silent. Members have deputies only with [Options.PeerListen].
//   - A failover is the promotion of a standby server of the store to the primary.
//
// # Ways to lead
//
// Begin with [Lead]. It waits until this process is elected, calls your function, and hands the leadership
// over when the function returns. After a lost term it campaigns again. When the function returns, the next
// waiting process is elected and runs its own function. So every process does the work in turn. For a job
// that only one process must run, use package once.
//
// To set an ID, a TTL or other [Options], or to take part in several elections, call [Join] and
// then [Member.Lead]. Choose another way only for one of these needs:
//
//   - [Member.TryLead] skips the work if another member leads.
//   - [Member.Campaign] returns one term, for work that does not fit into a function. You stop the
//     work when the term ends, call Resign, and campaign again.
//   - [Callbacks.Run] suits a program that is built on callbacks such as "elected" and "lost".
//   - Package service runs a whole replica, with HTTP servers and health probes.
//   - Package once runs a job once for each scheduled time.
//   - Package shard spreads many pieces of work over all members.
//
// To find or observe the leader without taking part, use [NewView].
//
// # Cancellation
//
// Cancel ctx to stop. A call that runs your function cancels the function's context, and waits for
// it to return. The result depends on the call:
//
//	call                  cancelled while it waits   cancelled while it leads
//	Lead, Member.Lead     the error of ctx           the result of your function
//	Member.TryLead        the error of ctx           the result of your function
//	Member.Campaign       the error of ctx           no effect: the term goes on
//	Callbacks.Run         nil                        nil, unless a callback fails
//	service.Service.Run   nil                        nil, unless your function fails
//	once.Scheduler.Run    nil                        nil
//	shard.Run             the error of ctx           the error of ctx
//
// The error of ctx may be wrapped, so test for it with [errors.Is].
//
// # When the store is unavailable
//
// At the start, [Join] and [Lead] do not wait for the store: they return a [store.ErrUnavailable].
// Call them again, or use service.Service.Run or once.Scheduler.Run, which wait.
//
// Once the member has joined, Lead, Campaign, Callbacks.Run and shard.Run wait for the store, however long
// it is unavailable. TryLead gives up after 5 s without an answer. A term survives a short outage: see
// [Bounds].
//
// # Terms
//
// Waiting members stand in line: the highest priority first, then the longest wait. A member that loses its
// session gets a new one, and goes to the end of the line. A member leaves the line while an operator has
// drained it ([Drain]), and while its Policy or Health check forbids it to lead. It also backs off, which
// means that it leaves the line for a while, after too many failed terms ([Options.FlapLimit]) and after it
// was deposed ([View.Depose]). When it comes back, it goes to the end of the line.
//
// A member leads while Term.Held returns true. A term ends cleanly with one of these causes:
//
//   - [ErrResigned]: the function has returned, or Resign was called
//   - the cause of the context that was given to Lead
//   - [ErrClosed]: [Member.Close]
//   - [ErrConditionFailed]: a condition of the campaign does not hold
//   - an [ErrYielded]: a transfer, a drain, a higher priority, a Policy or a Health check
//
// A term that does not end cleanly is lost. Its cause matches [ErrLost] with [errors.Is].
//
// At a clean end, Held becomes false, the term's context is cancelled with the cause, and your function
// returns. The next member is elected after that. So a function that hangs blocks the election, until the
// member is deposed or its lease ends.
//
// After a loss, the context is cancelled too, but the next leader does not wait for your function. A
// function that ignores its context then runs at the same time as the next leader's.
// [LeadOptions.ExitIfLate] ends the process if the function is late, after either kind of end.
//
// With Campaign, the member has no function to wait for. Resign and Close hand the seat over at once, so
// stop your work before you call them. If the term ends with an ErrYielded, the member keeps the seat until
// you call Resign.
//
// # When a leader dies or pauses
//
// If the leader's host or network fails, the next leader is elected after the TTL.
// [Options.PeerListen] shortens that time.
//
// If only the process dies, the next leader is elected in milliseconds, provided that something on the host
// notices the death. That can be the guard process that the command "tenure run" starts,
// sqlitestore.Options.EndWithProcess, or the next start of a member with the same ID.
//
// A paused process is replaced like a failed host. When it runs again, it may act before it notices
// the loss. So give Term.Token to every system that you write to, and let that system refuse a token
// lower than the highest so far. Package fence does that for SQL, files and servers. For writes to
// the election's own store, use [Commit] or [GuardOf].
//
// # Warnings
//
// A problem that does not end a call reaches you in these ways:
//
//   - [Options.Logger] gets warnings as log lines. By default they go to slog.Default, so most programs
//     need nothing else.
//   - [Options.Trace] gets events for metrics and alerts. Trace.Trouble reports failed requests, and
//     Trace.Warning a term that may end soon.
//   - [store.Warning] returns the store's warning about its server or settings. A member logs it at
//     Join, and logs each new one.
//   - Callbacks.Error gets the failures after which Callbacks.Run goes on. In package once, the
//     option Warn gets the problems of jobs, which are otherwise logged.
//
// # Further reading
//
// The exact guarantees, their assumptions, the limits, and a table of everything that can fail
// are in docs/guarantees.md. docs/design.md explains the protocol.
package tenure
