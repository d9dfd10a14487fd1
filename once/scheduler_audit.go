package once

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/errclass"
	"github.com/tenure-go/tenure/internal/panics"
	"github.com/tenure-go/tenure/internal/retry"
)

// audits has the jobs that may have missed a time. A job that runs at each of its times costs no request.
//
//	state    event                                                              next state
//	-------  -----------------------------------------------------------------  ----------
//	any      a duty ends without a record; a time gets no duty; a task is new   doubted
//	doubted  a look finds a run or a mark at or after the doubted time          clear
//	doubted  the task is gone, or the store refuses the marks for good          clear
//
// Each doubted job has one goroutine, so a replica's reports for a job do not overlap.
type audits struct {
	mu     sync.Mutex
	tasks  map[string]Task // of the last roster
	doubts map[string]doubt
}

// doubt says that a job may have missed times up to at.
type doubt struct {
	at      time.Time
	givenUp bool // this replica will not run the job for at
	cause   string
}

func (a *audits) setTasks(tasks map[string]Task) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tasks = tasks
}

func (a *audits) get(job string) (t Task, d doubt, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, ok = a.tasks[job]
	return t, a.doubts[job], ok
}

// end clears a job, unless another doubt has followed d.
func (a *audits) end(job string, d doubt) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.doubts[job] != d {
		return false
	}
	delete(a.doubts, job)
	return true
}

// givenUp returns the doubt about a time whose duty has ended with err, and without a record.
func givenUp(at time.Time, err error) doubt {
	d := doubt{at: at, givenUp: true}
	if errors.Is(err, ErrMissed) {
		_, d.cause, _ = strings.Cut(err.Error(), "; ") // see missedError
	}
	return d
}

// suspect begins or prolongs the audit of a job.
func (r *replica) suspect(job string, d doubt) {
	a := &r.audits
	a.mu.Lock()
	defer a.mu.Unlock()
	old, running := a.doubts[job]
	if !d.at.Before(old.at) {
		a.doubts[job] = d
	}
	if !running {
		r.calls.Go(func() { r.audit(job) })
	}
}

// audit looks at a job until its doubt is settled, or the scheduler stops.
func (r *replica) audit(job string) {
	a := auditor{r: r, job: job, claim: claim{st: r.st}}
	for pause := minAllowance; retry.Sleep(r.stop, pause); {
		t, d, ok := r.audits.get(job)
		if ok && !a.settle(t, d) {
			pause = min(2*pause, allowance(t.Schedule, d.at))
		} else if r.audits.end(job, d) {
			return
		}
	}
}

// auditor is the state of one audit.
type auditor struct {
	claim
	r         *replica
	job       string
	idleSince time.Time // since then, each look has found that the job could run
}

// settle looks at the job once, and calls its hook. It reports whether d needs no further look.
func (a *auditor) settle(t Task, d doubt) bool {
	m, settled, err := a.look(t, d)
	if errclass.Of(err).Rejected {
		a.r.warn(a.job, fmt.Errorf("missed times are not reported: %w", err))
		return true
	}
	if err != nil { // the member reports the store's trouble
		a.idleSince = time.Time{}
		return false
	}
	if len(m.Times) == 0 || t.Missed == nil {
		return settled
	}
	if err := panics.Catch[tenure.PanicError](func() error {
		t.Missed(context.WithoutCancel(a.r.stop), m)
		return nil
	}); err != nil {
		a.r.warn(a.job, fmt.Errorf("the function Missed has failed: %w", err))
	}
	return settled
}

func (a *auditor) look(t Task, d doubt) (m Missed, settled bool, err error) {
	r := a.r
	select {
	case r.looks <- struct{}{}:
		defer func() { <-r.looks }()
	case <-r.stop.Done():
		return m, false, r.stop.Err()
	}
	now := r.opts.Clock() // before the read, which may be slow
	k, err := readJob(r.stop, r.st, a.job)
	if err != nil || k == nil || k.spec.Format == 0 {
		return m, true, err
	}
	if k.leading != 0 || k.paused {
		a.idleSince = time.Time{}
	} else if a.idleSince.IsZero() {
		a.idleSince = time.Now()
	}
	// A replica that has started earlier may still wait for the time. It would have taken a seat that was free for so long.
	deserted := !a.idleSince.IsZero() && time.Since(a.idleSince) > r.poller.heartbeat+maxRank*stepIn
	if d.givenUp && (deserted || t.WaitTimeout > 0 && now.Sub(d.at) > t.WaitTimeout) {
		a.givenUp = d.at
	}
	a.reports, a.cause = t.Missed != nil, d.cause
	m, err = a.take(context.WithoutCancel(r.stop), k, now) // a stop must not lose a claimed report
	return m, !k.paused && (k.hasRunFrom(d.at, now) || !d.at.After(later(k.spec.Since, a.mark(k.spec, now)))), err
}
