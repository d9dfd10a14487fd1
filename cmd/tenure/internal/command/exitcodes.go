package command

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/guard"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// exitCodes lists every exit code, its meaning, and the commands that end with it. The help,
// the man pages and docs/cli.md are generated from it, so they agree.
var exitCodes = []struct {
	code     any // a number, or text such as "128+N"
	meaning  string
	commands string
}{
	{0, "success", allButRun},
	{0, "a signal stopped it", "campaign, cron, agent"},
	{0, "CMD ran on another host, even if it failed there; see --elsewhere-exit", "once"},
	{0, "with shards: TERM or INT stopped it", "run"},
	{0, "with --release: a signal stopped it while it waited", "run"},
	{cli.ExitFailed, "failure, or an order that was not confirmed; the error message says which", allButRun},
	{cli.ExitUsage, "invalid command line, or no store for a command that writes", allButRun},
	{cli.ExitNobody, "the election has no leader, or the shard is unheld", "leader, depose, transfer"},
	{cli.ExitNobody, "the member does not lead in that term", "resign"},
	{cli.ExitNobody, "no node is alive", "nodes, state list"},
	{cli.ExitNobody, "the shard of --key has no holder", "shards"},
	{cli.ExitNobody, "no live replica has the job of --run", "jobs"},
	{cli.ExitNobody, "the servers have no majority", "servers"},
	{cli.ExitNoKey, "the node has no such key", "state get"},
	{cli.ExitNoKey, "the store has no such job, or none for --check", "jobs"},
	{cli.ExitNoKey, "the store has no such group", "shards"},
	{cli.ExitTimeout, "--timeout expired", "wait"},
	{cli.ExitTimeout, "the work has not ended 2 minutes after --stop", "jobs"},
	{cli.ExitTrouble, "--check reported a job, the run for --wait did not succeed, or --stop is unconfirmed", "jobs"},
	{cli.ExitTrouble, "a server has a problem, or the cluster has two servers", "servers"},
	{cli.ExitRunTimeout, "--wait-timeout, --max-hold or --max-stopped expired, or --check-cmd failed", "run"},
	{cli.ExitRunTimeout, "CMD did not start in time on any host, or reached its --max-runtime", "once"},
	{cli.ExitRunFailed, "tenure failed, or its command line is invalid", "run, once"},
	{cli.ExitRunFailed, "a run was lost and is not repeated", "once"},
	{guard.CodeNotExecutable, "CMD cannot be executed", "run, once"},
	{guard.CodeNotFound, "CMD was not found", "run, once"},
	{"128+N", "signal N ended CMD, or the command while it waited", "run, once"},
	{"128+N", "a second signal, N, forced its exit", "campaign, cron, agent"},
	{"CMD's own", "CMD ran on this host and exited", "run, once"},
}

const allButRun = "all but run and once"

// appliesTo reports whether commands, the last column of exitCodes, includes cmd.
func appliesTo(commands string, cmd *cobra.Command) bool {
	path := pathOf(cmd)
	return slices.Contains(strings.Split(commands, ", "), path) || commands == allButRun && path != "run" && path != "once"
}

// exitCodesOf returns the section of a command's detailed help that lists its exit codes.
func exitCodesOf(cmd *cobra.Command) string {
	var b strings.Builder
	b.WriteString("## Exit codes\n")
	for _, row := range exitCodes {
		if appliesTo(row.commands, cmd) {
			fmt.Fprintf(&b, "\n- %v: %s", row.code, row.meaning)
		}
	}
	return b.String()
}

// exitCodesText returns the table as part of a help text.
func exitCodesText() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, row := range exitCodes {
		fmt.Fprintf(w, "  %v\t%s (%s)\n", row.code, row.meaning, row.commands) //nolint:errcheck // a strings.Builder never fails
	}
	_ = w.Flush() // a strings.Builder never fails
	return trimLines(b.String())
}

// trimLines removes the spaces at the end of each line, and newlines at the end of the text.
func trimLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

func newExitCodes() *cobra.Command {
	return &cobra.Command{
		Use:   "exit-codes",
		Short: "What each exit code means",
		Long:  "Exit codes, what each means, and which commands end with it:\n\n" + exitCodesText(),
	}
}
