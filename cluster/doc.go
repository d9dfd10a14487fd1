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
// Standalone is a Node without a store, for tests and for programs that run alone. A View reads
// a cluster from outside.
//
// # Guarantees
//
//  1. A leader's routine runs only while its node leads, and never while another node's may
//     still run; see package tenure. On one node no two routines run at a time.
//  2. A node that loses the leadership keeps its state, because the state is on another session.
//     A renewal that fails loses nothing.
//  3. A node publishes the outcome of its last Put or Delete of each key, in the order of the
//     calls, even if requests and replies are lost or late. Others see a value when Put has
//     returned. All values disappear in one commit, with the node's record, when the node leaves
//     or its session ends.
//  4. A node whose session was lost gets another and publishes everything again. It reports both
//     (Trace.Lost, Trace.Rejoined).
//  5. A watch shows the present state and then every change, in order. If history was lost, it
//     reports one Gap and then the differences. It ends with an error. A store without
//     Capabilities.EveryChange (Redis, and those of package regstore) may combine the changes of a key.
//
// State describes a live node. Data that must outlive the node belongs elsewhere, for example in
// the store through tenure.Commit. Two reads happen at two moments. If an action depends on data
// that were read, send a token with each write to another system, and let that system refuse old
// tokens.
//
// # What fails
//
//	what fails                noticed by         when                       what your code sees
//	------------------------  -----------------  -------------------------  ------------------------------
//	node dies                 the store          NodeTTL after its last     NodeExpired; Deleted of its
//	                                             renewal                    keys; another leads after TTL
//
//	node loses its session    the node           as it ends                 Trace.Lost; then another
//	                                                                        session, Trace.Rejoined
//
//	renewal fails, or hangs   the node           at once                    nothing
//
//	store is unreachable      each caller        its context, or 10 s       the store's error; Put keeps
//	                                                                        trying
//
//	reply to a Put is lost    the node           a NodeTTL, at most         nothing: the node puts it again
//
//	record is deleted by      the node           at once                    others see NodeExpired and
//	another client                                                          NodeJoined
//
//	ID is another's after     the node           when the store is back     the node ends by itself with
//	an outage                                                               ErrDuplicateMember, which
//	                                                                        Healthy and calls return
//
//	routine fails or panics   the node           at once                    Trace.Routine; called again,
//	                                                                        each time after a longer pause
//
//	routine does not return   the node           DrainTimeout after its     Trace.Overrun; Stop returns
//	                                             context's end              ErrDrainTimeout. Meanwhile the
//	                                                                        node runs no other routine, and
//	                                                                        hands the leadership over
//
//	history is compacted      the watch          when it starts again       Gap, then the differences
//	under a watch
//
// # Limits
//
//	name of a cluster, ID      1 byte to MaxName (256 bytes), UTF-8, without NUL
//	key                        1 byte to MaxKey (1 KiB), UTF-8, without NUL
//	value                      up to MaxValue (512 KiB)
//	endpoint, version, tags    together up to MaxRecord (64 KiB)
//	keys of a node             any number; 100 and about 1 MiB in one commit
package cluster
