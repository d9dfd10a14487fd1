package tenure

import (
	"errors"
	"fmt"
	"time"
)

// Say a leader's function hangs, and its term ends. The member keeps the leader record until the function returns, so that two never work
// at once. To everybody else that looks like a healthy leader, although nobody works. So the member reports such work under the key that
// "tenure status", the page and the alert WorkNotStopped read.

// hungAfter is how long work may take to stop before it is reported. Installed alert rules fire a minute after a report, and many correct
// programs need longer than their DrainTimeout to finish a batch.
const hungAfter = 15 * time.Minute

// reportIfHung reports the work of a term that has just ended, unless the returned function is called in time. That function also withdraws
// the report. If a health check has ended the term, the program itself says that it is stuck, so only its drain timeout applies. Jobs and
// callers of Campaign cannot choose that timeout, so they always get hungAfter.
func (l *Leadership) reportIfHung(drain time.Duration) (returned func()) {
	m, ended := l.s.m, time.Now()
	if m.ownReports || l.c.ofGroup {
		return func() {}
	}
	wait := max(drain, hungAfter)
	_ = catchAndLog(l.s.m.panicLog(), func() { // the cause may be a user's error, whose methods can panic
		if l.c.managed && !m.forJobs && errors.Is(l.Cause(), ErrUnhealthy) {
			wait = drain
		}
	})
	fired := make(chan struct{})
	timer := time.AfterFunc(wait, func() {
		defer close(fired)
		if !l.isIdle() {
			m.unstopped.SetSince(l.c.election, fmt.Sprintf("the term with token %d has ended, but its work has not returned; end the process", l.token), ended)
		}
	})
	return func() {
		if !timer.Stop() {
			<-fired
			m.unstopped.Set(l.c.election, "")
		}
	}
}

// awaitResign reports a yielded term from Campaign if its caller does not resign. It returns when the caller has, or when the session
// ends. After a lost term, a caller need not resign, so its silence would prove nothing.
func (l *Leadership) awaitResign() {
	defer l.reportIfHung(DefaultDrainTimeout)()
	select {
	case <-l.stopped:
	case <-l.s.ctx.Done():
	}
}
