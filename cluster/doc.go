// Package cluster connects the processes of one application. The nodes of a cluster know each
// other, and one of them leads. Each node publishes its own state, which disappears with the node.
//
//	var n *cluster.Clustered // declared first, because the routines use it
//	n, err := cluster.New(st, "workers", "node-1", cluster.Options{
//		Endpoint: "10.0.0.1:80",
//		Leader:   func(ctx context.Context, t tenure.Term) error { return assign(ctx, n) },
//		Follower: func(ctx context.Context) error { return report(ctx, n) },
//	})
//	err = n.Start(ctx)
//	err = n.Put(ctx, "load", []byte("0.3"))
//	loads, err := n.GetAll(ctx, "load") // of every live node
//
// A routine is a function of yours that the node calls repeatedly: Options.Leader while it leads, and
// Options.Follower while it has the role [Follower]. A node's record describes it to others (see [Info]),
// and its state is the keys and values that it has published with Put. A session is a lease in the store,
// which the node keeps renewing. Each node has two sessions: one holds its record and state, and the other
// its leadership. Package tenure explains terms and tokens.
//
// Standalone is a Node without a store, for tests and for programs that run alone. A View reads a cluster
// from outside.
//
// # Guarantees
//
//  1. A node starts the leader's routine only while it leads, and cancels the routine's context when the
//     term ends. At a planned hand-over, the next leader waits until the routine has returned. After a lost
//     term it does not wait, so a routine that is slow to stop can overlap with the next leader's. On one
//     node no two routines run at a time.
//  2. The end of a node's leadership does not delete its state, because the state is on the other session.
//     A single failed renewal ends neither session.
//  3. For each key, the node's last call of Put or Delete wins, even if requests and replies are lost or
//     late. Others see a value when Put has returned nil. All values disappear in one commit, with the
//     node's record, when the node leaves or its session ends.
//  4. A node whose session was lost gets another and publishes everything again. It reports both
//     (Trace.Lost, Trace.Rejoined).
//  5. A watch shows the current state and then every change, in order. If it has missed changes, it reports one Gap and then the
//     differences from its last state. Its last element is an error that says why it has ended. A store without Capabilities.EveryChange
//     (such as NATS, Consul, Kubernetes, MySQL and S3) may report several quick changes of a key as one.
//
// State describes a live node. Data that must outlive the node belongs elsewhere, for example in the store
// through tenure.Commit.
//
// The nodes and the leader can change between two reads, or between a read and your action. So let the
// leader send its term's token with each write to another system, and let that system refuse old tokens.
//
// # What fails
//
//   - A node dies. Its record and state are deleted one NodeTTL after its last renewal, or later if no
//     other node runs (see [View]). Watches report NodeExpired, and Deleted for each of its keys. If the
//     node led, another node leads after the TTL.
//   - A node loses the session of its state. It calls Trace.Lost, opens a new session, and calls Trace.Rejoined.
//   - One renewal fails or hangs. The node keeps its state and its role if the next renewal succeeds in time.
//   - The store is unreachable. A read or write returns an error when its context ends, or within 10 s. After a
//     failed Put or Delete, the node keeps trying in the background.
//   - The reply to a Put is lost. The node waits up to a NodeTTL for the reply, and then writes the value
//     again.
//   - Another client of the store deletes a node's record. The node writes the record again, so watches report
//     NodeExpired and then NodeJoined.
//   - Another process takes a node's ID during an outage. When the store is back, the node stops by itself.
//     Healthy and the other calls then return tenure.ErrDuplicateMember.
//   - A routine returns an error or panics. Trace.Routine reports that. The node keeps its role, and calls the routine again after a delay
//     that grows with each failure.
//   - The store discards old changes that a watch has not seen yet. The watch reports a Gap, and then the differences between its last
//     state and the current one.
//
// # When a routine hangs
//
// A node does not notice a hanging routine until it has cancelled the routine's context. If the routine still
// runs Options.DrainTimeout after that, the node calls Trace.Overrun. It starts no other routine until that
// one has returned, and Stop returns tenure.ErrDrainTimeout.
//
// If the follower's routine hangs and the node is elected, the node waits for the DrainTimeout, and then hands
// the leadership over to another node.
//
// If the leader's routine hangs, the node does not hand the leadership over, even after a transfer or a failed
// health check. No other node leads until the routine returns or the process exits; see [tenure.Options.NeverExit].
//
// # Limits
//
//	name of a cluster, ID      1 byte to MaxName (256 bytes), UTF-8, without NUL
//	key                        1 byte to MaxKey (1 KiB), UTF-8, without NUL
//	value                      up to MaxValue (512 KiB)
//	endpoint, version, tags    together up to MaxRecord (64 KiB)
//	keys of a node             any number; the node writes them in batches of up to 100 keys and about 1 MiB
package cluster
