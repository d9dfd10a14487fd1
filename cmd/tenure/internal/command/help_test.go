package command

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// A terminal breaks a longer line in the middle of a word, and spoils the columns of the flags.
func TestHelpFitsTheWidthOfAScreen(t *testing.T) {
	t.Parallel()
	const widest = 108
	for _, cmd := range documented(NewRoot()) {
		for line := range strings.SplitSeq(helpText(cmd), "\n") {
			if n := utf8.RuneCountInString(line); n > widest {
				t.Errorf("the help of %q has a line of %d characters, at most %d are allowed: %s", cmd.CommandPath(), n, widest, line)
			}
		}
	}
}

// TestFlagsAreAllInGroupsOrNone finds a new flag that was not put into a group. The help would list it as a flag of every command.
func TestFlagsAreAllInGroupsOrNone(t *testing.T) {
	t.Parallel()
	for _, cmd := range documented(NewRoot()) {
		if groups := cli.FlagGroups(cmd.LocalFlags()); len(groups) > 1 && groups[len(groups)-1].Title == "" {
			t.Errorf("%q: add these flags to a call of cli.GroupFlags:\n%s", cmd.CommandPath(), flagLines(groups[len(groups)-1].Flags))
		}
	}
}

func TestHelpShowsNoDefaultOfAFlagThatIsOff(t *testing.T) {
	t.Parallel()
	for _, cmd := range documented(NewRoot()) {
		if strings.Contains(helpText(cmd), "(default 0") {
			t.Errorf("the help of %q shows zero as a default", cmd.CommandPath())
		}
	}
}

var flagWord = regexp.MustCompile(`\s--?([a-z][a-z-]*)`)

// TestExamplesCanBeTyped checks that each example names existing commands and flags.
func TestExamplesCanBeTyped(t *testing.T) {
	t.Parallel()
	root := NewRoot()
	for _, cmd := range documented(root) {
		for line := range strings.SplitSeq(cmd.Example, "\n") {
			_, line, ok := strings.Cut(line, "tenure ")
			if !ok {
				t.Errorf("%q: an example without tenure", cmd.CommandPath())
				continue
			}
			line, _, _ = strings.Cut(line, " -- ") // the rest belongs to another command
			about, _, err := root.Find(strings.Fields(line))
			if err != nil || about == root {
				t.Errorf("%q: the example %q names no command (%v)", cmd.CommandPath(), line, err)
				continue
			}
			for _, flag := range flagWord.FindAllStringSubmatch(line, -1) {
				known := about.Flag(flag[1])
				if len(flag[1]) == 1 {
					known = about.Flags().ShorthandLookup(flag[1])
				}
				if known == nil {
					t.Errorf("%q: the example %q has an unknown flag --%s", cmd.CommandPath(), line, flag[1])
				}
			}
		}
	}
}

// TestDetailsAreShown checks that every file of details belongs to a command or a topic. Otherwise
// nobody would see it.
func TestDetailsAreShown(t *testing.T) {
	t.Parallel()
	shown := map[string]bool{}
	walk(NewRoot(), func(cmd *cobra.Command) { shown[detailsOf(cmd)] = true })
	files, err := fs.Glob(detailFiles, "details/*.md")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(strings.TrimPrefix(file, "details/"), ".md")
		if text := details(name); text == "" || !shown[text] {
			t.Errorf("no command shows %s", file)
		}
	}
}
