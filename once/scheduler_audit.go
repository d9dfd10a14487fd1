package once

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// audits tracks the jobs that may have missed a scheduled time. Checking every job would be expensive, so a replica only audits a job that
// it has reason to suspect. An audit polls the job, records any missed times in the store, and calls Task.Missed. A job that always runs on
// time costs no requests.
//
//	state    event                                                                      next state
//	-------  -------------------------------------------------------------------------  ----------
//	any      a time passes without a record or without a trigger, or a task is new      suspect
//	any      this replica replaces the stored schedule                                  suspect
//	suspect  a read finds a run, or a recorded miss, at or after the suspected time     clear
//	suspect  the task is removed, or the store permanently refuses to record the miss   clear
//
// Each suspect job has one goroutine, so a replica never reports on the same job concurrently.
type audits struct {
	mu             sync.Mutex
	tasks          map[string]Task // the latest task table's tasks, by job
	possibleMisses map[string]possibleMiss
	causes         map[string]knownCauses // by job; only suspect jobs have an entry
}

// possibleMiss says that a job may have missed scheduled times, up to and including the time in the field at.
type possibleMiss struct {
	at      time.Time
	givenUp bool      // this replica will not run the job for that time
	cause   string    // why that time was missed, if this replica knows
	passed  gap       // earlier times that this replica skipped, if it knows why
	started time.Time // when this replica took on the job, if that prompted the check
}

func (a *audits) setTasks(tasks map[string]Task) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tasks = tasks
}

func (a *audits) knownCauses(job string) knownCauses {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.causes[job]
}

func (a *audits) get(job string) (t Task, d possibleMiss, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, ok = a.tasks[job]
	return t, a.possibleMisses[job], ok
}

// end stops checking a job for missed times and returns true, unless another possible miss has replaced d in the meantime.
func (a *audits) end(job string, d possibleMiss) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.possibleMisses[job] != d {
		return false
	}
	delete(a.possibleMisses, job)
	delete(a.causes, job)
	return true
}

// givenUp returns the possibleMiss for a scheduled time that this replica gave up on with err, leaving no record.
func givenUp(at time.Time, err error) possibleMiss {
	return possibleMiss{at: at, givenUp: true, cause: causeOfMiss(err)}
}

// suspect starts checking the job for missed times, or extends the check in progress.
func (r *replica) suspect(job string, d possibleMiss) {
	a := &r.audits
	a.mu.Lock()
	defer a.mu.Unlock()
	known := a.causes[job]
	known.host, known.started = r.opts.Host, later(known.started, d.started)
	for _, g := range []gap{d.passed, {From: d.at.UTC(), To: d.at.UTC(), Why: d.cause}} {
		if t, ok := a.tasks[job]; ok && g.Why != "" {
			known.seen = known.seen.with(g, t.Schedule, keptRuns)
		}
	}
	a.causes[job] = known
	old, running := a.possibleMisses[job]
	if !d.at.Before(old.at) {
		a.possibleMisses[job] = d
	}
	if !running {
		r.calls.Go(func() { r.audit(job) })
	}
}

// suspectChange starts checking the job if the call's schedule differs from the stored one in e, because the call may have carried over
// missed times that nobody has reported.
func (r *replica) suspectChange(c *call, e *store.Entry) {
	if e == nil {
		return
	}
	if old, err := decodeSpec(e.Value); err == nil && !old.agrees(c.schedule, c.opts.Clock()) {
		r.suspect(c.job, possibleMiss{})
	}
}

// audit polls a job until its possible miss is resolved or the scheduler stops.
func (r *replica) audit(job string) {
	a := auditor{r: r, job: job, st: r.st}
	for pause := minAllowance; retry.Sleep(r.stop, pause); {
		t, d, ok := r.audits.get(job)
		if ok && !a.check(t, d) {
			pause = min(2*pause, allowance(t.Schedule, d.at))
		} else if r.audits.end(job, d) {
			return
		}
	}
}

// auditor is the state of one check of a job for missed times.
type auditor struct {
	claim
	r         *replica
	job       string
	idleSince time.Time // start of the current streak of reads that found the job neither running nor paused
}

// check reads the job once and passes any missed times to Task.Missed. It reports whether d is resolved.
func (a *auditor) check(t Task, d possibleMiss) bool {
	m, resolved, err := a.read(t, d)
	if errclass.Of(err).Rejected {
		a.r.warn(a.job, fmt.Errorf("cannot report missed runs: %w", err))
		return true
	}
	if err != nil { // no warning here, because the member already reports store errors
		a.idleSince = time.Time{}
		return false
	}
	if len(m.Times) == 0 || t.Missed == nil {
		return resolved
	}
	if err := panics.CatchAndLog[tenure.PanicError](func() error {
		t.Missed(context.WithoutCancel(a.r.stop), m)
		return nil
	}, panicLog(a.r.opts.Member, a.job)); err != nil {
		a.r.warn(a.job, fmt.Errorf("the Task.Missed callback failed: %w", err))
	}
	return resolved
}

func (a *auditor) read(t Task, d possibleMiss) (m Missed, resolved bool, err error) {
	r := a.r
	select {
	case r.auditReads <- struct{}{}:
		defer func() { <-r.auditReads }()
	case <-r.stop.Done():
		return m, false, r.stop.Err()
	}
	now := r.opts.Clock() // taken before the read, which may be slow
	k, err := r.readOwnJob(a.job)
	if err != nil || k == nil || k.spec.Format == 0 || k.ledger == nil && hasLedger(k.listing, r.versionsOf(a.job)) {
		return m, true, err
	}
	if k.leading != 0 || k.paused {
		a.idleSince = time.Time{}
	} else if a.idleSince.IsZero() {
		a.idleSince = time.Now()
	}
	// This replica has given up on the time, but a replica that started earlier may still intend to run the job. That is ruled out once the
	// job has had no leader for longer than any replica would wait.
	unclaimed := !a.idleSince.IsZero() && time.Since(a.idleSince) > r.poller.heartbeat+maxRank*takeoverDelay
	waitIsOver := t.WaitTimeout > 0 && now.Sub(d.at) > t.WaitTimeout
	if d.givenUp && (unclaimed || waitIsOver) {
		a.givenUp = d.at
	}
	carried := k.spec.lastCarried()
	if unclaimed { // the same goes for a time of an earlier schedule, which another replica may still have
		a.givenUp = later(a.givenUp, carried)
	}
	a.reports, a.knownCauses = t.Missed != nil, r.audits.knownCauses(a.job)
	m, err = a.take(context.WithoutCancel(r.stop), k, now) // a shutdown must not cancel this, or a claimed report could be lost
	mark := a.mark(k.spec, now)
	handled := func(at, upTo time.Time) bool { return k.hasRunFrom(at, now) || !at.After(upTo) }
	return m, handled(d.at, later(k.spec.Since, mark)) && handled(carried, mark) && !k.paused, err
}

// readOwnJob is a cheaper readJob that skips the replicas and members of other services.
func (r *replica) readOwnJob(job string) (*jobKeys, error) {
	q := keysOfJob(job)
	q.Keys = slices.Concat(q.Keys, r.fleet.keysOfRivals(keyspace.ReplicaJobsPrefix), []string{r.jobsKey()})
	q.Prefixes = append(q.Prefixes, keyspace.DrainPrefix)
	for _, v := range r.versionsOf(job) {
		q.Keys = append(q.Keys, ledgerKey(v.job))
	}
	found, err := listJobs(r.stop, r.st, q)
	k := found[job]
	if k != nil && slices.ContainsFunc(k.runs, func(run storedRun) bool { return run.marks.Detached != "" }) {
		return readJob(r.stop, r.st, job) // work that outlives its run counts as running only while its member is alive
	}
	return k, err
}
