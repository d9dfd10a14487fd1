package jobapi

import (
	"context"
	"fmt"

	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
)

// EndKind says how a run's work ended.
type EndKind int

// The values of EndKind.
const (
	Returned  EndKind = iota // the function returned; the run's context then determines the actual kind
	NotBegun                 // the work never started
	Ended                    // the work finished on its own, so its result counts even if the context was canceled
	CutOff                   // the term ended before the work did, so the result does not count
	Stopped                  // an operator stopped the work; the run fails and is not retried
	Abandoned                // the work may still be running past its time limit; the run fails and is not retried
	GoesOn                   // the work continues after the term; End.Detached will deliver its result
)

// End describes how a run ended. The agent and the tenure command run their work in another process, so the run's context does not show
// whether the work was interrupted. Their job functions therefore return an End; see [Work]. Any other result counts as Returned.
type End struct {
	Kind EndKind
	Err  error // the result of the work
	// Yielded means that the work has itself said that it stopped before it was done. If the run counts as lost, it is repeated by default.
	Yielded bool
	// Detached is work that is still running, or nil. Unless Kind is GoesOn, it consists of background processes that the run left behind.
	// Only a once.Scheduler keeps track of it.
	Detached *Detached
	// LogNext, if not nil, is called after an unsuccessful run with a sentence about the next try. It must not block.
	LogNext func(text string)
}

// endError wraps an End as an error, so that a job's function can return it without changing its public signature.
type endError struct{ End }

func (e endError) Error() string { return fmt.Sprint(e.Err) }

// Work adapts a function that returns an End to the signature of a job's function. R is once.Run.
func Work[R any](work func(context.Context, R) End) func(context.Context, R) error {
	return func(ctx context.Context, r R) error { return endError{work(ctx, r)} }
}

// EndOf converts the error that a job's function returned into an End. The argument yielded applies unless the function comes from Work.
func EndOf(result error, yielded bool) End {
	if e, ok := result.(endError); ok { //nolint:errorlint // nothing lies between Work and package once
		return e.End
	}
	return End{Kind: Returned, Err: result, Yielded: yielded}
}

// Detached is work that keeps running after its run's function has returned.
type Detached struct {
	// Wait blocks until the work has ended. Canceling the context asks the work to end within its grace period.
	Wait func(shutdown context.Context) End
	// Stop tells the work to end now. It does not wait.
	Stop func(cause error)
}

// RunInfo holds private inputs for a job's function and its Finished callback. It is valid until the function that received it returns.
type RunInfo struct {
	// Show adds a note to the run's record, unless the store is slow to respond. During the run, an empty note removes the previous one.
	Show func(note string)
	// Before describes how and where the previous try for this scheduled time ended. It is empty for the first try.
	Before string
}

type runInfoKey struct{}

// WithRunInfo returns a context that carries info to a run's function.
func WithRunInfo(ctx context.Context, info RunInfo) context.Context {
	return context.WithValue(ctx, runInfoKey{}, info)
}

// RunInfoIn returns the RunInfo that WithRunInfo stored in ctx, or the zero RunInfo.
func RunInfoIn(ctx context.Context) RunInfo {
	info, _ := ctx.Value(runInfoKey{}).(RunInfo)
	return info
}

// MarksOf returns the private part of a once.Record. Package once sets this variable.
var MarksOf func(record any) jobrecord.Marks
