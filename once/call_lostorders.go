package once

import (
	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// withOrderWarnings returns the options member with an added trace, which calls report for each pause or drain that its handle has restored.
func withOrderWarnings(member tenure.Options, report func(job string, err error)) tenure.Options {
	member.Trace = tenure.MultiTrace(member.Trace, &tenure.Trace{Trouble: func(job, request string, err error) {
		if request == warn.RequestKeepOrder {
			report(job, err)
		}
	}})
	return member
}

// orderRestored reports that the store's handle has written back a pause or a drain. A member would normally do that, but Do, Now and Again
// have no member while they wait.
func (c *call) orderRestored(key string) {
	member := c.memberOptions()
	c.sessionless.Notify(func() {
		job, warning := warn.RestoredOrder(warn.Logger(member.Logger), member.ID, key)
		member.Trace.Trouble(job, warn.RequestKeepOrder, warning)
	})
}

// memberOptions returns the options for the members of a standalone call.
func (c *call) memberOptions() tenure.Options {
	return withOrderWarnings(c.opts.Member, func(_ string, err error) { c.warn(err) })
}
