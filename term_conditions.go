package tenure

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/election/protocol"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// checkConds returns an error if conds (CampaignOptions.If) would not form a valid transaction together with the term's own condition.
func checkConds(conds []store.Cond, caps store.Capabilities) error {
	if len(conds) == 0 {
		return nil
	}
	tx := store.Tx{If: slices.Clone(conds)}
	err := tx.Validate(caps) // validate before adding the prefix, which would hide an invalid empty key
	if err == nil {
		tx = tx.Under(keyspace.DataPrefix)
		tx.If = append(tx.If, store.Exists(keyspace.LeadersPrefix)) // placeholder for the term's own fencing condition
		err = tx.Validate(caps)
	}
	if err != nil {
		return fmt.Errorf("%w: conditions of a campaign: %w", ErrInvalid, err)
	}
	return nil
}

// checkConditions checks the campaign's If and Confirm conditions. It returns nil if they held while the term was current.
func (l *Leadership) checkConditions(ctx context.Context) error {
	if err := l.checkIf(ctx); err != nil {
		return err
	}
	return l.confirm(ctx)
}

// confirm calls CampaignOptions.Confirm.
func (l *Leadership) confirm(ctx context.Context) error {
	if l.c.opts.Confirm == nil {
		return nil
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	var err error
	if panicked := catchAndLog(l.s.m.panicLog("election", l.c.election), func() { err = l.c.opts.Confirm(asking, l) }); panicked != nil {
		err = panicked
	}
	if err == nil {
		return nil
	}
	if over := l.endCause(ctx); over != nil {
		return over
	}
	return fmt.Errorf("%w: %w", ErrConditionFailed, err)
}

// endCause returns why ctx or the term has ended, or nil if neither has.
func (l *Leadership) endCause(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !l.Held():
		<-l.ctx.Done() // returns quickly: Held was false, so the context is canceled or about to be
		return l.Cause()
	}
	return nil
}

// checkIf asks the store whether the conditions in CampaignOptions.If hold. It runs in the new term, before any work begins, and retries
// while the store is unavailable, until the term or ctx ends. It returns nil if the conditions held while the term was current.
//
// The conditions cannot be part of the commit that makes this member the leader, because the previous leader usually sends that commit and
// does not know them.
func (l *Leadership) checkIf(ctx context.Context) error {
	if len(l.c.opts.If) == 0 {
		return nil
	}
	asking, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	period := protocol.PollPeriod(l.s.lease.TTL, l.s.m.opts.round(l.s.lease.TTL))
	backoff := retry.Backoff{Min: reopenMin, Max: period, Jitter: retry.Around}
	for {
		err := l.check(asking)
		if err == nil || errors.Is(err, ErrConditionFailed) {
			return err
		}
		if over := l.endCause(ctx); over != nil {
			return over
		}
		if !errclass.Of(err).Outage && !errors.Is(err, store.ErrConflict) {
			return err
		}
		l.s.m.trouble(l.c.election, "check conditions", err)
		retry.Sleep(asking, backoff.Next())
	}
}

// check makes one attempt to check the conditions. Unlike Commit, it is not limited by the session's current deadline, because that
// deadline is always close while renewals are slow.
func (l *Leadership) check(ctx context.Context) error {
	ctx, end := l.s.commitLimit.Begin(ctx, protocol.RequestTimeout(l.s.lease.TTL, l.s.m.opts.round(l.s.lease.TTL)))
	defer end()
	tx := store.Tx{If: l.c.opts.If}
	for _, c := range tx.If {
		tx.Else = append(tx.Else, c.Key)
	}
	tx.Else = distinct(tx.Else)
	res, err := l.apply(ctx, tx)
	if err != nil || res.Committed {
		return err
	}
	for _, c := range tx.If {
		if !c.Holds(res.Entry(c.Key)) {
			return fmt.Errorf("%w: expected that %s", ErrConditionFailed, c)
		}
	}
	return fmt.Errorf("%w; a key has since changed, and all conditions now hold", ErrConditionFailed) // the change came before tx.Else was read
}

// localTerms holds the current terms of all members in this process. It lets View.Leader report such a term before the watch has delivered
// it, so a program that asks "am I the leader?" at the start of its function gets the right answer.
var localTerms sync.Map // seat -> *Leadership

// seat identifies an election in a particular store. It is the key type of localTerms.
type seat struct {
	st       store.Store
	election string
}

// seatOf returns the localTerms key for an election. It returns false if st cannot be a map key, for example because st is a struct that
// contains a slice.
func seatOf(st store.Store, election string) (seat, bool) {
	return seat{st, election}, reflect.ValueOf(st).Comparable()
}

func (l *Leadership) addLocal() {
	if at, ok := seatOf(l.s.m.st, l.c.election); ok {
		localTerms.Store(at, l)
	}
}

func (l *Leadership) removeLocal() {
	if at, ok := seatOf(l.s.m.st, l.c.election); ok {
		localTerms.CompareAndDelete(at, l)
	}
}

// localLeader returns the leader if it is a member of this process.
func (v *View) localLeader() (Leader, bool) {
	at, ok := seatOf(v.st, v.election)
	if !ok {
		return Leader{}, false
	}
	found, ok := localTerms.Load(at)
	if !ok {
		return Leader{}, false
	}
	l := found.(*Leadership)
	return Leader{
		Member: l.Member(), Endpoint: l.s.m.opts.Endpoint, Token: l.token,
		Session: keyspace.SessionID(l.s.lease.ID), TTL: l.s.lease.TTL,
	}, l.Held()
}
