package inspect

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/store"
)

func newStateWatch(c *cli.Flags) *cobra.Command {
	var f keyFlags
	cmd := &cobra.Command{
		Use:   "watch CLUSTER [KEY]",
		Short: "Print the values of all nodes, and every change",
		Long: `Prints the values that "tenure state list" would, and
then every change, one per line, tab-separated, until it is interrupted:

    present  NODE KEY VALUE
    ready                       all present values have been printed
    added    NODE KEY VALUE
    modified NODE KEY VALUE OLD
    deleted  NODE KEY OLD       the value was deleted, or its node is gone
    gap                         changes are missing, because the store has dropped them;
                                the next lines bring you up to date`,
		Example: `  tenure state watch workers load`,
		Args:    cli.AsUsed,
		RunE: func(cmd *cobra.Command, args []string) error {
			key, many, err := f.read(cmd, args)
			if err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			tell := func(ctx context.Context, st store.Store) iter.Seq2[cluster.Event, error] {
				v := cluster.NewView(st, args[0])
				if many {
					return v.WatchPrefix(ctx, key)
				}
				return v.Watch(ctx, key)
			}
			return untilInterrupted(cmd, c, tell, func(ev cluster.Event) error { return printStateEvent(c, cmd, args[0], ev) })
		},
	}
	f.add(cmd)
	return cmd
}

func printStateEvent(c *cli.Flags, cmd *cobra.Command, name string, ev cluster.Event) error {
	out := cmd.OutOrStdout()
	if c.JSON {
		return cli.PrintJSON(out, newStateEventJSON(name, ev))
	}
	parts := []string{ev.Kind.String()}
	if ev.Kind != cluster.Ready && ev.Kind != cluster.Gap {
		parts = append(parts, cli.Plain(ev.Node), cli.Plain(ev.Key))
	}
	value, old := eventValues(ev.Kind)
	if value {
		parts = append(parts, cli.Plain(string(ev.Value)))
	}
	if old {
		parts = append(parts, cli.Plain(string(ev.Old)))
	}
	_, err := fmt.Fprintln(out, strings.Join(parts, "\t"))
	return err
}

// eventValues reports whether events of kind k carry a new value and an old value. The event's fields cannot tell us that, because an empty
// value looks like a missing one.
func eventValues(k cluster.EventKind) (value, old bool) {
	switch k {
	case cluster.Present, cluster.Added:
		return true, false
	case cluster.Modified:
		return true, true
	case cluster.Deleted:
		return false, true
	}
	return false, false
}
