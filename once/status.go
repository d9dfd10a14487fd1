package once

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// ErrNoJob means that the store has neither a schedule nor a run of the job.
var ErrNoJob = errors.New("once: no such job")

// Job is the status of a job in the store. Fields that depend on the current time, such as Late, use the reader's clock.
type Job struct {
	Name string
	// Schedule and Zone are the values that a host recorded most recently; see [Describe]. They are empty if no host has recorded a
	// schedule, or if the schedule comes from neither [Parse] nor [Every].
	Schedule, Zone string

	// Runs holds the runs for the last 50 scheduled times and the last 10 runs started by Now, oldest first. It also keeps the last 3
	// failed runs, the last 3 lost runs, the last 3 repeated runs and the last success, even if they are older. Running even older times
	// with Again can displace the oldest 11 of the 50.
	Runs        []Record
	Last        *Record   // the most recently started run, ignoring covered times and successes of Again for older times; nil if none
	LastEnded   *Record   // like Last, but only considers runs that have ended
	LastSuccess time.Time // when the most recent successful run ended; zero if there is none

	Next time.Time // the next scheduled time; zero if it is unknown
	// Due is the first scheduled time after the last run. It is in the past if that time has come and its run has not begun, and zero if it
	// is unknown.
	Due time.Time
	// Late means that Due has passed by more than an allowance, even if that is because an earlier run is still in progress. The allowance
	// is the schedule's interval, but at least 5 s and at most 2 min. A paused job is never late. A run started by [Now] or [Request]
	// clears Late.
	//
	// With [Every], your own timer may call Do at any point in a period, so the allowance is extended by how far into its period the last
	// run began. For example, an hourly job that last began at 10:20 is late after 11:22.
	Late bool
	// Missed holds the last 50 scheduled times that had no run, oldest first. A time is listed once it has passed by more than the
	// allowance described at Late, or once a later time has a run. It is removed if it gets a run after all. Once old records have been
	// deleted, the list goes back no further than Runs.
	Missed []time.Time
	// LastMissed is the latest missed time, or zero. If a Scheduler or [ClaimMissed] has noticed that time, it stays here
	// even when it has become too old for Missed.
	LastMissed time.Time
	Paused     bool // an operator has paused the job's election, or moved the job to another store

	// InOrder is the limit from Options.InOrder or Task.InOrder, or 0 if the job does not run in order. Owed is the number of outstanding
	// times, counted up to one more than the limit, and Outstanding holds the first 50, oldest first. They are not in Missed. Such a job
	// is late only if it has not begun or ended a run within the allowance.
	InOrder, Owed int
	Outstanding   []time.Time
	// Blocked says why the oldest outstanding time needs an operator, or is empty; see [Job.Unblock]. A blocked job is not late.
	Blocked string
	Skipped []Skipped // the last 10 ranges of skipped times, oldest first

	Source Source // as most recently recorded by a [Scheduler]
	// Retired means that the job was removed from its schedulers. It is neither late nor failed, and has no next time. A job with
	// outstanding times is blocked instead.
	Retired  bool
	Replicas []string  // the hosts of the live schedulers that have the job, sorted
	RetryAt  time.Time // when the last scheduled run will be retried, even after a manual run; in the past if due; zero if no retry is pending
	// Refused maps each host in Replicas that rejected new tasks, and is still running its old ones, to the reason; see [Scheduler.Refuse].
	Refused map[string]string
	// Stopping lists the hosts, sorted, whose schedulers have the job but are shutting down and only waiting for their last runs. They are
	// not in Replicas.
	Stopping []string
	// Unattended means that the job's last scheduler has been gone for longer than a restart takes: 3 to 5 minutes.
	// A paused or retired job is never unattended.
	Unattended bool
	// Difference is a human-readable description of which schedulers have different schedules or digests for the job, or don't have the
	// job. It is empty if they all agree. Drained hosts are ignored.
	Difference string
	// Diverged means that Difference has lasted for more than an hour, which is too long for a rollout. Schedulers without a
	// SchedulerOptions.Scope may have different sets of jobs, so a job that is missing from one of them does not count as diverged. A
	// paused job is never diverged.
	Diverged bool

	// Err is not nil if one of the job's keys cannot be read. The other fields then reflect the keys that could be read.
	Err error

	causes       map[int64]string // why each missed time was missed, by UnixNano
	again, skip  string           // see Unblock
	failedBefore bool             // the run that ended before LastEnded failed or was lost
	mending      bool             // Last is a running Again that has overwritten a failure; the failure still counts
}

// Failed reports whether the last finished run failed or was lost. The first failure after a success does not count while a retry is
// pending, and neither does a lost run that a live scheduler is about to repeat. A failed job stays failed until a run succeeds or the job
// is retired, or until the failed time is skipped. A successful [Again] for an older time only clears a failure of that same time. A run
// that is still in progress 5 s after its time limit also counts as failed.
func (j Job) Failed() bool {
	if r := j.Last; r != nil && r.State == Running && (r.TimedOut || j.mending) {
		return !j.Retired
	}
	r := cmp.Or(j.LastEnded, j.Last)
	if r == nil || j.Retired || slices.ContainsFunc(j.Skipped, func(s Skipped) bool { return s.has(r.At) }) {
		return false
	}
	awaitsRetry := !j.RetryAt.IsZero() && !r.ByHand
	return r.isUnsuccessful() && (!awaitsRetry || j.failedBefore)
}

// Jobs reads all jobs from the store in one request. They are sorted by name, with numbers in names compared numerically. Errors:
// tenure.ErrCorrupt, and errors from the store and ctx. With ErrCorrupt it still returns all jobs; see Job.Err.
func Jobs(ctx context.Context, st store.Store) ([]Job, error) {
	found, err := readJobs(ctx, st, "")
	if err != nil {
		return nil, &tenure.Error{Op: "list jobs", Err: err}
	}
	now := time.Now()
	jobs := make([]Job, 0, len(found))
	for _, k := range found {
		jobs = append(jobs, k.job(now))
	}
	return jobs, sortJobs(jobs)
}

// sortJobs sorts jobs by name, and returns their errors.
func sortJobs(jobs []Job) error {
	slices.SortFunc(jobs, func(a, b Job) int { return name.Compare(a.Name, b.Name) })
	var errs []error
	for _, j := range jobs {
		errs = append(errs, j.Err)
	}
	return errors.Join(errs...)
}

// ReadJob reads one job from the store. Errors: [ErrNoJob], tenure.ErrInvalid, and the errors of Jobs. With tenure.ErrCorrupt it still
// returns everything that could be read.
func ReadJob(ctx context.Context, st store.Store, job string) (Job, error) {
	keys, err := readJob(ctx, st, job)
	if err == nil && keys == nil {
		err = ErrNoJob
	}
	if err != nil {
		return Job{}, &tenure.Error{Op: "read runs of", Election: job, Err: err}
	}
	j := keys.job(time.Now())
	return j, j.Err
}

// readJob returns the keys of one job, or nil if the store has none.
func readJob(ctx context.Context, st store.Store, job string) (*jobKeys, error) {
	if err := checkJob(job); err != nil {
		return nil, err
	}
	found, err := readJobs(ctx, st, job)
	return found[job], err
}

// jobKeys holds the decoded keys of one job.
type jobKeys struct {
	name      string
	spec      spec // the stored schedule; Format is 0 if it is missing or unreadable
	hasSpec   bool // the schedule's key exists, even if it is unreadable
	origin    origin
	replicas  []string
	runs      []storedRun
	output    map[string]string // output of failed runs, by stamp(Record.At)
	leading   tenure.Token      // the current leader's token; 0 if the job has no leader
	paused    bool
	err       error // error from the first unreadable key
	recordErr error // like err, but only for records of scheduled times

	ledger        *ledger // as stored; see settledLedger
	ledgerErr     error
	specRevision  store.Revision
	refused       map[string]string
	listing       *store.Listing // the listing that these keys were decoded from
	older         []store.Entry  // archived records, from keyspace.OlderRunsKey
	pause         *store.Entry
	order         string         // describes the pause, or the drains of all replicas, that blocks the job; else empty
	orderSince    time.Time      // since when that order has blocked the job; zero if unknown
	oldestReplica store.Revision // revision at which the job's oldest live replica announced itself; 0 if none
	announced     time.Time      // when one of its replicas last started or changed its jobs

	stopping   []string
	lastSeen   time.Time // when the job was last known to have a live replica; zero if unknown
	difference difference
}

func (k *jobKeys) isRetired() bool { return !k.hasSpec && !k.origin.Retired.IsZero() }

type storedRun struct {
	Record
	scheduled bool // stored under a scheduled time, not among the manual runs
	unclosed  bool // its term has ended, but the record still says "running"
}

// isAgain reports whether the run was started by Again. If Again repeats a time that already succeeded, the run is stored like a run from
// Now. Only At tells them apart: for Now, At is the run's own start time.
func (r storedRun) isAgain() bool {
	return r.ByHand && (r.scheduled || r.Began.Sub(r.At) >= time.Second)
}

// keysOfJob returns a query for a job's leader key, and for all the job's keys that are not attached to a lease.
func keysOfJob(job string) store.Query {
	return store.Query{
		Keys:     []string{keyspace.SeatKey(job), keyspace.PauseKey(job)},
		Prefixes: []string{keyspace.DataPrefix + keyspace.RunsOf(job), keyspace.DataPrefix + keyspace.NotesOf(job)},
	}
}

// readJobs reads one job, or all jobs if the name is empty. Leaders and records are read at the same revision, so a running record that
// does not belong to the current term is known to be lost.
func readJobs(ctx context.Context, st store.Store, job string) (map[string]*jobKeys, error) {
	if st == nil {
		return nil, invalid("nil store; open one first")
	}
	q := store.Prefix(keyspace.DataPrefix+keyspace.JobRuns, keyspace.DataPrefix+keyspace.JobNotes, keyspace.LeadersPrefix, keyspace.PausePrefix)
	if job != "" {
		q = keysOfJob(job)
	}
	q.Prefixes = append(q.Prefixes, fleetPrefixes()...)
	return listJobs(ctx, st, q)
}

// fleetPrefixes returns the key prefixes that fleetIn needs.
func fleetPrefixes() []string {
	return []string{keyspace.ReplicaJobsPrefix, keyspace.StoppingPrefix, keyspace.LastSeenPrefix, keyspace.DrainPrefix, keyspace.MembersPrefix}
}

// listJobs reads the jobs, replicas, pauses and drains that q selects.
func listJobs(ctx context.Context, st store.Store, q store.Query) (map[string]*jobKeys, error) {
	l, err := listWithin(ctx, st, q)
	if err != nil {
		return nil, err
	}
	found, replicas := jobsIn(&l), fleetIn(&l)
	for _, k := range found {
		replicas.describe(k)
	}
	return found, nil
}

// fleetKeys holds the decoded keys of all replicas.
type fleetKeys struct {
	listing         *store.Listing
	peers, stopping map[string]peer
	seen            map[jobHash]time.Time
	differences     comparison
}

func fleetIn(l *store.Listing) fleetKeys {
	peers := peersIn(l)
	return fleetKeys{l, peers, peersUnder(l, keyspace.StoppingPrefix), lastSeenIn(l), newComparison(l, peers)}
}

// describe fills in the fields of k that depend on the job's replicas.
func (f fleetKeys) describe(k *jobKeys) {
	k.stopping, k.lastSeen, k.difference = hostsWith(f.stopping, k.name), f.seen[hashJob(k.name)], f.differences.of(k.name, k.spec, k.origin.Follows)
	k.replicas, k.refused = hostsWith(f.peers, k.name), refusals(f.peers, k.name)
	k.setObstacles(f.listing, f.peers)
	k.announced = lastAnnouncement(f.peers, k.name)
}

// jobOf returns the name of the job that a store key belongs to.
func jobOf(key string) (job string, ok bool) {
	rest, ok := strings.CutPrefix(key, keyspace.DataPrefix+keyspace.JobRuns)
	if !ok {
		rest, ok = strings.CutPrefix(key, keyspace.DataPrefix+keyspace.JobNotes)
	}
	escaped, _, hasMore := strings.Cut(rest, "/")
	return keyspace.Unescape(escaped), ok && hasMore && escaped != ""
}

// jobsIn decodes the keys of jobs in a listing.
func jobsIn(l *store.Listing) map[string]*jobKeys {
	found := map[string]*jobKeys{}
	for _, e := range l.Entries {
		job, ok := jobOf(e.Key)
		if !ok {
			continue
		}
		if found[job] == nil {
			found[job] = newJobKeys(l, job)
		}
		found[job].add(asData(e))
	}
	return found
}

// jobIn decodes the keys of one job in a listing. The job need not exist.
func jobIn(l *store.Listing, job string) *jobKeys {
	k, prefixes := newJobKeys(l, job), keysOfJob(job).Prefixes
	for _, e := range l.Entries {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(e.Key, prefix) }) {
			k.add(asData(e))
		}
	}
	return k
}

func newJobKeys(l *store.Listing, job string) *jobKeys {
	pause := l.Entry(keyspace.PauseKey(job))
	return &jobKeys{name: job, output: map[string]string{}, pause: pause, paused: pause != nil, leading: leadingToken(l, job), listing: l}
}

// add decodes one of the job's keys, given without keyspace.DataPrefix. It ignores unknown keys, which newer releases may have written.
func (k *jobKeys) add(e store.Entry) {
	var err error
	switch scheduled := strings.HasPrefix(e.Key, keyspace.JobRuns); {
	case scheduled, strings.HasPrefix(e.Key, keyspace.HandRunsOf(k.name)):
		var r Record
		if r, err = decode(k.name, e); err == nil {
			judged := r.judge(k.name, k.listing)
			k.runs = append(k.runs, storedRun{judged, scheduled, r.State == Running && judged.State == Lost})
		} else if scheduled {
			k.recordErr = cmp.Or(k.recordErr, err)
		}
	case e.Key == keyspace.OlderRunsKey(k.name):
		k.older = decodeOlder(e.Value)
	case strings.HasPrefix(e.Key, keyspace.OutputsOf(k.name)):
		k.output[strings.TrimPrefix(e.Key, keyspace.OutputsOf(k.name))] = string(e.Value)
	case e.Key == keyspace.JobLedgerKey(k.name):
		k.ledger, err = decodeLedger(k.listing.Entry(ledgerKey(k.name)))
		k.ledgerErr = err
	case e.Key == keyspace.JobSourceKey(k.name):
		k.origin = decodeOrigin(e.Value)
	case e.Key == keyspace.JobSpecKey(k.name):
		k.hasSpec, k.specRevision = true, e.Modified
		k.spec, err = decodeSpec(e.Value)
		if err != nil {
			err = k.unreadableSpec(err)
		}
	}
	k.err = cmp.Or(k.err, err)
}

func (k *jobKeys) unreadableSpec(why error) error {
	return fmt.Errorf("%w: the schedule under the key %q cannot be read: %w", tenure.ErrCorrupt, keyspace.DataPrefix+keyspace.JobSpecKey(k.name), why)
}

// job computes the state of the job at the time now.
func (k *jobKeys) job(now time.Time) Job {
	j := Job{Name: k.name, Schedule: k.spec.Text, Zone: k.spec.Zone, Paused: k.paused, Source: k.origin.Source, Replicas: k.replicas, Refused: k.refused}
	j.Retired = k.isRetired()
	if j.Retired {
		j.Schedule, j.Zone = k.origin.Text, k.origin.Zone
	}
	// Sort by token, which gives the true start order even if the hosts' clocks disagree.
	slices.SortFunc(k.runs, func(a, b storedRun) int { return cmp.Or(cmp.Compare(a.Token, b.Token), a.Began.Compare(b.Began)) })
	var current time.Time // the scheduled time of the latest run so far, ignoring reruns of older times
	for _, run := range k.runs {
		r := run.Record
		switch r.State {
		case Running:
			r.TimedOut = r.hangs(now)
		case Failed:
			r.Output = k.output[stamp(r.At)]
		}
		j.Runs = append(j.Runs, r)
		if r.State == Covered {
			continue
		}
		if !r.ByHand {
			j.RetryAt = r.marks.RetryAt
		}
		older := run.isAgain() && r.At.Before(current)
		if older && r.State == Done {
			continue // a success for an older time says nothing about the current one
		}
		if run.scheduled && !older {
			current = r.At
		}
		j.Last = &r
		j.mending = run.isAgain() && r.State == Running && r.earlier != "" && (!older || r.hasFailedSince(j.LastEnded))
		if r.State != Running {
			j.failedBefore = j.LastEnded != nil && j.LastEnded.isUnsuccessful()
			j.LastEnded = &r
		}
	}
	success := k.lastSuccess()
	j.LastSuccess = success.Ended
	j.Runs = append(j.Runs, k.olderRuns(success)...)
	slices.SortStableFunc(j.Runs, func(a, b Record) int { return a.At.Compare(b.At) })
	// Assume that a long overdue retry will never happen, for example because all hosts are down.
	retryOverdue := !j.Paused && now.Sub(j.RetryAt) >= maxAllowance && !j.heldUpByHand(now)
	if j.Retired || retryOverdue {
		j.RetryAt = time.Time{}
	}
	if at, awaited := k.repeatOfLostRun(now); awaited && !j.Retired {
		j.RetryAt = at
	}
	err := k.err
	if s, unreadable := k.spec.schedule(); unreadable != nil {
		err = cmp.Or(err, k.unreadableSpec(unreadable))
	} else {
		k.setLateness(&j, s, now)
		k.setCauses(&j, s)
	}
	k.setOwed(&j, now)
	k.judgeFleet(&j, now)
	if err != nil {
		j.Err = &tenure.Error{Op: "read runs of", Election: k.name, Err: err}
	}
	return j
}

// judgeFleet sets Stopping, Difference, Unattended and Diverged. The other fields of j must already be set.
func (k *jobKeys) judgeFleet(j *Job, now time.Time) {
	j.Stopping, j.Difference = k.stopping, k.difference.text
	j.Unattended, j.Diverged = k.isUnattended(*j, now), !j.Paused && k.difference.outlastsRollout(now)
}

// hasFailedSince reports whether one of the earlier tries of r began after the other run, which may be nil.
func (r Record) hasFailedSince(other *Record) bool {
	return slices.ContainsFunc(r.Earlier(), func(try Record) bool { return other == nil || try.Began.After(other.Began) })
}

// heldUpByHand reports whether the pending retry is delayed by a manual run that is still in progress or has only just ended.
func (j Job) heldUpByHand(now time.Time) bool {
	r := j.Last
	if r == nil || !r.ByHand {
		return false
	}
	beganBeforeOverdue := r.Began.Sub(j.RetryAt) < maxAllowance
	recent := r.State == Running || now.Sub(r.Ended) < maxAllowance
	return beganBeforeOverdue && recent
}

// lastSuccess returns the most recently started successful run, which may be an archived copy, or the zero Record. k.runs must be sorted in
// start order.
func (k *jobKeys) lastSuccess() (found Record) {
	for _, r := range k.runs {
		if r.State == Done {
			found = r.Record
		}
	}
	for _, e := range k.older {
		if r, err := decode(k.name, e); err == nil && r.isSuccess() && r.Token > found.Token {
			found = r
		}
	}
	return found
}

// olderRuns returns the archived runs whose scheduled times have no newer record. An archived ordinary success is included only if it is
// the job's last success.
func (k *jobKeys) olderRuns(success Record) (runs []Record) {
	for _, e := range k.older {
		r, err := decode(k.name, e)
		if err != nil || !r.isNotable() && r.Token != success.Token || slices.ContainsFunc(k.runs, func(newer storedRun) bool { return newer.At.Equal(r.At) }) {
			continue
		}
		if r.State == Failed {
			r.Output = k.output[stamp(r.At)]
		}
		runs = append(runs, r.judge(k.name, k.listing))
	}
	return runs
}

// Records reads a job's runs for the last 50 scheduled times, or fewer in a small store, oldest first. Errors: tenure.ErrInvalid,
// tenure.ErrCorrupt, and errors from the store and ctx. With ErrCorrupt it still returns all records that could be read.
func Records(ctx context.Context, st store.Store, job string) ([]Record, error) {
	keys, err := readJob(ctx, st, job)
	var records []Record
	if keys != nil {
		for _, r := range keys.runs {
			if r.scheduled {
				records = append(records, r.Record)
			}
		}
		slices.SortFunc(records, func(a, b Record) int { return a.At.Compare(b.At) }) // key order is not time order if times have fractional seconds
		err = keys.recordErr
	}
	if err != nil {
		return records, &tenure.Error{Op: "read runs of", Election: job, Err: err}
	}
	return records, nil
}
