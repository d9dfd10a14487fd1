package inspect

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/failover"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// If the name is wrong, or the members use another store, the election looks idle: there is
// nothing to print. A note on standard error explains this. Standard output and the exit code stay
// the same, so the note does not affect scripts.

// noteUnknown prints that note if the store at url has no leader, candidate, vacancy or pause of
// the election. A name such as orders/7 may mean a shard, which is no election.
func noteUnknown(cmd *cobra.Command, st store.Store, url string, s tenure.Status) {
	if s.Leader != nil || s.Vacancy != nil || s.Paused != nil || len(s.Candidates) > 0 {
		return
	}
	if i := strings.LastIndexByte(s.Election, '/'); i > 0 {
		if group, _ := shard.GroupOf(cmd.Context(), st, s.Election[:i]); group == s.Election[:i] {
			cmd.PrintErrf("tenure: %s is no election: \"tenure shards %s\" shows the holders of that group's shards\n", cli.Plain(s.Election), cli.Plain(group))
			return
		}
	}
	cmd.PrintErrf("tenure: %s: this election has no leader and no candidates in the store %s\n", cli.Plain(s.Election), cli.Plain(storeurl.Redacted(url)))
	noteUnnamed(cmd, url)
}

// noteUnnamed is for a store in which a command has found nothing. It prints a note if the URL may lack the store's name.
func noteUnnamed(cmd *cobra.Command, url string) {
	if stores.UnnamedRedis(url) {
		cmd.PrintErrln("tenure: the URL has no name=, so it means the old form; the server may have named stores: add the name=NAME of your members")
	}
}

// checkUnknown is noteUnknown for commands that have not read the status. It ignores errors,
// because the command already has its result.
func checkUnknown(cmd *cobra.Command, st store.Store, url, election string) {
	ctx, waits := failover.Notice(cmd.Context(), st)
	s, err := tenure.NewView(st, election).Status(ctx)
	if d := waits().Election(election); d != nil && s.Leader == nil {
		cmd.PrintErrf("tenure: %s: %s\n", cli.Plain(election), d.Text(electionWaits))
	} else if err == nil {
		noteUnknown(cmd, st, url, s)
	}
}
