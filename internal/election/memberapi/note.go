package memberapi

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/format/history"
)

// Note lets a term's function decide whether the term is recorded in the history, and with which cause. Package once needs this because
// most of its terms only read a record, and would clutter the history. It also carries the stop time of a command. The methods of a nil
// Note do nothing.
type Note struct {
	began func()
	kept  atomic.Bool
	run   atomic.Bool
	cause atomic.Pointer[string]
	kill  atomic.Bool
	stop  atomic.Int64 // a time.Duration
}

type (
	requestKey struct{}
	noteKey    struct{}
)

// RecordOnRequest returns a context for a campaign whose terms are recorded in the history only if they call Note.Keep.
func RecordOnRequest(ctx context.Context) context.Context {
	return context.WithValue(ctx, requestKey{}, true)
}

// WithNote derives a term's context from its campaign's context. If ctx comes from RecordOnRequest, WithNote attaches and returns a Note,
// whose Keep method calls the given function. Otherwise the Note is nil. Campaigns started with the returned context are recorded as usual.
func WithNote(ctx context.Context, began func()) (context.Context, *Note) {
	if ctx.Value(requestKey{}) != true {
		return ctx, nil
	}
	n := &Note{began: began}
	return context.WithValue(context.WithValue(ctx, requestKey{}, false), noteKey{}, n), n
}

// NoteIn returns the Note in a term's context, or nil.
func NoteIn(ctx context.Context) *Note {
	n, _ := ctx.Value(noteKey{}).(*Note)
	return n
}

// Keep makes the history record the term.
func (n *Note) Keep() {
	if n != nil && !n.kept.Swap(true) {
		n.began()
	}
}

// KeepRun is like Keep, for a term in which a job runs. The run has its own record, so the history may delay writing the term.
func (n *Note) KeepRun() {
	if n != nil {
		n.run.Store(true)
		n.Keep()
	}
}

// IsRun reports whether KeepRun was called.
func (n *Note) IsRun() bool { return n != nil && n.run.Load() }

// Kept reports whether the history records the term.
func (n *Note) Kept() bool { return n == nil || n.kept.Load() }

// End sets the cause that the history records instead of "resigned".
func (n *Note) End(ending history.Ending, message string) {
	if n != nil {
		n.cause.Store(new(history.Cause(ending, message)))
	}
}

// Cause returns the cause that End has set, or "".
func (n *Note) Cause() string {
	if n == nil || n.cause.Load() == nil {
		return ""
	}
	return *n.cause.Load()
}

// SetKilled makes the history append history.KilledAfterGrace to the term's cause. Call it before the term's function returns.
func (n *Note) SetKilled() {
	if n != nil {
		n.kill.Store(true)
	}
}

// Killed reports whether SetKilled was called.
func (n *Note) Killed() bool { return n != nil && n.kill.Load() }

// SetStopTime tells the member that the term's work is stopped d before the term's deadline, so that heartbeats hurry in time. The shards
// of a member share one Note, and one value of d.
func (n *Note) SetStopTime(d time.Duration) {
	if n != nil {
		n.stop.Store(int64(d))
	}
}

// StopTime returns the argument of SetStopTime, or 0.
func (n *Note) StopTime() time.Duration {
	if n == nil {
		return 0
	}
	return time.Duration(n.stop.Load())
}
