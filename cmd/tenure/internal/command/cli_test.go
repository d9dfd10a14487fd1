package command

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

var updateFlag = flag.Bool("update", false, "write docs/cli.md anew")

const cliFile = "../../../../docs/cli.md"

// TestCLIPage checks that docs/cli.md matches the help of the commands.
func TestCLIPage(t *testing.T) {
	t.Parallel()
	want := cliPage(NewRoot())
	if *updateFlag {
		if err := os.WriteFile(cliFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(cliFile)
	if err != nil || string(got) != want {
		t.Errorf("docs/cli.md is not what the commands say (%v); write it anew with\n\n\tmake cli\n", err)
	}
}

const cliHead = `# The command

This page is the help of all commands; ` + "`make cli`" + ` generates it. New users start with [the README](../README.md).
A flag that several commands share is described under the first of them.

`

// cliPage returns one page about all commands. Package cobra/doc makes a page for each command, and
// the headings of those pages would clash on a single page.
func cliPage(root *cobra.Command) string {
	var b strings.Builder
	b.WriteString(cliHead)
	all := documented(root)
	for _, g := range root.Groups() {
		var links []string
		for _, cmd := range all[1:] {
			if cmd.GroupID == g.ID {
				links = append(links, link(cmd))
			}
		}
		fmt.Fprintf(&b, "- %s: %s\n", g.Title, strings.Join(links, ", "))
	}
	b.WriteString("\nThen [stores](#stores), [HTTP pages](#http-pages), [all exit codes](#all-exit-codes) and [environment variables](#environment-variables).\n\n")
	homes := flagHomes{}
	for _, cmd := range all {
		section(&b, cmd, homes)
	}
	b.WriteString("## Stores\n\n" + subheadings(details("stores")) + "\n\n")
	b.WriteString("## HTTP pages\n\n" + subheadings(details("http")) + "\n\n")
	b.WriteString("## All exit codes\n\n| code | meaning | commands |\n|---|---|---|\n")
	for _, r := range exitCodes {
		row(&b, fmt.Sprint(r.code), r.meaning, r.commands)
	}
	b.WriteString("\n## Environment variables\n\n" + setVariables + "\n\n| variable | read by | value |\n|---|---|---|\n")
	for _, v := range environment {
		if !isSet(v.whose) {
			row(&b, "`"+v.name+"`", v.whose, v.meaning)
		}
	}
	return b.String()
}

const setVariables = "The variables for CMD and hooks stand under [run](#tenure-run), [once](#tenure-once) and [campaign](#tenure-campaign)."

// isSet reports whether the readers of a variable get it from Tenure.
func isSet(whose string) bool {
	return strings.HasPrefix(whose, "CMD of") || strings.HasPrefix(whose, "hooks")
}

// The page shows these variables only in the details of the commands that set them.
func TestDetailsNameTheVariablesThatCommandsSet(t *testing.T) {
	t.Parallel()
	text := details("run") + details("once") + details("campaign")
	for _, v := range environment {
		if isSet(v.whose) && !strings.Contains(text, "`"+v.name+"`") {
			t.Errorf("the details of run, once and campaign do not name %s", v.name)
		}
	}
}

// documented returns the commands that have a section in docs/cli.md and a man page. The root comes
// first, and the others follow in the order of its help.
func documented(root *cobra.Command) (all []*cobra.Command) {
	walk(root, func(cmd *cobra.Command) {
		if cmd == root || cmd.IsAvailableCommand() && cmd.Runnable() && cmd.Parent().Name() != "completion" {
			all = append(all, cmd)
		}
	})
	place := func(cmd *cobra.Command) string {
		top := cmd
		for top.HasParent() && top.Parent().HasParent() {
			top = top.Parent()
		}
		group := slices.IndexFunc(root.Groups(), func(g *cobra.Group) bool { return g.ID == top.GroupID })
		return fmt.Sprintf("%d%s", group+1, top.Annotations[placeKey])
	}
	if len(all) > 0 {
		slices.SortStableFunc(all[1:], func(a, b *cobra.Command) int { return cmp.Compare(place(a), place(b)) })
	}
	return all
}

func section(b *strings.Builder, cmd *cobra.Command, homes flagHomes) {
	fmt.Fprintf(b, "## %s\n\n", cmd.CommandPath())
	if cmd.HasParent() && useLine(cmd) != cmd.CommandPath() {
		fmt.Fprintf(b, "`%s`\n\n", useLine(cmd))
	}
	b.WriteString(prose(cmp.Or(cmd.Long, cmd.Short+".")) + "\n\n")
	if cmd.HasExample() {
		block(b, "sh", strings.ReplaceAll(strings.TrimPrefix(cmd.Example, "  "), "\n  ", "\n"))
	}
	flags := cmd.LocalNonPersistentFlags()
	if !cmd.HasParent() {
		b.WriteString("Every command has these flags:\n\n")
		flags = cmd.PersistentFlags()
	}
	for _, g := range cli.FlagGroups(flags) {
		if g.Title != "" {
			b.WriteString(g.Title + ":\n\n")
		}
		homes.list(b, cmd, g.Flags)
	}
	if more := detailsOf(cmd); more != "" {
		b.WriteString(subheadings(more) + "\n\n")
	}
}

// flagHomes maps the line of a flag in the help to the first command that has it.
type flagHomes map[string]*cobra.Command

// list describes the flags that are new on the page. It names the others, with a link to their description.
func (h flagHomes) list(b *strings.Builder, cmd *cobra.Command, flags *pflag.FlagSet) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	own.SortFlags = false
	var earlier []*cobra.Command
	shared := map[*cobra.Command][]string{}
	flags.VisitAll(func(f *pflag.Flag) {
		line := flagLine(f)
		home := h[line]
		if home == nil {
			h[line] = cmd
			own.AddFlag(f)
			return
		}
		if shared[home] == nil {
			earlier = append(earlier, home)
		}
		shared[home] = append(shared[home], "`--"+f.Name+"`")
	})
	if own.HasFlags() {
		block(b, "text", flagLines(own))
	}
	for _, home := range earlier {
		words := strings.Fields("As for " + link(home) + ": " + strings.Join(shared[home], ", ") + ".")
		b.WriteString(strings.Join(cli.Fill("", "", words, pageColumns), "\n") + "\n\n")
	}
}

const pageColumns = 110

func TestThePageDescribesASharedFlagOnce(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	root, homes := &cobra.Command{Use: "tenure"}, flagHomes{}
	for i, name := range []string{"a", "b"} {
		cmd := &cobra.Command{Use: name}
		root.AddCommand(cmd)
		cmd.Flags().Bool("same", false, "shared text")
		cmd.Flags().Int("other", i+1, "own default")
		homes.list(&b, cmd, cmd.Flags())
	}
	for part, want := range map[string]int{"shared text": 1, "own default": 2, "As for [`a`](#tenure-a): `--same`.": 1} {
		if got := strings.Count(b.String(), part); got != want {
			t.Errorf("%q stands %d times, want %d:\n%s", part, got, want, &b)
		}
	}
}

// flagLine describes one flag.
func flagLine(f *pflag.Flag) string {
	one := pflag.NewFlagSet("", pflag.ContinueOnError)
	one.AddFlag(f)
	return strings.TrimSpace(flagLines(one))
}

// subheadings moves the headings of a Markdown text one level down.
func subheadings(text string) string { return heading.ReplaceAllString(text, "### $1") }

// prose turns a help text into Markdown. It escapes paragraphs, and keeps indented lines as they
// are.
func prose(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		if !strings.HasPrefix(line, "    ") {
			lines[i] = strings.NewReplacer("<", `\<`, "*", `\*`, "`", "\\`").Replace(line)
		}
	}
	return strings.Join(lines, "\n")
}

// useLine returns the usage line of a command, without a word for the flags that every command has.
func useLine(cmd *cobra.Command) string {
	return strings.TrimSpace(cmd.Parent().CommandPath() + " " + cmd.Use)
}

// link returns a link to the section of a command, with the anchor that GitHub gives to its heading.
func link(cmd *cobra.Command) string { return "[`" + pathOf(cmd) + "`](#" + page(cmd) + ")" }

// block writes a code block, in which nothing is marked up.
func block(b *strings.Builder, language, text string) {
	fmt.Fprintf(b, "```%s\n%s\n```\n\n", language, strings.TrimRight(text, "\n"))
}

// row writes a row of a table.
func row(b *strings.Builder, cells ...string) {
	for _, c := range cells {
		fmt.Fprintf(b, "| %s ", strings.ReplaceAll(cmp.Or(c, " "), "|", `\|`))
	}
	b.WriteString("|\n")
}
