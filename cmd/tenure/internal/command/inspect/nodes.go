package inspect

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/store"
)

// NewNodes returns the command "tenure nodes".
func NewNodes(c *cli.Flags) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:   "nodes CLUSTER",
		Short: "Print the nodes of a cluster",
		Long: `Prints the live nodes of CLUSTER, sorted by id, and which of them leads.

With --watch, prints the current nodes and each change, one per line, until it is
interrupted:

    present NODE ROLE ENDPOINT VERSION TAGS STARTED
    ready                 all present nodes have been printed
    joined  NODE ...
    changed NODE ...      for example its role or tags; the line shows the new values
    left    NODE ...      it was stopped
    expired NODE ...      it died, or was cut off for too long
    gone    NODE ...      it left or expired; which of the two was not seen
    gap                   changes are missing, because the store has dropped them; the next
                          lines bring you up to date

In JSON, "now" is the node in the form that "nodes" prints without --watch, and "old" its form
before the change.`,
		Example: `  tenure nodes workers
  tenure nodes workers --watch --json`,
		Args: cli.AsUsed,
		RunE: func(cmd *cobra.Command, args []string) error {
			name := args[0]
			if watch {
				tell := func(ctx context.Context, st store.Store) iter.Seq2[cluster.NodeEvent, error] {
					return cluster.NewView(st, name).WatchNodes(ctx)
				}
				return untilInterrupted(cmd, c, tell, func(ev cluster.NodeEvent) error { return printNodeEvent(c, cmd, name, ev) })
			}
			return listNodes(c, cmd, name)
		},
	}
	cmd.Flags().BoolVar(&watch, "watch", false, "keep running, and print every change")
	return cmd
}

func listNodes(c *cli.Flags, cmd *cobra.Command, name string) error {
	st, _, err := c.Reading().Open(cmd.Context())
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // nothing was written
	var nodes []cluster.Info
	err = readLiving(cmd, st, listTimeout, func(st store.Store) (err error) {
		nodes, err = cluster.NewView(deadLeaseFilter{Store: st}, name).Nodes(cmd.Context()) // only readLiving should wait
		return err
	})
	if printed := printNodes(c, cmd, name, nodes); printed != nil {
		return printed
	}
	if err == nil && len(nodes) == 0 {
		cli.NoteNoStore(cmd)
		return cli.ExitWith(cli.ExitNobody, nil)
	}
	return err
}

// withCluster opens the store, calls fn with a view of the named cluster, and closes the store. The order argument must be true if fn
// writes to the store.
func withCluster(cmd *cobra.Command, c *cli.Flags, order bool, name string, fn func(*cluster.View) error) error {
	st, _, err := c.OpenToReadOr(cmd, order)
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }()                    // all writes are already acknowledged
	if err = fn(cluster.NewView(st, name)); err != nil { // a missing node or value may mean the wrong store
		cli.NoteNoStore(cmd)
	}
	return err
}

func printNodes(c *cli.Flags, cmd *cobra.Command, name string, nodes []cluster.Info) error {
	if c.JSON {
		for _, n := range nodes {
			if err := cli.PrintJSON(cmd.OutOrStdout(), NewNodeJSON(name, n)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(nodes) == 0 {
		return nil
	}
	w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "NODE\tROLE\tENDPOINT\tVERSION\tTAGS\tSTARTED") //nolint:errcheck // Flush returns the error
	for _, n := range nodes {
		fmt.Fprintln(w, nodeCells(n)) //nolint:errcheck // Flush returns the error
	}
	return w.Flush()
}

func printNodeEvent(c *cli.Flags, cmd *cobra.Command, name string, ev cluster.NodeEvent) error {
	out := cmd.OutOrStdout()
	if c.JSON {
		return cli.PrintJSON(out, newNodeEventJSON(name, ev))
	}
	line := ev.Kind.String()
	if ev.Kind != cluster.NodesReady && ev.Kind != cluster.NodesGap {
		line += "\t" + nodeCells(ev.Node)
	}
	_, err := fmt.Fprintln(out, line)
	return err
}

// nodeCells returns the columns of a node, separated by tabs.
func nodeCells(n cluster.Info) string {
	cell := func(text string) string {
		if text == "" {
			return "-"
		}
		return cli.Plain(text)
	}
	var tags []string
	for _, k := range slices.Sorted(maps.Keys(n.Tags)) {
		tags = append(tags, cli.Plain(k)+"="+cli.Plain(n.Tags[k]))
	}
	return strings.Join([]string{
		cli.Plain(n.ID), cell(string(n.Role)), cell(n.Endpoint), cell(n.Version),
		cmp.Or(strings.Join(tags, ","), "-"), n.Started.UTC().Format(time.RFC3339),
	}, "\t")
}
