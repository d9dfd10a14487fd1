// Package shard divides work among the replicas of a service. Use it when one leader cannot do all the
// work, but each part, such as a tenant or a partition of a queue, needs a single owner.
//
// The parts are the shards of a group. They are spread evenly over the live members. A shard stays with its member
// unless there is a reason to move it, such as an uneven spread, repeated failures or an operator's order. Each shard
// has at most one holder at a time. The time for which a member holds a shard is a [Term], and each term has a fencing
// token.
//
// Every replica calls [Run], which calls your function for each shard that the replica gets:
//
//	err := shard.Run(ctx, member, "orders", shard.Options{Count: 64},
//		func(ctx context.Context, t *shard.Term) error {
//			return consume(ctx, t.Index()) // return when ctx ends
//		})
//
// When a shard must move, the context of your function ends, and the next holder starts after the function has
// returned. The next holder may start before that if the old one is frozen, is cut off from the store, is deposed, or
// is closed while the function hangs. So write with [Term.Commit], or let your database check [Term.Token]. If the
// group's count can change, the database must also check [Term.Epoch].
//
// # Kinds of groups
//
// Set one of these options:
//
//   - [Options.Count] makes numbered shards. A hash assigns each key to one of them.
//   - [Options.Names] makes one shard for each name. You can add and remove names while the members run.
//   - [Options.List] gets the names from your function, such as a query of a table, and follows their changes.
//   - [Options.Slots] lets a limited number of members work at a time. The others wait in line.
//
// # Routing requests
//
// [Spec.Of] returns the shard of a key. [Follow] returns a [Map] of the holders, which tells a sender
// where to go. A Map can lag behind, so the receiver calls [Holding] before it serves the key.
//
// # Operating a group
//
// [Read] and [Groups] show the holders and the failing shards. [Set] and [Change] change the shards.
// [Transfer] and [Depose] move one shard, and [Delete] removes a group. None of them needs a member.
//
// One member, the planner, assigns the shards. The members choose it in an election with the group's name, so no other election or job can
// have that name.
package shard
