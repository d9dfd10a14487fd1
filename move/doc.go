// Package move moves elections from one store to another while they run, for example from a SQLite file to
// PostgreSQL. There are never two leaders, and the fencing tokens go on rising.
//
// Begin with the call, and then restart the members one by one with the new store:
//
//	err := move.Election(ctx, from, to, "billing", move.Options{})
//
// The command "tenure move" does the same. If a call is interrupted, repeat it, in any process. After the move, a mark
// in the old store keeps members from leading there.
//
// # Limits
//
// Call [Election] before you start any member with the new store. Otherwise each store elects a leader.
//
// Data that programs have written with tenure.Commit and the
// state of clusters stay in the old store. If the old store forgets the mark, a process that has not seen it can
// lead there until a member that has seen it reaches the store. A process keeps that knowledge in its handle on the
// store. With a driver of your own that is not built on regstore, each member has only its own knowledge.
//
// Upgrade the members first if CHANGELOG.md has a limit on moves for their release.
//
// A group of package shard cannot move while it runs. Stop its members, call shard.Delete, and move the group's name
// like an election, so that the tokens go on rising. Then start the members with the new store.
package move
