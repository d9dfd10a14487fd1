package once

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/batch"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/internal/lostorder"
	"github.com/tenure-go/tenure/internal/name"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/warn"
	"github.com/tenure-go/tenure/store"
)

// call holds the settings for one run of a job: for Do, Now or Again, or for one scheduled time of a Scheduler's task.
// No field changes after do has begun, so all goroutines of the call may read it. loop.go has its states.
type call struct {
	st   store.Store
	job  string
	work func(context.Context, Run) error
	opts Options

	byHand, again bool          // the call is one of Now or Again; one of Again
	request       string        // the key of the Request that a call by hand serves; empty: none
	schedule      Schedule      // nil if the call is by hand
	planned       place         // of the record
	next          time.Time     // the next scheduled time; zero: none
	called        time.Time     // by the real clock
	limit         time.Duration // for the job to begin; 0: none

	env    environment
	poller *poller
	reads  *batch.Queue[store.Query, store.Listing] // only in a call of a Scheduler
	stop   context.Context                          // after its end no run begins
	// mayBegin is the last check of a Scheduler before a run; nil in other calls.
	mayBegin func(jobState, tenure.Token) bool
}

// environment is the part that differs between a standalone call and a call of a Scheduler.
type environment interface {
	// admit gets the first poll, and reports whether the call goes on.
	admit(js jobState, final bool, spec *store.Entry) bool
	// delay returns how much longer the call leaves the seat to other hosts, when it has been free for a time.
	delay(p *poll, free time.Duration) time.Duration
	// handOver returns how long other hosts that wait may need to begin a try that is due.
	handOver() time.Duration
	// slots returns a semaphore, or nil. The loop fills one slot before each campaign, and the campaign frees it.
	slots() chan<- struct{}
	// campaign is tenure.Member.Lead for the job's election. After errAgain the call waits on.
	campaign(ctx context.Context, takeTurn func(context.Context, tenure.Term) error) error
	// runBegun is called in a turn, when a run has been recorded as running.
	runBegun()
}

func newCall(st store.Store, job string, work func(context.Context, Run) error, opts Options) (*call, error) {
	switch {
	case st == nil:
		return nil, invalid("nil store; open one first")
	case work == nil:
		return nil, invalid("nil function; give the one that does the job")
	case opts.WaitTimeout < 0:
		return nil, invalid("wait timeout of %v; it must not be negative", opts.WaitTimeout)
	case opts.Timeout < 0:
		return nil, invalid("timeout of %v; it must not be negative", opts.Timeout)
	case opts.Retries < 0:
		return nil, invalid("%d retries; the number must not be negative", opts.Retries)
	case opts.RetryDelay < 0:
		return nil, invalid("retry delay of %v; it must not be negative", opts.RetryDelay)
	}
	if err := checkJob(job); err != nil {
		return nil, err
	}
	var err error
	if opts.Host, opts.Member.ID, err = identity(opts.Host, opts.Member.ID); err != nil {
		return nil, err
	}
	if opts.Clock == nil {
		opts.Clock = time.Now
	}
	if opts.Retry == nil {
		opts.Retry = func(r Record) bool { return r.State == Lost || opts.Retries > 0 }
	}
	return &call{st: st, job: job, work: work, opts: opts, called: time.Now(), limit: opts.WaitTimeout, stop: context.Background()}, nil
}

// identity checks the names of a host and its member, and fills in the defaults.
func identity(host, member string) (string, string, error) {
	if host == "" {
		if host, _ = os.Hostname(); name.Check("host", host, tenure.MaxName) != nil {
			host = "host" // as in tenure.NewID
		}
	}
	if member == "" {
		member = tenure.NewID()
	}
	if err := cmp.Or(name.Check("host", host, tenure.MaxName), name.Check("member id", member, tenure.MaxName)); err != nil {
		return "", "", invalid("%w", err)
	}
	return host, member, nil
}

// plan makes c the call for the scheduled time of a start at now.
func (c *call) plan(s Schedule, now time.Time) error {
	if s == nil {
		return invalid("nil schedule; give one, such as Every(time.Hour)")
	}
	at, next, err := timeOfStart(s, now)
	if err == nil {
		c.planAt(s, at, next, now)
	}
	return err
}

func (c *call) planAt(s Schedule, at, next, now time.Time) {
	c.schedule, c.next = s, next
	if left := next.Sub(now); left > 0 && (c.limit == 0 || left < c.limit) {
		c.limit = left
	}
	c.planned = placeAt(keysOf(c.job), at)
}

// now returns the time as records have it, for people to read.
func (c *call) now() time.Time { return c.opts.Clock().UTC().Truncate(time.Millisecond) }

// specIn returns the job's spec from a listing, or nil.
func (c *call) specIn(l *store.Listing) *store.Entry {
	if e := l.Entry(protocol.DataPrefix + specKey(c.job)); e != nil {
		return new(asData(*e))
	}
	return nil
}

// register records the job's schedule, unless the store has it. The job does not wait for this. If the store makes
// the job wait, register returns the pause before another try, and otherwise 0.
func (c *call) register(ctx context.Context, known *store.Entry) (again time.Duration) {
	disagreement, err := register(ctx, c.st, c.job, c.schedule, c.opts.Host, c.opts.Clock(), known)
	if d := failover.DelayOf(err); d != nil {
		return max(d.Left(), time.Second)
	}
	c.warn(disagreement)
	if ctx.Err() == nil {
		c.warn(err)
	}
	return 0
}

func (c *call) warn(err error) {
	switch {
	case err == nil:
	case c.opts.Warn != nil:
		c.opts.Warn(err)
	default:
		logProblem(c.opts.Member, c.job, err)
	}
}

// logProblem stands in for a missing Warn function.
func logProblem(member tenure.Options, job string, err error) {
	if !lostorder.Is(err) { // the Logger has got it already
		warn.Logger(member.Logger).Warn("a job needs attention", "job", job, "member", member.ID, "error", err)
	}
}

// trouble reports requests that are repeated. It is for the time without a member, which reports its
// own.
func (c *call) trouble(request string) func(error) {
	return troubleOf(c.opts.Member, c.job, request)
}

func troubleOf(member tenure.Options, job, request string) func(error) {
	failures := warn.NewFailures(member.Logger, member.TTL)
	return func(err error) {
		failures.Add(member.ID, request, err)
		if t := member.Trace; t != nil && t.Trouble != nil {
			t.Trouble(job, request, err)
		}
	}
}
