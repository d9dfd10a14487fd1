// Package operate implements the commands with which an operator controls who leads: transfer, resign, depose, drain, undrain, pause,
// unpause and move.
package operate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

const transferHelp = `Asks the leader of the election NAME to hand over to MEMBER, and waits until MEMBER leads. The
leader ends its work cleanly first, and stays a candidate.
MEMBER must be a candidate that waits or backs off: see "tenure status NAME". The command asks for
confirmation.

NAME may also be GROUP/SHARD, to move one shard. If the leader does not respond, use
"tenure depose".`

// transferTimeout is long enough for the leader to stop its work (tenure.DefaultDrainTimeout), plus a takeover if it dies in the meantime.
const transferTimeout = time.Minute

type transferFlags struct {
	*cli.Flags
	cli.OrderFlags
	to      string
	token   int64
	timeout time.Duration
	wait    time.Duration
}

// NewTransfer returns the command "tenure transfer".
func NewTransfer(c *cli.Flags) *cobra.Command {
	f := transferFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "transfer NAME --to MEMBER",
		Short: "Hand leadership over to a given member",
		Long:  transferHelp,
		Example: `  tenure transfer web --to host-b --reason "restart of host-a" --yes
  tenure transfer orders/7 --to host-b`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			cli.MarkIgnoredZero(cmd.Flags(), "token", `whichever member leads will hand over; give a token from "tenure leader --json"`)
			cli.WarnIgnored(cmd)
			return f.transfer(cmd, args[0])
		},
	}
	f.Add(cmd)
	cmd.Flags().StringVar(&f.to, "to", "", "id of the member that takes over")
	cmd.Flags().Int64Var(&f.token, "token", 0, "hand over only if the leader has this token")
	cmd.Flags().DurationVar(&f.timeout, "timeout", transferTimeout, "how long to wait until the member leads")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "after the transfer, fail unless the member's --check-cmd passes within this time")
	return cmd
}

func (f *transferFlags) check(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("to") {
		return errors.New("want --to MEMBER, the next leader")
	}
	if err := cli.CheckName("--to", f.to); err != nil {
		return err
	}
	if f.timeout <= 0 {
		return fmt.Errorf("invalid --timeout %v: want more than 0s", f.timeout)
	}
	if f.wait < 0 {
		return fmt.Errorf("invalid --wait %v: want 0s or more", f.wait)
	}
	if err := cli.CheckToken(f.token); err != nil {
		return err
	}
	return f.Check()
}

func (f *transferFlags) transfer(cmd *cobra.Command, election string) error {
	st, _, err := f.OpenForOrder(cmd)
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // all writes are already acknowledged
	if s, err := findShard(cmd.Context(), st, election); err != nil {
		return err
	} else if s != nil && f.wait != 0 {
		return cli.Usage(cmd, "--wait does not work with a shard: leave it out")
	} else if s != nil {
		return f.transferShard(cmd, s)
	}
	if err := refuseGroup(cmd.Context(), st, election); err != nil {
		return err
	}
	tracker := &writeTrackingStore{Store: st}
	view := tenure.NewView(tracker, election)
	status, err := view.StatusOf(cmd.Context(), f.to)
	if err != nil {
		return err
	}
	leader, err := currentLeader("transfer", status, tenure.Token(f.token))
	if err != nil {
		return withUnknown(cmd.Context(), st, election, err)
	}
	if leader.Member != f.to {
		if err := f.possible(status); err != nil {
			return &tenure.Error{Op: "transfer", Election: election, Err: f.withAble(cmd.Context(), view, err)}
		}
		if err := f.Confirm("%s: %s.\nTransfer it to %s?", cli.Plain(election), cli.LeaderText(leader), cli.Plain(f.to)); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), f.timeout)
	defer cancel()
	next, err := view.Transfer(ctx, leader.Token, f.to, f.Order())
	if err == nil && f.wait != 0 {
		if err := f.awaitCheck(cmd, st, election, next); err != nil {
			return err
		}
	}
	switch {
	case err == nil:
		if !tracker.wrote {
			notef(cmd, "%s already leads; nothing has changed", cli.Plain(f.to))
		}
		return f.PrintElected(cmd, election, next, tracker.wrote)
	case tracker.timedOutAfterWrite(ctx, err):
		return notWithin(leader.Member, f.timeout)
	default:
		return withCode(err)
	}
}

// timedOutAfterWrite reports whether the command timed out after the transfer request was written. If so, the hand-over continues.
func (a *writeTrackingStore) timedOutAfterWrite(ctx context.Context, err error) bool {
	return ctx.Err() != nil && errors.Is(err, ctx.Err()) && a.wrote
}

func notWithin(leader string, timeout time.Duration) error {
	return fmt.Errorf("%s has not handed over within %v; the hand-over continues, and \"tenure watch\" shows when it completes. "+
		"If the leader's work hangs, end its process. \"tenure depose\" also works, but the next leader then starts while that work may still wake up",
		cli.Plain(leader), timeout)
}

// possible returns an error if f.to cannot take over, because the transfer would then end the leader's term for nothing.
func (f *transferFlags) possible(s tenure.Status) error {
	if s.Paused != nil {
		return fmt.Errorf("paused%s: no member can be elected until \"tenure unpause\"", cli.ReasonText(*s.Paused))
	}
	i := slices.IndexFunc(s.Candidates, func(c tenure.Candidate) bool { return c.Member == f.to })
	if i < 0 {
		return fmt.Errorf("%w: %q", tenure.ErrNotCandidate, f.to)
	}
	switch state := s.Candidates[i].State; state {
	case string(keyspace.Draining), string(keyspace.Ineligible):
		return fmt.Errorf("%w: %q is %s", tenure.ErrNotCandidate, f.to, state)
	}
	return nil
}

// withAble adds the candidates that could take over to err, if err says that f.to is not a candidate.
func (f *transferFlags) withAble(ctx context.Context, view *tenure.View, err error) error {
	if !errors.Is(err, tenure.ErrNotCandidate) {
		return err
	}
	s, unread := view.Status(ctx)
	if unread != nil {
		return err
	}
	var able []string
	for _, c := range s.Candidates {
		if state := keyspace.CandidateState(snapshot.StateOf(s, c)); c.Member != f.to && (state == keyspace.Waiting || state == keyspace.Aside) {
			able = append(able, c.Member)
		}
	}
	return withCandidates(err, able, f.to)
}

// writeTrackingStore is a store that records whether any write through it has committed. View.Transfer returns the same error whether it
// times out before or after writing its request, and this tells the two cases apart.
type writeTrackingStore struct {
	store.Store
	wrote bool
}

func (a *writeTrackingStore) Commit(ctx context.Context, tx store.Tx) (store.Result, error) {
	res, err := a.Store.Commit(ctx, tx)
	a.wrote = a.wrote || err == nil && res.Committed
	return res, err
}
