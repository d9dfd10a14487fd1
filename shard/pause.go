package shard

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/tenure-go/tenure/internal/lostorder"
	"github.com/tenure-go/tenure/store"
)

// pauseMemory keeps a group's pause when the store is emptied. The plan tells a loss from a resume: a resume leaves that
// key, and a loss takes it along. A member that may have missed a resume only warns.
type pauseMemory struct {
	*runner
	key     string
	changed signal
	first   atomic.Bool // if the group is lost, its pause must be written before its spec

	// The mirror's audit owns these.
	value []byte         // of the pause; nil: none
	plan  store.Revision // at which the plan was created, when the pause was last seen; 0: absent
	seen  time.Time
}

var errPauseRestored = errors.New("the store had forgotten the group's pause, and this member has written it again")

// pauseError is a warning about the pause. It matches ErrSpecDiffers, because programs test for that, but lacks its text.
type pauseError struct{ error }

func (e pauseError) Unwrap() []error { return []error{e.error, ErrSpecDiffers} }

// follow raises changed whenever the pause begins or ends.
func (p *pauseMemory) follow(ctx context.Context) {
	for b, err := range store.Follow(ctx, p.Store, p.key, nil) {
		if err != nil {
			return // the heartbeats read the pause
		}
		if slices.ContainsFunc(b.Events, func(ev store.Event) bool { return ev.Entry.Key == p.key }) {
			p.changed.raise()
		}
	}
}

// keep takes a listing of the pause and the plan, and writes a lost pause again.
func (p *pauseMemory) keep(ctx context.Context, l store.Listing) error {
	defer func() { p.first.Store(p.value != nil && p.plan != 0) }()
	planAt, plan := full(planKey(p.group)), store.Revision(0)
	if e := l.Entry(planAt); e != nil {
		plan = e.Created
	}
	switch e := l.Entry(p.key); {
	case e != nil:
		p.value, p.plan, p.seen = e.Value, plan, time.Now()
		if !lostorder.ByOperator(e) {
			p.value = nil
		}
	case p.value == nil, plan == p.plan, p.plan == 0:
		p.value = nil
	case plan != 0 || time.Since(p.seen) > p.TTL:
		p.value = nil
		order := lostorder.Pause("group", p.group)
		p.OrderLost(order)
		p.tell(pauseError{order.Warning()})
	default:
		res, err := p.commit(ctx, store.Tx{
			If:   []store.Cond{store.Absent(p.key), store.Absent(planAt)},
			Then: []store.Op{store.Put(p.key, p.value, store.NoLease)},
		})
		if err != nil && ctx.Err() == nil {
			p.Trouble(p.group, "restore pause", err)
			return err
		}
		if res.Committed {
			p.plan = 0
			p.warn("the store had forgotten the pause", pauseError{errPauseRestored})
		}
	}
	return nil
}

// excuse keeps the memory fresh while the store refuses requests after its loss, because nobody can resume the group then.
func (p *pauseMemory) excuse(err error) {
	if errors.Is(err, store.ErrWentBack) && time.Since(p.seen) <= p.TTL {
		p.seen = time.Now()
	}
}
