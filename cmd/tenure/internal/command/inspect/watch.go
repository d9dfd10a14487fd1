package inspect

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/store"
)

// NewWatch returns the command "tenure watch".
func NewWatch(c *cli.Flags) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "watch NAME",
		Short: "Print every change of leader",
		Long: `Prints the current leader of the election NAME and every change, one per line, until it is
interrupted:

    elected MEMBER token N [ENDPOINT]
    vacant
    vacant: MEMBER, token N, was deposed by OPERATOR: REASON
    gap                   changes may be missing, because the store has dropped them

If all members are dead, "vacant" follows within two TTLs. It takes a TTL to notice that heartbeats
have stopped, so the command can name a dead leader during its first TTL. If --store is a database
replica, it keeps the last leader, because it cannot tell a dead leader from replication lag.`,
		Example: `  tenure watch web
  tenure watch db --write /run/db-leader`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("write") {
				f, err := newLeaderFile(c, args[0], file)
				if err != nil {
					return err
				}
				return f.keep(cmd)
			}
			observe := func(ctx context.Context, st store.Store) iter.Seq2[tenure.Event, error] {
				return tenure.NewView(st, args[0]).Observe(ctx)
			}
			return untilInterrupted(cmd, c, observe, func(ev tenure.Event) error { return printEvent(c, cmd, args[0], ev) })
		},
	}
	cmd.Flags().StringVar(&file, "write", "", "keep the current leader in this file, and print nothing")
	return cmd
}

// untilInterrupted opens the store and passes each event from the tell iterator to the show function, until the command is interrupted.
func untilInterrupted[T any](cmd *cobra.Command, c *cli.Flags, tell func(context.Context, store.Store) iter.Seq2[T, error], show func(T) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	st, err := awaitStore(ctx, c, cmd)
	if err != nil || st == nil {
		return err
	}
	defer func() { _ = st.Close() }() // nothing was written
	for ev, err := range tell(ctx, st) {
		if errors.Is(err, context.Canceled) {
			return nil
		}
		if err == nil {
			err = show(ev)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitStore opens the store for reading, and retries for as long as the store is unavailable. It
// returns nil if ctx ends first.
func awaitStore(ctx context.Context, c *cli.Flags, cmd *cobra.Command) (store.Store, error) {
	trouble := stores.OnNews(func(err error) { cmd.PrintErrf("tenure: %s; waiting for it\n", cli.OneLine(err.Error())) })
	st, _, err := c.Reading().OpenWithRetry(ctx, trouble)
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil, nil // interrupted by the user, which is not an error
	}
	if err == nil {
		noteIdleLocalStore(c, cmd, st)
	}
	return st, err
}

func printEvent(c *cli.Flags, cmd *cobra.Command, election string, ev tenure.Event) error {
	out := cmd.OutOrStdout()
	if c.JSON {
		return cli.PrintJSON(out, cli.NewEventJSON(election, ev))
	}
	line := ev.Kind.String()
	if ev.Vacancy != nil {
		line += ": " + cli.VacancyText(*ev.Vacancy)
	}
	if ev.Kind == tenure.Elected {
		line += fmt.Sprintf(" %s token %d", cli.Plain(ev.Leader.Member), ev.Leader.Token)
		if ev.Leader.Endpoint != "" {
			line += " " + cli.Plain(ev.Leader.Endpoint)
		}
	}
	_, err := fmt.Fprintln(out, line)
	return err
}
