package once

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/once/internal/schedule"
	"github.com/tenure-go/tenure/store"
)

// Task describes a job for a [Scheduler] to run.
//
// Keep a task's Name. Unless the task has a Source.ID, a new name makes a new job, which has no records. If the replica also drops a paused
// job with the same schedule, the new job takes over that pause. During a rollout, both jobs run, unless the scheduler has a scope and they
// have the same Source.Digest. Then they share their pause, each time runs under only one name, and the other records it as [Covered].
type Task struct {
	Name     string // the job's name, unless a scope or Source.ID changes it; see Run.Job
	Schedule Schedule
	Work     func(context.Context, Run) error // does the job, like the function passed to Do
	// These fields work like the fields with the same names in [Options].
	Retry                            func(Record) bool
	Retries                          int
	RetryDelay, WaitTimeout, Timeout time.Duration
	Finished                         func(context.Context, Record)
	// Missed, if not nil, is called with the scheduled times that had no run, whatever the cause. Each time is reported to at most one
	// replica, unless the store loses data. A time is reported once it is too late for its run to begin. Reports are delayed while the
	// store is unavailable or the job is paused. Like Finished, Missed must enforce its own timeout.
	Missed func(context.Context, Missed)
	// CatchUp runs the job for its most recent scheduled time, if that time passed while no scheduler was running. By default such a time
	// is skipped, unless it was less than a minute ago. A scheduler only catches up if the store already had the job, with the same
	// schedule, at that time.
	CatchUp bool
	// InOrder, if not 0, runs the job for every scheduled time from now on, oldest first, as in [Options]. CatchUp and WaitTimeout then
	// have no effect, and Missed is called when the job becomes blocked. Outstanding times keep their schedule, and follow a renamed task.
	// Once no replica has InOrder, they count as missed.
	InOrder int
	// Grace, if not 0, replaces SchedulerOptions.Grace for this task.
	Grace  time.Duration
	Source Source // where the task was defined; optional
}

// SchedulerOptions are the settings of a [Scheduler]. The zero value works.
type SchedulerOptions struct {
	// Member configures the single member that runs all of this scheduler's jobs. Its ID must be unique among the replicas, so leave it
	// empty or use tenure.NewID. The default TTL is the same as in [Options]. If Health is set, no job begins until it has succeeded once.
	Member tenure.Options
	// Host names this host; see [Options].
	Host string
	// Scope names this set of tasks, so that several services can use the same task names in one store. Schedulers with different scopes
	// share no jobs, and a new job is named SCOPE/NAME. A scope must not contain a slash.
	//
	// You can add a scope later. If the store already has an unscoped job for a task, the scheduler adopts that job into its scope, and the
	// job keeps its name and records. But if the job's Source.Digest differs from the task's, it is considered unrelated, and the task gets
	// a new job.
	//
	// A scheduler retires any job in its scope for which no live scheduler has a task; see [Job.Retired].
	Scope string
	// Grace is how long running jobs may continue after the context passed to Run is done. A job that takes longer is canceled, and counts
	// as lost; see [Options.Retry]. Keep Grace below the time after which the process is killed: 30 s in Kubernetes, and 10 s in Docker. The
	// default is 6 s in a Docker or Podman container outside Kubernetes, and 20 s elsewhere. To cancel jobs immediately, set it to
	// time.Nanosecond.
	Grace time.Duration
	// Ended, if not nil, is called when this scheduler has finished with a scheduled time. Either the job ran, here or on another host, and
	// this scheduler has no tries left, or the time was missed. Ended receives the record and the error that [Do] would return. To
	// recognize this scheduler's own runs, set Member.ID to a value from tenure.NewID and compare it with Record.Member.
	//
	// Ended is not called for a time that was skipped (see [Task.CatchUp]). During a shutdown, Ended can receive a record that is not
	// final: this scheduler ran the latest try, and another replica may still repeat it. Ended is not called for any other time that the
	// shutdown leaves unfinished.
	//
	// Ended and Warn receive the job's name as it appears in Run.Job, and must be safe for concurrent use. If Ended is nil, errors are
	// logged to the member's Logger.
	Ended func(job string, r Record, err error)
	// Warn receives warnings, as in [Options]. job is empty if the problem affects all jobs.
	Warn func(job string, err error)
	// Clock, if not nil, replaces the clock of this host, for tests.
	Clock func() time.Time

	private jobapi.Scheduler // set only by the tenure command
}

// Scheduler runs many jobs at their scheduled times. Give the same tasks to a scheduler in each replica of a program, and each job runs
// once per scheduled time, on one of the replicas. A scheduler uses one session for all its jobs, and the jobs are spread across the
// replicas. See the package example. All methods are safe for concurrent use.
//
// If a host's clock differs from the store's by more than 5 s, its scheduler warns. If most other hosts agree with the store, it also
// schedules by the store's clock. This needs a store that supports [store.Now].
type Scheduler struct {
	st          store.Store
	opts        SchedulerOptions
	sessionless memberapi.Sessionless
	clock       *votedClock // provides opts.Clock

	refusals chan struct{} // signaled when Refuse is called
	sets     atomic.Int64  // number of successful Set calls; written only with mu held

	mu         sync.Mutex
	tasks      []Task             // nil before the first Set
	invalidate context.CancelFunc // cancels taskSet.valid for the latest tasks
	running    bool
	refused    string
}

// defaultGrace returns a grace period that leaves canceled jobs time to clean up and record their results before the process is killed.
// Docker and Podman kill it 10 s after the stop signal, and Kubernetes after 30 s. root is the root of the file system.
func defaultGrace(root string) time.Duration {
	inPod := os.Getenv("KUBERNETES_SERVICE_HOST") != ""
	for _, marker := range []string{".dockerenv", "run/.containerenv"} {
		if _, err := os.Stat(filepath.Join(root, marker)); err == nil && !inPod {
			return 6 * time.Second
		}
	}
	return 20 * time.Second
}

// maxScope is the maximum length of a scope, in bytes.
const maxScope = 128

// NewScheduler returns a scheduler with no tasks. It does not contact the store. If an argument is invalid, the error matches
// tenure.ErrInvalid.
func NewScheduler(st store.Store, opts SchedulerOptions) (*Scheduler, error) {
	var err error
	switch {
	case st == nil:
		err = invalid("nil store; open one first")
	case opts.Grace < 0:
		err = invalid("grace period of %v; it must not be negative", opts.Grace)
	case opts.Scope != "" && name.Check("scope", opts.Scope, maxScope) != nil:
		err = invalid("%w", name.Check("scope", opts.Scope, maxScope))
	case strings.Contains(opts.Scope, "/"):
		err = invalid("scope %q contains a slash, which is reserved to separate the scope from the job name; choose another scope", opts.Scope)
	default:
		opts.Host, opts.Member.ID, err = identity(opts.Host, opts.Member.ID)
	}
	if err != nil {
		return nil, &tenure.Error{Op: "schedule", Err: err}
	}
	opts.Member = withDefaultLease(opts.Member, st)
	clock := &votedClock{host: opts.Clock}
	opts.Clock = clock.now
	opts.Grace = cmp.Or(opts.Grace, defaultGrace("/"))
	return &Scheduler{st: st, opts: opts, clock: clock, sessionless: memberapi.SessionlessOf(st, opts.Member), invalidate: func() {}, refusals: make(chan struct{}, 1)}, nil
}

// Set replaces all tasks. It may be called before or during Run. A run in progress continues with its old task, even if that task was
// removed. A run or retry that has not begun yet uses the new task. A removed task's job is retired once no live scheduler has that task.
// Set accepts a schedule even if its times are all in the future, or all in the past.
//
// If a task is invalid, Set returns an error that matches tenure.ErrInvalid and keeps the old tasks.
func (s *Scheduler) Set(tasks []Task) error {
	tasks = append([]Task{}, tasks...)
	names := map[string]bool{}
	for i, t := range tasks {
		err := s.check(t)
		if err == nil && names[t.Name] {
			err = invalid("two tasks have the same name; rename one")
		}
		if err != nil {
			return &tenure.Error{Op: "schedule", Election: t.Name, Err: err}
		}
		names[t.Name] = true
		from := t.Source
		tasks[i].Source = Source{s.opts.Scope, shorten(from.File), from.Line, shorten(from.Command), shorten(from.ID), shorten(from.Digest), shorten(from.Label)}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks, s.refused = tasks, ""
	s.sets.Add(1)
	s.invalidate()
	return nil
}

// Refuse tells operators that the program rejected a new set of tasks, for example from a malformed file, and is still running the old
// ones. Job.Refused shows the reason until the next successful Set, or until the scheduler stops. The reason is written to the store, so it
// must not contain secrets.
func (s *Scheduler) Refuse(reason string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refused = storedText(reason)
	signal(s.refusals)
}

func (s *Scheduler) refusal() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refused
}

func (s *Scheduler) check(t Task) error {
	c, err := s.newCall(t.Name, t)
	if err != nil {
		return err
	}
	if t.Grace < 0 {
		return invalid("grace period of %v; it must not be negative", t.Grace)
	}
	now := s.opts.Clock()
	if err := c.plan(t.Schedule, now); err != nil && (t.Schedule == nil || schedule.HasPastTime(t.Schedule, now)) {
		return err
	}
	if err := checkInOrder(t.InOrder, t.Schedule); err != nil {
		return err
	}
	return checkJob(scoped(s.opts.Scope, t.Name))
}

func (s *Scheduler) newCall(job string, t Task) (*call, error) {
	c, err := newCall(s.st, job, t.Work, Options{
		Retry: t.Retry, Retries: t.Retries, RetryDelay: t.RetryDelay, Finished: t.Finished, WaitTimeout: t.WaitTimeout, Timeout: t.Timeout,
		InOrder: t.InOrder, Host: s.opts.Host, Member: s.opts.Member, Clock: s.opts.Clock,
		Warn: func(err error) { s.warn(job, err) },
	})
	if err != nil {
		return nil, err
	}
	c.sessionless = s.sessionless
	return c, nil
}

func (s *Scheduler) warn(job string, err error) {
	if s.opts.Warn != nil {
		s.opts.Warn(job, err)
	} else {
		logProblem(s.opts.Member, job, err)
	}
}

// Run runs the tasks until ctx is done. It survives lost sessions and store outages, including an outage at startup.
//
// When ctx is done, running jobs get SchedulerOptions.Grace to finish, and then their contexts are canceled. A run that is canceled this
// way counts as lost; see [Options.Retry]. Run returns nil once all job functions have returned, so a function that hangs
// blocks Run.
//
// No job begins after ctx is done, with one exception. If a job is already due and no other replica can take it, this scheduler still
// starts it, so that the shutdown does not skip a run. If that job cannot begin, SchedulerOptions.Warn reports it.
//
// Errors: the permanent errors of tenure.Join and tenure.Member.Close, and tenure.ErrInvalid if another call of Run is in progress.
func (s *Scheduler) Run(ctx context.Context) error {
	if !s.setRunning(true) {
		return &tenure.Error{Op: "schedule", Err: invalid("Run called while the scheduler is already running; wait for the first call to return")}
	}
	defer s.setRunning(false)
	defer late.Nest(ctx)()
	defer s.sessionless.StartNotifier()()
	stop, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	helping, dismiss := context.WithCancel(context.WithoutCancel(ctx))
	defer dismiss()

	s.warnOfFailovers()
	r := newReplica(stop, s)
	var helpers sync.WaitGroup
	var fatal error
	r.startClock(stop, &helpers)
	helpers.Go(func() { r.poller.run(helping) })
	helpers.Go(func() { r.watchOrders(stop) })
	announced := make(chan struct{}, 1)
	helpers.Go(func() { r.keepSeen(helping, announced) })
	helpers.Go(func() {
		defer close(r.left)
		if err := r.reconcileLoop(stop, announced); stop.Err() == nil {
			fatal = err
			fail(err)
		}
	})
	r.startCalls(stop, context.WithoutCancel(ctx))
	r.calls.Wait()
	r.reads.Close()
	dismiss()
	helpers.Wait()
	r.watches.Wait()
	if r.member == nil {
		return fatal
	}
	return errors.Join(fatal, r.member.Close())
}

// setRunning sets s.running and reports whether its value changed.
func (s *Scheduler) setRunning(running bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	changed := s.running != running
	s.running = running
	return changed
}

// taskSet holds the tasks from one call of Set.
type taskSet struct {
	tasks  []Task
	number int64           // value of Scheduler.sets after that call
	valid  context.Context // canceled by the next Set, or when the scheduler stops
	since  time.Time       // when the scheduler picked up these tasks
}

// currentTasks returns the tasks of the last Set.
func (s *Scheduler) currentTasks(stop context.Context) *taskSet {
	set := &taskSet{since: time.Now()}
	s.mu.Lock()
	defer s.mu.Unlock()
	set.tasks, set.number = s.tasks, s.sets.Load()
	set.valid, s.invalidate = context.WithCancel(stop)
	return set
}

func init() { //nolint:gochecknoinits // package memberapi cannot import this one
	jobapi.SetCall = func(opts any, c jobapi.Call) { opts.(*Options).private = c }
	jobapi.SetScheduler = func(opts any, s jobapi.Scheduler) { opts.(*SchedulerOptions).private = s }
	jobapi.MarksOf = func(r any) jobrecord.Marks { return r.(Record).marks }
}
