package once

import (
	"errors"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
)

func (c *call) warn(err error) {
	switch {
	case err == nil:
	case c.opts.Warn != nil:
		c.opts.Warn(err)
	default:
		logProblem(c.opts.Member, c.job, err)
	}
}

// panicLog returns the log for the panics of a job's functions. The stack goes to the member's Logger even if a Warn function is set.
func panicLog(member tenure.Options, job string) panics.Log {
	return func(err error, stack []byte) { warn.Panic(member.Logger, err, stack, "job", job, "member", member.ID) }
}

// logProblem logs a warning. It is used when no Warn function is set.
func logProblem(member tenure.Options, job string, err error) {
	warn.Logger(member.Logger).Warn("a job needs attention", "job", job, "member", member.ID, "error", err)
}

// orderRestored reports that the store's handle has written back a pause or a drain. A member would normally do that, but Do, Now and Again
// have no member while they wait.
func (c *call) orderRestored(key string) {
	member := c.opts.Member
	c.sessionless.Notify(func() {
		job, warning := warn.RestoredOrder(warn.Logger(member.Logger), member.ID, key)
		if trace := member.Trace; trace != nil && trace.Trouble != nil {
			trace.Trouble(job, warn.RequestKeepOrder, warning)
		}
	})
}

// trouble returns a function that reports the failures of a request that is being retried. It is only needed for requests made without a
// member, because a member reports its own failures.
func (c *call) trouble(request string) func(error) {
	return troubleOf(c.sessionless, c.opts.Member, c.job, request).failed
}

// trouble logs and traces the failures of one kind of request, and logs when the request succeeds again.
type trouble struct {
	sessionless  memberapi.Sessionless
	member       tenure.Options
	job, request string
	failures     *warn.Failures
}

func troubleOf(sessionless memberapi.Sessionless, member tenure.Options, job, request string) *trouble {
	return &trouble{sessionless, member, job, request, warn.NewFailures(member.Logger, member.TTL)}
}

func (t *trouble) failed(err error) {
	if e, ok := errors.AsType[*tenure.Error](err); ok && e.Op == t.request { // unwrap, because the log line already names the request
		err = e.Err
	}
	t.failures.Add(t.member.ID, t.request, err)
	if trace := t.member.Trace; trace != nil && trace.Trouble != nil {
		t.sessionless.Notify(func() { trace.Trouble(t.job, t.request, err) })
	}
}

func (t *trouble) answered() { t.failures.Answered(t.member.ID) }
