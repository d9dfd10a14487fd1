package keyspace

// The keys of package once, relative to DataPrefix.
const (
	JobRuns     = "once/"      // one record per scheduled time; existing releases trim any key under it
	JobNotes    = "once-jobs/" // each job's schedule, source, manual runs and output
	JobNames    = "once-guard" // its revision serializes the commits that assign job names
	JobFastPath = "once-lane"  // in a small store, lets one process at a time skip its random start delay
)

// The keys and prefixes under NotesOf.
const (
	jobSpec      = "spec"
	jobSource    = "source"
	jobStandby   = "standby"
	jobStop      = "stop"
	jobLedger    = "ledger"
	jobHandRuns  = "hand/"
	jobOutputs   = "output/"
	jobOlderRuns = jobOutputs + "older"
)

// ScopeStart is the common prefix of the escaped names of all jobs named SCOPE/NAME.
func ScopeStart(scope string) string { return Escape(scope + "/") }

// RunsOf is the prefix of a job's run records, one per scheduled time.
func RunsOf(job string) string { return JobRuns + Escape(job) + "/" }

// NotesOf is the prefix of all of a job's keys that are not under RunsOf.
func NotesOf(job string) string { return JobNotes + Escape(job) + "/" }

// JobSpecKey holds a job's schedule.
func JobSpecKey(job string) string { return NotesOf(job) + jobSpec }

// JobSourceKey records where a job is defined, such as the crontab file and line.
func JobSourceKey(job string) string { return NotesOf(job) + jobSource }

// JobStandbyKey lists the hosts that are ready to take over a job that has no scheduler, and the job's recent failures.
func JobStandbyKey(job string) string { return NotesOf(job) + jobStandby }

// JobStopKey holds an order (a Control) to stop work that is still running after its run gave up leadership, such as background processes.
// It applies to all runs whose token is at most the order's.
func JobStopKey(job string) string { return NotesOf(job) + jobStop }

// JobLedgerKey holds the position of a job that runs all its times in order.
func JobLedgerKey(job string) string { return NotesOf(job) + jobLedger }

// HandRunsOf is the prefix of the records of a job's manual runs. Each key ends with the run's time.
func HandRunsOf(job string) string { return NotesOf(job) + jobHandRuns }

// OutputsOf is the prefix of the output of a job's failed runs. Each key ends with the run's time. The commit that ends a run writes the
// key, and the commit that starts another run for the same time deletes it.
func OutputsOf(job string) string { return NotesOf(job) + jobOutputs }

// OlderRunsKey holds copies of a job's last failed, lost and repeated runs, once their own records have been deleted. The key is under
// OutputsOf, so that it is trimmed and deleted like a run's output.
func OlderRunsKey(job string) string { return NotesOf(job) + jobOlderRuns }

// These prefixes include DataPrefix.
const (
	// OncePrefix covers all keys of package once.
	OncePrefix = DataPrefix + "once"
	// LastSeenPrefix has one key per set of jobs. The key records when a scheduler last had that set.
	LastSeenPrefix = OncePrefix + "-seen/"
	// FleetPrefix covers the four prefixes below. All their keys are on leases.
	FleetPrefix = OncePrefix + "-replicas"
	// ReplicasPrefix has one key per scheduler that accepts jobs. Every poll reads these keys, so they are kept small.
	ReplicasPrefix = FleetPrefix + "/"
	// ReplicaJobsPrefix lists each scheduler's jobs.
	ReplicaJobsPrefix = FleetPrefix + "-jobs/"
	// StoppingPrefix lists the jobs of each scheduler that is shutting down and waiting for its last runs.
	StoppingPrefix = FleetPrefix + "-stopping/"
	// RunRequestsPrefix holds requests to run a job now, as keys ID/JOB or ID/JOB/TIME. The values are unused.
	RunRequestsPrefix = FleetPrefix + "-requests/"
)
