package operate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/protocol"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// NewDrain returns the command "tenure drain".
func NewDrain(c *cli.Flags) *cobra.Command {
	var f cli.OrderFlags
	cmd := &cobra.Command{
		Use:   "drain MEMBER",
		Short: "Take a member out of service, for maintenance",
		Long: `Makes MEMBER hand over its leadership in all elections and all its shards, and take none until
"tenure undrain MEMBER", even if it restarts. Use it before maintenance of a host.

Each leadership passes to the next member once the member's work has ended cleanly. ("tenure
run" sends TERM to its CMD, which has its --grace, and then waits.) tenure drain does not wait
for this. MEMBER need not be running, but an unknown name gets a warning. Asks first.

For "tenure cron" and "tenure once", MEMBER is the name of the host. That host then begins no
scheduled run. While all hosts of a job are drained, the job misses its times.`,
		Example: `  tenure drain host-b --reason "kernel update"`,
		Args:    cli.OneMember,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.Check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			st, _, err := c.Open(cmd.Context())
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // every write is acknowledged already
			if isUnknown(cmd.Context(), st, args[0]) {
				cmd.PrintErrf("tenure: warning: no running member and no host of a job is named %s; "+
					"check the name with \"tenure status\" or \"tenure jobs\", and undo a mistake with \"tenure undrain\"\n", cli.Plain(args[0]))
			}
			if err := confirmDrain(cmd.Context(), &f, st, args[0]); err != nil {
				return err
			}
			order := f.Order()
			if err := tenure.Drain(cmd.Context(), st, args[0], order); err != nil {
				return err
			}
			return c.PrintOrder(cmd, cli.Plain(args[0])+" is draining: it gives up its leaderships, and takes none until it is undrained",
				cli.OrderJSON{Event: "draining", Member: args[0], ReasonJSON: cli.NewReasonJSON(order)})
		},
	}
	f.Add(cmd)
	cmd.Flags().Lookup("reason").Usage = "reason to show in history and logs"
	return cmd
}

// isUnknown reports whether a name is neither the ID of a running member nor a host of a job. It may then be misspelt.
// If the store cannot tell within a moment, the result is false: the drain matters more than the warning.
func isUnknown(ctx context.Context, st store.Store, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if members, err := st.List(ctx, store.Keys(protocol.MemberKey(name))); err != nil || len(members.Entries) > 0 {
		return false
	}
	jobs, err := once.Jobs(ctx, st)
	return err == nil && !slices.ContainsFunc(jobs, func(j once.Job) bool {
		return slices.Contains(j.Replicas, name) || slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.Host == name })
	})
}

func confirmDrain(ctx context.Context, f *cli.OrderFlags, st store.Store, member string) error {
	if f.Yes {
		return nil
	}
	all, err := tenure.Survey(ctx, st)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) { // all has every readable election
		return err
	}
	groups, err := shard.Groups(ctx, st)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) { // as above
		return err
	}
	leads := seatsOf(all, groups, member)
	if leads == "" {
		leads = "nothing"
	}
	return f.Confirm("%s leads %s.\nDrain it?", cli.Plain(member), leads)
}

// seatsOf returns the names of the elections that a member leads, and of the groups in which it holds shards.
func seatsOf(all []tenure.Status, groups []shard.Status, member string) string {
	var names []string
	for _, s := range all {
		if s.Leader != nil && s.Leader.Member == member && !shard.IsPart(s.Election, groups) {
			names = append(names, cli.Plain(s.Election))
		}
	}
	for _, g := range groups {
		for _, m := range g.Members {
			if m.ID == member && len(m.Shards) > 0 {
				names = append(names, fmt.Sprintf("%s (%d of its shards)", cli.Plain(g.Group), len(m.Shards)))
			}
		}
	}
	return strings.Join(names, ", ")
}

// NewUndrain returns the command "tenure undrain".
func NewUndrain(c *cli.Flags) *cobra.Command {
	return cli.AcceptYes(&cobra.Command{
		Use:     "undrain MEMBER",
		Short:   "Let a member lead again",
		Long:    `Lets MEMBER lead again after "tenure drain MEMBER". If it is not drained, nothing changes.`,
		Example: `  tenure undrain host-b`,
		Args:    cli.OneMember,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, _, err := c.Open(cmd.Context())
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // every write is acknowledged already
			if err := tenure.Undrain(cmd.Context(), st, args[0]); err != nil {
				return err
			}
			return c.PrintOrder(cmd, cli.Plain(args[0])+" is back in service, and may lead", cli.OrderJSON{Event: "undrained", Member: args[0]})
		},
	})
}
