// Package regstore makes a store of anything that can compare and swap one value at a time: an object of
// Kubernetes, a key of NATS, Consul or Redis, an item of DynamoDB. A driver implements Registers, which has
// five methods, and gets the whole contract of package store.
//
// Use it for systems that lack transactions over several keys, leases, watches or one revision for the whole
// store, or that have them with other rules than package store. For a system that has them all, such as etcd,
// and for a SQL database, implement store.Store: such a store takes more members.
//
// Package registertest tests Registers. Then run package storetest over New.
//
// # How it works
//
// The state of the store is one value, the book: the revision, the leases, the entries, and the recent
// deletions. A commit swaps the book for the next one. It needs one request if the book that the handle knows
// is the present one, which the watch makes likely. The commits that wait in a handle share one swap, and its reads share
// one request. Each commit still has its own conditions, revision and result. [Options.Format] compresses the book.
//
// Each lease has a register of its own, its pulse, so that renewals do not compete with commits. A renewal
// swaps the pulse for a new one. No clock of the registers is used: a handle that reads the same pulse for the
// whole TTL, on its own clock, ends the lease. First it marks the pulse, after which no renewal can succeed.
// Then one commit deletes the lease and its entries. If the handle dies in between, another one that sees
// the mark does the second step. The handles with a lease or a watch share out the leases among themselves,
// so each one reads about two pulses, three or four times in a TTL.
//
// # Idle cost
//
// The cost of an idle member depends neither on the number of members nor on the size of the book, if the driver notifies of
// the book alone and implements [Refresher]; [BookMirror] helps with both. A read then asks only for the version of the book.
// Versions can repeat after a restore, so a handle reads the whole book:
//
//   - while it does not follow the book, because it would not notice a reconnect;
//   - after any request has failed or was refused, until a read that began later has succeeded;
//   - with a BookMirror, unless notifications arrive and show the same version.
//
// # Lost replies
//
// A swap without a reply may have taken effect, and so may one that was refused, if the client library has
// repeated it. So each book names its latest writes, and a handle looks there for its own.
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
