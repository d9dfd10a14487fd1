// Package campaign implements "tenure campaign". Some programs, such as databases, run on every host and only need to be told when to act
// as leader or follower. This command joins an election on their behalf, and runs a shell command (a hook) at each change of leader.
package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
)

const campaignHelp = `Calls a shell command, a hook, when this member is elected and at every other change of
leader. It is for programs that run on all members, as leader or as follower. To run a
program on the leader alone, use "tenure run".

If --on-elected fails, this member does not lead, and the next member takes over. Hooks find
the details of the change in their environment, such as TENURE_LEADER and TENURE_TOKEN.`

type campaignFlags struct {
	member.Flags
	hooks   map[string]*string // shell commands, keyed by flag name
	timeout time.Duration
	observe bool
	once    bool

	memberOnly []string // flags that cannot be combined with --observe
}

// maxHookTimeout is the maximum for --hook-timeout. A longer timeout is probably a mistake, because a leader whose hook hangs keeps the
// leadership for that long.
const maxHookTimeout = 24 * time.Hour

const (
	onElected  = "on-elected"
	onFollower = "on-follower"
	onLost     = "on-lost"
	onError    = "on-error"
)

// New returns the command "tenure campaign".
func New(c *cli.Flags) *cobra.Command {
	f := campaignFlags{Flags: member.Flags{Flags: c}, hooks: map[string]*string{}}
	cmd := &cobra.Command{
		Use:   "campaign NAME",
		Short: "Call hooks when this member is elected, and at every other change",
		Long:  campaignHelp,
		Example: `  tenure campaign db --endpoint "$(hostname):5432" --on-elected ./promote --on-follower './follow "$TENURE_ENDPOINT"'
  tenure campaign db --observe --on-follower 'echo "$TENURE_LEADER" >leader'`,
		Args: cli.OneElection,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd, args[0]); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			if !slices.ContainsFunc([]string{onElected, onFollower, onLost, onError}, cmd.Flags().Changed) {
				cli.MarkIgnored(cmd.Flags(), "without a hook; add one, such as --on-elected", "hook-timeout")
			}
			if f.observe && !f.NamesStore() { // an observer only reads
				cli.NoteNoStore(cmd)
				_ = f.Store.Set(stores.Local) // never fails
			}
			return f.run(cmd.Context(), args[0])
		},
	}
	f.Add(cmd, member.ElectionFlags())
	flags := cmd.Flags()
	f.memberOnly = []string{onElected, onLost, "once"}
	flags.VisitAll(func(flag *pflag.Flag) { // at this point, only the flags from f.Add are registered
		if flag.Name != "quiet" {
			f.memberOnly = append(f.memberOnly, flag.Name)
		}
	})
	for name, when := range map[string]string{
		onElected:  "this member is elected; if it fails, another leads",
		onFollower: "another member leads",
		onLost:     "this member no longer leads",
		onError:    "something failed and is retried",
	} {
		f.hooks[name] = flags.String(name, "", "command to run when "+when)
	}
	flags.DurationVar(&f.timeout, "hook-timeout", 30*time.Second, "time after which a hook is stopped and counts as failed")
	flags.BoolVar(&f.observe, "observe", false, "watch the election without taking part")
	flags.BoolVar(&f.once, "once", false, "end after the first term in which --on-elected succeeded")
	return cmd
}

// check reports flags that are invalid or would have no effect.
func (f *campaignFlags) check(cmd *cobra.Command, election string) error {
	if f.timeout <= 0 || f.timeout > maxHookTimeout {
		return fmt.Errorf("invalid --hook-timeout %v: want more than 0s and at most %v", f.timeout, maxHookTimeout)
	}
	if f.observe {
		return f.checkObserver(cmd)
	}
	return cmp.Or(cli.CheckName("election name", election), f.Check(cmd))
}

func (f *campaignFlags) checkObserver(cmd *cobra.Command) error {
	for _, name := range f.memberOnly {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s is for members, but --observe only watches the election: leave one of them out", name)
		}
	}
	if *f.hooks[onFollower] == "" {
		return errors.New("--observe needs --on-follower")
	}
	return nil
}
