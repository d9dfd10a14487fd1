package inspect

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

const stateHelp = `The nodes of a cluster publish values, each under a key. A value disappears when its node leaves
or dies.`

// NewState returns the command "tenure state".
func NewState(c *cli.Flags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "state",
		Short: "Read and set the values that the nodes of a cluster publish",
		Long:  stateHelp,
		Example: `  tenure state list workers load
  tenure state put workers host-a shards 1,2,3`,
		Args: cobra.ArbitraryArgs, // let CommandNeeded report an unknown subcommand, not cobra
		RunE: cli.CommandNeeded,
	}
	cmd.AddCommand(newStateGet(c), newStateList(c), newStateWatch(c), newStatePut(c), newStateDelete(c))
	return cmd
}

func newStateGet(c *cli.Flags) *cobra.Command {
	return &cobra.Command{
		Use:   "get CLUSTER NODE KEY",
		Short: "Print one value",
		Long: `Prints the value of NODE under KEY, byte for byte and without a newline after it. It is an error
if NODE is not alive.`,
		Example: `  tenure state get workers host-a load`,
		Args:    cli.AsUsed,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, id, key := args[0], args[1], args[2]
			return withCluster(cmd, c, false, name, func(v *cluster.View) error {
				data, ok, err := v.GetFrom(cmd.Context(), id, key)
				switch {
				case err != nil:
					return err
				case !ok:
					return cli.ExitWith(cli.ExitNoKey, nil)
				case c.JSON:
					return cli.PrintJSON(cmd.OutOrStdout(), newValueJSON(name, cluster.Value{Node: id, Key: key, Data: data}))
				}
				_, err = cmd.OutOrStdout().Write(data)
				return err
			})
		},
	}
}

// keyFlags are the flags that select keys.
type keyFlags struct{ prefix string }

func (f *keyFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.prefix, "prefix", "", "instead of KEY: all keys that begin with this (default all keys)")
	cli.AllowEmpty(cmd.Flags(), "prefix")
}

// read returns the key selected by the KEY argument or --prefix. If many is true, key is a prefix.
func (f *keyFlags) read(cmd *cobra.Command, args []string) (key string, many bool, err error) {
	switch {
	case len(args) == 1:
		return f.prefix, true, cli.CheckText("--prefix", f.prefix, 0, cluster.MaxKey)
	case cmd.Flags().Changed("prefix"):
		return "", false, errors.New("both KEY and --prefix are given: leave one of them out")
	}
	return args[1], false, nil
}
