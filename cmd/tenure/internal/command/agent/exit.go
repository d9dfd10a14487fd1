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
	// exitTimeout is how long the store may take to free the seats when the client of --stdio has ended.
	exitTimeout, exitSteps = 2 * time.Second, 20
	// longestStay is how long the store may take to record a result then. It is long, because an earlier exit repeats a run.
	longestStay = 24 * time.Hour
)

// awaitExit returns the result of an agent with --stdio. After the end of its input and of all terms, it gives the store
// only a short time (A11), because the client may be waiting for the exit. For the result of a job it stays until the limit, or until a
// further TERM or INT comes, because another host would repeat the run. It calls onStay when it has logged that.
func (a *agent) awaitExit(inputEnded <-chan struct{}, result <-chan error, limit time.Duration, onStay func()) error {
	select {
	case err := <-result:
		return err
	case <-inputEnded:
	}
	signalled, began, announced := a.program.signalled.Load(), time.Now(), false
	for steps := 0; steps < exitSteps; steps++ { // in steps, so that a stall of this process does not use up the time
		select {
		case err := <-result:
			return err
		case <-time.After(exitTimeout / exitSteps):
		}
		jobs := a.unrecordedJobs()
		stays := jobs != "" && a.program.signalled.Load() == signalled && time.Since(began) < limit
		if stays && !announced && time.Since(began) >= exitTimeout {
			announced = true
			a.log.Warn("waiting", "stays after the end of its program, for %.0f hours at most, until the store has recorded the result of %s; "+
				"\"kill %d\" ends it, but the work may then be repeated", limit.Hours(), jobs, os.Getpid())
			onStay()
		}
		if stays || a.anyClient(func(c *client) bool { return len(c.terms) > 0 }) {
			steps = -1
		}
	}
	if jobs := a.unrecordedJobs(); jobs != "" {
		a.log.Warn("trouble", "exits before the store has confirmed the result of %s, so the work may be repeated; see \"tenure jobs\"", jobs)
		return nil
	}
	a.log.Warn("trouble", "the store has not answered within %v of the client's end; the next leader may have to wait for the TTL", exitTimeout)
	return nil
}

// unrecordedJobs lists the jobs whose results the store has yet to get.
func (a *agent) unrecordedJobs() string {
	var jobs []string
	for _, c := range a.allClients() {
		if c.is(func(c *client) bool { return c.recording }) {
			jobs = append(jobs, cli.Plain(c.first.Job)) // first does not change once it is set
		}
	}
	slices.Sort(jobs)
	return strings.Join(slices.Compact(jobs), ", ")
}

// releaseLog lets "program 2>&1 | cat" end while the program's agent stays.
func releaseLog() {
	memberlog.Stderr.Flush()
	_ = logline.ReleasePipe() // the reader then waits, and the last line tells it why
}
