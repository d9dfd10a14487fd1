//go:build unix

package agent

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/once"
)

// maxJobs is how many jobs lastCalls holds.
const maxJobs = 4096

// lastCalls has the last scheduled time for which each job was called. The zero value is empty.
type lastCalls struct {
	mu   sync.Mutex
	jobs map[string]lastCall
}

type lastCall struct {
	nextTime      time.Time   // the scheduled time after the one of the call
	firstCalledAt time.Time   // when the first call for that time came
	record        once.Record // of the last run that has ended
}

// begin notes a call. At maxJobs, it drops the job whose time is over first.
func (m *lastCalls) begin(job string, next, now time.Time) lastCall {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.jobs == nil {
		m.jobs = map[string]lastCall{}
	}
	last, known := m.jobs[job]
	if !known && len(m.jobs) >= maxJobs {
		delete(m.jobs, slices.MinFunc(slices.Collect(maps.Keys(m.jobs)), func(a, b string) int { return m.jobs[a].nextTime.Compare(m.jobs[b].nextTime) }))
	}
	if !known || !last.nextTime.Equal(next) {
		last.nextTime, last.firstCalledAt = next, now
		m.jobs[job] = last
	}
	return last
}

// end notes the result of a call, unless one for another time has come since. A success is final.
func (m *lastCalls) end(job string, next time.Time, r once.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, known := m.jobs[job]
	final := last.record.State == once.Done && last.record.At.Equal(r.At)
	if known && last.nextTime.Equal(next) && !final && r.State != "" && r.State != once.Running {
		last.record = r
		m.jobs[job] = last
	}
}
