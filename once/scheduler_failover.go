package once

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/joblease"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// costlyTTL is the longest TTL that causes no warning. With a longer TTL, a store failover and the wait after it can block jobs for a whole
// minute.
const costlyTTL = joblease.ProgramTTL

// warnOfFailovers warns if a store failover would block jobs for a long time. After a failover, an election waits for one TTL unless its
// leader is there to end the wait, and a job has no leader between runs.
func (s *Scheduler) warnOfFailovers() {
	if ttl := s.opts.Member.TTL; ttl > costlyTTL && s.st.Capabilities().FailoverWait {
		s.warn("", fmt.Errorf("after a failover of the store, no job can start for one TTL (%v), so jobs that run more often than that will miss runs; "+
			"a shorter TTL shortens that wait", ttl))
	}
}

// readTrouble reports a replica's failed requests. Once the replica has a member, waits after a failover are reported through that member,
// so that each wait is logged only once.
type readTrouble struct {
	direct *trouble
	member atomic.Pointer[tenure.Member]
}

func (t *readTrouble) report(err error) {
	if m := t.member.Load(); m != nil && failover.DelayOf(err) != nil {
		memberapi.MemberOf(m).Trouble("", warn.RequestReadRuns, err)
	} else {
		t.direct.failed(err)
	}
}

// warnOfPassedTimes warns about the scheduled times before d.at that passed while a new task was waiting for the store. This replica skips
// those times.
func (dp *dispatcher) warnOfPassedTimes(d trigger) {
	first := dp.taskTable.tasks[d.job].Schedule.Next(d.now.Add(-dp.taskTable.waited))
	if !first.IsZero() && first.Before(d.at) {
		dp.suspect(d.job, possibleMiss{at: d.at, passed: gap{From: first, To: d.at.Add(-time.Nanosecond), Why: causeOutage + ", or runs had to wait after its failover"}})
		dp.warn(d.job, withJob(d.job, fmt.Errorf("%w on this host for the scheduled times from %s until just before %s, because the host waited %v for the store",
			ErrMissed, stamp(first), stamp(d.at), dp.taskTable.waited.Round(time.Second))))
	}
}
