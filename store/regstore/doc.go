// Package regstore helps you write a driver for a system that can compare and swap one value at a time. Such
// a value is a register: an object of Kubernetes, a key of NATS, Consul or Redis, an item of DynamoDB. Implement
// the five methods of [Registers], and [New] gives you a store with the whole contract of package store.
//
// Use it for systems that lack transactions over several keys, leases, watches or one revision for the whole
// store, or that have them with other rules than package store. For a system that has them all, such as etcd,
// and for a SQL database, implement store.Store: such a store takes more members.
//
// Package registertest tests Registers. Then run package storetest over New.
//
// One register, the book, holds all keys of the store. Each lease has a further register. To keep idle members cheap, notify only
// of changes to the book, and implement [Refresher]; [BookMirror] helps with both. The file store.go explains the design.
//
// # Limits
//
// The book has to fit into one register (Registers.Limit). All commits of a store compete for it, so it
// suits some dozens of members. For more than fit, use PostgreSQL, etcd, or Redis with a name.
//
// When room is short, the swap of a commit also deletes old runs of package once and old terms of
// histories. It never deletes other keys. Entries without a lease may take two thirds of the book. Beyond
// that their writes fail with [store.ErrTooLarge], and elections go on in the rest. Pauses and drains have a
// reserve of 7% of the book.
package regstore
