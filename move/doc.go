// Package move moves elections from one store to another while they run, for example from a SQLite file to PostgreSQL. There are never two
// leaders, and the fencing tokens keep increasing.
//
// First call Election, and then restart the members one by one with the new store:
//
//	err := move.Election(ctx, from, to, "billing", move.Options{})
//
// The command "tenure move" does the same. If a call is interrupted, repeat it, in any process. After the move, a mark in the old store (a
// permanent pause) keeps members from leading there.
//
// # Limits
//
// Call [Election] before you start any member with the new store. Otherwise each store elects a leader.
//
// Data that programs have written with tenure.Commit and the state of clusters stay in the old store.
//
// If the old store loses the mark, a process that never saw the mark can lead there, until a member that did see it reaches the store and
// writes it back. A process remembers the mark in its store handle, so all members that share the handle know of it. With a custom driver
// that is not built on regstore, each member remembers only what it saw itself.
//
// A group of package shard cannot move while it runs. Stop its members, call shard.Delete, and move the group's name like an election, so
// that the tokens keep increasing. Then start the members with the new store.
package move
