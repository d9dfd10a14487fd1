// Package memberapi exposes the private parts of a member to packages shard, once and service, and to the tenure command.
//
// # Private channels
//
// The tables below list every way in which Tenure's packages communicate outside their public API. A test in test/repo fails if a context
// key or a function variable is missing from them. Before adding a row, consider a parameter, or a field of [Join], jobapi.Call or
// jobapi.Scheduler.
//
// Most channels are context values, because users' wrappers would not forward a new method. The last column says what happens if a wrapper
// replaces the context.
//
//	context key              set by                    read by                   if it is dropped
//	failover.observerKey     a session; status         the handle, in List       no wait is shown, and no leader clears its election
//	failover.unaffectedKey   a session; a shard        the handle, in Commit     the commit waits for a whole TTL after a failover
//	failover.restoreKey      a session; once           the handle, in List       a restored pause or drain is not logged
//	failover.safetyKey       once; "verify"            the handle, in List       a run that the store has lost is repeated
//	handlestate.joiningKey   a member, when it joins   the handle, in a read     a refused member may leave an empty store behind
//	handlestate.requestKey   a member, when it joins   the handle, in Commit     a later member forgets the moves that this one saw
//	flight.readKey           a join; a heartbeat       a driver, in List         the read takes a round trip of its own
//	flight.writeKey          a join; a heartbeat       a driver, with a lease    the read takes a round trip of its own
//	handlestate.beatKey      a heartbeat               a driver, in Renew        other members' pulses need requests of their own
//	handlestate.pulsesKey    a leader's heartbeat      a driver, in List         the leader may hand over to a dead candidate
//	retry.heartbeatKey       a heartbeat               HTTP drivers; regstore    a leader waits for Retry-After beyond its deadline
//	retry.finalKey           a hand-over, a result     regstore                  the end of work waits for a long Retry-After
//	renewal.key              a heartbeat               etcdstore, in Renew       each renewal costs one more read
//	expiry.notesKey          a store that reopens      the observer of leases    each new handle times a dead lease from the start
//	lazywatch.key            a session; the log        a driver, in Watch        the watch is probed as often as a reader's
//	late.nestedKey           a term                    once                      a job that waits for the store ends the process
//	leasetime.key            a term                    pgstore; a shard          a fenced write gets the shorter deadline of peers
//	staleleases.key          "status"; "jobs"          the observer of leases    the answer waits for the TTL of a silent member
//	staleleases.readerKey    commands that read        the observer of leases    no command says that it reads a replica
//	hiddenkeys.key           store.Follow              the handle of a reader    a watch that resumes may miss that a lease is back
//	warn.trialKey            "verify"; "bench"         pgstore, when it opens    new tables may stop a logical subscription
//	termctx.key              route; managerlead        route.TermOf              it returns false
//	memberapi.joinKey        the command; once         tenure.Join               nothing: there is no wrapper in between
//	memberapi.lookKey        once                      the member, to campaign   the same
//	jobapi.runInfoKey        once, for a run           the agent; the executor   the same
//	memberapi.requestKey     once; shard; the command  the member, for a term    the same
//	memberapi.stuckKey       the agent                 shard.Run                 the same
//	memberapi.noteKey        the member, for a term    once; shard; the command  the same
//	connpool.idleOnly        the pool of pgstore       its hook BeforeConnect    the same
//	connpool.loginContext    the pool of pgstore       its hook BeforeConnect    the same
//	connpool.identityKey     the pool of pgstore       its hook BeforeConnect    the same
//	connpool.questionsKey    pgstore.Open              the pool, at a login      Open takes another round trip
//
// Packages tenure, shard, once and kubestore set these variables during initialization, because internal packages cannot import them:
//
//	variable                 called by                           gives
//	memberapi.MemberOf       once; shard; cluster; web; "run"    the private parts of a member
//	memberapi.SessionOf      once; shard; cluster; service       the session of a term
//	memberapi.SessionlessOf  once                                the parts of a member that need no session
//	memberapi.EndHungTerm    service                             the end of a hung leader's term, with a cause
//	memberapi.EndHungShard   service                             the same for a shard
//	memberapi.InGroup        service                             whether a member has joined its group
//	memberapi.SetPlanner     shard                               the right to campaign for the name of a group
//	memberapi.SetOfGroup     shard                               no second report of a stuck shard
//	jobapi.SetCall           "once"; the agent                   the private settings of once.Options
//	jobapi.SetScheduler      "cron"; service                     those of once.SchedulerOptions
//	memberapi.CheckFree      the agent                           the first step of TryLead, without a member
//	jobapi.MarksOf           "jobs"; "drain"                     the private part of a run's record
//	jobapi.NewJobReader      snapshot                            the jobs of a store, without holding all their records
//	podlabel.Open            "run"                               the parts of LabelPod, for --pod-label
//
// Two marker methods on errors also act as channels. They survive wrapping with %w.
//
//	method                   set by                    read by                   if it is dropped
//	Lasting                  errclass.LastingError     errclass.Of               a member never gives up on that error
//	Ordered                  once                      the log of "tenure cron"  a time that a pause has skipped is a warning
//
// Finally, the error that a job's function returns can carry a jobapi.End.
package memberapi
