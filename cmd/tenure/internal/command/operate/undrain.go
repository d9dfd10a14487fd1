package operate

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

// NewUndrain returns the command "tenure undrain".
func NewUndrain(c *cli.Flags) *cobra.Command {
	var host string
	cmd := &cobra.Command{
		Use:   "undrain [MEMBER] [--host HOST]",
		Short: "Let a host or a member lead again",
		Long: `Lets MEMBER lead again after "tenure drain MEMBER". If it is not drained, the
command lists the drains that exist, and succeeds.

With --host it ends "tenure drain --host HOST", even for members that do not
run. A member that was also drained by its id stays drained; if it is running,
the command warns about that.

If the store does not confirm the order, it may still take effect. It never ends
a later drain.`,
		Example: `  tenure undrain --host host-b
  tenure undrain host-b-web`,
		Args: memberOrHost,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, _, err := c.OpenForOrder(cmd)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			if host != "" {
				return undrainHost(cmd, c, st, host)
			}
			return undrainMember(cmd, c, st, args[0])
		},
	}
	cmd.Flags().StringVar(&host, "host", "", "end the drain of this host")
	return cli.AcceptYes(cmd)
}

func undrainMember(cmd *cobra.Command, c *cli.Flags, st store.Store, member string) error {
	ctx := cmd.Context()
	before, unread := readOrder(ctx, st, keyspace.DrainKey(member))
	host := drainedHostOf(ctx, st, member)
	if err := tenure.Undrain(ctx, st, member); err != nil {
		return err
	}
	changed, text := before != nil || unread != nil, " is no longer drained"
	switch {
	case host != "":
		warnf(cmd, "the host %s stays drained, and so does each member that starts there; to undo, run: %s", cli.Plain(host), undrainLine(host))
		text = " is no longer drained itself, but the drain of its host remains"
		if !changed {
			text = " has no drain of its own; nothing has changed"
		} else if before != nil && before.Host != "" {
			text = " may work again for now, but the drain of the host " + cli.Plain(host) + " remains"
		}
	case !changed:
		text = " was not drained; nothing has changed"
		if isUnknown(ctx, st, member) {
			warnf(cmd, "no running member or job host is named %s", cli.Plain(member))
		}
		warnOfOtherDrains(cmd, st, member)
	case isUnknown(ctx, st, member):
		text += "; no member with this id is running"
	}
	return c.PrintOrder(cmd, cli.Plain(member)+text, cli.OrderJSON{Event: "undrained", Member: member, Changed: changed})
}

// warnOfOtherDrains lists the existing drains, in case the user meant one of them. It ignores errors, because the command has already
// succeeded.
func warnOfOtherDrains(cmd *cobra.Command, st store.Store, typed string) {
	ctx, cancel := context.WithTimeout(cmd.Context(), cli.HintTime)
	defer cancel()
	drains, _ := snapshot.ReadDrains(ctx, st)
	names := func(hosts bool) (all []string) {
		for _, d := range slices.DeleteFunc(slices.Clone(drains), func(d snapshot.Drain) bool { return d.Host != hosts }) {
			all = append(all, d.Name)
		}
		return all
	}
	if ids := names(false); len(ids) > 0 {
		warnf(cmd, `these names are drained: %s; to undo, run "tenure undrain NAME"`, cli.Nearest(ids, typed))
	}
	if hosts := names(true); len(hosts) > 0 {
		warnf(cmd, `these hosts are drained: %s; to undo, run "tenure undrain --host HOST"`, cli.Nearest(hosts, typed))
	}
}
