package once

import (
	"encoding/json"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
)

// origin records where a job is defined and whether it is retired. It is stored under keyspace.JobSourceKey, separately from the job's
// schedule, which retiring deletes.
type origin struct {
	Format int `json:"v"`
	Source
	jobrecord.Retirement
	succession
	// Text and Zone preserve a retired job's schedule, because retiring a job deletes the stored schedule.
	Text string `json:"schedule,omitempty"`
	Zone string `json:"zone,omitempty"`
}

// succession links a job to those that it replaces; see scheduler_succession.go.
type succession struct {
	Follows    []string `json:"follows,omitempty"`
	Generation int      `json:"generation,omitempty"` // above that of each job in Follows, when the link was made
}

// decodeOrigin decodes value. It returns the zero origin if value is invalid, and sets only Format if the format is newer. Neither is an
// error, because a job can run without its origin.
func decodeOrigin(value []byte) (o origin) {
	if err := json.Unmarshal(value, &o); o.Format > format {
		return origin{Format: o.Format}
	} else if err != nil || o.Format != format {
		return origin{}
	}
	return o
}

// Source says where a task comes from. The store keeps it with the job, so it must not hold secrets.
type Source struct {
	Scope   string `json:"scope,omitempty"` // SchedulerOptions.Scope; a scheduler ignores the value in a Task
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"`
	Command string `json:"command,omitempty"` // for display only; it is never executed
	// ID is a stable identity for a task whose Name is generated and may change. If the store has a job with this ID, the
	// task continues that job under its old name.
	ID string `json:"id,omitempty"`
	// Digest is a short hash of the task's whole definition, except for its name and schedule. A new job replaces a job of its scope that has
	// the same digest; see [Task]. Schedulers warn if they have different digests for the same job.
	Digest string `json:"digest,omitempty"`
	// Label tells people what a task does if its Name does not, such as "manage.py clearsessions". Metrics show it too.
	Label string `json:"label,omitempty"`
}
