//go:build unix

package agent

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/memberlog"
)

const (
	// exitTimeout is how long the agent waits for the store to release its leaderships after the --stdio client has gone. The wait is
	// divided into exitSteps steps.
	exitTimeout, exitSteps = 2 * time.Second, 20
	// longestStay is how long the agent waits for the store to record a job's result after the --stdio client has gone. It is long because
	// exiting earlier can cause the job to run twice.
	longestStay = 24 * time.Hour
)

// awaitExit waits for an agent with --stdio to finish, and returns its result. Once the input and all terms have ended, it waits only
// briefly for the store, because the client may be waiting for the agent to exit (invariant A11 in doc.go).
//
// The exception is a job result that is not recorded yet, since that run would count as lost. awaitExit then waits until limit has
// elapsed or another TERM or INT arrives. It logs a warning about the long wait, and then calls onStay.
func (a *agent) awaitExit(inputEnded <-chan struct{}, result <-chan error, limit time.Duration, onStay func()) error {
	select {
	case err := <-result:
		return err
	case <-inputEnded:
	}
	signalled, began, announced := a.program.signalled.Load(), time.Now(), false
	for steps := 0; steps < exitSteps; steps++ { // count steps, so that a stall of this process cannot use up the timeout
		select {
		case err := <-result:
			return err
		case <-time.After(exitTimeout / exitSteps):
		}
		jobs := a.unrecordedJobs()
		stays := jobs != "" && a.program.signalled.Load() == signalled && time.Since(began) < limit
		if stays && !announced && time.Since(began) >= exitTimeout {
			announced = true
			a.log.Warn("waiting", "stays after the end of its program for up to %.0f hours, waiting for the store to record the result of %s; "+
				"\"kill %d\" stops the agent, but the run may then count as lost", limit.Hours(), jobs, os.Getpid())
			onStay()
		}
		if stays || a.anyClient(func(c *client) bool { return len(c.terms) > 0 }) {
			steps = -1
		}
	}
	if jobs := a.unrecordedJobs(); jobs != "" {
		a.log.Warn("trouble", "exiting before the store has confirmed the result of %s, so the run may count as lost; see \"tenure jobs\"", jobs)
		return nil
	}
	a.log.Warn("trouble", "the store did not answer within %v after the client disconnected; the next leader may have to wait for the TTL", exitTimeout)
	return nil
}

// unrecordedJobs returns a comma-separated list of the jobs whose results have not been written to the store yet.
func (a *agent) unrecordedJobs() string {
	var jobs []string
	for _, c := range a.allClients() {
		if c.is(func(c *client) bool { return c.recording }) {
			jobs = append(jobs, cli.Plain(c.first.Job)) // safe without the lock: c.first is set only once
		}
	}
	slices.Sort(jobs)
	return strings.Join(slices.Compact(jobs), ", ")
}

// releaseLog flushes the log and lets go of standard error if it is a pipe. Otherwise "program 2>&1 | cat" would hang for as long as the
// agent outlives the program.
func releaseLog() {
	memberlog.Stderr.Flush()
	_ = logline.ReleasePipe() // on failure the reader keeps waiting, and the last log line says why
}
