package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

const deposeHelp = `Ends the leadership of a member that does not respond, because it hangs or its host cannot be
reached. If the leader is alive, its work ends abruptly ("tenure run" kills its CMD): use
"tenure transfer" for a clean hand-over.

The next member leads once the old leader confirms that it has stopped, or else after a little more
than its TTL. You need not make sure that the old leader is dead. The command asks for confirmation.

NAME may also be GROUP/SHARD, to end the term of one shard that hangs. The command then waits
until the holder has given the shard back, for up to a minute, or for --wait if that is longer.`

type deposeFlags struct {
	*cli.Flags
	cli.OrderFlags
	token int64
	wait  time.Duration
}

// NewDepose returns the command "tenure depose".
func NewDepose(c *cli.Flags) *cobra.Command {
	f := deposeFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "depose NAME",
		Short: "End the leadership of a member that does not respond",
		Long:  deposeHelp,
		Example: `  tenure depose web
  tenure depose orders/7
  tenure depose web --yes --wait 1m`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			cli.MarkIgnoredZero(cmd.Flags(), "token", `whichever member leads will be deposed; give a token from "tenure leader --json"`)
			cli.WarnIgnored(cmd)
			return f.depose(cmd, args[0])
		},
	}
	f.Add(cmd)
	cmd.Flags().Int64Var(&f.token, "token", 0, "depose only a leader with this token")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "wait up to this long for the next leader, and print it")
	return cmd
}

func (f *deposeFlags) check() error {
	if f.wait < 0 {
		return fmt.Errorf("invalid --wait %v: want 0s or more", f.wait)
	}
	if err := cli.CheckToken(f.token); err != nil {
		return err
	}
	return f.Check()
}

func (f *deposeFlags) depose(cmd *cobra.Command, election string) error {
	st, _, err := f.OpenForOrder(cmd)
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // all writes are already acknowledged
	if s, err := findShard(cmd.Context(), st, election); err != nil {
		return err
	} else if s != nil {
		return f.deposeShard(cmd, s)
	}
	group, err := wholeGroup(cmd.Context(), st, election)
	if err != nil {
		return err
	}
	if group {
		cmd.PrintErrf("tenure: %s: this replaces only its planner; to move a shard, depose %s/SHARD\n", cli.GroupText(election, election), cli.Plain(election))
	}
	view := tenure.NewView(st, election)
	status, err := view.Status(cmd.Context())
	if err != nil {
		return err
	}
	vacancy, text := status.Vacancy, "the seat is already vacant: "
	if vacancy == nil {
		leader, err := currentLeader("depose", status, tenure.Token(f.token))
		if err != nil {
			return withUnknown(cmd.Context(), st, election, err)
		}
		if err := f.Confirm("%s: %s%s.\nDepose it?", cli.Plain(election), cli.LeaderText(leader), pausedNote(status)); err != nil {
			return err
		}
		vacancy, text = &tenure.Vacancy{Victim: leader, Reason: f.Order()}, "the seat is vacant: "
	}
	token := cmp.Or(tenure.Token(f.token), vacancy.Victim.Token)
	if err := view.Depose(cmd.Context(), token, f.Order()); err != nil {
		return withCode(err)
	}
	if f.JSON {
		err = printVacancyJSON(cmd, election, vacancy, status.Vacancy == nil)
	} else {
		_, err = fmt.Fprintln(cmd.OutOrStdout(), text+cli.VacancyText(*vacancy))
	}
	if err != nil || f.wait == 0 {
		return err
	}
	return f.next(cmd, view, status, vacancy.Victim.Token)
}

func printVacancyJSON(cmd *cobra.Command, election string, v *tenure.Vacancy, changed bool) error {
	event := cli.NewEventJSON(election, tenure.Event{Kind: tenure.Vacant, Vacancy: v})
	return cli.PrintJSON(cmd.OutOrStdout(), cli.OutcomeJSON{EventJSON: event, Changed: changed})
}

// next waits for the next leader and prints it.
func (f *deposeFlags) next(cmd *cobra.Command, view *tenure.View, before tenure.Status, token tenure.Token) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), f.wait)
	defer cancel()
	leader, err := view.Wait(ctx, token)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no member was elected within %v%s", f.wait, pausedNote(before))
	}
	if err != nil {
		return err
	}
	return f.PrintElected(cmd, before.Election, leader, before.Vacancy == nil)
}

// pausedNote returns a note if the election is paused, since no new leader can then be elected. Otherwise it returns "".
func pausedNote(s tenure.Status) string {
	if s.Paused == nil {
		return ""
	}
	return fmt.Sprintf("; the election is paused%s", cli.ReasonText(*s.Paused))
}
