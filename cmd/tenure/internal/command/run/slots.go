//go:build unix

package run

import (
	"context"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/shard"
)

// leadSlot is Member.Lead for --slots: it waits for a slot, calls work, and leaves the group when work
// has returned. If others have ended the term, it waits for a slot again. It also stays after
// a failure that --restart repeats, so that package shard records, counts and slows down the failures.
//
// A member runs one CMD at a time here. So everything else is as in an election, also the guard and
// the terminal.
func (r *runner) leadSlot(ctx context.Context, m *tenure.Member, work func(context.Context, tenure.Term) error) error {
	staying, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	var (
		turn   = make(chan struct{}, 1) // full while work runs; guards the variables below
		done   bool
		result error
		failed *guard.Exit // of the last CMD, while the member waits to repeat it
	)
	opts := r.groupOptions()
	opts.Slots = r.flags.group.slots
	err := shard.Run(staying, m, r.election, opts, func(ctx context.Context, t *shard.Term) error {
		select {
		case turn <- struct{}{}: // safety must not depend on the planner, which gives a member one slot
			defer func() { <-turn }()
		case <-ctx.Done():
		}
		if ctx.Err() != nil || done {
			return nil
		}
		r.Log.Info("elected", "holds slot %s, token %d", cli.Plain(t.Name()), t.Token())
		r.Status.Set("holds slot %s of %s, token %d", t.Name(), r.election, t.Token())
		failed = nil
		err := work(ctx, t)
		if r.term.exit == nil && member.EndedByOthers(t.Cause()) {
			r.logEnd("slot", t)
			return nil
		}
		if err == nil && r.term.exit != nil && r.term.failure != nil && !r.Signals.Stopping() && r.flags.restart.again(r.exitCode()) {
			failed, r.term.exit = r.term.exit, nil
			r.Log.Warn("restart", "slot %s: command %s; starting it again after a pause", cli.Plain(t.Name()), r.describeEnd(child.Describe(*failed)))
			if err = r.prepareAgain(t); err == nil {
				return r.term.failure // work has resigned, so a waiting member gets the slot
			}
		}
		done, result = true, err
		leave(r.term.failure) // the group's history gets the cause
		return nil
	})
	turn <- struct{}{}
	switch {
	case done:
		return result
	case failed != nil && r.Signals.Stopping():
		r.term.exit = failed // as after a signal in the pause of an election
		return member.IgnoreStop(ctx, err)
	}
	return err
}
