package tenure

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/concurrency/inbox"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/warn"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/secrets/redact"
	"github.com/tenure-go/tenure/store"
)

// This file writes the histories that history.go reads.

const (
	// historyDelay is how long to wait before recording that a term began or ended. A hand-over usually needs a commit at the same moment,
	// and must not queue behind the history write.
	historyDelay = 20 * time.Millisecond
	historyPause = 5 * time.Second // the longest backoff between write attempts
	// historyConflicts is how many times a write may conflict with other writers before it backs off.
	historyConflicts = 10
	// A small store (one with a MaxTotal) rewrites all its keys on every write, but concurrent commits share one write. So up to
	// historiesAtOnce histories are written concurrently. Terms of jobs are also held back for runDelay, so that a short run's start and
	// end go into one commit instead of two.
	historiesAtOnce = 128
	runDelay        = time.Second
	// If a term's work takes at least slowStop to stop, another commit corrects the end time in the history.
	slowStop = time.Second
	// A commit that takes at least slowCommit is a sign that the store is overloaded.
	slowCommit = 500 * time.Millisecond
)

// historyWriter records a member's terms in the background, so that it never delays the start, end or hand-over of a term. A nil writer
// records nothing.
type historyWriter struct {
	m       *Member
	small   bool // the store has a size limit (Capabilities.MaxTotal)
	events  *inbox.Inbox[termEvent]
	pending map[string]*pendingTerms // unwritten terms, by election
	queue   []string                 // the keys of pending, in the order they will be written

	recovery time.Time   // after a lost term, giveWay may delay writes until this time
	slow     atomic.Bool // the last commit of this session was slow
}

// pendingTerms are the terms of an election that are still to be written.
type pendingTerms struct {
	history.Record
	ofJob bool
}

// termEvent is the beginning of a term or, if ended is not zero, its end.
type termEvent struct {
	term  *Leadership
	ended time.Time
	notes history.Notes
}

func newHistoryWriter(m *Member) *historyWriter {
	return &historyWriter{m: m, small: m.st.Capabilities().MaxTotal != 0, events: inbox.New[termEvent](), pending: map[string]*pendingTerms{}}
}

func (h *historyWriter) began(l *Leadership) {
	if h != nil && l.note.Kept() {
		h.events.Put(termEvent{term: l})
	}
}

func (h *historyWriter) ended(l *Leadership) {
	if h != nil && l.note.Kept() {
		ev := termEvent{term: l, ended: time.Now()}
		if until := l.Until(); errors.Is(l.Cause(), ErrLost) && until.After(l.began) {
			ev.notes.Frozen = warn.Frozen(until)
			if ev.notes.Frozen != "" {
				ev.ended = until
			}
		}
		h.events.Put(ev)
		l.recordedEnd.Store(&ev)
	}
}

// stopped records the end of a term again, at the time of the hand-over, if the work took at least slowStop to stop. The earlier record,
// from when the work was told to stop, is still needed in case the process dies in between. If the work was killed, the end is always
// recorded again, because the earlier record could not mention that.
func (h *historyWriter) stopped(l *Leadership) {
	recorded := l.recordedEnd.Swap(nil)
	if recorded == nil || errors.Is(l.Cause(), ErrLost) {
		return
	}
	ev := *recorded
	took := time.Since(ev.ended)
	if ev.notes.Deposed == "" {
		ev.ended = time.Now()
	}
	if took > l.c.limits.Drain {
		ev.notes.Overran = warn.Rounded(took)
	}
	if took >= slowStop && ev.notes.Deposed == "" || l.note.Killed() {
		h.events.Put(ev)
	}
}

// deposed records that the leader was deposed while its work was stopping. The term keeps the time at which the work was told to stop,
// because nothing shows that it did anything useful afterwards. So the history shows the gap until the next term.
func (h *historyWriter) deposed(l *Leadership, cause error) {
	recorded := l.recordedEnd.Load()
	if recorded == nil {
		return
	}
	ev := *recorded
	ev.notes.Deposed = cause.Error()
	if l.recordedEnd.CompareAndSwap(recorded, &ev) { // or the work has stopped meanwhile
		h.events.Put(ev)
	}
}

// run writes histories until the channel named over is closed and nothing is left to write. It delays Close by at most cleanupTimeout, the
// same limit as for revoking the session. Terms that are still unwritten by then are dropped.
func (h *historyWriter) run(over <-chan struct{}) {
	if h == nil {
		<-over
		return
	}
	ctx, cancel := context.WithCancel(h.m.cleanupCtx)
	defer cancel()
	defer context.AfterFunc(h.m.ctx, func() { time.AfterFunc(h.m.cleanupTimeout(), cancel) })()
	for h.await(over) {
		backoff := retry.Backoff{Min: reopenMin, Max: historyPause, Jitter: retry.Around}
		for ; len(h.queue) > 0; h.take() {
			if h.writeNext(ctx) {
				backoff.Reset()
			} else {
				h.backOff(ctx, &backoff)
			}
		}
	}
}

// writeNext writes the histories at the head of the queue. It returns false if any of them must be retried.
func (h *historyWriter) writeNext(ctx context.Context) bool {
	n := 1
	if h.small {
		n = min(len(h.queue), historiesAtOnce)
	}
	elections, errs := h.queue[:n], make([]error, n)
	h.queue = h.queue[n:]
	var writing sync.WaitGroup
	for i, election := range elections {
		writing.Go(func() { errs[i] = h.write(ctx, election) })
	}
	writing.Wait()
	done := true
	for i, election := range elections {
		switch err := errs[i]; {
		case err == nil:
			delete(h.pending, election)
		case ctx.Err() != nil || final(err):
			delete(h.pending, election)
			if ctx.Err() != nil {
				err = fmt.Errorf("%w: %w", ErrClosed, err)
			}
			h.m.trouble(election, warn.RequestDropHistory, err)
		default:
			h.m.trouble(election, warn.RequestWriteHistory, err)
			h.queue, done = append(h.queue, election), false
		}
	}
	return done
}

// backOff waits before the next attempt. The delay is short while the member is closing.
func (h *historyWriter) backOff(ctx context.Context, backoff *retry.Backoff) {
	if h.m.ctx.Err() == nil {
		retry.Sleep(h.m.ctx, backoff.Next())
		return
	}
	retry.Sleep(ctx, reopenMin)
	backoff.Reset()
}

// await waits for something to write. It returns false when there will be nothing more.
func (h *historyWriter) await(over <-chan struct{}) bool {
	select {
	case <-h.events.Ready():
		h.gatherRuns()
		retry.Sleep(h.m.ctx, historyDelay) // returns early once Close has handed over all terms
	case <-over:
	}
	h.take()
	select {
	case <-over:
		return len(h.queue) > 0
	default:
		return true
	}
}

// gatherRuns collects events for up to runDelay, so that a short job run needs only one commit. It applies only to small stores, and stops
// at the first event that is not from a job.
func (h *historyWriter) gatherRuns() {
	if !h.small {
		return
	}
	for due := time.After(runDelay); !h.take(); {
		select {
		case <-h.events.Ready():
		case <-due:
			return
		case <-h.m.ctx.Done():
			return
		}
	}
}

// take moves all new events into h.pending. It reports whether any of them is urgent, meaning that it is not from a job run.
func (h *historyWriter) take() (urgent bool) {
	for _, n := range h.events.TakeAll() {
		l := n.term
		urgent = urgent || !l.note.IsRun()
		t := history.NewTerm(l.token, l.Member(), h.m.opts.Endpoint, l.began)
		if !n.ended.IsZero() {
			n.notes.Killed = l.note.Killed()
			t = t.EndWith(n.ended, storedCause(l), n.notes)
			if errors.Is(l.Cause(), ErrLost) {
				h.recovery = n.ended.Add(6 * min(h.m.opts.TTL, shortTTL))
			}
		}
		election := l.c.election
		if h.pending[election] == nil {
			h.pending[election] = &pendingTerms{ofJob: l.note.IsRun()}
			h.queue = append(h.queue, election)
		}
		h.pending[election].Put(t)
	}
	return urgent
}

// storedCause returns the text that the history stores as the cause of a term's end. It redacts secrets here, before the text is truncated.
func storedCause(l *Leadership) string {
	cause := l.Cause()
	if noted := notedCause(l); noted != "" && cause == ErrResigned { //nolint:errorlint // a cause that wraps it says more than the note
		return redact.Failure(noted)
	}
	ending, ordered := history.Other, false
	_ = catchAndLog(l.s.m.panicLog(), func() { // the cause may be a user's error, whose methods can panic
		ending = endingOf(cause)
		ordered = ending == history.HandedOver || ending == history.Lost && errors.Is(cause, ErrDeposed)
	})
	if ordered { // not redacted, because readers need the exact member ID, and an operator's reason may link to a ticket
		return history.Cause(ending, errorText(l, cause))
	}
	return history.Cause(ending, redact.Failure(errorText(l, cause)))
}

// notedCause returns a more specific cause to record instead of "resigned", such as the function's error, or "" if there is none.
func notedCause(l *Leadership) string {
	failure := l.failure.Load()
	if failure == nil {
		return l.note.Cause()
	}
	// Cancellation is not a failure. During shutdown, the function may be using another context that ends just before Lead's context.
	cancelled := false
	_ = catchAndLog(l.s.m.panicLog(), func() { cancelled = errors.Is(*failure, context.Canceled) }) // a user's error can panic in Is or Unwrap
	if cancelled {
		return ""
	}
	return history.Cause(history.CommandFailed, errorText(l, *failure))
}

// endingOf classifies the cause of a term's end. The first two causes can wrap any other error, so they come first.
func endingOf(cause error) history.Ending {
	switch {
	case errors.Is(cause, ErrUnhealthy):
		return history.Unhealthy
	case errors.Is(cause, history.ErrCommandFailed):
		return history.CommandFailed
	case errors.Is(cause, ErrLost):
		return history.Lost
	case errors.Is(cause, ErrTransferred), errors.Is(cause, ErrPreempted):
		return history.HandedOver
	case errors.Is(cause, ErrResigned), errors.Is(cause, ErrClosed):
		return history.Released
	}
	return history.Other
}

// errorText returns cause.Error(). The error may come from user code, so if that call panics, it returns the panic's text.
func errorText(l *Leadership, cause error) (text string) {
	if err := catchAndLog(l.s.m.panicLog(), func() { text = cause.Error() }); err != nil {
		return err.Error()
	}
	return text
}

// write adds the pending terms to an election's history with a compare-and-swap. That makes it safe to retry after a lost reply, because
// once the retry succeeds, the first attempt either has already taken effect or never will.
func (h *historyWriter) write(ctx context.Context, election string) error {
	key := keyspace.HistoryKey(election)
	limit := history.Limit(h.m.st.Capabilities())
	var stored *store.Entry
	for range historyConflicts {
		record, err := recordIn(stored)
		if err != nil {
			return err // the record is corrupt, so an operator must inspect and clear it
		}
		for _, t := range h.pending[election].Terms {
			record.Put(t)
		}
		pages, err := h.turnPage(ctx, election, &record, stored)
		if err != nil {
			return err
		}
		value, err := record.Encode(limit)
		if err != nil {
			return err
		}
		cond := store.Absent(key)
		if stored != nil {
			if string(stored.Value) == string(value) {
				return nil
			}
			cond = store.ModifiedAt(key, stored.Modified)
		}
		h.giveWay()
		sent := time.Now()
		res, err := commit(ctx, h.m.st, store.Tx{
			If: []store.Cond{cond}, Then: append(pages, store.Put(key, value, store.NoLease)), Else: []string{key},
		})
		h.slow.Store(time.Since(sent) >= slowCommit)
		if err != nil || res.Committed {
			return err
		}
		stored = res.Entry(key)
	}
	return fmt.Errorf("%w: other members are writing the history at the same time", store.ErrConflict)
}

// giveWay delays history writes after a lost term, while the member has no session or the store is slow. After a store stall, all members
// rejoin at the same time, and history writes would make up half of the commits. The wait ends at h.recovery, or on Close.
func (h *historyWriter) giveWay() {
	for time.Now().Before(h.recovery) {
		h.m.mu.Lock()
		joining := h.m.session == nil && h.m.err == nil
		h.m.mu.Unlock()
		if joining {
			h.slow.Store(false)
		}
		if !joining && !h.slow.Load() || !retry.Sleep(h.m.ctx, reopenMin) {
			return
		}
	}
}

// turnPage moves older terms from a job's history record into separate page keys once the record has grown too long. It returns the writes
// for those pages. The argument stored is the entry that the record will replace.
func (h *historyWriter) turnPage(ctx context.Context, election string, record *history.Record, stored *store.Entry) ([]store.Op, error) {
	capabilities := h.m.st.Capabilities()
	if stored == nil || !h.pending[election].ofJob || !history.HasPages(capabilities) || !record.NeedsPage() {
		return nil, nil
	}
	l, err := list(ctx, h.m.st, store.Prefix(keyspace.HistoryPagesOf(election)))
	if err != nil {
		return nil, err
	}
	return record.TurnPage(&l, election, stored.Modified, history.Limit(capabilities))
}

// final reports whether err is permanent, so that retrying the write cannot succeed.
func final(err error) bool {
	return errclass.Of(err).Permanent || errors.Is(err, ErrCorrupt)
}
