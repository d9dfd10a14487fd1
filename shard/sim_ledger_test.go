package shard_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// simRule names something that must hold in every schedule.
type simRule string

const (
	simOneHolder simRule = "one holder"
	simStepDown  simRule = "a term that was taken away ends"
	simDrain     simRule = "work stops before the next holder starts"
	simTokens    simRule = "tokens rise"
	simFenced    simRule = "no write of an old term"
	simOrdered   simRule = "an acknowledged write stays"
	simMax       simRule = "no member runs more than its Max"
	simRuns      simRule = "Run ends only when asked"
	simProgress  simRule = "all shards are held, evenly"
	simSticky    simRule = "no move without a reason"
	simNothing   simRule = "nothing is left behind"
)

// simTerm is a term whose function has been called.
type simTerm struct {
	*shard.Term
	host  *simHost
	id    int
	keys  uint64        // bit i: key i belongs to the shard; 0 for a named shard
	lease store.LeaseID // of its seat, if that was still there

	// The lock of the ledger guards the rest.
	calls      int  // that have not returned
	robbed     bool // somebody has taken its seat away
	lapsed     bool // Held has returned false
	superseded bool // a rival with a higher token has begun
}

func (t *simTerm) String() string {
	return fmt.Sprintf("%s (shard %s of %d, token %d)", t.host.id, t.Name(), t.Count(), t.Token())
}

// abandoned reports whether the function may run beside the next term: it was deposed, and has had its time to return.
func (t *simTerm) abandoned() bool { return t.host.w.deposes && !time.Now().Before(t.Until()) }

// rivals reports whether two terms are of one shard, or have a key in common.
func (t *simTerm) rivals(o *simTerm) bool { return t.Name() == o.Name() || t.keys&o.keys != 0 }

// simLedger checks the terms as they begin. That finds every overlap, because a term that is not held
// is never held again, which sample checks.
type simLedger struct {
	began time.Time

	mu     sync.Mutex
	terms  []*simTerm
	story  []string
	broken map[simRule]string // the first breach of each rule
}

func (l *simLedger) logf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tell(fmt.Sprintf(format, args...))
}

func (l *simLedger) tell(text string) {
	l.story = append(l.story, fmt.Sprintf("%8.3f  %s", time.Since(l.began).Seconds(), text))
}

func (l *simLedger) failf(r simRule, format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.breach(r, format, args...)
}

func (l *simLedger) breach(r simRule, format string, args ...any) {
	if l.broken[r] == "" {
		l.broken[r] = fmt.Sprintf(format, args...)
		l.tell(fmt.Sprintf("BROKEN: %s: %s", r, l.broken[r]))
	}
}

func (l *simLedger) String() string { return strings.Join(l.story, "\n") }

// enter records a call of the function. For the first call of a term it also returns the older rivals
// that were current so far, and those whose functions still run.
func (l *simLedger) enter(h *simHost, term *shard.Term) (t *simTerm, older, working []*simTerm) {
	l.mu.Lock()
	defer l.mu.Unlock()
	calls := 1
	for _, o := range l.terms {
		if o.host == h && !o.abandoned() {
			calls += o.calls
		}
	}
	if h.w.options.Max > 0 && calls > h.w.options.Max {
		l.breach(simMax, "%s runs %d functions", h.id, calls)
	}
	if i := slices.IndexFunc(l.terms, func(t *simTerm) bool { return t.Term == term }); i >= 0 {
		t = l.terms[i]
		if t.calls++; t.calls > 1 {
			l.breach(simDrain, "the function of %v runs twice", t)
		}
		return t, nil, nil
	}
	t = &simTerm{Term: term, host: h, id: len(l.terms), calls: 1}
	if !h.w.named && h.w.options.Slots == 0 {
		for i := range 64 {
			if (shard.Spec{Count: t.Count()}).Of(fmt.Sprint("key", i)) == t.Index() {
				t.keys |= 1 << i
			}
		}
	}
	l.tell(fmt.Sprint(t, " begins"))
	held := t.Held()
	for _, o := range l.terms {
		if !t.rivals(o) {
			continue
		}
		if o.Token() >= t.Token() {
			t.superseded = true
			if held && !h.robbed() { // a robbed member can learn late of a seat that it has lost
				l.breach(simTokens, "%v begins after %v", t, o)
			}
		} else if !o.superseded {
			o.superseded, older = true, append(older, o)
		}
		if !held || h.robbed() || o.host.robbed() || o.robbed {
			continue
		}
		if o.Held() {
			l.breach(simOneHolder, "%v begins while %v is held", t, o)
		}
		if o.calls > 0 && !o.abandoned() {
			working = append(working, o)
		}
	}
	l.terms = append(l.terms, t)
	return t, older, working
}

func (l *simLedger) leave(t *simTerm, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t.calls--
	l.tell(fmt.Sprintf("%v returns %v; cause: %v", t, err, t.Cause()))
}

// sample returns the terms that are held, and how many of their functions run.
func (l *simLedger) sample() (held []*simTerm, working int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range l.terms {
		switch {
		case !t.Held():
			t.lapsed = true
		case t.lapsed:
			l.breach(simOneHolder, "%v is held again", t)
		default:
			held, working = append(held, t), working+t.calls
		}
	}
	return held, working
}

func (l *simLedger) term(id int) (t *simTerm, superseded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.terms[id], l.terms[id].superseded
}

// begin records a call of the function, and makes the checks that need the store.
func (w *simWorld) begin(h *simHost, term *shard.Term) *simTerm {
	t, older, working := w.enter(h, term)
	ctx := context.Background()
	if all, err := w.truth.List(ctx, store.Keys(t.Guard().Key)); err == nil && len(all.Entries) == 1 && t.Guard().Cond().Holds(&all.Entries[0]) {
		w.mu.Lock()
		t.lease = all.Entries[0].Lease
		w.mu.Unlock()
	}
	for _, o := range older {
		if o.Held() { // it was robbed
			w.after(simNotice, func() {
				if o.Held() {
					w.failf(simStepDown, "%v is held %v after %v began", o, simNotice, t)
				}
			})
		}
		if res, err := w.truth.Commit(ctx, store.Tx{If: []store.Cond{o.Guard().Cond()}}); err == nil && res.Committed {
			w.failf(simFenced, "the guard of %v holds, and %v has begun", o, t)
		}
	}
	for _, o := range working {
		if o.host == h || !o.host.harmed.Load() || w.lives(o) {
			w.failf(simDrain, "%v begins while the function of %v runs", t, o)
		}
	}
	return t
}

// lives reports whether any key is on the lease of a term.
func (w *simWorld) lives(t *simTerm) bool {
	all, _ := w.truth.List(context.Background(), store.Prefix("")) // no entries after an error
	w.mu.Lock()
	defer w.mu.Unlock()
	return t.lease != store.NoLease && slices.ContainsFunc(all.Entries, func(e store.Entry) bool { return e.Lease == t.lease })
}
