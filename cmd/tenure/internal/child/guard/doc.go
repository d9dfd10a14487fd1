// Package guard runs a command that must not outlive its leader's term.
//
// The leading process (the "parent") can be killed or frozen at any moment, and then it cannot stop its command ("CMD"). A second, small
// process does that instead: the guard, which is the same executable started again. The guard starts CMD in its own process group, receives
// each new deadline over a socket, and kills the group as soon as a deadline passes or the socket closes.
//
//	run ──commands (fd 3)──▶ guard ──▶ CMD, in a process group of its own
//	    ◀──reports (fd 4)───         ╰─▶ processes that CMD starts
//
// # Terms
//
//   - A walk reads CMD's process tree from /proc.
//   - A lineage is the set of session IDs and process group IDs that belong to CMD. It identifies descendants whose parents have died.
//   - A claim is a walk that adds to the lineage. It precedes every signal that may orphan processes.
//   - A survey is a periodic walk. Its result is a fallback in case another process kills CMD or the guard, which leaves no time to claim.
//   - A daemon is a descendant that has left both its parent and its session.
//
// # Files
//
// The files supervisor*.go run only in the guard process, which begins at [Main]. The parent calls nothing in them.
//
//	process  files                                    purpose
//	-------  ---------------------------------------  ----------------------------------------------------
//	guard    supervisor, supervisor_main              the event loop and its setup
//	         supervisor_{lines,alarm,parent,poll}     events: requests, deadlines, the parent's death
//	         supervisor_{run,start}                   starting CMD
//	         supervisor_{group,lineage,continued}     tracking CMD's groups and descendants
//	         supervisor_daemons, daemons              finding a command's daemons
//	         supervisor_spare, spare                  sparing loggers and workers
//	         supervisor_stopper                       running stop commands
//	         supervisor_{release,deadterms}           ending a dead parent's session and terms
//	parent   guard, pool*, process, session           the types that callers use
//	         terminal, termios, displaced             passing the terminal and descriptors to CMD
//	         collect, orphans, bystanders             processes that the parent inherits
//	both     protocol, deadline, exit, release,       messages and their values
//	         stopcommand, log
//	         lineage, killer                          walking and killing a process tree
//	         tripwire                                 the kernel's kill after both have died
//	         hostlock, holder                         the host lock of a stop command
//	         program, sys, clock                      PATH lookup and system calls
//
// # Guarantees
//
// CMD and every process in its group end
//
//   - at the deadline, on the boot clock or the wall clock, whichever comes first. The guard and the parent both watch the deadline, so CMD
//     ends even if one of them is stopped;
//   - after [Command].Limit, which only the guard watches;
//   - when the parent dies, for any reason;
//   - when the guard dies. The kernel kills CMD immediately (PR_SET_PDEATHSIG), and the parent kills the rest of the group;
//   - when the parent and the guard die together; see "Tripwires";
//   - when CMD's main process ends. Background jobs left in its group are part of the work, so they get SIGTERM within a second, and
//     SIGKILL after [LeftoverGrace]. [Exit] reports them. With [Command].Background they keep running, and only the other cases end them;
//   - on [Guard.Stop] and [Guard.Kill].
//
// [Guard.Wait] returns only when the whole group is gone.
//
// A group is signaled only while it has an unreaped process, so the signal cannot reach an unrelated group that reused the ID. On Linux,
// the guard and the parent are child subreapers, so they inherit the group's orphans. While the parent runs another command, it can also
// inherit processes that an earlier command left outside its group. [ReapOrphans] reaps those.
//
// On Linux, the guarantees extend to all descendants of CMD, including those in other groups (as under GNU timeout) and other sessions (as
// under su). Before it sends a signal that may kill their parents, the guard walks the tree and records their sessions and groups. They get
// SIGTERM once the main process has ended. Before SIGKILL, the guard suspends the tree so that no process can leave it. Without
// [Command].Daemons, two kinds of process survive: one that is already a daemon, and one in another session whose parent is hidden in /proc;
// see [Command.Hidden].
//
// On Linux, a request to end spares loggers such as tee, and a reload signal (HUP, USR1 or USR2) also spares workers that would die of it.
// The other processes of such a group are suspended for a moment, and signaled one by one. A kill spares neither.
//
// A walk can be slow, so CMD's own group is suspended before the walk that precedes a kill. If a deadline passes during any other walk, the
// guard suspends the group in the middle of that walk.
//
// CMD gets the parent's stdin, stdout and stderr, and any other descriptor that the parent itself inherited (in a [Pool], except 3 and 4).
// It starts with default signal dispositions and no blocked signals.
//
// # Daemons
//
// The guard inherits every daemon. With [Command].Daemons, they end like the other descendants, except for helpers such as ssh-agent. In a
// [Pool], a mark that all descendants inherit shows whose daemon it is. A daemon that has lost its mark belongs to every command that may
// have started it, so it ends with the first of them.
//
//	the main process                      then
//	------------------------------------  ------------------------------------------------------------------
//	exits with 0, unasked; a daemon runs  the command continues, and signals go to the groups of the guard's
//	                                      children; the parent takes the terminal back
//	the same, and the last daemon ends    the other processes are background jobs; see [Exit].DaemonCode
//	ends in any other way                 the daemons are background jobs
//
// If the guard dies, the parent inherits the daemons. It then kills all its children, except those that it started itself, those that it
// had before the command, and those that it inherited from other guards, such as a hook's daemon.
//
// # Processes of other users
//
// An unprivileged guard may not signal a process that has switched to another user. Each survey looks for such a "foreign" process, and the
// first one is reported on [Command].Foreign. A "relay", such as sudo, is a setuid process that the guard may signal and that has a foreign
// child. It forwards SIGTERM unless the sender is in the command's group, which the guard and the parent never are. So a kill can take
// several passes:
//
//	a pass finds                       action
//	---------------------------------  --------------------------------------------------------
//	no foreign process                 kill all groups; ordinary commands need only this pass
//	a new relay                        send it SIGTERM and SIGCONT; kill everything else
//	a relay from an earlier pass       leave it alone; kill everything else
//	a relay whose child has ended      kill it
//	a foreign process                  report it, at least 1 s after a relay's SIGTERM; repeat
//
// Invariants:
//
//   - Only relays are spared, so a killed script never reaches its next line.
//   - A main process that has relayed a kill counts as ended by SIGKILL, whatever its exit code is.
//
// # Stop commands
//
// Some work is not a descendant of CMD. For example, "docker run" is only a client, and killing it leaves the container running. A
// [StopCommand] ends such work. It is retried until an attempt succeeds that began after CMD was gone (a "final" attempt). Guards on one
// host coordinate through a "host lock", so that a late stop command cannot hit the next leader's work.
//
//	state     event                                        action
//	--------  -------------------------------------------  ------------------------------------------------------
//	starting  another guard holds the host lock            fail with ErrBusy
//	starting  an untrusted user holds the host lock        fail with ErrUntrusted
//	working   CMD's groups are gone                        start a final attempt
//	working   CMD survives SIGKILL for 100 ms              start an attempt
//	attempt   a final attempt succeeds                     over: release the lock and report the end
//	attempt   it ends otherwise, or is killed at Timeout   backoff; release the lock if CMD is gone
//	backoff   expires; no other guard holds the lock       start an attempt
//	backoff   expires; an untrusted user holds the lock    start an attempt without the lock
//	backoff   expires; another guard is running the work   over: that guard is now responsible for stopping it
//	any       the guard dies                               the parent resumes at "backoff" with a new guard
//
// Invariants:
//
//   - CMD is killed one Timeout before its deadline, and no extension undoes a kill.
//   - Wait returns, and the [Session] is released, only in the state "over".
//   - The host lock for [StopCommand].Work is held while CMD runs and during each attempt. So no attempt runs concurrently with another
//     guard's CMD, and the first attempt never waits.
//   - Any local user can take that lock, so a holder counts as a guard only if it is root or the guard's own user. Any other holder neither
//     delays nor skips an attempt. If it releases the lock during the attempt, another guard can start CMD while the attempt still runs.
//
// # After the parent's death
//
// The guard learns that the parent died when the socket closes. After SIGKILL on Linux, it finds out earlier, from /proc. It kills all
// groups, and ends the [Session] when they are gone.
//
// # Tripwires
//
// On Linux, the kernel kills the command if the parent and the guard are killed together. A "tripwire" is a socket pair whose two ends both
// processes hold, and never use. Both ends have O_ASYNC, SIGKILL as their signal, and one of the command's process groups as their owner.
// When the last holder dies, the kernel closes one end, and signals the owner of the other. A pipe would work too, but any reader of
// /proc/PID/fd could trip it, and pipes count against a small quota for each user.
//
//   - The guard aims a wire at CMD's group when it starts CMD, and at other groups when a walk sees them. The kernel remembers the group
//     itself, so a reused ID is harmless.
//   - The death of one holder trips nothing, so the other can still spare a relay such as sudo.
//   - Each holder disarms the wires before it closes them, when the command is gone.
//   - Without wires, the command runs all the same.
//
// # The terminal
//
// If the parent's stdin is a terminal and the parent is in the terminal's foreground group when CMD starts, CMD's group becomes the
// foreground group. Then Ctrl-C reaches only CMD, and CMD can read from the terminal. When CMD has ended, the parent takes the terminal
// back and restores its settings. If the parent is stopped and its shell brings it back to the foreground, the parent passes the terminal
// to CMD again.
//
// If stdout or stderr is a pipe, the parent keeps the terminal, because the process at the other end of the pipe may need it (run ... |
// less). Then Ctrl-C reaches the parent, which should forward the signal to CMD.
//
// Ctrl-Z stops CMD only for a moment. A leader cannot be suspended, so the guard continues CMD and says so on stderr.
//
// CMD can also be stopped in two other ways: the kernel stops a background command that asks for the terminal, and a user can run kill
// -STOP. [Guard.Stops] reports both. The guard does not continue CMD, because the kernel would stop it again, or the user wants it stopped.
// The parent decides what to do. [Guard.Foreground] continues CMD if a shell has brought the parent to the foreground. [HasTerminal]
// reports whether a shell can still do that. [Guard.Stop] also continues the processes that it ends. Only stops of CMD's main process are
// reported, so CMD may stop and continue its own children freely.
//
// # Pools
//
// A [Pool] is one guard that runs many commands concurrently. Each has its own group, streams, deadline and exit status, and the guarantees
// above hold for each. The streams are passed over the socket. A [Guard] is a pool for one command, which inherits the guard's streams and
// may get the terminal.
//
// A [Process] is starting, running, being killed, or over. Its state changes on reports from the guard, at its deadline, on method calls,
// and when the guard ends. Invariants:
//
//   - At most one process is starting. So any descriptors that the guard receives belong to that process, and the guard checks all
//     deadlines between two starts.
//   - While the guard lives, only the guard signals a group, because only it knows whether the group has been reaped. To kill a group, the
//     parent sends the guard a request, and SIGCONT in case the guard is stopped.
//   - If the guard has not confirmed a kill 100 ms after the command's deadline, or after 10 s, the parent kills the guard. Only then does
//     the end of one command affect the others. For a Guard without a stop command, the parent kills the guard immediately.
//   - The guard never blocks on a report, so a stopped parent cannot delay a deadline.
//   - When the guard is gone, the parent kills all groups, and the pool starts no more commands.
//   - The guard releases the [Session] only when the parent has died and all groups are gone.
//
// # Limits
//
//   - A daemon that /proc hides may be ssh-agent, so only [Command].WaitForAll waits for it. It ends with the command in any case.
//   - Descendants in other groups and sessions are missed without /proc/PID/task/TID/children.
//   - Orphans in other groups are missed if Linux refuses PR_SET_CHILD_SUBREAPER; see [Command.Unadopted].
//   - If another process kills CMD or the guard, there is no time for a walk. The latest survey is used instead, so sessions created since
//     then are missed, except with [Command].Daemons.
//   - With [Command].Daemons, the guard's death also ends the daemon of a hook or check whose own guard was killed during the command.
//   - If the parent, the guard and the group are all stopped or frozen, CMD does not run, and nothing kills it. After the freeze, CMD may
//     be scheduled first, and then runs until the guard has woken up.
//   - A process in uninterruptible sleep (a dead NFS mount) ends only when that sleep ends. Wait waits for it.
//   - A foreign process keeps running if it has no relay, or survives SIGTERM. [Command].Progress reports that, and Wait waits for the
//     process. A relay that /proc hides is killed like any other process.
//   - If the parent and the guard are killed together, a group survives if it has no tripwire: no walk has seen it yet, the command has
//     more groups than wires, or descriptors are scarce. So does a foreign process, and on other systems everything.
//     gVisor kills only the leader of each group.
//   - If the guard is killed before it has reported CMD's process ID, the processes that CMD has already forked survive.
//   - Other Unixes have neither subreapers nor parent-death signals. There, the end of a group is detected by polling every few
//     milliseconds. Windows is not supported.
//
// A store that checks the fencing token protects against all of these cases.
package guard
