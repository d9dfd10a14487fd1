// Package child starts, extends, stops and kills the programs that tenure runs, and reads their output. CMD, shards, jobs, hooks and
// health checks all go through [Start] and [Supervise].
//
//	state      event                            step
//	---------  -------------------------------  -------------------------------------------------------
//	starting   the guard is lost or late        try a new guard, three in all
//	starting   a stop command needs the wait    try again after a pause
//	starting   the context or the term ends     give up; the child has not started
//	running    the context or the term ends     stopping: call Rules.Stop, once
//	any        the session is renewed           give the guard the new deadline
//	any        the term is lost                 kill the child at once, also during its grace
//	any        the process group is gone        return how the child has ended
//
// The guard kills a child at its last deadline, so a late or failed extension is safe.
package child
