package inspect

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// A mistyped name or the wrong store makes an election look idle, so a command has nothing to print. The notes in this file point that out.
// They go to standard error and don't change the exit code, so scripts are unaffected.

// noteUnknown prints a note if the store at url has no leader record, candidate or pause for the election. If the name refers to a shard,
// such as orders/7, the note suggests "tenure shards" instead.
func noteUnknown(cmd *cobra.Command, st store.Store, url string, s tenure.Status) {
	if s.Leader != nil || s.Vacancy != nil || s.Paused != nil || len(s.Candidates) > 0 {
		return
	}
	if i := strings.LastIndexByte(s.Election, '/'); i > 0 {
		if group, _ := shard.GroupOf(cmd.Context(), st, s.Election[:i]); group == s.Election[:i] {
			cmd.PrintErrf("tenure: %s is not an election: \"%s\" shows the holders of that group's shards\n", cli.Plain(s.Election), name.Command("tenure shards", group))
			return
		}
	}
	near := ""
	if known := cli.ReadElections(cmd.Context(), st); known.Unknown(s.Election) != "" {
		near = known.Near(s.Election)
	}
	cmd.PrintErrf("tenure: %s: this election has no leader and no candidates in the store %s%s\n",
		cli.Plain(s.Election), cli.Plain(storeurl.Redacted(url)), near)
	noteUnnamed(cmd, url)
}

// noteNoRows explains why the table of "tenure status" is empty.
func noteNoRows(cmd *cobra.Command, url string, idleJobs int) {
	has := "no election with members, no job and no group"
	if idleJobs > 0 {
		has = "only " + cli.Counted(idleJobs, "idle job") + `; see "tenure jobs"`
	}
	cmd.PrintErrf("tenure: the store %s has %s\n", cli.Plain(storeurl.Redacted(url)), has)
}

// noteUnnamed is called when a command finds nothing, to hint that it may be reading the wrong store. It prints a note if the user did not
// specify a store, or gave a Redis URL without name=.
func noteUnnamed(cmd *cobra.Command, url string) {
	cli.NoteNoStore(cmd)
	if stores.UnnamedRedis(url) {
		cmd.PrintErrln("tenure: the URL has no name=, so it selects the small default store; the server may have named stores: add the name=NAME that your members use")
	}
}

// noteIdleLocalStore prints a note if the command fell back to the local store and no member is using it. The store
// need not be empty: it may hold a pause that was meant for another store, for example.
func noteIdleLocalStore(c *cli.Flags, cmd *cobra.Command, st store.Store) {
	if c.NamesStore() {
		return
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), cli.HintTime)
	defer cancel()
	if l, err := st.List(ctx, store.Prefix(keyspace.MembersPrefix)); err == nil && len(l.Entries) == 0 {
		cli.NoteNoStore(cmd)
	}
}

// notFound returns the error for a job or group that is not in the store. kind is "job" or "group", and lister is the subcommand that lists
// that kind.
func notFound(cmd *cobra.Command, st store.Store, url, name, kind, lister string) error {
	noteUnnamed(cmd, url)
	return cli.ExitWith(cli.ExitNoKey, fmt.Errorf(`%s: the store %s has no such %s; "tenure %s" lists them all%s`,
		cli.Plain(name), cli.Plain(storeurl.Redacted(url)), kind, lister, cli.ReadElections(cmd.Context(), st).Near(name)))
}

// checkUnknown reads and returns the election's status, and prints the same note as noteUnknown, or one about a failover delay. It ignores
// errors, because the command already has its result.
func checkUnknown(cmd *cobra.Command, st store.Store, url, election string) tenure.Status {
	ctx, waits := failover.Notice(cmd.Context(), st)
	s, err := tenure.NewView(st, election).Status(ctx)
	if d := waits().Election(election); d != nil && s.Leader == nil {
		cmd.PrintErrf("tenure: %s: %s\n", cli.Plain(election), d.Text(electionWaits))
	} else if err == nil {
		noteUnknown(cmd, st, url, s)
	}
	return s
}
