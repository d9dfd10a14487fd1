// Package jobrecord defines the stored record of a job's run. Package once writes it, and package capacity reads it to decide which runs to
// keep in a small store.
package jobrecord

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store"
)

// Format is the version of run records and of a job's other values. Values with any other version are rejected.
const Format = 1

// The states of a run. once.State describes them.
const (
	Running = "running"
	Done    = "done"
	Failed  = "failed"
	Lost    = "lost"
)

// UnableTag is the prefix of the error of a run that could not start. It must not change, because nothing else marks a manual run that
// could not start.
const UnableTag = "once: this host cannot do the job"

// UnknownHost stands in for the host in messages about a run whose record the store may have lost.
const UnknownHost = "an unknown host"

// Value is the JSON form of a record. Its scheduled time is in the key.
type Value struct {
	Format   int            `json:"v"`
	State    string         `json:"state"`
	Member   string         `json:"member"`
	Token    store.Revision `json:"token"`
	Began    time.Time      `json:"began,omitzero"`
	Ended    time.Time      `json:"ended,omitzero"`
	Error    string         `json:"error,omitempty"`
	Host     string         `json:"host,omitempty"`
	ExitCode int            `json:"exit,omitempty"`
	ByHand   bool           `json:"hand,omitempty"`
	TimedOut bool           `json:"timeout,omitempty"`
	Tries    int            `json:"tries,omitempty"`
	Note     string         `json:"note,omitempty"`
	Earlier  []Start        `json:"earlier,omitempty"` // earlier tries for the same time, oldest first
	Marks
}

// Marks holds the fields of a record that only package once acts on.
type Marks struct {
	Losses    int            `json:"losses,omitempty"`  // number of lost tries for this time, not counting Stopped ones
	Stopped   bool           `json:"stopped,omitempty"` // the run was interrupted by a graceful shutdown
	Stops     int            `json:"stops,omitempty"`   // number of earlier tries that were Stopped
	Unable    bool           `json:"unable,omitempty"`  // the run failed because it could not start
	Final     bool           `json:"final,omitempty"`   // do not retry: an operator or Retry said so, or timed-out work may still run
	RetryAt   time.Time      `json:"retry,omitzero"`    // when the next try is due; zero if none is planned
	Closer    store.Revision `json:"closer,omitempty"`  // token of the term whose host calls once.Options.Finished for this time
	Request   string         `json:"request,omitempty"` // ID of the request that started the run
	Limit     int64          `json:"limit,omitempty"`   // the time limit in milliseconds; set only until the run ends
	Detached  string         `json:"rest,omitempty"`    // what still runs after leadership was given up; see DetachedCommand
	Stoppable bool           `json:"obeys,omitempty"`   // the detached work obeys keyspace.JobStopKey
	Doubt     int64          `json:"doubt,omitempty"`   // the store's loss of data for which a try counts as lost, as Unix time in microseconds
	Yielded   bool           `json:"yield,omitempty"`   // the work has said that it stopped before it was done, so it is repeated by default
	NoRepeat  bool           `json:"once,omitempty"`    // the run's host would not repeat it after a loss; set only until the run ends
	// CoveredBy names the job whose run has served this time instead. The state is then Done, because release 0.11.0 rejects a new state, but
	// the record is not a success.
	CoveredBy string `json:"covered,omitempty"`

	DetachedAlive bool `json:"-"` // set by a reader if the scheduler that runs the detached work is alive
}

// Retirement is the part of the value under keyspace.JobSourceKey that marks a job as retired. It is ignored while the job has a schedule.
type Retirement struct {
	Retired time.Time `json:"retired,omitzero"`
}

// Stamp formats a time as it appears in the key of a record.
func Stamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// Decode decodes a record, and parses its time from stamp, the last segment of its key. It rejects an unknown state.
func Decode(stamp string, data []byte) (at time.Time, v Value, err error) {
	if at, err = time.Parse(time.RFC3339Nano, stamp); err != nil || Stamp(at) != stamp {
		return at, v, errors.New("its key does not end with a time in UTC")
	}
	switch err = json.Unmarshal(data, &v); {
	case err != nil:
	case v.Format != Format:
		err = fmt.Errorf("it has format %d, but this version reads format %d", v.Format, Format)
	case !slices.Contains([]string{Running, Done, Failed, Lost}, v.State):
		err = fmt.Errorf("it has the unknown state %q", v.State)
	case v.Began.UTC().Year() > 9999 || v.Ended.UTC().Year() > 9999 || v.RetryAt.UTC().Year() > 9999:
		err = errors.New("it has a time after the year 9999")
	}
	v.RetryAt = v.RetryAt.UTC()
	return at.UTC(), v, err
}
