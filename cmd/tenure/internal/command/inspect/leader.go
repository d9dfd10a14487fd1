package inspect

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/store"
)

// NewLeader returns the command "tenure leader".
func NewLeader(c *cli.Flags) *cobra.Command {
	return &cobra.Command{
		Use:   "leader NAME",
		Short: "Print the leader of an election",
		Long: `Prints the id of the member that leads the election NAME and, after a tab, its endpoint if it
has one. If the election has no leader, standard output is empty and the exit code is 3.

If the leader's last heartbeat looks older than its TTL, the command waits for the next one, for
up to one TTL. If none comes, it reports that the election has no leader. If --store is a database
replica, it fails instead, because it cannot tell a dead leader from replication lag.`,
		Example: `  tenure leader web`,
		Args:    cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, url, err := c.Reading().Open(cmd.Context())
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // nothing was written
			var leader tenure.Leader
			var ok bool
			err = readProven(cmd, st, func(st store.Store) (err error) {
				leader, ok, err = tenure.NewView(st, args[0]).Read(cmd.Context())
				return err
			})
			switch {
			case err != nil:
				return err
			case !ok:
				if s := checkUnknown(cmd, st, url, args[0]); s.Paused != nil {
					cmd.PrintErrf("tenure: %s has no leader, because it is paused%s\n", cli.Plain(args[0]), cli.ReasonText(*s.Paused))
					noteIdleLocalStore(c, cmd, st)
				}
				return cli.ExitWith(cli.ExitNobody, nil)
			}
			return printLeader(c, cmd, args[0], leader)
		},
	}
}

func printLeader(c *cli.Flags, cmd *cobra.Command, election string, leader tenure.Leader) (err error) {
	switch {
	case c.JSON:
		return cli.PrintJSON(cmd.OutOrStdout(), snapshot.NewLeaderJSON(election, leader))
	case leader.Endpoint != "":
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\t%s\n", cli.Plain(leader.Member), cli.Plain(leader.Endpoint))
	default:
		_, err = fmt.Fprintln(cmd.OutOrStdout(), cli.Plain(leader.Member))
	}
	return err
}
