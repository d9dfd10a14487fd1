package once

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/jobapi"
	"github.com/tenure-go/tenure/internal/format/cut"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/keyspace/jobrecord"
	"github.com/tenure-go/tenure/store"
)

// The way a run ends (jobapi.EndKind) decides what is recorded:
//
//	kind                 the record
//	-------------------  ------------------------------------------------------------
//	NotBegun             is restored to what it was before the run
//	CutOff               stays "running", so the next leader treats the run as lost
//	Ended                "done" or "failed"; with ErrLost, the run is lost
//	Stopped, Abandoned   "failed", without a retry
//	GoesOn               "done", until the work has a result (call_run_detached.go)
//
// In the functions below, js is the job's state before the run, r is the run's record, and begun is that record's entry in the store.

// judgeEnd resolves the kinds Returned and NotBegun, depending on whether and why the term's context ctx has ended. The result never has
// the kind Returned.
func judgeEnd(ctx context.Context, end jobapi.End) jobapi.End {
	if end.Kind != jobapi.Returned && end.Kind != jobapi.NotBegun {
		return end
	}
	switch cause := context.Cause(ctx); {
	case cause == nil:
		end.Kind = jobapi.Ended
	case stopOf(cause, end.Err) != nil:
		end.Kind, end.Err = jobapi.Stopped, stopOf(cause, end.Err)
	case errors.Is(end.Err, ErrUnable):
		end.Kind = jobapi.NotBegun
	default:
		end.Kind = jobapi.CutOff
	}
	return end
}

// undoRun handles a run that did nothing, by restoring the record that it replaced.
func (t *turn) undoRun(ctx context.Context, js jobState, r Record, end jobapi.End, begun *store.Entry) error {
	t.pending = &outcome{token: r.Token, record: Record{At: r.At}, err: end.Err, undoes: true}
	if t.replicas != nil {
		t.replicas.forget(t.job, r.Token)
	}
	if js.entry != nil {
		t.pending.record, t.pending.value = js.record, js.entry.Value
		t.share(js.record)
	}
	return t.recordOutcome(ctx, begun)
}

// endCutOff handles a run whose term ended before its work finished.
func (t *turn) endCutOff(ctx context.Context, js jobState, r Record, end jobapi.End, begun *store.Entry) error {
	r.Error, r.marks.Yielded = t.whyCutOff(ctx), end.Yielded
	end.Err = cmp.Or(end.Err, context.Cause(ctx))
	// No other host handles a manual run, and there may be none to report the loss for a call of Do that is ending. So make the record final.
	leaves := t.replicas == nil && t.callCtx.Err() != nil && !errors.Is(context.Cause(ctx), tenure.ErrLost)
	if t.opts.Finished != nil && (t.byHand || leaves && !t.opts.Retry(r.lost())) {
		end.Err = fmt.Errorf("%w: %w", ErrLost, end.Err)
		return t.recordEnd(ctx, js, r.lost(), end, begun)
	}
	t.markCutOff(ctx, r, begun)
	return end.Err
}

// endWithResult handles a run that was not interrupted, and records its result.
func (t *turn) endWithResult(ctx context.Context, js jobState, r Record, end jobapi.End, begun *store.Entry) error {
	r.marks.Final = end.Kind == jobapi.Stopped || end.Kind == jobapi.Abandoned
	switch {
	case errors.Is(end.Err, ErrLost):
		r.Error, r.marks.Yielded = lossText(end.Err), end.Yielded
		refused := t.refusesFullError(r.lost(), fullLossText(end.Err))
		if t.opts.Finished == nil && t.opts.Retries == 0 && !refused { // with no hook and no retries, leave the lost run to other hosts
			t.markCutOff(ctx, r, begun)
			return end.Err
		}
		r = r.lost()
		r.marks.Final = r.marks.Final || refused
	case end.Err != nil:
		r = r.failed(end.Err)
		r.marks.Final = r.marks.Final || t.refusesFullError(r, end.Err.Error())
	default:
		r.State = Done
		t.rememberOrder(js)
	}
	return t.recordEnd(ctx, js, r, end, begun)
}

// refusesFullError reports whether Options.Retry allows a retry after r, but refuses one if it sees text, the error before redaction. Say
// Retry forbids repeating a request to "/v1/charges": the stored error has no path, and no other host has the full one. So the record must
// say that it is final.
//
// Retry sees text only if redaction has changed the stored error. It must refuse both the whole text and its stored length. Truncating may
// cut off the words that allow a retry, such as a "connection refused" after a long URL. And a word far into a response body must not
// refuse a retry only because the error also has a URL.
func (t *turn) refusesFullError(r Record, text string) bool {
	if r.marks.Final || r.marks.Unable || t.byHand || r.Error == shorten(text) {
		return false
	}
	r.Output = "" // as in the stored record
	full, head := r, r
	full.Error, head.Error = text, shorten(text)
	return t.opts.Retry(r) && !t.opts.Retry(full) && !t.opts.Retry(head)
}

// failed returns r marked as failed with err. If err is an ExitError, it also copies the exit code and the output.
func (r Record) failed(err error) Record {
	r.State, r.Error = Failed, storedError(err)
	r.marks.Unable = errors.Is(err, ErrUnable) && !r.ByHand
	if exit, ok := errors.AsType[*ExitError](err); ok && exit != nil {
		r.ExitCode, r.Output = exit.Code, tail(exit.Output)
	}
	return r
}

// recordEnd writes the finished record r. Its output is stored under a separate key.
func (t *turn) recordEnd(ctx context.Context, js jobState, r Record, end jobapi.End, begun *store.Entry) error {
	output := r.Output
	r.Output = ""
	t.conclude(r, end.Err, true, output)
	t.share(t.pending.record)
	if end.LogNext != nil && r.isUnsuccessful() {
		end.LogNext(t.whatFollows(t.pending.record))
	}
	if output != "" {
		kept := keptOutputs
		if !t.pending.record.marks.RetryAt.IsZero() { // the retry will delete this output, so don't evict an older output for it
			kept++
		}
		t.pending.notes = append(trim(js.outputs, t.outputKey(), kept), store.Put(keyspace.DataPrefix+t.outputKey(), []byte(output), store.NoLease))
	}
	return t.recordOutcome(ctx, begun)
}

// markCutOff writes into the "running" record why the run was interrupted, and whether it was a graceful stop. If the write fails, the try
// counts as lost. If leadership was lost, the call can't write, so it only remembers the cause.
func (t *turn) markCutOff(ctx context.Context, r Record, begun *store.Entry) {
	t.cutOff, t.last.State = r, Lost
	lost := errors.Is(context.Cause(ctx), tenure.ErrLost)
	loops := t.mayBegin != nil && r.marks.Stops >= maxStops // only a Scheduler can get into a loop of stops and reruns
	r.marks.Stopped = ctx.Err() != nil && !lost && !t.byHand && !loops
	r.marks.NoRepeat = !t.choseRetries && !r.marks.Yielded
	if lost && t.callCtx.Err() == nil || r.Error == "" && !r.marks.Stopped && !r.marks.Yielded {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), max(t.poller.timeout, time.Second))
	defer cancel()
	marked, err := t.write(ctx, begun, r.encode(), store.Tx{})
	if errors.Is(err, store.ErrTooLarge) {
		marked, err = t.write(ctx, begun, r.encodeWithin(len(begun.Value)), store.Tx{})
	}
	if err == nil {
		t.seen.note(r, marked.Modified)
	}
}

// tail returns the last MaxOutput bytes of text, as valid UTF-8.
func tail(text string) string {
	text = strings.ToValidUTF8(text[max(len(text)-2*MaxOutput, 0):], "\uFFFD")
	return cut.Tail(text, MaxOutput)
}

// whyCutOff returns the error text to store for a run whose context was canceled.
func (t *turn) whyCutOff(ctx context.Context) string {
	cause := context.Cause(ctx)
	shutDown := t.callCtx.Err() != nil && !errors.Is(cause, tenure.ErrLost) && errors.Is(cause, context.Cause(t.callCtx))
	if !shutDown {
		return lossText(cause)
	}
	if errors.Is(cause, context.Canceled) { // "context canceled" would add nothing
		return "stopped by a shutdown"
	}
	return shorten("stopped by a shutdown: " + strings.TrimPrefix(lossText(cause), schedulerStopped))
}

// lossText returns the error text to store for a lost run. It omits the text of ErrLost, because the record's state already says that.
func lossText(err error) string { return storedText(fullLossText(err)) }

// fullLossText is lossText before redaction and truncation.
func fullLossText(err error) string {
	if err == ErrLost { //nolint:errorlint // only the bare ErrLost has no details to store
		return ""
	}
	return strings.NewReplacer(ErrLost.Error()+": ", "", "tenure: ", "").Replace(err.Error())
}

// schedulerStopped is the prefix of a run's cancellation cause when the scheduler has stopped and its grace period is over.
const schedulerStopped = "the scheduler has stopped: "

// storedError returns the error text to store for a failed run. If err wraps ErrUnable, the text always starts with jobrecord.UnableTag.
func storedError(err error) string {
	text := err.Error()
	if errors.Is(err, ErrUnable) && !strings.HasPrefix(text, jobrecord.UnableTag) {
		text = jobrecord.UnableTag + ": " + text
	}
	if _, ordered := err.(*stoppedError); ordered { //nolint:errorlint // unwrapped, it is just the operator's text: don't redact
		return shorten(text)
	}
	return storedText(text)
}
