package command

import (
	"cmp"
	"embed"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// The documentation of a command has two parts. The help (Short, Long, Example and the flags) fits
// on a screen. The details are in a separate file in plain Markdown: headings, paragraphs, lists,
// `words` and indented command lines. "tenure help COMMAND" prints both. docs/cli.md and the man
// pages are generated from both.

//go:embed details/*.md
var detailFiles embed.FS

// detailsOf returns the detailed help for a command, or "" if there is none.
func detailsOf(cmd *cobra.Command) string {
	return details(strings.ReplaceAll(pathOf(cmd), " ", "-"))
}

// pathOf returns the words that name a command after "tenure".
func pathOf(cmd *cobra.Command) string {
	return strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
}

// details returns the content of details/NAME.md, or "" if there is no such file.
func details(name string) string {
	text, err := detailFiles.ReadFile("details/" + name + ".md")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// asHelp turns the Markdown headings of a text into the headings of a help text.
func asHelp(text string) string { return heading.ReplaceAllString(text, "$1:") }

var heading = regexp.MustCompile(`(?m)^## (.*)$`)

// commandGroup is a group of commands with its own heading in the help of the root.
type commandGroup struct {
	id, title string
	commands  []*cobra.Command
}

// placeKey is the annotation that holds a command's position in its group, so that the most important commands come first. Cobra would sort
// by name, and only a global variable can turn that off.
const placeKey = "place"

func addGroups(root *cobra.Command, groups ...commandGroup) {
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.id, Title: g.title})
		for i, cmd := range g.commands {
			cmd.GroupID = g.id
			cmd.Annotations = map[string]string{placeKey: string(rune('a' + i))}
			root.AddCommand(cmd)
		}
	}
}

// placed returns the commands below cmd in the order in which help shows them.
func placed(cmd *cobra.Command) []*cobra.Command {
	return slices.SortedStableFunc(slices.Values(cmd.Commands()), func(a, b *cobra.Command) int {
		return cmp.Compare(a.Annotations[placeKey], b.Annotations[placeKey])
	})
}

// useOurHelp makes root and all commands below it print helpText. "tenure help COMMAND" also prints
// the details and the exit codes.
func useOurHelp(root *cobra.Command) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		if refusedHelp(cmd) == nil {
			_, _ = io.WriteString(cmd.OutOrStdout(), fit(helpText(cmd))) // nowhere to report an error
		}
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		_, err := io.WriteString(cmd.OutOrStderr(), fit(helpText(cmd)))
		return err
	})
	root.InitDefaultHelpCmd()
	help, _, err := root.Find([]string{"help"})
	if err != nil {
		return // not reached: InitDefaultHelpCmd has just added it
	}
	help.Short, help.Long = "Print the help of a command, with its details", ""
	short := help.Run
	help.Run = nil
	help.RunE = func(cmd *cobra.Command, args []string) error {
		about, rest, err := root.Find(args)
		if err != nil {
			return cli.Usage(cmd, "%w", err)
		}
		if len(rest) > 0 && about.HasSubCommands() {
			return cli.UnknownCommand(about, rest[0])
		}
		short(cmd, args)
		if about.IsAdditionalHelpTopicCommand() {
			return nil
		}
		more := detailsOf(about)
		if about.HasParent() {
			more = strings.TrimSpace(more + "\n\n" + exitCodesOf(about))
		}
		_, err = io.WriteString(cmd.OutOrStdout(), "\n"+fit(asHelp(more))+"\n")
		return err
	}
}

// refusedHelp returns an error if --help follows a mistyped command, or belongs to a CMD given without "--". Otherwise "tenure run n df -h"
// would print help and succeed without running anything. Cobra's help function cannot return an error, so dispatch calls this again.
func refusedHelp(cmd *cobra.Command) error {
	if !cmd.Flags().Changed("help") || cli.Misplaced(cmd) == nil {
		return nil
	}
	return cmd.FlagErrorFunc()(cmd, pflag.ErrHelp) // applies the command's own exit code for usage errors
}

// newStores and newHTTP return help topics, whose texts come from the details directory.
func newStores() *cobra.Command {
	return &cobra.Command{Use: "stores", Short: "Which stores there are, and how to name one", Long: asHelp(details("stores"))}
}

func newHTTP() *cobra.Command {
	return &cobra.Command{Use: "http", Short: "What members and servers answer with --listen", Long: asHelp(details("http"))}
}

// helpText returns the help of a command: its purpose, usage line, examples, the commands below it,
// its flags, and where to find more.
func helpText(cmd *cobra.Command) string {
	var b strings.Builder
	b.WriteString(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short+".")) + "\n")
	if cmd.IsAdditionalHelpTopicCommand() {
		return b.String()
	}
	if cmd.HasParent() {
		helpSection(&b, "Usage", "  "+cmd.UseLine())
	}
	if cmd.HasExample() {
		helpSection(&b, "Examples", cmd.Example)
	}
	for _, g := range cmd.Groups() {
		helpSection(&b, g.Title, commandLines(cmd, func(sub *cobra.Command) bool { return sub.GroupID == g.ID && sub.IsAvailableCommand() }))
	}
	helpSection(&b, "Commands", commandLines(cmd, func(sub *cobra.Command) bool { return sub.GroupID == "" && sub.IsAvailableCommand() }))
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.AddFlagSet(cmd.LocalFlags())
	flags.AddFlagSet(cmd.InheritedFlags())
	rest := "Flags"
	for _, g := range cli.FlagGroups(flags) {
		helpSection(&b, cmp.Or(g.Title, rest), flagLines(g.Flags))
		rest = "Flags of every command"
	}
	path := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name())
	switch {
	case !cmd.HasParent():
		b.WriteString("\n\"tenure help COMMAND\" explains a command. There is also help on stores, http, environment and exit-codes.\n")
		b.WriteString("\nThe manual has the steps for a service and for a nightly job:\n`docs/README.md`\n")
	case detailsOf(cmd) != "":
		b.WriteString("\n" + moreHelp(path, detailsOf(cmd)) + "\n")
	}
	return b.String()
}

// flagLines returns the help for flags. It omits "(default 0s)", because a zero duration means that the flag is off. pflag does that itself
// only for its built-in types.
func flagLines(flags *pflag.FlagSet) string {
	return strings.ReplaceAll(flags.FlagUsages(), " (default 0s)\n", "\n")
}

// moreHelp returns a line that says how to print the details, and lists their topics.
func moreHelp(path, details string) string {
	const more = ", ..."
	line := "\"tenure help" + path + "\" has more:"
	for i, found := range heading.FindAllStringSubmatch(details, -1) {
		topic := " " + found[1]
		if i > 0 {
			topic = "," + topic
		}
		if len(line)+len(topic)+len(more) > cli.Columns {
			return line + more
		}
		line += topic
	}
	return line
}

// helpSection adds a heading and the text below it. It adds nothing if the text is empty.
func helpSection(b *strings.Builder, title, text string) {
	text = strings.Trim(text, "\n")
	if text != "" {
		fmt.Fprintf(b, "\n%s:\n%s\n", title, text)
	}
}

// commandLines lists the commands below cmd for which the function returns true, with their short
// descriptions.
func commandLines(cmd *cobra.Command, which func(*cobra.Command) bool) string {
	var b strings.Builder
	for _, sub := range placed(cmd) {
		if which(sub) {
			fmt.Fprintf(&b, "  %-12s %s\n", sub.Name(), sub.Short)
		}
	}
	return b.String()
}
