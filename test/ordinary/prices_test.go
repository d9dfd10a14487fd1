package ordinary

import "time"

// The names of the rows.
const (
	restart5   = "the database restarts for 5 s"
	restart15  = "the database restarts for 15 s"
	restart60  = "the database restarts for 60 s"
	promotion  = "a promotion takes 15 s"
	deployment = "a rolling deployment"
	kill       = "a replica is killed"
	reboot     = "a host reboots"
	fullDisk   = "one replica has a full disk"
	oldCrontab = "one replica has an old crontab"
)

// The names of Tenure's columns.
const (
	tenureCron      = "`tenure cron`"
	tenureCronRetry = "`tenure cron --retry lost`"
	pythonRecipe    = "APScheduler with Tenure"
	nodeRecipe      = "node-cron with Tenure"
	celeryRecipe    = "Celery beat with Tenure"
)

// The promises that cost something, as test/bench/README.md prints them below the table.
const (
	needsStore  = "Only one replica runs each time. The store chooses it, so a run that falls due in an outage begins when the store is back."
	waitsForTTL = "Runs never overlap, even if a promoted standby lacks the last commits. So a job that was between two runs also " +
		"[waits for its TTL](../../docs/guide/ttl.md#what-waits)."
	needsLease = "A dead host must not block a job. The store cannot tell a dead host from one that it does not hear, so an outage that is longer " +
		"than the lease kills a running command. The run is reported as lost, and is repeated only with `--retry lost`."
	inDoubt = "A promoted standby may lack the record of a run, and callers of `once` cannot see each other. So a time that falls due in a failover " +
		"may have run: it is reported as lost, and runs only with `retry` set to `lost`."
	noPileUp  = "Times do not pile up: a run begins before the next time of its job, or not at all."
	oneBeat   = "Two beats never send side by side. So a beat stops in an outage that is longer than its lease, and a killed beat is replaced only after its TTL."
	movedTime = "A job that is moved to a later time runs at that time. Callers of `once` cannot see each other's schedules, so the first call " +
		"with another schedule looks like such a move. From the next day on, the job runs only at the earlier time."
)

var (
	jobSubjects = []string{tenureCron, tenureCronRetry, pythonRecipe, nodeRecipe}
	dueWork     = []work{dailyJob, thisMinute}
)

// prices lists the harms that Tenure may do although its rival does not. Add one only if a promise makes it unavoidable.
// The limit of a wait is the outage, the TTL where the promise needs it, and the time to reconnect or to start a beat.
var prices = []price{
	{restart5, jobSubjects, dueWork, late, 12 * time.Second, needsStore},
	{restart15, jobSubjects, dueWork, late, 22 * time.Second, needsStore},
	{restart60, jobSubjects, dueWork, late, 67 * time.Second, needsStore},
	{restart60, jobSubjects, []work{nextMinute}, late, 7 * time.Second, needsStore},
	{restart60, jobSubjects, []work{thisMinute}, never, 0, noPileUp},
	{restart60, []string{tenureCron, pythonRecipe, nodeRecipe}, []work{longRun}, never, 0, needsLease},
	{restart60, []string{tenureCronRetry}, []work{longRun}, interrupted, 45 * time.Second, needsLease},
	{restart60, []string{celeryRecipe}, dueWork, late, 45 * time.Second, oneBeat},
	{promotion, jobSubjects, dueWork, late, 56 * time.Second, waitsForTTL},
	{promotion, []string{pythonRecipe, nodeRecipe}, dueWork, never, 0, inDoubt},
	{kill, []string{celeryRecipe}, dueWork, late, 55 * time.Second, oneBeat},
	{oldCrontab, []string{pythonRecipe, nodeRecipe}, []work{dailyJob}, twice, 0, movedTime},
}
