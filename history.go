package tenure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/tenure-go/tenure/internal/errclass"
	"github.com/tenure-go/tenure/internal/history"
	"github.com/tenure-go/tenure/internal/inbox"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/internal/requestcode"
	"github.com/tenure-go/tenure/internal/retry"
	"github.com/tenure-go/tenure/store"
)

// PastTerm is a term in the history of an election; see Options.History. It is for people to
// read: the times come from the wall clock of the leader, and Tenure does not use them.
type PastTerm struct {
	Token    Token
	Member   string
	Endpoint string // only the beginning, if it is long; the same for Cause
	// From and To are when the term began and ended. They are zero if unknown; To also while
	// the term goes on.
	From, To time.Time
	// Cause is why the term has ended, as text. It is empty while the term goes on.
	Cause string
}

// noWord is the cause of a term that has ended without a record of its end.
const noWord = "no word of its end (crashed, cut off, or just over)"

// History asks the store for the last terms of the election, at most 100, by rising tokens. The
// present leader is the last of them, even if it records no history. Other terms of members
// without Options.History are missing. A small store keeps fewer terms: see
// store.Capabilities.MaxTotal.
//
// A crashed leader cannot record the end of its term, so To is when the next term began: the
// latest time possible. A leader that was cut off records the end when it reaches the store
// again.
//
// Errors: [ErrInvalid], [ErrCorrupt], and those of the store and of ctx. With an [ErrCorrupt] it also
// returns the terms that can be read.
func (v *View) History(ctx context.Context) (terms []PastTerm, err error) {
	err = v.operate(ctx, "read history of", func(ctx context.Context) (err error) {
		terms, err = v.history(ctx)
		return err
	})
	return terms, err
}

func (v *View) history(ctx context.Context) ([]PastTerm, error) {
	// Both keys in one read: a term that is not the leader's has ended, whatever its record
	// says.
	key, seatKey := protocol.HistoryKey(v.election), protocol.SeatKey(v.election)
	l, err := list(ctx, v.st, store.Keys(key, seatKey))
	if err != nil {
		return nil, err
	}
	record, err := recordIn(l.Entry(key))
	terms := make([]PastTerm, 0, len(record.Terms)+1)
	for _, t := range record.Terms {
		terms = append(terms, PastTerm(t))
	}
	var leading Token
	if seat := l.Entry(seatKey); seat != nil {
		leader, vacancy, seatErr := leaderOf(seat)
		switch {
		case seatErr != nil:
			err = errors.Join(err, seatErr)
		case vacancy != nil:
			deposedIn(terms, *vacancy)
		default:
			terms, leading = withLeader(terms, leader), leader.Token
		}
	}
	conclude(terms, leading)
	return terms, err
}

func place(terms []PastTerm, token Token) (int, bool) {
	return slices.BinarySearchFunc(terms, token, func(t PastTerm, token Token) int { return cmp.Compare(t.Token, token) })
}

// withLeader adds the term of the leader if it has not been recorded yet.
func withLeader(terms []PastTerm, leader Leader) []PastTerm {
	i, written := place(terms, leader.Token)
	if written {
		return terms
	}
	return slices.Insert(terms, i, PastTerm{Token: leader.Token, Member: leader.Member, Endpoint: leader.Endpoint})
}

// deposedIn ends the term of a deposed leader that has not recorded its end, with the reason in
// the vacancy.
func deposedIn(terms []PastTerm, v Vacancy) {
	if i, written := place(terms, v.Victim.Token); written && terms[i].Cause == "" {
		terms[i].Cause = ErrDeposed.Error() + protocol.Order(v.Reason).String()
	}
}

// conclude ends all terms without a recorded end, except the one that goes on. Each of them
// ended before the next one began.
func conclude(terms []PastTerm, leading Token) {
	var next time.Time
	for i, t := range slices.Backward(terms) {
		if t.Cause == "" && t.Token != leading {
			terms[i].To, terms[i].Cause = next, noWord
		}
		next = t.From
	}
}

// ClearHistory deletes the history of the election, which is never deleted otherwise. Members
// that lead now record their terms again when these end. Errors: [ErrInvalid], and those of the
// store and of ctx.
func (v *View) ClearHistory(ctx context.Context) error {
	return v.operate(ctx, "clear history of", func(ctx context.Context) error {
		return command(ctx, v.st, protocol.HistoryKey(v.election), nil)
	})
}

// recordIn decodes a history; nil means an empty one.
func recordIn(e *store.Entry) (history.Record, error) {
	if e == nil {
		return history.Record{}, nil
	}
	return history.Decode(e.Value)
}

const (
	// historyDelay is the wait before the beginning or end of a term is recorded. Most often a
	// hand-over needs one commit at the same time, and must not wait for this one.
	historyDelay = 20 * time.Millisecond
	historyPause = 5 * time.Second // the longest pause between attempts to write
	// historyRefusals is how many writes of others in between make it try again later.
	historyRefusals = 10
	// historyShares divides a store of limited size: the history of an election gets one share.
	historyShares = 64
	// A small store rewrites all its keys with each write, but concurrent commits share one. So up to historiesAtOnce
	// histories go together, and the terms of jobs wait for runDelay: a short run then needs one commit instead of two.
	historiesAtOnce = 128
	runDelay        = time.Second
)

// historian records the terms of a member, apart from the protocol: it never delays the
// beginning, the end or the hand-over of a term. A nil historian records nothing.
type historian struct {
	m       *Member
	small   bool // the store has a MaxTotal
	news    *inbox.Inbox[news]
	pending map[string]*history.Record // by election: the terms still to be written
	queue   []string                   // the elections of pending, in turn
}

// news is the beginning of a term or, if ended is not zero, its end.
type news struct {
	term  *Leadership
	ended time.Time
}

func newHistorian(m *Member) *historian {
	return &historian{m: m, small: m.st.Capabilities().MaxTotal != 0, news: inbox.New[news](), pending: map[string]*history.Record{}}
}

func (h *historian) began(l *Leadership) {
	if h != nil && l.note.Kept() {
		h.news.Put(news{term: l})
	}
}

func (h *historian) ended(l *Leadership) {
	if h != nil && l.note.Kept() {
		h.news.Put(news{l, time.Now()})
	}
}

// run writes until over is closed and nothing is left to write. It delays Close no longer than
// the revocation of the session may. Terms that the store has not taken by then are left out.
func (h *historian) run(over <-chan struct{}) {
	if h == nil {
		<-over
		return
	}
	ctx, cancel := context.WithCancel(h.m.parting)
	defer cancel()
	defer context.AfterFunc(h.m.ctx, func() { time.AfterFunc(h.m.cleanupTimeout(), cancel) })()
	for h.await(over) {
		pauses := retry.Backoff{Min: reopenMin, Max: historyPause, Jitter: retry.Around}
		for ; len(h.queue) > 0; h.take() {
			if h.writeNext(ctx) {
				pauses.Reset()
			} else {
				h.backOff(ctx, &pauses)
			}
		}
	}
}

// writeNext writes the histories at the head of the queue. It returns false if one must be tried again.
func (h *historian) writeNext(ctx context.Context) bool {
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
	settled := true
	for i, election := range elections {
		switch err := errs[i]; {
		case err == nil:
			delete(h.pending, election)
		case ctx.Err() != nil || final(err):
			delete(h.pending, election)
			if ctx.Err() != nil {
				err = fmt.Errorf("%w: %w", ErrClosed, err)
			}
			h.m.trouble(election, requestcode.DropHistory, err)
		default:
			h.m.trouble(election, requestcode.WriteHistory, err)
			h.queue, settled = append(h.queue, election), false
		}
	}
	return settled
}

// backOff waits before the next attempt. The pause is short while the member is being closed.
func (h *historian) backOff(ctx context.Context, pauses *retry.Backoff) {
	if h.m.ctx.Err() == nil {
		retry.Sleep(h.m.ctx, pauses.Next())
		return
	}
	retry.Sleep(ctx, reopenMin)
	pauses.Reset()
}

// await waits for something to write. It returns false when there will be nothing more.
func (h *historian) await(over <-chan struct{}) bool {
	select {
	case <-h.news.Ready():
		h.gatherRuns()
		retry.Sleep(h.m.ctx, historyDelay) // ends early when every seat has been passed on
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

// gatherRuns waits for up to runDelay in a small store, while all events are those of jobs.
func (h *historian) gatherRuns() {
	if !h.small {
		return
	}
	for due := time.After(runDelay); !h.take(); {
		select {
		case <-h.news.Ready():
		case <-due:
			return
		case <-h.m.ctx.Done():
			return
		}
	}
}

// take adds all new events to the terms still to be written. urgent says that one of them is not that of a job.
func (h *historian) take() (urgent bool) {
	for _, n := range h.news.TakeAll() {
		l := n.term
		urgent = urgent || !l.note.IsRun()
		t := history.NewTerm(l.token, l.Member(), h.m.opts.Endpoint, l.began)
		if !n.ended.IsZero() {
			cause := said(l.Cause())
			if l.Cause() == ErrResigned { //nolint:errorlint // a cause that wraps it says more than the note
				cause = cmp.Or(l.note.Cause(), cause)
			}
			t = t.End(n.ended, cause)
		}
		election := l.c.election
		if h.pending[election] == nil {
			h.pending[election] = &history.Record{}
			h.queue = append(h.queue, election)
		}
		h.pending[election].Put(t)
	}
	return urgent
}

// said returns the text of an error. The error may be the user's, and may panic.
func said(cause error) (text string) {
	if err := guarded(func() { text = cause.Error() }); err != nil {
		return err.Error()
	}
	return text
}

// write updates the history of an election. Each write names the state that it replaces, so it
// can be repeated after a lost reply: the first one has taken effect, or never will.
func (h *historian) write(ctx context.Context, election string) error {
	key := protocol.HistoryKey(election)
	c := h.m.st.Capabilities()
	limit := min(history.MaxSize, cmp.Or(c.MaxValue, history.MaxSize), cmp.Or(c.MaxTotal/historyShares, history.MaxSize))
	var there *store.Entry
	for range historyRefusals {
		record, err := recordIn(there)
		if err != nil {
			return err // people must look at it, and clear it
		}
		for _, t := range h.pending[election].Terms {
			record.Put(t)
		}
		value, err := record.Encode(limit)
		if err != nil {
			return err
		}
		cond := store.Absent(key)
		if there != nil {
			if string(there.Value) == string(value) {
				return nil
			}
			cond = store.ModifiedAt(key, there.Modified)
		}
		res, err := commit(ctx, h.m.st, store.Tx{
			If: []store.Cond{cond}, Then: []store.Op{store.Put(key, value, store.NoLease)}, Else: []string{key},
		})
		if err != nil || res.Committed {
			return err
		}
		there = res.Entry(key)
	}
	return fmt.Errorf("%w: others write, too", store.ErrConflict)
}

// final reports whether writing the same again cannot succeed.
func final(err error) bool {
	return errclass.Of(err).Permanent || errors.Is(err, ErrCorrupt)
}
