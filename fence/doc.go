// Package fence lets a database, a file or a server refuse the writes of a former leader.
//
// A leader can be paused, and wake up after another one was elected. It then still believes that it leads, and
// writes. No election can prevent that, but the target of the write can. Each term has a fencing token that is
// higher than all earlier ones. A fence refuses a token below the highest one that it has seen.
//
//	mine := fence.Of(t) // t is the tenure.Term given to your function
//
// The call depends on what your leader writes to:
//
//   - a SQL database: [Tx], first in each transaction
//   - a file: [WriteFile], and [ReadFile] for what the leader before has left
//   - an HTTP server: [Transport] in the client, [Gate.Handler] in the server
//   - a gRPC server: package [github.com/tenure-go/tenure/fence/fencegrpc]
//   - anything else: [Gate.Do] where requests arrive, with a token sent as [Term.String], or a shard's [Term] as JSON
//
// A refused write has had no effect, and its error is [ErrStale]. Then stop: another process leads.
//
// Each shard has its own mark. A change of the count moves keys between shards, so the first write after it makes the
// fence refuse all earlier holders of the group; see [Term.Epoch].
//
// Tokens begin anew when an election moves to another store without "tenure move". Then reset the fences while nobody leads: set
// the token in the table of [CreateTable] to 0, and remove everything in the folder of [FileMarks], and the folder
// .NAME.fence beside each file. A running [Gate] needs no restart.
package fence
