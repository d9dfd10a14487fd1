package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/format/keyspace"
)

const resignHelp = `Makes a leader hand over to the next candidate, and prints the new leader. An operator gives NAME
and the leader's --id. The CMD of "tenure run" and the hooks of "tenure campaign" need neither. To
choose the next leader, use "tenure transfer".

The leader ends its work cleanly first and stays a candidate. If no other member waits, it goes
on leading, and the command fails.`

type resignFlags struct {
	*cli.Flags
	orders  cli.OrderFlags
	id      string
	timeout time.Duration
}

// NewResign returns the command "tenure resign".
func NewResign(c *cli.Flags) *cobra.Command {
	f := resignFlags{Flags: c, orders: cli.OrderFlags{Yes: true}} // no confirmation, since the member itself is asking
	cmd := &cobra.Command{
		Use:   "resign [NAME]",
		Short: "Make a leader hand over to the next candidate",
		Long:  resignHelp,
		Example: `  tenure resign
  tenure resign web --id host-a --reason "disk almost full"`,
		Args: cli.OptionalElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			election := os.Getenv("TENURE_ELECTION")
			if group := os.Getenv("TENURE_GROUP"); group != "" && (len(args) == 0 || args[0] == election) {
				return groupError(group, group)
			}
			if len(args) > 0 {
				election = args[0]
			}
			token, err := f.check(election)
			if err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			return f.resign(cmd, election, token)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.id, "id", "", "id of the member (default $TENURE_MEMBER)")
	flags.StringVar(&f.orders.Reason, "reason", "", "reason to show in status and logs")
	flags.DurationVar(&f.timeout, "timeout", transferTimeout, "how long to wait until another member leads")
	return cli.AcceptYes(cmd)
}

// check applies the default for --id and validates the arguments. It returns the token of the term to end, or 0 to end whichever term is
// current.
func (f *resignFlags) check(election string) (token tenure.Token, err error) {
	own := os.Getenv("TENURE_MEMBER")
	f.id = cmp.Or(f.id, own)
	switch {
	case election == "":
		return 0, errors.New("want the name of one election, because TENURE_ELECTION is not set")
	case f.id == "":
		return 0, errors.New("want --id ID, because TENURE_MEMBER is not set")
	case f.timeout <= 0:
		return 0, fmt.Errorf("invalid --timeout %v: want more than 0s", f.timeout)
	}
	if err := errors.Join(cli.CheckName("election name", election), cli.CheckName("--id", f.id), f.orders.Check()); err != nil {
		return 0, err
	}
	text := os.Getenv("TENURE_TOKEN")
	if text == "" || election != os.Getenv("TENURE_ELECTION") || f.id != own {
		return 0, nil // TENURE_TOKEN is unset, or is for another member or election
	}
	token, err = parseToken(text)
	if err != nil {
		return 0, fmt.Errorf("invalid TENURE_TOKEN %q: want the token that \"tenure run\" set", text)
	}
	return token, nil
}

func parseToken(text string) (tenure.Token, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err == nil && n <= 0 {
		err = strconv.ErrRange
	}
	return tenure.Token(n), err
}

func (f *resignFlags) resign(cmd *cobra.Command, election string, token tenure.Token) error {
	st, _, err := f.OpenForOrder(cmd)
	if err != nil {
		return err
	}
	defer func() { _ = st.Close() }() // all writes are already acknowledged
	if err := refuseGroup(cmd.Context(), st, election); err != nil {
		return err
	}
	tracker := &writeTrackingStore{Store: st}
	view := tenure.NewView(tracker, election)
	status, err := view.Status(cmd.Context())
	if err != nil && (status.Leader == nil || !errors.Is(err, tenure.ErrCorrupt)) { // a corrupt candidate record doesn't prevent resigning
		return err
	}
	if err := f.holds(status, token); err != nil {
		return withUnknown(cmd.Context(), st, election, cli.ExitWith(cli.ExitNobody, &tenure.Error{Op: "resign", Election: election, Err: err}))
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), f.timeout)
	defer cancel()
	next, err := f.handOver(ctx, view, status)
	switch {
	case err == nil:
		return f.PrintElected(cmd, election, next, tracker.wrote)
	case tracker.timedOutAfterWrite(ctx, err):
		return notWithin(f.id, f.timeout)
	default:
		return err
	}
}

// errNotLeading means that there is no term to end.
var errNotLeading = errors.New("does not lead")

// holds returns an error unless f.id is the leader and, if token is nonzero, has that token.
func (f *resignFlags) holds(s tenure.Status, token tenure.Token) error {
	switch {
	case s.Leader == nil:
		return fmt.Errorf("%s %w: the election has no leader", cli.Plain(f.id), errNotLeading)
	case s.Leader.Member != f.id:
		return fmt.Errorf("%s %w: %s", cli.Plain(f.id), errNotLeading, cli.LeaderText(*s.Leader))
	case token != 0 && token != s.Leader.Token:
		return fmt.Errorf("%s %w any more in the term of token %d: %s", cli.Plain(f.id), errNotLeading, token, cli.LeaderText(*s.Leader))
	}
	return nil
}

// handOver requests a transfer to the first waiting candidate, skipping any that have left since s was read.
func (f *resignFlags) handOver(ctx context.Context, view *tenure.View, s tenure.Status) (tenure.Leader, error) {
	fail := func(err error) error { return &tenure.Error{Op: "resign", Election: s.Election, Err: err} }
	if s.Paused != nil {
		return tenure.Leader{}, fail(fmt.Errorf("%w%s; %s goes on", tenure.ErrPaused, cli.ReasonText(*s.Paused), cli.Plain(f.id)))
	}
	for _, c := range s.Candidates {
		if c.State != string(keyspace.Waiting) {
			continue
		}
		next, err := view.Transfer(ctx, s.Leader.Token, c.Member, f.orders.Order())
		switch {
		case errors.Is(err, tenure.ErrNotCandidate):
			continue // the candidate has left in the meantime
		case errors.Is(err, tenure.ErrWentElsewhere), errors.Is(err, tenure.ErrChanged):
			if next.Member == f.id {
				return next, fail(fmt.Errorf("no other member took over: %s again", cli.LeaderText(next)))
			}
			return next, nil // a different member took over, which is just as good
		}
		return next, err
	}
	return tenure.Leader{}, fail(fmt.Errorf("no other member waits to take over; %s goes on leading", cli.Plain(f.id)))
}
