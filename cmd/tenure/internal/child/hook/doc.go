// Package hook runs the callback commands ("hooks") of "tenure campaign". It runs one hook at a time, in order. Each hook has a timeout,
// and is stopped early if a later event supersedes it.
//
// # Events
//
//	elected    a term has begun. The caller waits, and gives up the term if the hook fails.
//	lost       the term has ended. The caller waits, and then hands over leadership.
//	follower   another member leads.
//	error      something failed, and the campaign continues.
//
// # Order
//
// While one hook runs, the others wait. They start in this order:
//
//	role      elected or lost; at most one waits, because the elector makes one call at a time
//	follower  only for the latest leader; held back while this member leads, that is, from
//	          elected until the lost hook has ended or the elected hook has failed
//	errors    each message at most once a minute; at most maxErrors wait
//
// A new event can supersede other hooks. A running hook then gets SIGTERM, and SIGKILL after Grace. A waiting hook is dropped:
//
//	new event   running follower   running error   waiting follower
//	elected     stopped            waited for      dropped if its term is older
//	lost        cannot happen      stopped         kept
//	follower    stopped            waited for      dropped
//	error       waited for         waited for      kept
//
// An elected hook is superseded only by the end of its term. If the term was lost, the hook is killed immediately. If this process fails to
// do that in time, the hook's guard kills it at the term's deadline. Every hook is also stopped when its timeout expires.
//
// # Invariants
//
//   - At most one hook runs. When the call that waits for it returns, the hook and its whole process group have ended.
//   - Elected and lost come in pairs. After an elected hook that succeeded, or that was stopped at its timeout or the end of its term, the
//     lost hook runs once, with the same token. It does not run after an elected hook that failed by itself or never began.
//   - Tokens strictly increase from each elected or follower hook to the next.
//   - No hook that this process started outlives it, however the process dies; see package guard. If the process dies during a term, its
//     guard runs the lost hook.
//
// The queue, in queue.go, implements these rules without starting any process.
package hook
