package snapshot

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/once"
)

// This file evaluates and describes a job's runs, for the tenure command and the status page.

const (
	// A run is slow if it takes more than slowFactor times the usual duration, and also more than slowMargin longer. The usual duration
	// must be based on at least slowBasis successful runs.
	slowFactor, slowMargin, slowBasis = 2, time.Second, 3
	// lateMargin is how long after its scheduled time a run may begin without being shown as late. Replicas normally wait a few seconds for
	// each other.
	lateMargin = 10 * time.Second
)

// Pace is how long a job's runs usually take.
type Pace struct {
	Usual time.Duration // median duration of the stored successful runs
	Runs  int           // number of those runs; if 0, Usual is unknown
}

// PaceOf returns how long a job's runs usually take.
func PaceOf(j once.Job) Pace {
	var all []time.Duration
	for _, r := range j.Runs {
		if d, ok := Took(r); ok && r.State == once.Done {
			all = append(all, d)
		}
	}
	if len(all) == 0 {
		return Pace{}
	}
	slices.Sort(all)
	return Pace{Usual: all[(len(all)-1)/2], Runs: len(all)}
}

// Slow reports whether a run, which may still be in progress, has taken much longer than usual.
func (p Pace) Slow(r once.Record) bool {
	d, ok := Took(r)
	return ok && r.State != once.Lost && p.Runs >= slowBasis && d > slowFactor*p.Usual && d > p.Usual+slowMargin
}

// Took returns how long a run took, or has taken so far. ok is false if that is unknown.
func Took(r once.Record) (d time.Duration, ok bool) {
	if r.State == once.Running {
		r.Ended = time.Now()
	}
	return max(r.Ended.Sub(r.Began), 0), !r.Began.IsZero() && !r.Ended.IsZero()
}

// LateStart returns how long after its scheduled time a run's first try began, or 0 if the delay is not worth reporting. An "@every" job
// without a scheduler is never late, because it may start at any point in its period.
func LateStart(j once.Job, r once.Record) time.Duration {
	if earlier := r.Earlier(); len(earlier) > 0 {
		r = earlier[0]
	}
	anyPoint := strings.HasPrefix(j.Schedule, "@every ") && !NeedsReplicas(j)
	if late := r.Began.Sub(r.At); late > lateMargin && !r.ByHand && r.State != once.Covered && r.Tries <= 1 && !anyPoint {
		return late
	}
	return 0
}

// signals names the signals whose numbers are the same on all systems.
var signals = map[int]string{
	1: "SIGHUP", 2: "SIGINT", 3: "SIGQUIT", 4: "SIGILL", 6: "SIGABRT", 8: "SIGFPE", 9: "SIGKILL", 11: "SIGSEGV", 13: "SIGPIPE", 14: "SIGALRM", 15: "SIGTERM",
}

// Why describes why a run failed or was lost. It returns "" for other runs. The text may contain control characters.
func Why(r once.Record) string {
	code := fmt.Sprintf("exit code %d", r.ExitCode)
	switch reason, unable := Unable(r); {
	case unable:
		return "could not start: " + reason
	case r.TimedOut && !strings.HasPrefix(r.Error, jobrecord.StopTag):
		return "time limit reached"
	case r.Error == code && signals[r.ExitCode-128] != "":
		return code + ", which a shell returns after " + signals[r.ExitCode-128]
	case r.Error == "" && r.ExitCode != 0:
		return code
	case r.Error == "" && r.State == once.Lost:
		return "its host did not record a result: it crashed, was killed, or was cut off from the store"
	}
	return r.Error
}

// OutputHint returns a hint about --keep-output if the job's command has failed and no run has stored any output. Otherwise it returns "".
func OutputHint(j once.Job) string {
	var failed bool
	for _, run := range j.Runs {
		for _, r := range append(run.Earlier(), run) {
			if r.Output != "" {
				return ""
			}
			failed = failed || r.ExitCode != 0
		}
	}
	if !failed {
		return ""
	}
	return "none is kept; with --keep-output, a failed run keeps its last lines, which every reader of the store can see"
}

// MissedTimes returns a job's missed times in ascending order. It includes the latest one even if that is older than all stored runs.
func MissedTimes(j once.Job) []time.Time {
	if j.LastMissed.IsZero() || slices.ContainsFunc(j.Missed, j.LastMissed.Equal) {
		return j.Missed
	}
	return append(slices.Clone(j.Missed), j.LastMissed)
}
