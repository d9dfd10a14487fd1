package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/concurrency/panics"
	"github.com/tenure-go/tenure/internal/concurrency/retry"
	"github.com/tenure-go/tenure/internal/election/errclass"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// If every member copied the result of Options.List into the store, a slow member could overwrite a newer list, and stop the shards that
// were added since. So only the planner updates the list. Other members call List only to create a missing group; an empty placeholder would
// tell readers that the group has no shards.
//
// Invariants:
//
//   - Only a valid result of a call that returned before its context ended is stored.
//   - An update requires that the planner still has its term, that the group is not paused, and that the spec is unchanged. So once an
//     update is acknowledged, all earlier ones fail.
//   - A call of Run has at most one call of List in flight, including one that it has abandoned.

const (
	listEvery = 5 * time.Second // delay between calls of List
	// listLimit is the timeout for one call of List, and how long calls may keep failing before the planner lets another member try.
	listLimit = 30 * time.Second
	listDrain = time.Second // how long a Run that is stopping waits for List
)

// listError is a failure of Options.List, or an invalid result. It never ends Run, whatever error it wraps.
type listError struct{ error }

func (e listError) Unwrap() error { return e.error }

func isListError(err error) bool {
	_, ok := errors.AsType[listError](err)
	return ok
}

var errHasCount = invalid("the group has a count, but Options.List supplies names; choose another name for the group, " +
	"or stop its members and delete it with tenure shards --delete or shard.Delete")

// listNames returns the sorted, distinct names from Options.List, or a listError. One bad row must not keep all other tenants from being
// added or removed, so it only reports invalid names and leaves them out, unless no valid one remains.
func (r *runner) listNames(ctx context.Context, token tenure.Token) ([]string, error) {
	names, err := r.callList(ctx)
	var bad error
	names = slices.DeleteFunc(names, func(n string) bool {
		why := name.Check("shard name", n, MaxName)
		if why != nil && bad == nil {
			bad = invalid("the name that begins with %.40q gets no shard: %w", n, why)
		}
		return why != nil
	})
	slices.SortFunc(names, name.Compare)
	names = slices.Compact(names)
	if len(names) == 0 {
		err = cmp.Or(err, bad)
	}
	if err == nil {
		err = checkSpec(r.Store, r.group, Spec{Names: names})
	}
	if err != nil {
		return nil, listError{fmt.Errorf("list the shards: %w", err)}
	}
	if bad != nil {
		r.reportList(token, bad)
	}
	return names, nil
}

// callList calls Options.List, and abandons the call if ctx ends or listLimit passes. Unlike late work, an abandoned call needs no exit of
// the process, because its result is discarded.
func (r *runner) callList(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	select {
	case r.listing <- struct{}{}:
	case <-ctx.Done():
		return nil, fmt.Errorf("an earlier call of Options.List is still running; make it return when its context ends: %w", ctx.Err())
	}
	var names []string
	call := func() error {
		listed, err := r.opts.List(ctx)
		names = append([]string{}, listed...) // not nil, and ours to sort
		return err
	}
	done := make(chan error, 1)
	go panics.Report[tenure.PanicError](call, r.PanicLog("group", r.group), func(err error) {
		done <- err
		<-r.listing // see awaitList
	})
	select {
	case err := <-done:
		if ctx.Err() == nil { // otherwise the list may be cut short, even without an error
			return names, err
		}
	case <-ctx.Done():
	}
	return nil, fmt.Errorf("no result from Options.List within %v; make it faster, or check what it waits for: %w", listLimit, ctx.Err())
}

// awaitList gives an abandoned call of Options.List a moment to return, since the caller of Run may be about to close its database.
func (r *runner) awaitList() {
	select {
	case r.listing <- struct{}{}:
	case <-time.After(listDrain):
		r.warn("the function that lists the shards is still running", fmt.Errorf("%w: Options.List is still running %v after the member "+
			"left the group, and its result will be ignored; make it return when its context ends", tenure.ErrDrainTimeout, listDrain))
	}
}

// reportList reports that the stored shards differ from the list. Trace.Failed gets every failure, and the log one per minute.
func (r *runner) reportList(token tenure.Token, err error) {
	r.Failed(r.group, token, err)
	if r.listWarnings.Due("", time.Minute) {
		r.warn("cannot update the list of shards", err)
	}
}

// followList keeps the stored shards equal to the result of Options.List, and returns nil when ctx ends. If List keeps failing, it returns
// the error, which ends the planner's term: List may work on another host, and the failed term shows in the history.
func (p *planner) followList(ctx context.Context) error {
	for pauses := p.pauses(); !p.mirror.hasSpec() && ctx.Err() == nil; {
		retry.Sleep(ctx, pauses.Next())
	}
	var failingSince time.Time
	for ; ctx.Err() == nil; retry.Sleep(ctx, listEvery) {
		if failingSince.IsZero() {
			failingSince = time.Now()
		}
		names, err := p.listNames(ctx, p.term.Token())
		if err == nil {
			failingSince = time.Time{}
			err = p.storeList(ctx, names)
		}
		switch {
		case err == nil, ctx.Err() != nil:
		case isListError(err):
			p.reportList(p.term.Token(), err)
			if time.Since(failingSince) >= listLimit {
				return err
			}
		case permanent(err):
			p.reportList(p.term.Token(), fmt.Errorf("store a list of %d shards: %w", len(names), err))
		default:
			p.Trouble(p.group, "store shards", err)
		}
	}
	return nil
}

func (m *mirror) hasSpec() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.specRev != 0
}

// storeList makes names the group's shards. It sends no request if the mirror already shows them. If the store refuses the update, the next
// call tries again with a fresh list.
func (p *planner) storeList(ctx context.Context, names []string) error {
	tx, version, err := p.listTx(names)
	if len(tx.Then) == 0 {
		return err
	}
	tx.If = append(tx.If, store.Absent(p.pauseKey), store.ModifiedAt(keyspace.SeatKey(p.group), p.term.Token()))
	res, err := p.commit(ctx, tx)
	switch {
	case err != nil:
		p.listInDoubt = p.listInDoubt || errclass.MayTakeEffect(err)
	case res.Committed:
		p.listInDoubt = false
		p.mirror.expect(res.Revision)
	default:
		p.mirror.markStale(version)
	}
	return err
}

// listTx returns the transaction that stores names, which may be empty, and the mirror version that it is based on.
func (p *planner) listTx(names []string) (tx store.Tx, version int, err error) {
	paused, m := p.isPaused(), p.mirror
	m.mu.Lock()
	defer m.mu.Unlock()
	s := m.state
	isNew := func(shard string) bool { _, has := s.index(shard); return !has }
	unchanged := len(names) == s.spec.Len() && !slices.ContainsFunc(names, isNew)
	switch {
	case paused, s.specRev == 0, s.corrupt[specKey(p.group)] != nil: // the holder restores a lost spec, and the mirror reports a corrupt one
		return tx, 0, nil
	case s.stored.Slots:
		return tx, 0, errHasSlots
	case s.spec.Count > 0:
		return tx, 0, errHasCount
	case unchanged && !p.listInDoubt && !m.forgotten:
		return tx, 0, nil
	}
	r := recordOf(Spec{Names: names})
	r.Edition = max(s.nextEdition(), m.remembered.Edition+1) // after a data loss, the remembered list must not replace this one
	tx = store.Tx{If: []store.Cond{asRead(specKey(p.group), s.specRev)}, Then: r.put(p.group)}
	return tx.Under(keyspace.DataPrefix), m.version, nil
}

// claimPlanning makes this member the planner whenever the planner has no Options.List, until ctx ends. Otherwise the shards would be
// outdated for as long as a rollout leaves one old member. A priority wouldn't help, because only the current leader can allow preemption.
func (r *runner) claimPlanning(ctx context.Context) {
	for retry.Sleep(ctx, listEvery) {
		if err := r.replaceOldPlanner(ctx); errclass.Of(err).Rejected {
			r.reportList(0, fmt.Errorf("take over from a planner without Options.List: %w", withoutElection(err)))
		}
	}
}

// replaceOldPlanner sends no request if all members have Options.List.
func (r *runner) replaceOldPlanner(ctx context.Context) error {
	var old []string
	r.mirror.mu.Lock()
	for _, m := range r.mirror.state.members {
		if !m.List && !m.Leaving {
			old = append(old, m.ID)
		}
	}
	r.mirror.mu.Unlock()
	if len(old) == 0 {
		return nil
	}
	key := keyspace.SeatKey(r.group)
	l, err := r.list(ctx, store.Keys(key))
	if err != nil || l.Entry(key) == nil {
		return err
	}
	seat, err := keyspace.DecodeSeat(l.Entry(key).Value)
	if err != nil || !slices.Contains(old, seat.Member) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	reason := tenure.Reason{By: r.m.ID(), Why: "the planner cannot list the shards"}
	_, err = tenure.NewView(r.Store, r.group).Transfer(ctx, l.Entry(key).Modified, r.m.ID(), reason)
	return err
}
