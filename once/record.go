package once

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/secrets/redact"
	"github.com/tenure-go/tenure/store"
)

// State is what is known about the run for a scheduled time.
type State string

// The states of a Record.
const (
	Running State = jobrecord.Running // started, and no end is recorded yet
	Done    State = jobrecord.Done    // succeeded; the job does not run again for this time
	Failed  State = jobrecord.Failed  // ended with an error
	Lost    State = jobrecord.Lost    // interrupted, so nobody knows how much of its work it did
	// Covered means that the job has not run for this time, because another version of it has served the time: one with another schedule or
	// time zone, or with another name. Member, Host and Began describe that run, and Note names it. It may have failed.
	Covered State = "covered"
)

// Record is what the store keeps about the last run for a scheduled time.
type Record struct {
	At     time.Time // the scheduled time, in UTC
	State  State
	Member string       // the ID of the member that ran the job; empty if the store may have lost the run's record
	Token  tenure.Token // the fencing token of the term in which the job ran
	// Began and Ended come from the clock of the host that ran the job. They are meant for display.
	Began, Ended time.Time
	// Error says why the run failed, or why it was lost if that is known. A long text is truncated. URLs in it are reduced to their scheme
	// and host, and passwords are masked.
	Error string
	// Host is Options.Host of the call that ran the job. It is empty if the record names no host.
	Host string
	// ExitCode is the code from the [ExitError], if the run failed with one.
	ExitCode int
	// Output is the output from the ExitError. It is kept for the last 3 failed runs, and is set only in records from [Jobs], [ReadJob] and
	// [Request], and in those passed to Options.Finished.
	Output   string
	ByHand   bool // [Now], [Again] or [Request] started the run
	TimedOut bool // the run failed by reaching Options.Timeout; in a [Job], also set if it is still running 5 s past the limit
	// Tries is the number of runs for this scheduled time, including this one. It does not count earlier runs that were interrupted by a
	// graceful stop or could not start. It is 0 if the record has no count.
	Tries int
	Note  string // text from [Run.Note], or about a failed hook; truncated if it is long

	Job string // same as Run.Job; set only in records passed to Options.Finished

	marks   jobrecord.Marks
	earlier string // summaries of the earlier tries, as JSON; see packStarts
}

const (
	// keptRuns is how many records of scheduled times are kept for a job. Records are deleted in the order in which they were written, not
	// by scheduled time; see sortForDeletion for the exception. A small store may keep fewer; see package capacity.
	keptRuns = 50
	// keptByHand and keptOutputs are how many records of manual runs and how many outputs are kept for a job.
	keptByHand, keptOutputs = 10, 3
	// maxError is the maximum length of a record's error text, in bytes.
	maxError = 256
	// reservedError is how many bytes of the error text are kept even if the store is full.
	reservedError = 40
	// requestTimeout limits each request to the store.
	requestTimeout = 10 * time.Second
)

func checkJob(job string) error {
	if err := name.Check("job name", job, tenure.MaxName); err != nil {
		return invalid("%w", err)
	}
	return nil
}

// stamp formats a time for keys and messages.
func stamp(t time.Time) string { return jobrecord.Stamp(t) }

func keyOf(job string, at time.Time) string { return keyspace.RunsOf(job) + stamp(at) }

func recordsPrefix(job string) string { return keyspace.DataPrefix + keyspace.RunsOf(job) }

// format is the format version of a job's stored values.
const format = jobrecord.Format

func (r Record) encode() []byte {
	b, _ := json.Marshal(r.value()) // fails only after the year 9999
	return b
}

func (r Record) value() jobrecord.Value {
	if r.State == Covered {
		r.State = Done // see Marks.CoveredBy
	}
	return jobrecord.Value{
		Format: format, State: string(r.State), Member: r.Member, Token: r.Token, Began: r.Began.UTC(), Ended: r.Ended.UTC(),
		Error: r.Error, Host: r.Host, ExitCode: r.ExitCode, ByHand: r.ByHand, TimedOut: r.TimedOut,
		Tries: r.Tries, Note: r.Note, Earlier: r.starts(), Marks: r.marks,
	}
}

// hostName returns the host of the run. Some stored records have only the member, and that of a try in doubt has neither.
func (r Record) hostName() string { return cmp.Or(r.Host, r.Member, jobrecord.UnknownHost) }

// encodePadded encodes a running record, padded with spaces to reserve room for its result. A full store still accepts a value that is no
// longer than the one it replaces, so the result can always be written. Room is reserved for only the start of an error text, so that 100
// concurrent runs fit into a small store.
func (r Record) encodePadded(opts Options) []byte {
	if r.State != Running {
		return r.encode()
	}
	room := len(`,"ended":"2006-01-02T15:04:05.000Z","error":"","exit":-2147483648,"timeout":true`) + reservedError
	if opts.Retries > 0 || opts.Finished != nil {
		room += len(`,"retry":"2006-01-02T15:04:05.000000000Z"`) // also enough for the "closer" field, which is shorter
	}
	size := len(r.encode()) + room
	if opts.Timeout > 0 {
		r.marks.Limit = max(opts.Timeout.Milliseconds(), 1) // fits in the reserved room, because a finished record omits Limit
	}
	value := r.encode()
	return append(value, strings.Repeat(" ", size-len(value))...)
}

// hangs reports whether the run is still going more than minAllowance after its time limit.
func (r Record) hangs(now time.Time) bool {
	return r.State == Running && r.marks.Limit > 0 && now.Add(-minAllowance).Sub(r.Began).Milliseconds() > r.marks.Limit
}

// encodeWithin encodes r, and tries to fit it into size bytes. It drops the note, then shortens the error, and as a last resort drops the
// earlier tries. The error is shortened byte by byte, because JSON can expand one byte to six.
func (r Record) encodeWithin(size int) []byte {
	r.Note = ""
	for r.Error != "" && len(r.encode()) > size {
		r.Error = cut.Head(r.Error, len(r.Error)-1)
	}
	if len(r.encode()) > size {
		r.earlier = ""
	}
	return r.encode()
}

// decode reads a record under keyspace.RunsOf or keyspace.HandRunsOf.
func decode(job string, e store.Entry) (Record, error) {
	prefix := keyspace.RunsOf(job)
	if strings.HasPrefix(e.Key, keyspace.HandRunsOf(job)) {
		prefix = keyspace.HandRunsOf(job)
	}
	at, v, err := jobrecord.Decode(strings.TrimPrefix(e.Key, prefix), e.Value)
	if err != nil {
		remedy := "delete the key, unless a newer version wrote it"
		if v.Format > jobrecord.Format {
			remedy = "upgrade this program"
		}
		return Record{}, fmt.Errorf("%w: the run under the key %q cannot be read: %w; %s", tenure.ErrCorrupt, keyspace.DataPrefix+e.Key, err, remedy)
	}
	if v.State == jobrecord.Done && v.CoveredBy != "" {
		v.State = string(Covered)
	}
	return Record{at, State(v.State), v.Member, v.Token, v.Began.UTC(), v.Ended.UTC(), v.Error, v.Host, v.ExitCode, "", v.ByHand, v.TimedOut, v.Tries, v.Note, "", v.Marks, packStarts(v.Earlier)}, nil
}

// storedText prepares an error text for the store. It removes secrets from URLs and DSNs, and truncates the text.
func storedText(text string) string { return shorten(redact.Failure(text)) }

// shorten truncates text to maxError bytes of valid UTF-8.
func shorten(text string) string { return head(text, maxError) }

// head truncates text to size bytes of valid UTF-8.
func head(text string, size int) string {
	return cut.Head(strings.ToValidUTF8(text, "\uFFFD"), size)
}

// lastBegun returns the run that started last, or the zero Record. It compares tokens instead of revisions, because the newest write may be
// the late result of an earlier run.
func lastBegun(job string, records []store.Entry) (newest Record) {
	for _, e := range records {
		if r, err := decode(job, e); err == nil && r.State != Covered && r.Token >= newest.Token {
			newest = r
		}
	}
	return newest
}
