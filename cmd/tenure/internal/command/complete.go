package command

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cluster"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/status/snapshot"
	"github.com/tenure-go/tenure/shard"
	"github.com/tenure-go/tenure/store"
)

// This file implements shell completion of arguments and flag values. It is driven by the placeholders in a command's usage line, such as
// NAME or MEMBER, so a new command needs no completion code.

// completionTime limits how long completion uses a store, because the user is waiting at a prompt.
const completionTime = time.Second

// flagWords maps a flag's name to the placeholder, such as MEMBER, that determines how its value is completed.
var flagWords = map[string]string{"store": "STORE", "from": "STORE", "to": "MEMBER", "node": "NODE", "prefix": "KEY"}

// suggesters maps each placeholder, such as MEMBER, to the function that looks up its possible values.
var suggesters = map[string]func(*words, context.Context, store.Store) []suggestion{
	"NAME":    (*words).elections,
	"JOB":     (*words).jobs,
	"GROUP":   (*words).groups,
	"MEMBER":  (*words).members,
	"CLUSTER": (*words).clusters,
	"NODE":    (*words).nodes,
	"KEY":     (*words).keys,
}

// chooser is implemented by flag values that allow only a few choices.
type chooser interface{ Choices() []string }

const completionHelp = `Prints a script that completes command lines of tenure in bash, zsh, fish or powershell:
commands, flags, and the names of elections, jobs, groups, members, clusters, nodes and keys in the
store. It skips a store that does not answer within a second, and creates none.

"tenure completion SHELL --help" explains how to load it in every new shell. To load it now, use
the line for your shell.`

// addCompletion adds "tenure completion", and completion functions for every command.
func addCompletion(root *cobra.Command, c *cli.Flags) {
	root.InitDefaultCompletionCmd()
	if cmd, _, err := root.Find([]string{"completion"}); err == nil {
		cmd.Short, cmd.Long = "Print a script that completes command lines in a shell", completionHelp
		cmd.GroupID, cmd.Annotations = "more", map[string]string{placeKey: "z"}
		cmd.Example = "  source <(tenure completion bash)\n  autoload -U compinit && compinit && source <(tenure completion zsh)"
		cmd.Args, cmd.RunE = cobra.ArbitraryArgs, cli.CommandNeeded // so an unknown shell is an error
		for _, shell := range cmd.Commands() {
			shell.Args = cli.NoArguments
		}
	}
	walk(root, func(cmd *cobra.Command) {
		if cmd.ValidArgsFunction == nil {
			cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
				return completeArgument(c, cmd, args, begun)
			}
		}
		add := func(flag *pflag.Flag) {
			if fn := flagCompletion(c, flag); fn != nil {
				_ = cmd.RegisterFlagCompletionFunc(flag.Name, fn) // fails if the flag already has a completion function
			}
		}
		cmd.LocalFlags().VisitAll(add)
	})
}

// walk calls f for cmd and for all commands below it.
func walk(cmd *cobra.Command, f func(*cobra.Command)) {
	f(cmd)
	for _, sub := range cmd.Commands() {
		walk(sub, f)
	}
}

// flagCompletion returns the completion function for a flag's value. For a plain string flag it returns nil, so that the shell completes
// file names. Flags of other types never take a file name.
func flagCompletion(c *cli.Flags, flag *pflag.Flag) cobra.CompletionFunc {
	if word, ok := flagWords[flag.Name]; ok {
		return func(cmd *cobra.Command, args []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
			return complete(c, cmd, word, args, begun)
		}
	}
	if v, ok := flag.Value.(chooser); ok {
		return cobra.FixedCompletions(v.Choices(), cobra.ShellCompDirectiveNoFileComp)
	}
	if strings.HasPrefix(flag.Value.Type(), "string") {
		return nil
	}
	return cobra.NoFileCompletions
}

// completeArgument completes the next argument of a command.
func completeArgument(c *cli.Flags, cmd *cobra.Command, args []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
	used := argumentsOf(cmd)
	if len(args) < len(used) {
		return complete(c, cmd, used[len(args)], args, begun)
	}
	if strings.Contains(cmd.Use, " -- ") {
		return nil, cobra.ShellCompDirectiveDefault // the rest belongs to another command
	}
	return nil, cobra.ShellCompDirectiveNoFileComp
}

// argumentsOf returns the placeholders for positional arguments in a command's usage line. For "list CLUSTER [KEY] [--node NODE] -- CMD"
// these are CLUSTER and KEY.
func argumentsOf(cmd *cobra.Command) []string {
	line, _, _ := strings.Cut(cmd.Use, " -- ")
	var found []string
	for fields := strings.Fields(line)[1:]; len(fields) > 0; fields = fields[1:] {
		switch word := fields[0]; {
		case strings.HasPrefix(word, "[-"):
			for !strings.HasSuffix(fields[0], "]") && len(fields) > 1 {
				fields = fields[1:]
			}
		case strings.HasPrefix(word, "-") && len(fields) > 1:
			fields = fields[1:] // skip the flag's value
		case word != "[flags]":
			found = append(found, strings.Trim(word, "[]."))
		}
	}
	return found
}

// suggestion is a name and its description.
type suggestion struct{ name, what string }

// words holds the arguments typed so far.
type words struct {
	used  []string // the placeholder for each argument, such as NAME
	args  []string
	begun string // the typed part of the next argument
}

// before returns the argument that was typed for a placeholder such as NAME, or "" if it has not been typed yet.
func (w *words) before(word string) string {
	if i := slices.Index(w.used, word); i >= 0 && i < len(w.args) {
		return w.args[i]
	}
	return ""
}

// complete suggests values for a placeholder such as NAME. On error it silently suggests nothing, because the user is still typing.
func complete(c *cli.Flags, cmd *cobra.Command, word string, args []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if word == "STORE" || word == "MEMBER" && cmd.Name() == "move" { // its --to names a store
		return stores.CompleteStore(begun)
	}
	if word == "DIR" {
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	if word == "NAME" && cmd.Name() == "jobs" {
		word = "JOB"
	}
	if word == "NAME" && cmd.Name() == "shards" {
		word = "GROUP"
	}
	none := cobra.ShellCompDirectiveNoFileComp
	suggest, ok := suggesters[word]
	if !ok {
		return nil, none
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTime)
	defer cancel()
	st, err := openExisting(ctx, c)
	if err != nil {
		return nil, none
	}
	defer func() { _ = st.Close() }() // nothing was written
	var all []cobra.Completion
	for _, s := range suggest(&words{argumentsOf(cmd), args, begun}, ctx, st) {
		if strings.HasPrefix(s.name, begun) && stores.Typeable(s.name, begun) {
			all = append(all, cobra.CompletionWithDesc(s.name, s.what))
		}
	}
	return all, none
}

// openExisting opens a store for reading. It never creates a file, or even the local store's directory.
func openExisting(ctx context.Context, c *cli.Flags) (store.Store, error) {
	url, err := c.WhichStore()
	if err != nil {
		return nil, err
	}
	st, _, err := stores.Open(ctx, url, stores.ToRead, c.Drivers...)
	return st, err
}

// elections suggests all elections that have a leader or a candidate, or are paused, and all jobs
// and groups.
func (w *words) elections(ctx context.Context, st store.Store) (all []suggestion) {
	surveyed, _ := tenure.Survey(ctx, st) // partial on an error
	groups, _ := shard.Groups(ctx, st)    // partial on an error
	all = suggestGroups(groups)
	for _, s := range surveyed {
		if shard.IsPart(s.Election, groups) {
			continue
		}
		leader := "no leader"
		if s.Leader != nil {
			leader = cli.LeaderText(*s.Leader)
		}
		all = append(all, suggestion{s.Election, leader})
	}
	for _, job := range w.jobs(ctx, st) {
		if !slices.ContainsFunc(surveyed, func(s tenure.Status) bool { return s.Election == job.name }) {
			all = append(all, job)
		}
	}
	return all
}

// jobs suggests all jobs.
func (w *words) jobs(ctx context.Context, st store.Store) (all []suggestion) {
	jobs, _ := snapshot.ListJobs(ctx, st, nil) // partial on an error
	for _, j := range jobs {
		all = append(all, suggestion{j.Name, "job"})
	}
	return all
}

// groups suggests all groups of shards.
func (w *words) groups(ctx context.Context, st store.Store) []suggestion {
	groups, _ := shard.Groups(ctx, st) // partial on an error
	return suggestGroups(groups)
}

func suggestGroups(groups []shard.Status) (all []suggestion) {
	for _, g := range groups {
		all = append(all, suggestion{g.Group, "group of shards"})
	}
	return all
}

// members suggests the candidates of the election in the arguments, or of all elections.
func (w *words) members(ctx context.Context, st store.Store) (all []suggestion) {
	surveyed, _ := tenure.Survey(ctx, st) // partial on an error
	election := w.before("NAME")
	found := map[string][]string{}
	for _, s := range surveyed {
		if election != "" && s.Election != election {
			continue
		}
		for _, m := range s.Candidates {
			found[m.Member] = append(found[m.Member], cli.Plain(s.Election)+": "+cli.Plain(snapshot.StateOf(s, m)))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(found)) {
		all = append(all, suggestion{id, strings.Join(found[id], ", ")})
	}
	return all
}

// clusters suggests the names of clusters. Each has an election of the same name, whose candidates are called CLUSTER/NODE.
func (w *words) clusters(ctx context.Context, st store.Store) (all []suggestion) {
	surveyed, _ := tenure.Survey(ctx, st) // partial on an error
	for _, s := range surveyed {
		node := func(m tenure.Candidate) bool { return strings.HasPrefix(m.Member, s.Election+"/") }
		if slices.ContainsFunc(s.Candidates, node) {
			all = append(all, suggestion{name: s.Election})
		}
	}
	return all
}

// cluster returns a view of the cluster named in the arguments. Wrapping st hides its optional AwaitOverdue method, because completion must
// not wait for dead nodes to expire.
func (w *words) cluster(st store.Store) *cluster.View {
	return cluster.NewView(struct{ store.Store }{st}, w.before("CLUSTER"))
}

// nodes suggests the nodes of the cluster in the arguments.
func (w *words) nodes(ctx context.Context, st store.Store) (all []suggestion) {
	nodes, _ := w.cluster(st).Nodes(ctx) // partial on an error
	for _, n := range nodes {
		all = append(all, suggestion{n.ID, string(n.Role)})
	}
	return all
}

// keys suggests the keys that the node in the arguments publishes, or the keys of all nodes.
func (w *words) keys(ctx context.Context, st store.Store) (all []suggestion) {
	published, _ := w.cluster(st).GetAllPrefix(ctx, w.begun) // partial on an error
	node := w.before("NODE")
	found := map[string]bool{}
	for id, values := range published {
		for _, v := range values {
			if node == "" || id == node {
				found[v.Key] = true
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(found)) {
		all = append(all, suggestion{name: key})
	}
	return all
}
