package failoversim

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/seeds"
	"github.com/tenure-go/tenure/store"
)

// rule names what a schedule must never show.
type rule string

const (
	ruleOverlap   rule = "two terms overlap"
	ruleToken     rule = "a token does not rise"
	ruleFence     rule = "a replaced term commits"
	ruleOrder     rule = "a write does not void an abandoned one"
	ruleEnded     rule = "a failover without a loss ends a term"
	ruleLate      rule = "a member that returns late ends a term"
	ruleSlow      rule = "an election waits too long"
	rulePause     rule = "a pause does not hold"
	ruleClock     rule = "tokens run ahead of the clock"
	ruleUnnoticed rule = "a commit vanishes unnoticed"
)

// maxAhead allows for the margins of several jumps in a row.
const maxAhead = 15 * time.Second

type term struct {
	tenure.Term
	seat   string
	holder *process
}

func (t *term) String() string { return fmt.Sprintf("%s of %s at %d", t.seat, t.holder.id, t.Token()) }

// ledger records all terms, and checks the guarantees. Any goroutine may call its methods.
type ledger struct {
	t     *testing.T
	began time.Time

	mu    sync.Mutex
	terms []*term
}

func (l *ledger) say(format string, args ...any) {
	if seeds.Replaying() {
		l.t.Logf("%8.3f %s", time.Since(l.began).Seconds(), fmt.Sprintf(format, args...))
	}
}

func (l *ledger) fail(r rule, format string, args ...any) {
	l.t.Errorf("%s: at %v, %s", r, time.Since(l.began), fmt.Sprintf(format, args...))
}

// hold is the work of each term.
func (l *ledger) hold(ctx context.Context, t *term) error {
	l.say("%v begins", t)
	l.begin(t)
	<-ctx.Done()
	l.say("%v ends: %v", t, t.Cause())
	return nil
}

func (l *ledger) begin(t *term) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !t.Held() {
		return
	}
	if ahead := time.Until(time.UnixMicro(int64(t.Token()))); ahead > maxAhead {
		l.fail(ruleClock, "%v is %v ahead", t, ahead)
	}
	for _, earlier := range l.terms {
		switch {
		case earlier.seat != t.seat:
		case earlier.Held():
			l.fail(ruleOverlap, "%v begins during %v", t, earlier)
		case earlier.Token() >= t.Token():
			l.fail(ruleToken, "%v begins after %v", t, earlier)
		}
	}
	l.terms = append(l.terms, t)
}

func (l *ledger) all() []*term {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.terms)
}

func (l *ledger) held() []*term {
	return slices.DeleteFunc(l.all(), func(t *term) bool { return !t.Held() })
}

// current returns the term of a seat that is held, or nil.
func (l *ledger) current(seat string) *term {
	for _, t := range l.held() {
		if t.seat == seat {
			return t
		}
	}
	return nil
}

// commitLate sends a write under the guard of each replaced term. The store must refuse it while the successor holds the seat.
func (l *ledger) commitLate(ctx context.Context, st store.Store) error {
	for _, t := range l.all() {
		successor := l.current(t.seat)
		if successor == nil || successor.Token() <= t.Token() {
			continue
		}
		guard, err := tenure.GuardOf(t.Term)
		if err != nil {
			l.t.Error(err)
		}
		res, err := st.Commit(ctx, store.Tx{If: []store.Cond{store.ModifiedAt(guard.Key, guard.Token)}, Then: put("data/late").Then})
		if err == nil && res.Committed && successor.Held() {
			l.fail(ruleFence, "%v commits during %v", t, successor)
		}
	}
	return ctx.Err()
}

func put(key string) store.Tx { return store.Tx{Then: []store.Op{store.Put(key, nil, store.NoLease)}} }
