package jobrecord

import (
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/format/name"
)

// Paused is the prefix of the stored cause when a scheduled time was missed only because the job was paused.
const Paused = "the job was paused"

// DoubtTag is the prefix of the error of a try that counts as lost because the store may have lost its record.
const DoubtTag = "the store lost data or failed over"

// IsInDoubt reports whether the store may have lost the result of the try whose record has these marks and this error text.
func (m Marks) IsInDoubt(text string) bool { return m.Doubt != 0 && strings.HasPrefix(text, DoubtTag) }

// AgainCommand returns the command that runs a job for a past time. The argument scheduler says whether the job has replicas.
func AgainCommand(job string, at time.Time, scheduler bool) string {
	if scheduler {
		return name.Command("tenure jobs", job, "--run", "--again", Stamp(at))
	}
	return name.Command("tenure once", job, "--again", Stamp(at)) + " -- CMD"
}

// SkipCommand returns the command that gives up a job's outstanding times, up to and including at.
func SkipCommand(job string, at time.Time) string {
	return name.Command("tenure jobs", job, "--skip", Stamp(at))
}

// BlockedByRun begins the cause of a block if a run has failed or was lost, which its own hook reports.
const BlockedByRun = "its run "

// MaxBacklog is the highest limit on a job's outstanding times. Each reader of the job counts them.
const MaxBacklog = 100_000

// LostAdvice tells an operator what to do about a lost run that is not repeated.
func LostAdvice(job string, at time.Time, scheduler bool) string {
	return "if its work is not done, run: " + AgainCommand(job, at, scheduler) +
		"; --retry lost (in a program, the retry option) repeats lost runs, and a longer --ttl lets a run survive a longer outage of the store"
}
