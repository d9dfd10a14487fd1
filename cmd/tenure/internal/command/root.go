package command

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/agent"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/campaign"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/cron"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/inspect"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/install"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/once"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/operate"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/run"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/serve"
)

const rootHelp = `Tenure elects one leader among processes, runs each scheduled job on one host, and spreads shards.

For a service, start "tenure run" on each host: one host runs it, and another takes over when it ends.
For a nightly job, let cron start "tenure once" on each host: only one of them runs it.
Give all hosts the same --store or TENURE_STORE. To try it on one host, use --store local.`

const rootExample = `  tenure run web --store local -- ./server
  tenure once backup --store postgres://db/app --schedule "0 3 * * *" -- ./backup.sh`

// NewRoot returns the command "tenure" with all commands below it.
func NewRoot() *cobra.Command { return newRoot(&cli.Flags{}) }

func newRoot(c *cli.Flags) *cobra.Command {
	var showVersion bool
	root := &cobra.Command{
		Use:           "tenure",
		Short:         "Leader election for programs",
		Long:          rootHelp,
		Example:       rootExample,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.ArbitraryArgs, // otherwise cobra reports unknown commands itself
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			return cmp.Or(cli.RefuseLogins(cmd, args), cli.RefuseUnexpanded(cmd, args))
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if showVersion && len(args) == 0 {
				return diagnose.PrintVersion(c, cmd)
			}
			return cli.CommandNeeded(cmd, args)
		},
	}
	root.Flags().BoolVar(&showVersion, "version", false, "print the version of this program")
	root.PersistentFlags().Var(&c.Store, "store", "store's URL, see \"tenure stores\" (default $TENURE_STORE)")
	cli.AllowLogin(root.PersistentFlags(), "store")
	root.PersistentFlags().BoolVar(&c.JSON, "json", false, "print JSON, a value per line")
	root.SetFlagErrorFunc(cli.FlagError)
	addGroups(root,
		commandGroup{"run", "Run programs", []*cobra.Command{run.New(c), once.New(c), cron.New(c), campaign.New(c), agent.New(c)}},
		commandGroup{"look", "See who leads", []*cobra.Command{
			inspect.NewStatus(c), inspect.NewLeader(c), inspect.NewWatch(c), inspect.NewWait(c), inspect.NewNodes(c), inspect.NewUI(c),
		}},
		commandGroup{"operate", "Change who leads", []*cobra.Command{
			operate.NewTransfer(c), operate.NewResign(c), operate.NewDepose(c),
			operate.NewDrain(c), operate.NewUndrain(c), operate.NewPause(c), operate.NewUnpause(c),
		}},
		commandGroup{"records", "See and change records", []*cobra.Command{
			inspect.NewJobs(c), inspect.NewShards(c), inspect.NewHistory(c), inspect.NewState(c),
		}},
		commandGroup{"more", "Set up stores and this program", []*cobra.Command{
			serve.NewServe(c), serve.NewServers(c), serve.NewSchema(),
			diagnose.NewVerify(c), diagnose.NewBench(c), operate.NewMove(c), install.New(c), diagnose.NewVersion(c),
		}},
	)
	root.AddCommand(diagnose.NewVictim(c), newStores(), newHTTP(), newEnvironment(), newExitCodes())
	addCompletion(root, c)
	useOurHelp(root)
	return root
}
