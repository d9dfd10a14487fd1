package operate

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
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/once"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

const drainHelp = `Makes MEMBER, or all members of a host, hand over their leaderships and shards, and take none
until "tenure undrain", even after a restart. Use --host before the reboot of a host. It also
applies to members that start there later, and to the jobs of "tenure cron" and "tenure once":
the host begins no scheduled run, but a current run continues. HOST is the name that
"hostname" prints there.

Each leadership passes to the next member once the member's work has ended cleanly. With --wait,
tenure drain waits for this, and for the end of running jobs. If work is still there after that
time, it lists the work and fails. The drain stays in either case.

MEMBER or HOST need not be running. An unknown name causes a warning, or with --wait an error. The
command asks for confirmation.

If the store does not confirm the drain, it may still take effect, but not after a later "tenure
undrain".`

// HostJSON holds the fields that --host adds to the output.
type HostJSON struct {
	Host    string   `json:"host,omitempty"`
	Members []string `json:"members,omitempty"`
}

// UndrainJSON is the output of "tenure undrain".
type UndrainJSON struct {
	cli.OrderJSON
	HostJSON
}

// DrainJSON is the output of "tenure drain".
type DrainJSON struct {
	cli.OrderJSON
	HostJSON
	Remaining []WorkJSON `json:"remaining,omitempty"` // work that is still running there
}

type drainFlags struct {
	*cli.Flags
	cli.OrderFlags
	host string
	wait time.Duration
}

// NewDrain returns the command "tenure drain".
func NewDrain(c *cli.Flags) *cobra.Command {
	f := drainFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "drain [MEMBER] [--host HOST]",
		Short: "Take a host or a member out of service, for maintenance",
		Long:  drainHelp,
		Example: `  tenure drain --host host-b --wait 10m --reason "kernel update"
  tenure drain host-b-web --yes`,
		Args: memberOrHost,
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.wait < 0 {
				return cli.Usage(cmd, "invalid --wait %v: want 0s or more", f.wait)
			}
			if err := f.Check(); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			if len(args) > 0 && keyspace.ReplicaOf(args[0]) != "" {
				return cli.Usage(cmd, "draining %s would abort its running jobs; drain its service, %s, which lets them finish",
					cli.Plain(args[0]), cli.Plain(keyspace.ReplicaOf(args[0])))
			}
			st, _, err := c.OpenForOrder(cmd)
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			if f.host != "" {
				return f.drainHost(cmd, st)
			}
			return f.drainMember(cmd, st, args[0])
		},
	}
	f.Add(cmd)
	cmd.Flags().Lookup("reason").Usage = "reason to show in history and logs"
	cmd.Flags().StringVar(&f.host, "host", "", "drain all members and jobs of this host")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "wait up to this long for all work to leave")
	return cmd
}

// memberOrHost checks that the command line has either a member ID or --host, but not both.
func memberOrHost(cmd *cobra.Command, args []string) error {
	host := cmd.Flags().Lookup("host")
	switch {
	case !host.Changed && len(args) == 0:
		return cli.Usage(cmd, "want the id of one member, or --host HOST")
	case !host.Changed:
		return cli.OneMember(cmd, args)
	case len(args) > 0:
		return cli.Usage(cmd, "want the id of one member or --host, not both")
	}
	if err := cli.CheckName("--host", host.Value.String()); err != nil {
		return cli.Usage(cmd, "%w", err)
	}
	return nil
}

func (f *drainFlags) drainMember(cmd *cobra.Command, st store.Store, member string) error {
	unknown := isUnknown(cmd.Context(), st, member)
	warnOfName(cmd, st, member, unknown)
	if err := confirmDrain(cmd.Context(), &f.OrderFlags, st, member); err != nil {
		return err
	}
	t := target{name: member}
	var before *census
	if f.wait > 0 {
		var err error
		if before, err = takeFirstCensus(cmd, st); err != nil {
			return err
		}
		before.warnOfObstacles(cmd, t)
	}
	order := f.Order()
	text, changed := " is draining: it gives up its leaderships, and takes none until it is undrained", true
	if was, _ := readOrder(cmd.Context(), st, keyspace.DrainKey(member)); was != nil && was.Host == "" {
		text, changed = repeated("drained", was.Order, order)
	}
	if err := tenure.Drain(cmd.Context(), st, member, order); err != nil {
		return err
	}
	out := DrainJSON{Event: "draining", Member: member, ReasonJSON: snapshot.NewReasonJSON(order), Changed: changed}
	err := printDrain(cmd, f.Flags, out, cli.Plain(member)+text)
	if err != nil || f.wait == 0 {
		return err
	}
	if unknown {
		return cannotWait(t)
	}
	return f.await(cmd, st, t, before, out)
}

// warnOfName warns if the member to drain is unknown, or if its name is really a host name and the user probably meant --host.
func warnOfName(cmd *cobra.Command, st store.Store, member string, unknown bool) {
	ctx, cancel := context.WithTimeout(cmd.Context(), cli.HintTime)
	defer cancel()
	c, err := takeCensus(ctx, st)
	if err != nil {
		c = &census{} // don't let a missing hint block the drain
	}
	if unknown {
		warnf(cmd, "no running member or job host is named %s%s; check the name, and if it is wrong, undo the drain with: %s",
			cli.Plain(member), cli.NearText(c.names(), member), cli.Plain(snapshot.UndrainLine(member, false)))
	}
	others := slices.DeleteFunc(c.membersOf(target{member, true}), func(id string) bool { return id == member || c.isDrained(id) })
	if len(others) > 0 {
		warnf(cmd, "these members run on the host %s, and only --host drains them: %s", cli.Plain(member), cli.Nearest(others, member))
	}
}

// printDrain prints value as JSON with --json, and lines otherwise.
func printDrain(cmd *cobra.Command, c *cli.Flags, value any, lines ...string) error {
	if c.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), value)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}

func warnf(cmd *cobra.Command, format string, args ...any) {
	cmd.PrintErrf("tenure: warning: "+format+"\n", args...)
}

func notef(cmd *cobra.Command, format string, args ...any) {
	cmd.PrintErrf("tenure: note: "+format+"\n", args...)
}

// isUnknown reports whether name matches neither a running member nor a job's host, which suggests a typo. It returns false if the store
// does not answer quickly, because a warning is not worth delaying the drain.
func isUnknown(ctx context.Context, st store.Store, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, cli.HintTime)
	defer cancel()
	q := store.Query{Keys: []string{keyspace.MemberKey(name)}, Prefixes: []string{keyspace.MemberKey(keyspace.JobsMember(name, ""))}}
	if members, err := st.List(ctx, q); err != nil || len(members.Entries) > 0 {
		return false
	}
	jobs, err := snapshot.ListJobs(ctx, st, runsForDrain())
	return err == nil && !slices.ContainsFunc(jobs, func(j once.Job) bool {
		return slices.Contains(j.Replicas, name) || slices.ContainsFunc(j.Runs, func(r once.Record) bool { return r.Host == name })
	})
}

func confirmDrain(ctx context.Context, f *cli.OrderFlags, st store.Store, member string) error {
	if f.Yes {
		return nil
	}
	all, err := tenure.Survey(ctx, st)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) { // if one election is corrupt, the others are still returned
		return err
	}
	groups, err := shard.Groups(ctx, st)
	if err != nil && !errors.Is(err, tenure.ErrCorrupt) { // if one group is corrupt, the others are still returned
		return err
	}
	leads := seatsOf(all, groups, member)
	if leads == "" {
		leads = "nothing"
	}
	return f.Confirm("%s leads %s.\nDrain it?", cli.Plain(member), leads)
}

// seatsOf returns the names of the elections that a member leads, and of the groups in which it holds shards.
func seatsOf(all []tenure.Status, groups []shard.Status, member string) string {
	var names []string
	for _, s := range all {
		if s.Leader != nil && s.Leader.Member == member && !shard.IsPart(s.Election, groups) {
			names = append(names, cli.Plain(s.Election))
		}
	}
	for _, g := range groups {
		for _, m := range g.Members {
			if m.ID == member && len(m.Shards) > 0 {
				names = append(names, fmt.Sprintf("%s (%d of its shards)", cli.Plain(g.Group), len(m.Shards)))
			}
		}
	}
	return strings.Join(names, ", ")
}
