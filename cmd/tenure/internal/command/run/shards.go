//go:build unix

package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/format/history"
	"github.com/tenure-go/tenure/shard"
)

// shardRunner runs CMD for each shard that the member holds, all under one guard.
type shardRunner struct {
	*runner
	ends sync.WaitGroup // one goroutine per term, waiting for the term to end

	mu    sync.Mutex
	terms map[*shard.Term]bool // terms of the held shards; the value is true while CMD is running
	shown *shard.Term          // the term that --listen reports, or nil
	hide  func()               // stops reporting that term on --listen
}

// runShards holds shards and runs CMD for each, until a signal arrives or CMD turns out to be impossible to start. In the latter case the
// error is recorded in the group's history, so that a group left without members shows up as an outage.
func (r *runner) runShards(ctx context.Context, m *tenure.Member) (int, error) {
	r.Signals.ForwardToAll(r.commands.Signal)
	holding, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	s := &shardRunner{runner: r, terms: map[*shard.Term]bool{}}
	r.member.LogWait(ctx, "for shards")
	r.Status.Set("waits for shards of %s", r.election)

	opts, f := r.groupOptions(), r.flags.group
	opts.Count, opts.Names, opts.Weight, opts.Max, opts.Settle = f.shards, f.names, f.weight, f.most, f.settle
	opts.MaxMoves = f.moves
	opts.Warn = func(err error) {
		if e, ok := errors.AsType[notStartedError](err); ok && child.Unstartable(e.reason) {
			fail(fmt.Errorf("%w: %w", history.ErrCommandFailed, e)) // exit only after package shard has seen the failure
		} else {
			r.warn(err)
		}
	}
	err := shard.Run(holding, m, r.election, opts, s.work)
	s.ends.Wait()
	if e, ok := errors.AsType[notStartedError](context.Cause(holding)); ok {
		return r.Failed(ctx, e.reason)
	}
	if err = member.IgnoreStop(ctx, err); err != nil {
		return cli.ExitRunFailed, err
	}
	return 0, nil
}

// work runs CMD once for a shard. Package shard records a failure, and decides when and where CMD starts again.
func (s *shardRunner) work(ctx context.Context, t *shard.Term) error {
	name, known := cli.Plain(t.Name()), false
	s.update(func() {
		_, known = s.terms[t]
		s.terms[t] = true
	})
	if !known {
		s.Log.Info("elected", "holds shard %s, token %d", name, t.Token())
		s.ends.Go(func() {
			<-t.Context().Done()
			s.forget(t)
		})
	}
	cmd := s.command(t)
	cmd.NoTerminal = true // gives CMD its own session, by which the guard identifies its processes
	ended := s.Attend(&cmd, s.workFor(t.Election()))
	exit, err := s.commands.Run(ctx, t, cmd, guard.Streams{Out: os.Stdout, Err: os.Stderr}, s.flags.grace)
	ended(exit)
	s.reportGrace(t, exit)
	if exit.Stop != guard.NoStop {
		defer func() { _ = t.Resign(ctx) }() // a term must end once its stop command has run; Resign never fails
	}
	s.update(func() { s.terms[t] = false })
	s.forget(t)
	switch {
	case ctx.Err() != nil || s.Signals.Stopping():
		return nil // being stopped is not a failure
	case err != nil:
		if !child.Unstartable(err) { // an unstartable CMD is fatal, and is logged by runShards
			s.Log.Warn("restart", "shard %s: command not started: %v; trying again", name, err)
		}
		return fmt.Errorf("%w: %w", history.ErrCommandFailed, notStartedError{err})
	case exit.Killed == guard.ByDeadline && exit.Stop != guard.NoStop:
		s.Log.Info("lost", "shard %s: %v%s", name, errStopTime, s.LastError())
		return nil
	case exit.ShellCode() == 0:
		s.Log.Info("restart", "shard %s: command %s; starting it again", name, child.Describe(exit))
		return nil
	}
	s.Log.Warn("restart", "shard %s: command %s; starting it again, here or on another member", name, child.Describe(exit))
	return history.Exited(exit.ShellCode())
}

// notStartedError wraps the reason why CMD could not be started.
type notStartedError struct{ reason error }

func (e notStartedError) Error() string { return "not started: " + e.reason.Error() }

// forget removes t from s.terms once both the term and its CMD have ended.
func (s *shardRunner) forget(t *shard.Term) {
	over := false
	s.update(func() {
		runs, known := s.terms[t]
		over = known && !runs && t.Cause() != nil
		if over {
			delete(s.terms, t)
		}
	})
	if over {
		s.logEnd("shard", t)
	}
}

// update calls change with s.mu held, and then publishes the new state of s.terms to the service manager and to --listen. For --listen, the
// member counts as leading while CMD is running for any shard.
func (s *shardRunner) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.Status.Set("holds %d of the shards of %s", len(s.terms), s.election)
	if s.terms[s.shown] {
		return
	}
	for t, runs := range s.terms {
		if runs {
			s.shown, s.hide = t, s.member.Works(t)
			return
		}
	}
	if s.shown != nil {
		s.shown = nil
		s.hide()
	}
}
