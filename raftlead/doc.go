// Package raftlead is for programs that embed hashicorp/raft and need to run work only on the leader. Raft's own notifications give such
// work no fencing token, and can block raft or drop changes. This package turns raft leadership into terms with a fencing token, runs one
// function at a time, and reports the leader to any number of readers without ever blocking raft.
//
//	witness := raftlead.NewWitness(transport)
//	r, err := raft.NewRaft(conf, fsm, logs, stable, snapshots, witness.Transport())
//	...
//	elector, err := raftlead.New(r, conf.LocalID, witness, raftlead.Options{})
//	...
//	err = elector.Lead(ctx, func(ctx context.Context, t tenure.Term) error { ... })
//
// The package uses neither Config.NotifyCh nor Raft.LeaderCh, so your program is free to use both. Below, "term" means a tenure.Term, and
// "raft term" means raft's own election counter.
//
// # Guarantees
//
//  1. A reader gets the current state first and then every transition in order, however slow it is. Leadership that is lost and regained
//     appears as three transitions, the last with a new raft term.
//  2. Raft never waits for a reader, a work function or a log handler.
//  3. A term begins only after a barrier has been applied, so the FSM contains everything that earlier leaders committed. The token is the
//     barrier's log index, which is higher than the token of every earlier term in the cluster.
//  4. A term ends when raft steps down. Even if raft hangs, the term ends Options.Lease after the leader sent the last heartbeats that a
//     quorum acknowledged. Once Held is false, it stays false. Subject to the limits below, no other server can be elected before then.
//  5. Calls that Lead makes to its function never overlap. A function that does not return ends the process; see [Options.NeverExit].
//  6. A leader that gives up its term hands over with raft's leadership transfer, after the function has returned. Failed transfers are
//     retried with every voter until another server leads or Options.TransferTimeout passes. Until then, this server remains the raft
//     leader. If no transfer succeeds, Lead begins another term on this server (after TransferTo), or the caller gets [ErrNotTransferred].
//     No term begins on this server while a transfer request is still pending in raft.
//
// # Life of a term
//
//	no term ── raft leads, and a barrier was applied ──> held
//	held ── raft steps down or is shut down ──────────────> lost      (ErrSteppedDown or ErrShutdown, whichever is seen first)
//	held ── Lease passes without replies from a quorum ───> lost      (tenure.ErrUnproven)
//	held ── Close ────────────────────────────────────────> over      (ErrClosed)
//	held ── Resign, TransferTo, end of ctx or function ───> draining  (tenure.ErrResigned, tenure.ErrTransferred, ...)
//	draining ── the function has returned ────────────────> transfer ──> another server leads, or ErrNotTransferred
//	lost ── the function has returned ────────────────────> no term
//
// If a term is lost because heartbeats went unanswered but raft does not step down, another term follows within the same raft term. It has
// its own barrier, and therefore a higher token.
//
// # What the token guarantees, and what it does not
//
// Raft's log needs no token to keep out an old leader, because an old leader cannot commit. But raft.Apply does not know which term its
// caller belongs to. If a function from raft term 5 calls it late, after the same server has been reelected in raft term 7, the entry is
// committed as part of raft term 7. So put RaftTerm in each command, and have the FSM reject a command whose RaftTerm differs from
// raft.Log.Term. That check is exact and stateless. See examples/raftkv.
//
// Outside raft, pass Token to every system that can compare tokens, and have it reject any token lower than the highest that it has seen.
// This stops an old leader as soon as a new one has written to that system, but not before. A system that does not compare tokens is
// protected only by Held and by context cancellation, both of which depend on clocks. The raft term is a poor substitute for the token: a
// server can have two terms within one raft term, and raft also increments it without electing a leader.
//
// Tokens and raft terms start over if the cluster does. They may be lower than before after raft.RecoverCluster with a partial log, or
// after a start on new disks.
//
// # Failures
//
//	failure                          result                                after
//	-------------------------------  ------------------------------------  ------------------------------
//	leader's process dies            another server leads                  a raft election and a barrier
//	leader is partitioned            its term ends before another begins   at most a Lease from the last
//	                                                                       replies
//	leader's raft hangs (on disk)    its term ends, although raft does     a Lease
//	                                 not notice
//	leader's process is paused       Held is false when it resumes         the first clock reading
//	no quorum                        no server leads                       a Lease
//	transfer fails halfway           it is retried, unless raft elects     at most TransferTimeout
//	                                 another server by itself
//	server removed from the cluster  another server leads                  the removal is committed
//
// # Limits
//
//   - The Lease is safe only if it is shorter than Config.HeartbeatTimeout on every server, by a margin that covers the difference in their
//     clock rates. This cannot be checked, because raft does not know the other servers' settings.
//   - A voter that crashes and restarts within a heartbeat timeout forgets which leader it acknowledged, and may vote for another one
//     immediately. The old leader's Lease then guarantees nothing. To cover this case, wait for one HeartbeatTimeout after the process
//     starts before you start raft.
//   - Calling raft's LeadershipTransfer directly makes another server the leader while a term is still held. Call TransferTo instead.
//   - Raft handles heartbeats outside its main loop. A server that acknowledges a heartbeat just as its election timeout expires may still
//     start an election. It may also keep treating the old leader as current, and refuse to vote until it hears from a new one. If its log
//     is also missing an entry that the others have, the remaining two of three servers cannot elect a leader (raft v1.7.3 and v1.8.0). You
//     can avoid both problems with a transport whose SetHeartbeatHandler does nothing, as in examples/raftkv. The cost is that a server
//     does not answer heartbeats while it writes or restores a snapshot.
//   - The request that asks a server to start an election during a transfer carries no raft term and does not expire. If it is handled
//     after the transfer was abandoned, that server may be elected while another one holds a term. Both then hold a term until the old
//     leader learns of the election or its Lease expires.
//   - Unless Config.MaxRPCsInFlight is 1, raft v1.7.3 may stop replicating to a server, and hang in Shutdown, if a pipeline ends at the
//     wrong moment (hashicorp/raft#612). Heartbeats continue, so the term stays held although nothing commits. examples/raftkv sets it to
//     1.
//   - Raft may elect any voter, including one that is not calling Lead or Campaign.
//   - With Options.TrustRaft and no Witness, the only lease is raft's own Config.LeaderLeaseTimeout. It counts from when replies are
//     received, and does not expire while raft hangs.
//
// The package requires raft v1.7.3, and is tested with v1.7.3 and v1.8.0.
package raftlead
