package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/memberapi"
	"github.com/tenure-go/tenure/internal/election/termctx"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/leasetime"
	"github.com/tenure-go/tenure/store"
)

// Causes of the end of a shard's term, besides those of an election's term. Both match [tenure.ErrYielded], so they are
// clean ends: the next holder waits for your function to return, as [Run] describes.
var (
	// ErrRebalanced: the shard is moving to a member that has fewer shards, or away from one on which it keeps failing.
	ErrRebalanced = fmt.Errorf("%w: the shard moves to another member", tenure.ErrYielded)
	// ErrSpecChanged: the count of the group has changed, or the shard's name was removed.
	ErrSpecChanged = fmt.Errorf("%w: the shards of the group have changed", tenure.ErrYielded)
)

// Term is the time for which this member holds one shard. It begins once, and ends once with a
// cause. All methods may be called from many goroutines.
type Term struct {
	st           store.Store
	member       *tenure.Leadership // the member's term in its private election, which contains this term
	group, name  string
	key          string // the full key in st that names the shard's holder
	index, count int
	token, epoch tenure.Token
	ctx          context.Context
	end          context.CancelCauseFunc
	returned     chan struct{}             // closed once the term has ended and the last call of work has returned
	deposed      atomic.Pointer[time.Time] // set by Depose: the time after which the shard may be given back
	resigned     atomic.Bool               // Resign ended the term
	hung         atomic.Bool               // memberapi.EndHungShard ended the term
	hangs        late.Signal               // closed if the process should exit for that
	hungBefore   time.Time                 // when the term began, if the shard's last failure was a hang; else zero

	health failure // the last failure record queued; owned by the holder's goroutine
}

var _ tenure.Term = (*Term)(nil)

func init() { //nolint:gochecknoinits // package memberapi cannot import this one
	memberapi.EndHungShard = func(term any, cause error) bool {
		t, ok := term.(*Term)
		if ok {
			t.endHung(cause)
		}
		return ok
	}
	memberapi.InGroup = func(member any, group string) bool {
		r, _ := runs.Load(runKey{member.(*tenure.Member), group})
		return r != nil && r.(*runner).entered.Load()
	}
}

// endHung implements memberapi.EndHungShard. If the shard has only just hung in its previous term, the cause is the shard and not the
// process. Another exit would then just take the next holder's other work with it.
func (t *Term) endHung(cause error) {
	if t.ctx.Err() == nil {
		t.hung.Store(true)
	}
	if time.Since(t.hungBefore) > time.Hour {
		t.hangs.Close()
	}
	t.end(cause)
}

// Group returns the name of the group.
func (t *Term) Group() string { return t.group }

// Name returns the name of the shard. In a group with a count, that is its index in decimal.
func (t *Term) Name() string { return t.name }

// Index returns the number of the shard. In a group with Options.Count, it is between 0 and Count - 1.
//
// In a group with names, it is the position that the name had when the term began. Positions shift when the names
// change, so the terms of two shards can have the same index.
//
// In a group with slots, it is the number of the slot. A slot that is in use keeps its number when the group shrinks,
// and also in a transfer. So the index can then be Count or higher.
func (t *Term) Index() int { return t.index }

// Count returns the number of shards in the group when the term began. A change of the count ends
// the term, but a change of other shards' names does not.
func (t *Term) Count() int { return t.count }

// Election returns the name under which package fence remembers the tokens of this shard, such as
// "orders/7".
func (t *Term) Election() string { return t.group + "/" + keyspace.Escape(t.name) }

// Context implements tenure.Term. It has the values of the context given to [Run].
func (t *Term) Context() context.Context { return t.ctx }

// Token returns the fencing token. It is higher than that of every earlier term of the shard.
// Different shards may have the same token.
func (t *Term) Token() tenure.Token { return t.token }

// Epoch lets a fence refuse the holders from before a change of the group's count. A new count moves keys to other
// shards, so it is not enough to compare the tokens of one shard. All tokens from before the change are below the
// epoch, and all tokens since then are above it. So send the epoch with each write. The fence remembers the highest
// epoch for the whole group, and refuses any token below it. In a group with names or slots, the epoch is 0.
func (t *Term) Epoch() tenure.Token { return t.epoch }

// Held implements tenure.Term. It reads the clock, sends no request and allocates nothing.
func (t *Term) Held() bool { return t.ctx.Err() == nil && t.member.Held() }

// Until returns the time before which no other member can get the shard, unless this member gives it back. Renewals of
// the member's lease extend that time. To learn whether the term still lasts, call [Term.Held].
func (t *Term) Until() time.Time { return t.limit(t.member.Until()) }

// leaseUntil is like Until, but based only on the lease. It is the deadline for requests that the store itself fences.
func (t *Term) leaseUntil() time.Time { return t.limit(leasetime.Until(t.member)) }

// limit returns until, or the deadline set by a Depose order if that is earlier.
func (t *Term) limit(until time.Time) time.Time {
	if last := t.deposed.Load(); last != nil && last.Before(until) {
		return *last
	}
	return until
}

// Cause returns why the term has ended, or nil: [ErrRebalanced], [ErrSpecChanged], or a cause of
// [tenure.Term].
func (t *Term) Cause() error { return context.Cause(t.ctx) }

// Resign ends the term, and returns nil immediately. The member gives the shard back when the work function has returned. The planner
// prefers another member, but if there is none, this member gets the shard again. If a shard's terms keep ending that way, each new term
// waits longer before it calls the function.
func (t *Term) Resign(context.Context) error {
	if t.ctx.Err() == nil {
		t.resigned.Store(true)
	}
	t.end(tenure.ErrResigned)
	return nil
}

// Guard returns the condition that this term is current; see [tenure.GuardOf].
func (t *Term) Guard() tenure.Guard {
	return tenure.Guard{Key: store.Path(t.st, t.key), Token: t.token}
}

// Commit applies your transaction only while the term is current. Its keys, results and errors are
// those of [tenure.Leadership.Commit].
func (t *Term) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	res, err := t.commit(ctx, tx, t.Held)
	if err != nil {
		return store.Result{}, &tenure.Error{Op: "commit", Election: t.Election(), Err: err}
	}
	return res, nil
}

// Checkpoint is like [Term.Commit], but also works after a clean end of the term, until your function has returned. Use
// it to save progress for the next holder. It never works once the term is lost (see [tenure.ErrLost]), even if the
// loss follows a clean end. As with [tenure.Checkpoint], ctx may be the term's own context.
func (t *Term) Checkpoint(ctx context.Context, tx store.Tx) (store.Result, error) {
	ctx, cancel := termctx.IgnoreEnd(ctx, t.Cause)
	defer cancel()
	lost := t.lost()
	res, err := t.commit(ctx, tx, t.mayCheckpoint)
	if lost && err != nil && !errors.Is(err, tenure.ErrLost) { // the term ended cleanly, but was lost afterwards
		err = tenure.ErrLost
	}
	if err != nil {
		return store.Result{}, &tenure.Error{Op: "checkpoint", Election: t.Election(), Err: err}
	}
	return res, nil
}

func (t *Term) lost() bool {
	return errors.Is(t.Cause(), tenure.ErrLost) || t.deposed.Load() != nil || !time.Now().Before(t.Until())
}

func (t *Term) mayCheckpoint() bool {
	select {
	case <-t.returned:
		return false
	default:
		return !t.lost()
	}
}

func (t *Term) commit(ctx context.Context, tx store.Tx, allowed func() bool) (store.Result, error) {
	if !allowed() {
		return store.Result{}, t.lossCause()
	}
	// Validate before adding the prefix, which would make an empty key look valid.
	if err := tx.Validate(t.st.Capabilities()); err != nil {
		return store.Result{}, err
	}
	tx = tx.Under(keyspace.DataPrefix)
	writer, seat := memberapi.SessionOf(t.member).Writer, store.ModifiedAt(t.key, t.token)
	ctx, cancel := context.WithDeadline(ctx, t.leaseUntil())
	defer cancel()
	res, err := writer.Commit(ctx, t, seat, tx)
	if wait, ok := errors.AsType[*failover.Error](err); ok && !wait.Loss && allowed() {
		// The term survived a failover, so it needn't wait (rule F3 of package failover).
		res, err = writer.Commit(failover.Unaffected(ctx, wait.Timer), t, seat, tx)
	}
	if err != nil || res.Committed {
		return res, err
	}
	if err := t.checkSeat(res.Entry(t.key)); err != nil {
		return store.Result{}, err
	}
	var entries []store.Entry
	for _, key := range tx.Else {
		if e := res.Entry(key); e != nil {
			entry := *e
			entry.Key = strings.TrimPrefix(key, keyspace.DataPrefix)
			entries = append(entries, entry)
		}
	}
	res.Entries = entries
	return res, nil
}

// Verify asks the store whether the term is current, as [tenure.Leadership.Verify] does.
func (t *Term) Verify(ctx context.Context) error {
	if err := t.verify(ctx); err != nil {
		return &tenure.Error{Op: "verify", Election: t.Election(), Err: err}
	}
	return nil
}

func (t *Term) verify(ctx context.Context) error {
	if !t.Held() {
		return t.lossCause()
	}
	ctx, cancel := context.WithDeadline(ctx, t.leaseUntil())
	defer cancel()
	l, err := t.st.List(ctx, store.Keys(t.key))
	if err != nil {
		return err
	}
	return t.checkSeat(l.Entry(t.key))
}

// checkSeat checks the shard's assignment as the store returned it. If that no longer has the term's token, checkSeat ends the term and
// returns the cause.
func (t *Term) checkSeat(seat *store.Entry) error {
	if seat != nil && seat.Modified == t.token {
		return nil
	}
	t.end(tenure.ErrDispossessed)
	if errors.Is(t.Cause(), tenure.ErrLost) {
		return t.Cause()
	}
	return tenure.ErrDispossessed
}

// lossCause returns why the term is not held, even if its context hasn't been cancelled yet.
func (t *Term) lossCause() error {
	if cause := t.Cause(); cause != nil {
		return cause
	}
	return memberapi.SessionOf(t.member).WhyNotHeld()
}
