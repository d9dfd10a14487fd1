package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/status/shardhealth"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

const shardsHelp = `Without NAME, prints each group of "tenure run --shards" or "--slots", and of package shard: its
number of shards, how many are free, failing or stuck, and its members. With NAME, prints the shards
of each member, those without a holder, and the last error of each that fails.

--count, --names, --add and --remove change a group while it runs. They and --delete ask for
confirmation.`

type shardsFlags struct {
	*cli.Flags
	cli.OrderFlags
	key       string
	spec      shard.Spec
	add, drop []string
	delete    bool

	action string // name of the flag that selects the action; "" just prints
}

// NewShards returns the command "tenure shards".
func NewShards(c *cli.Flags) *cobra.Command {
	f := shardsFlags{Flags: c}
	cmd := &cobra.Command{
		Use:   "shards [NAME]",
		Short: "Print groups of shards and their holders, or change a group",
		Long:  shardsHelp,
		Example: `  tenure shards
  tenure shards orders
  tenure shards orders --key customer-17
  tenure shards orders --count 32
  tenure shards tenants --add west --remove north`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(cmd, args); err != nil {
				return cli.Usage(cmd, "%w", err)
			}
			st, url, err := f.OpenToReadOr(cmd, f.changes())
			if err != nil {
				return err
			}
			defer func() { _ = st.Close() }() // all writes are already acknowledged
			where := cli.Plain(storeurl.Redacted(url))
			if len(args) == 0 {
				return f.list(cmd, st, where)
			}
			if err = f.one(cmd, st, args[0]); errors.Is(err, shard.ErrNoGroup) {
				return notFound(cmd, st, url, args[0], "group", "shards")
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.key, "key", "", "print the shard that this key belongs to, and its holder")
	flags.IntVar(&f.spec.Count, "count", 0, "change the number of shards or slots")
	flags.StringSliceVar(&f.spec.Names, "names", nil, "replace the names of the shards with these, separated by commas")
	flags.StringSliceVar(&f.add, "add", nil, "add shards with these names, and keep the others")
	flags.StringSliceVar(&f.drop, "remove", nil, "remove the shards with these names, and keep the others")
	flags.BoolVar(&f.delete, "delete", false, "delete the group NAME, which must have no members")
	f.AddYes(cmd)
	for _, name := range []string{"key", "names", "add", "remove"} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.NoFileCompletions) // fails only for an unknown flag
	}
	return cmd
}

func (f *shardsFlags) changes() bool { return f.action != "" && f.action != "key" }

// check validates the command line and sets f.action.
func (f *shardsFlags) check(cmd *cobra.Command, args []string) (err error) {
	for _, name := range []string{"key", "count", "names", "add", "remove", "delete"} {
		switch {
		case !cmd.Flags().Changed(name), name == "delete" && !f.delete, name == "remove" && f.action == "add":
		case f.action != "":
			return fmt.Errorf("--%s and --%s exclude each other: use only one of them", f.action, name)
		default:
			f.action = name
		}
	}
	switch {
	case len(args) > 1:
		return fmt.Errorf("want the name of one group or none, got %d arguments", len(args))
	case f.Yes && !f.changes():
		return errors.New("--yes needs --count, --names, --add, --remove or --delete: nothing else asks for confirmation")
	case len(args) == 0 && f.action != "":
		return fmt.Errorf("--%s needs the name of a group", f.action)
	case len(args) == 0:
		return nil
	case f.action == "count":
		err = cli.CheckCount("--count", f.spec.Count)
	case f.action == "names":
		err = cli.CheckShardNames("--names", f.spec.Names)
	case f.action == "add" || f.action == "remove":
		err = f.checkChange(cmd)
	}
	if err = errors.Join(cli.CheckText("group name", args[0], 1, shard.MaxName), err); err != nil || !f.changes() {
		return err
	}
	return f.Check()
}

// checkChange validates the names given to --add and --remove.
func (f *shardsFlags) checkChange(cmd *cobra.Command) (err error) {
	if cmd.Flags().Changed("add") {
		err = cli.CheckShardNames("--add", f.add)
	}
	if err == nil && cmd.Flags().Changed("remove") {
		err = cli.CheckShardNames("--remove", f.drop)
	}
	if both := slices.IndexFunc(f.add, func(name string) bool { return slices.Contains(f.drop, name) }); err == nil && both >= 0 {
		err = fmt.Errorf("--add and --remove both have the name %q: remove it from one of them", f.add[both])
	}
	return err
}

// list prints all groups. Corrupt groups are reported last, in the returned error.
func (f *shardsFlags) list(cmd *cobra.Command, st store.Store, where string) error {
	var all []shardhealth.Group
	var living store.Store // st with dead members filtered out
	ctx, survey := failover.Notice(cmd.Context(), st)
	corrupt := readLiving(cmd, st, listTimeout, func(st store.Store) (err error) {
		living = st
		all, err = shardhealth.All(ctx, st)
		return err
	})
	waits := survey()
	switch {
	case corrupt != nil && !errors.Is(corrupt, tenure.ErrCorrupt):
		return corrupt
	case len(all) == 0 && corrupt == nil:
		cmd.PrintErrf("tenure: the store %s has no groups of shards\n", where)
		cli.NoteNoStore(cmd)
		noteStoreWait(cmd, waits.Store())
	}
	left, unread := readUnstopped(cmd.Context(), living)
	if f.JSON {
		return errors.Join(printGroupsJSON(cmd.OutOrStdout(), left, waits, all...), corrupt, unread)
	}
	return errors.Join(printGroupList(cmd.OutOrStdout(), all, left), printGroupWaits(cmd, waits, all...), corrupt, unread)
}

// one prints, changes or deletes a single group, depending on the flags.
func (f *shardsFlags) one(cmd *cobra.Command, st store.Store, group string) error {
	var s *shardhealth.Group
	var living store.Store // st with dead members filtered out
	ctx, survey := failover.Notice(cmd.Context(), st)
	err := readLiving(cmd, st, listTimeout, func(st store.Store) (err error) {
		living = st
		if s, err = shardhealth.Read(ctx, st, group); s == nil && err == nil {
			err = shard.ErrNoGroup
		}
		return err
	})
	switch {
	case f.delete && (err == nil || errors.Is(err, tenure.ErrCorrupt)): // a corrupt group must still be deletable
		return f.remove(cmd, st, group)
	case err != nil:
		return err
	case f.action == "key":
		return f.lookUp(cmd, st, s.Status)
	case f.action == "add" || f.action == "remove":
		return f.change(cmd, st, s)
	case f.changes():
		return f.set(cmd, st, s)
	}
	err = s.ReadUnavailable(cmd.Context(), living) // print the group before reporting this error
	left, unread := readUnstopped(cmd.Context(), living)
	if f.JSON {
		return errors.Join(printGroupsJSON(cmd.OutOrStdout(), left, survey(), *s), err, unread)
	}
	return errors.Join(printHolders(cmd.OutOrStdout(), s, left), printGroupWaits(cmd, survey(), *s), err, unread)
}

// lookUp implements --key. It prints the shard that the key maps to, and that shard's holder.
func (f *shardsFlags) lookUp(cmd *cobra.Command, st store.Store, s shard.Status) error {
	m, err := shard.Follow(cmd.Context(), st, s.Group)
	if err != nil {
		return err
	}
	name, h, held := m.Lookup(f.key)
	_ = m.Close() // never fails
	if name == "" {
		return fmt.Errorf("%s has no shard %s: in a group with names, a key belongs to the shard of the same name", cli.Plain(s.Group), cli.Plain(f.key))
	}
	if !slices.ContainsFunc(s.Members, func(m shard.MemberStatus) bool { return m.ID == h.Member }) {
		h, held = shard.Holder{}, false // the holder is dead, but its lease has not been revoked yet
	}
	if f.JSON {
		err = cli.PrintJSON(cmd.OutOrStdout(), ShardKeyJSON{s.Group, f.key, name, h.Member, h.Endpoint, h.Token})
	} else {
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "shard %s: %s\n", cli.Plain(name), holderText(h, held))
	}
	if err == nil && !held {
		return cli.ExitWith(cli.ExitNobody, nil)
	}
	return err
}

// set replaces the shards of a group.
func (f *shardsFlags) set(cmd *cobra.Command, st store.Store, s *shardhealth.Group) error {
	group, next := cli.Plain(s.Group), specText(f.spec, s.Slots && f.spec.Count > 0)
	same := s.Spec.Count == f.spec.Count && slices.Equal(s.Spec.Names, f.spec.Names)
	effect := "All its commands will restart, and keys will map to different shards"
	switch {
	case len(f.spec.Names) > 0:
		same = same && !s.Slots
		effect = "The commands of removed shards will stop"
	case s.Slots && s.Spec.Count == 0: // if the slots are stored as a count, all of them stop
		same, effect = s.Spec.Len() == f.spec.Count, "Commands stop only if more are running than the new count allows"
	}
	if same {
		return f.PrintOrder(cmd, group+" already has "+next+"; nothing has changed", cli.OrderJSON{Event: "changed", Election: s.Group})
	}
	if err := f.Confirm("%s has %s%s.\nChange that to %s? %s.", group, specText(s.Spec, s.Slots), pauseNote(s), next, effect); err != nil {
		return err
	}
	if err := shard.Set(cmd.Context(), st, s.Group, f.spec); err != nil {
		return err
	}
	return f.printChanged(cmd, s, "now has "+next, true)
}

// change implements --add and --remove. It applies just those changes instead of writing back the whole list, so concurrent changes are not
// lost.
func (f *shardsFlags) change(cmd *cobra.Command, st store.Store, s *shardhealth.Group) error {
	err := f.Confirm("%s has %s%s.\nChange it: %s? The commands of removed shards will stop.",
		cli.Plain(s.Group), specText(s.Spec, s.Slots), pauseNote(s), changeText("add ", f.add, "remove ", f.drop))
	if err != nil {
		return err
	}
	if err := shard.Change(cmd.Context(), st, s.Group, f.add, f.drop); err != nil {
		return err
	}
	had := func(name string) bool { return slices.Contains(s.Spec.Names, name) }
	var removed []string
	for _, name := range f.drop {
		if had(name) {
			removed = append(removed, name)
		} else {
			cmd.PrintErrf("tenure: note: %s had no shard %s%s\n", cli.Plain(s.Group), cli.Plain(name), cli.NearText(s.Spec.Names, name))
		}
	}
	if text := changeText("added ", slices.DeleteFunc(f.add, had), "removed ", removed); text != "" {
		return f.printChanged(cmd, s, "has changed: "+text, true)
	}
	return f.printChanged(cmd, s, "already has the requested shards; nothing has changed", false)
}

// changeText returns a summary such as "added a, b; removed c". It omits a verb whose list is empty.
func changeText(addVerb string, add []string, dropVerb string, drop []string) string {
	var parts []string
	if len(add) > 0 {
		parts = append(parts, addVerb+shardList(&shardhealth.Group{}, add))
	}
	if len(drop) > 0 {
		parts = append(parts, dropVerb+shardList(&shardhealth.Group{}, drop))
	}
	return strings.Join(parts, "; ")
}

func (f *shardsFlags) printChanged(cmd *cobra.Command, s *shardhealth.Group, text string, changed bool) error {
	if s.Paused != nil && changed { // use standard error, so that the note also appears with --json
		cmd.PrintErrf("tenure: note: %s is paused: removed shards stop now, and no shard starts until \"tenure unpause\"\n", cli.Plain(s.Group))
	}
	return f.PrintOrder(cmd, cli.Plain(s.Group)+" "+text, cli.OrderJSON{Event: "changed", Election: s.Group, Changed: changed})
}

func pauseNote(s *shardhealth.Group) string {
	if s.Paused == nil {
		return ""
	}
	return ", and is paused: no shard starts until \"tenure unpause\""
}

func (f *shardsFlags) remove(cmd *cobra.Command, st store.Store, group string) error {
	if err := f.Confirm("%s: delete the group?", cli.Plain(group)); err != nil {
		return err
	}
	if err := shard.Delete(cmd.Context(), st, group); err != nil {
		return err
	}
	return f.PrintOrder(cmd, cli.Plain(group)+" is deleted", cli.OrderJSON{Event: "deleted", Election: group, Changed: true})
}
