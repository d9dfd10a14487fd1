package operate

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/store"
)

// NewPause returns the command "tenure pause".
func NewPause(c *cli.Flags) *cobra.Command {
	var f cli.OrderFlags
	cmd := &cobra.Command{
		Use:   "pause NAME",
		Short: "Pause an election, a job or a group of shards",
		Long: `Pauses the election, job or group NAME on all hosts, until "tenure unpause NAME". You can pause
a name before anything uses it. The command asks for confirmation.

In an election, the current leader stays. When its term ends, no member takes over. In a group,
members keep their shards, and no shard gets a new holder.

A job begins no run, not even a manual one. A run in progress continues; to stop it, use
"tenure jobs NAME --stop". A run that comes due waits, and is missed if the pause lasts until its
--wait-timeout or the next scheduled time.

If the store does not confirm the pause, it may still take effect, but not after a later "tenure
unpause".`,
		Example: `  tenure pause web --reason "database upgrade"
  tenure pause backup --reason "disk swap"`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.Check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			st, _, err := c.OpenForOrder(cmd)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			group, err := wholeGroup(cmd.Context(), st, args[0])
			if err != nil {
				return err
			}
			if s, _ := findShard(cmd.Context(), st, args[0]); s != nil { // any other name below a group's can be paused in advance
				return fmt.Errorf(`%s is a shard, which cannot be paused alone: pause its whole group with "%s"`,
					cli.Plain(args[0]), name.Command("tenure pause", s.status.Group))
			}
			view := tenure.NewView(st, args[0])
			job := !group && isJob(cmd.Context(), st, args[0])
			if err := confirmPause(cmd.Context(), &f, view, args[0], group, job); err != nil {
				return err
			}
			before, _ := readOrder(cmd.Context(), st, keyspace.PauseKey(args[0]))
			unknown := !group && !job && unused(cmd.Context(), st, view, args[0])
			if unknown {
				notef(cmd, "%s has no members, and is not a job or group of shards; check the name, unless you are pausing it in advance%s",
					cli.Plain(args[0]), cli.ReadElections(cmd.Context(), st).Near(args[0]))
			}
			order := f.Order()
			if err := view.Pause(cmd.Context(), order); err != nil {
				return err
			}
			text, changed := " is paused: no member can be elected until it is unpaused", true
			switch {
			case before != nil:
				text, changed = repeated("paused", before.Order, order)
			case group:
				text = " is paused: no shard gets a new holder until it is unpaused"
			case job:
				text = " is paused: no run begins until it is unpaused"
			case unknown:
				text = " is paused in advance"
			}
			if unknown {
				text += "; no job, group or election with members has this name"
			}
			return c.PrintOrder(cmd, cli.Plain(args[0])+text,
				cli.OrderJSON{Event: "paused", Election: args[0], ReasonJSON: snapshot.NewReasonJSON(order), Changed: changed})
		},
	}
	f.Add(cmd)
	return cmd
}

// isJob reports whether the store has a job with this name. It returns false on error.
func isJob(ctx context.Context, st store.Store, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, cli.HintTime)
	defer cancel()
	_, err := once.ReadJob(ctx, st, name)
	return err == nil
}

// unused reports whether an election has no members and is not a job. It returns false on error.
func unused(ctx context.Context, st store.Store, view *tenure.View, election string) bool {
	if s, err := view.Status(ctx); err != nil || s.Leader != nil || s.Vacancy != nil || len(s.Candidates) > 0 {
		return false
	}
	_, err := once.ReadJob(ctx, st, election)
	return errors.Is(err, once.ErrNoJob)
}

func confirmPause(ctx context.Context, f *cli.OrderFlags, view *tenure.View, election string, group, job bool) error {
	if f.Yes {
		return nil
	}
	if group {
		return f.Confirm("%s, and its current holders will keep running.\nPause it, so that no shard gets a new holder?", cli.GroupText(election, election))
	}
	if job {
		return f.Confirm("%s is a job, and a run in progress will continue.\nPause it, so that no run begins?", cli.Plain(election))
	}
	leader, ok, err := view.Read(ctx)
	if err != nil {
		return err
	}
	now := "the election has no leader"
	if ok {
		now = cli.LeaderText(leader) + ", and goes on"
	}
	return f.Confirm("%s: %s.\nPause it, so that no member can be elected?", cli.Plain(election), now)
}

// NewUnpause returns the command "tenure unpause".
func NewUnpause(c *cli.Flags) *cobra.Command {
	return cli.AcceptYes(&cobra.Command{
		Use:   "unpause NAME",
		Short: "End the pause of an election, a job or a group",
		Long: `Ends "tenure pause NAME". An election can elect a leader again, a job can begin runs, and a group
can assign shards.

If the store does not confirm the order, it may still take effect. It never ends a later pause.`,
		Example:    `  tenure unpause web`,
		SuggestFor: []string{"resume"},
		Args:       cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, _, err := c.OpenForOrder(cmd)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			view := tenure.NewView(st, args[0])
			before, unread := readOrder(cmd.Context(), st, keyspace.PauseKey(args[0]))
			if err := view.Unpause(cmd.Context()); err != nil {
				return err
			}
			text, changed := " is no longer paused: members can be elected again", before != nil || unread != nil
			if !changed {
				text = " was not paused; nothing has changed"
				warnOfOtherPauses(cmd, st, args[0])
			} else if isJob(cmd.Context(), st, args[0]) {
				text = " is no longer paused: runs can begin again"
			}
			return c.PrintOrder(cmd, cli.Plain(args[0])+text, cli.OrderJSON{Event: "unpaused", Election: args[0], Changed: changed})
		},
	})
}

// warnOfOtherPauses lists the paused elections, in case the user meant one of them. It ignores errors, because the command has already
// succeeded.
func warnOfOtherPauses(cmd *cobra.Command, st store.Store, typed string) {
	if unknown := cli.ReadElections(cmd.Context(), st).Unknown(typed); unknown != "" {
		warnf(cmd, "%s", unknown)
	}
	l, _ := listWithin(cmd.Context(), st, store.Prefix(keyspace.PausePrefix))
	var paused []string
	for _, e := range l.Entries {
		if order, _ := keyspace.DecodeControl(e.Value); order.Move == "" { // skip pauses set by a move: lifting one risks two leaders
			paused = append(paused, keyspace.Unescape(strings.TrimPrefix(e.Key, keyspace.PausePrefix)))
		}
	}
	if len(paused) > 0 {
		warnf(cmd, "these names are paused: %s", cli.Nearest(paused, typed))
	}
}
