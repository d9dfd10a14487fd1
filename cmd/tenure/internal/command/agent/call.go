//go:build unix

package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
	"github.com/tenure-go/tenure/internal/joblease"
	"github.com/tenure-go/tenure/internal/memberapi"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

const (
	// afterRun is how long a call outlasts a client that has left after its done. once.Do drops a result if its context has ended.
	afterRun = time.Second
	// blameAfter is how long the store must have left a call without an answer before the call blames it.
	blameAfter = 500 * time.Millisecond
	// lastChance is how long a call of a program that stops may wait for a run. Without it, a time could run nowhere.
	lastChance = 2 * time.Second
)

// Causes with which the agent ends calls.
var (
	errNextTime = errors.New("the next scheduled time is near")
	errExits    = errors.New("the program stops, and leaves the job to others")
	errGaveUp   = errors.New("the client has stopped the job before its end")
	errAside    = errors.New("the client was blocked when the job should begin")
)

// jobCall is the call of once.Do for one client.
type jobCall struct {
	*client
	log           memberlog.Log
	round, margin time.Duration
	present       context.Context // ends when the client leaves
	doing         context.Context // of once.Do
	end           context.CancelCauseFunc
	running       sync.WaitGroup // the goroutines that end the call
	read          atomic.Bool    // the store has answered
	began         bool           // once.Do has begun a run; client.mu guards it
	idleSince     time.Time      // zero during a run, and after a success; client.mu guards it
	patient       bool
	delay         *delay
}

// maxJobs is how many jobs a callMemory holds.
const maxJobs = 4096

// callMemory has the last scheduled time for which each job was called. The zero value is empty.
type callMemory struct {
	mu   sync.Mutex
	jobs map[string]lastCall
}

type lastCall struct {
	next   time.Time   // the scheduled time after the one of the call
	first  time.Time   // when the first call for that time came
	record once.Record // of the last run that has ended
}

// begin notes a call. A full memory drops the job whose time is over first.
func (m *callMemory) begin(job string, next, now time.Time) lastCall {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.jobs == nil {
		m.jobs = map[string]lastCall{}
	}
	last, known := m.jobs[job]
	if !known && len(m.jobs) >= maxJobs {
		delete(m.jobs, slices.MinFunc(slices.Collect(maps.Keys(m.jobs)), func(a, b string) int { return m.jobs[a].next.Compare(m.jobs[b].next) }))
	}
	if !known || !last.next.Equal(next) {
		last.next, last.first = next, now
		m.jobs[job] = last
	}
	return last
}

// end notes the result of a call, unless one for another time has come since. A success is final.
func (m *callMemory) end(job string, next time.Time, r once.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, known := m.jobs[job]
	final := last.record.State == once.Done && last.record.At.Equal(r.At)
	if known && last.next.Equal(next) && !final && r.State != "" && r.State != once.Running {
		last.record = r
		m.jobs[job] = last
	}
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// call sees to the present scheduled time of a job. It never returns nil.
func (c *client) call(ctx context.Context, r Request, p plan) error {
	if p.warning != "" {
		c.trouble("warning", p.warning)
	}
	called := time.Now()
	last := c.lastCalls.begin(r.Job, p.next(called), called)
	if warning := p.mismatch(r.Job, last.first, called); warning != "" {
		c.trouble("warning", warning)
	}
	d := newDelay(r)
	announcing, stop := context.WithCancel(ctx)
	var announcer sync.WaitGroup
	defer announcer.Wait()
	defer stop()
	announcer.Go(func() { d.announce(announcing, c) })
	limit := min(p.patience(called), cmp.Or(p.opts.WaitTimeout, longest))
	if err := c.awaitStoreFor(ctx, max(limit, tryTimeout)); err != nil {
		return err
	}
	for {
		if err := c.do(ctx, r, p, last, d); !errors.Is(err, errAside) {
			return err
		}
		c.awaitLine(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if time.Since(called) >= limit {
			c.send(Event{Ev: "finished", State: "missed", Here: new(false), Message: errAside.Error()})
			return errOver
		}
	}
}

// do calls once.Do, and sends its result. It never returns nil.
func (c *client) do(ctx context.Context, r Request, p plan, last lastCall, d *delay) error {
	j := &jobCall{client: c, log: c.log, present: ctx, patient: r.Patient, delay: d, idleSince: time.Now()}
	j.log.Election, r.ID = r.Job, tenure.NewID()
	opts := p.opts
	opts.Member, opts.Warn, opts.Previous = c.options(r, j.log), c.warn, last.record
	opts.Waiting = func() {
		j.read.Store(true)
		c.answered(false)
	}
	round, err := firstAskWithin(opts.Member)
	if err != nil {
		return err
	}
	if c.hasJobLease(r) { // the longer TTL delays neither the heartbeats nor the first ask
		round = joblease.DefaultHeartbeat(opts.Member)
		opts.Member.Heartbeat = cmp.Or(opts.Member.Heartbeat, round)
	}
	j.round, j.margin = round, opts.Member.Margin

	j.doing, j.end = context.WithCancelCause(context.WithoutCancel(ctx))
	defer j.running.Wait()
	defer j.end(nil)
	began := time.Now()
	j.running.Go(func() { j.release(p.patience(began), opts.Member.TTL) })
	if c.program.known.Load() {
		j.running.Go(j.releaseAtStop)
	}
	record, err := once.Do(memberapi.WithDue(j.doing, d.due.Store), c.st, r.Job, p.schedule, memberapi.Work(j.work), opts)
	c.lastCalls.end(r.Job, last.next, record)
	return j.conclude(r, record, err, began)
}

// conclude sends the last line for the result of once.Do, or returns the error that replaces it.
func (j *jobCall) conclude(r Request, record once.Record, err error, began time.Time) error {
	e := Event{Ev: "finished", State: string(record.State), Here: new(record.Member == r.ID), At: stamp(record.At), Message: record.Error}
	if record.Member != "" {
		e.Member = &record.Member
	}
	if err != nil {
		e.Message = clip(err.Error())
	}
	released, missed := err != nil && errors.Is(context.Cause(j.doing), errNextTime), errors.Is(err, once.ErrMissed)
	switch cause := context.Cause(j.doing); {
	case errors.Is(cause, errAside):
		return errAside
	case errors.Is(cause, errGaveUp):
		e.State, e.Message = string(once.Lost), cause.Error()
	case j.patient && record.State == once.Failed && *e.Here && !released:
	case j.present.Err() != nil && err != nil:
		return context.Cause(j.present)
	case errors.Is(cause, errExits) && err != nil:
		e.State, e.Message = "pending", cause.Error()
	case (released || missed) && !j.read.Load() && time.Since(began) >= blameAfter:
		return unanswered(time.Since(began), nil)
	case released:
		e.State, e.Message = "pending", fmt.Sprintf("no run of the job has ended before its next time: it runs elsewhere, or cannot begin; see \"tenure jobs %s\"", cli.Plain(r.Job))
	case missed:
		e.State = "missed"
	case err == nil:
	case record.State == once.Lost, record.State == once.Failed && *e.Here, errors.Is(err, once.ErrLost):
		if record.State != once.Failed {
			e.State = string(once.Lost)
		}
	default:
		return err
	}
	j.send(e)
	return errOver
}

// release ends a call that only waits, when the client leaves or the next time is near (A10).
func (j *jobCall) release(patience, ttl time.Duration) {
	waiting, cancel := context.WithCancel(j.present)
	defer cancel()
	defer context.AfterFunc(j.doing, cancel)()
	if retry.Sleep(waiting, patience) {
		if j.read.Load() {
			// Otherwise programs that live for less than a TTL would never get the seat of a dead host.
			observing, cancel := context.WithTimeout(waiting, ttl+tryTimeout)
			_, _ = store.AwaitOverdue(observing, j.st) // the next call tries again
			cancel()
		}
		j.endUnlessBegun(errNextTime)
	}
	<-waiting.Done()
	j.endUnlessBegun(context.Cause(j.present))
}

// releaseAtStop ends a call that only waits, when its program has been told to stop.
func (j *jobCall) releaseAtStop() {
	for retry.Sleep(j.doing, lastChance/8) {
		j.mu.Lock()
		if j.delay.lasts() && !j.idleSince.IsZero() {
			j.idleSince = time.Now()
		}
		if j.program.stops() && !j.idleSince.IsZero() && time.Since(j.idleSince) >= lastChance {
			j.end(errExits)
		}
		j.mu.Unlock()
	}
}

func (j *jobCall) endUnlessBegun(cause error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.began {
		j.end(cause)
	}
}
