package inspect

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
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/storectx/staleleases"
	"github.com/tenure-go/tenure/store"
)

const waitHelp = `Waits until the election NAME has a leader, and prints it as "tenure leader" does.

    --for leader    until any member leads (the default)
    --for ID        until the member ID leads; write id:ID if it is called "leader" or "change"
    --for change    until a new term begins, with any leader

It keeps waiting while the store is unreachable. If the leader's last heartbeat looks older than
its TTL, the command waits for the next heartbeat, or for another leader.`

// waitCondition is the event that "tenure wait" waits for.
type waitCondition struct {
	member string       // the member that must lead; "" means any
	change bool         // wait for a new term
	after  tenure.Token // if change is set, the token to exceed; 0 means the current token
}

type waitFlags struct {
	*cli.Flags
	until   string
	token   int64
	timeout time.Duration
}

// NewWait returns the command "tenure wait".
func NewWait(c *cli.Flags) *cobra.Command {
	f := waitFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "wait NAME",
		Short: "Wait for any leader, a given one, or the next one",
		Long:  waitHelp,
		Example: `  tenure wait web --timeout 1m
  token=$(tenure leader web --json | jq .token)
  tenure wait web --for change --token "$token"`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			want, err := f.parse(cmd)
			if err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			cli.MarkIgnoredZero(cmd.Flags(), "token", `the command waits for a term after the current one; pass a token from "tenure leader --json"`)
			cli.WarnIgnored(cmd)
			return f.wait(cmd, args[0], want)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.until, "for", "leader", "what to wait for")
	flags.Int64Var(&f.token, "token", 0, "with --for change: wait for a term after this one (default the current one)")
	flags.DurationVar(&f.timeout, "timeout", 0, "how long to wait (default forever)")
	return cmd
}

func (f *waitFlags) parse(cmd *cobra.Command) (waitCondition, error) {
	want := waitCondition{after: tenure.Token(f.token)}
	switch f.until {
	case "leader":
	case "change":
		want.change = true
	default:
		want.member = strings.TrimPrefix(f.until, "id:")
		if err := cli.CheckName("--for", want.member); err != nil {
			return want, err
		}
	}
	if err := cli.CheckToken(f.token); err != nil {
		return want, err
	}
	switch {
	case cmd.Flags().Changed("token") && !want.change:
		return want, errors.New("--token needs --for change")
	case f.timeout < 0 || f.timeout == 0 && cmd.Flags().Changed("timeout"):
		return want, fmt.Errorf("invalid --timeout %v: want more than 0s, or leave it out to wait forever", f.timeout)
	}
	return want, nil
}

func (f *waitFlags) wait(cmd *cobra.Command, election string, want waitCondition) error {
	ctx, cancel := cmd.Context(), context.CancelFunc(func() {})
	if f.timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, f.timeout)
	}
	defer cancel()
	st, _, err := f.Reading().OpenWithRetry(ctx, func(error) {}) // report only the final result
	if err == nil {
		defer func() { _ = st.Close() }() // nothing was written
		noteIdleLocalStore(f.Flags, cmd, st)
		var leader tenure.Leader
		if leader, err = want.wait(ctx, st, election); err == nil {
			return printLeader(f.Flags, cmd, election, leader)
		}
	}
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return cli.ExitWith(cli.ExitTimeout, fmt.Errorf("%s: %s within %v", cli.Plain(election), want, f.timeout))
	}
	return err
}

// wait waits for the event and returns the leader.
func (a waitCondition) wait(ctx context.Context, st store.Store, election string) (tenure.Leader, error) {
	after, begun := a.after, !a.change || a.after != 0
	fresh := false // whether the event occurred after the wait began
	for ev, err := range tenure.NewView(st, election).Observe(ctx) {
		switch {
		case err != nil:
			return tenure.Leader{}, err
		case !begun: // the first event describes the current state
			after, begun = ev.Leader.Token, true
		case ev.Kind == tenure.Elected && ev.Leader.Token > after && (a.member == "" || a.member == ev.Leader.Member):
			state, err := checkTerm(ctx, st, election, ev.Leader.Token)
			if err != nil || state == termLives || state == termEnded && fresh { // a new term counts even if it has already ended
				return ev.Leader, err
			}
		}
		fresh = true
	}
	return tenure.Leader{}, ctx.Err() // unreachable: Observe always ends with an error
}

// termState is the result of checkTerm.
type termState int

const (
	termEnded termState = iota // the term was already over when it was checked
	termLives
	termSilent // the leader sent no heartbeat for a full TTL
)

// checkTerm determines whether the term with the given token is still alive. It blocks only while the leader's heartbeat looks overdue or
// the store is unreachable.
func checkTerm(ctx context.Context, st store.Store, election string, token tenure.Token) (state termState, err error) {
	key := keyspace.SeatKey(election)
	err = store.Await(ctx, func(ctx context.Context) error {
		bounded, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		l, err := st.List(bounded, store.Keys(key))
		seat := l.Entry(key)
		if err != nil || seat == nil || seat.Modified != token {
			return err
		}
		dead, err := store.AwaitOverdue(staleleases.WithSkip(ctx, func(s staleleases.Suspect) bool { return s.ID != seat.Lease }), st)
		switch {
		case slices.Contains(dead, seat.Lease):
			state = termSilent
			return store.ErrUnavailable // retry: a lagging replica may catch up without sending an event
		case err != nil && !errors.Is(err, store.ErrDenied): // the user may be allowed to read entries but not heartbeats
			return err
		}
		state = termLives
		return nil
	}, nil)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return state, err
}

// String describes the event that did not happen, for use in the timeout error.
func (a waitCondition) String() string {
	switch {
	case a.change:
		return "no new term began"
	case a.member != "":
		return cli.Plain(a.member) + " did not become leader"
	}
	return "no member became leader"
}
