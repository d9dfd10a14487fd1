package command

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// A terminal breaks a longer line in the middle of a word, and spoils the columns of the flags.
func TestHelpFitsTheWidthOfAScreen(t *testing.T) {
	t.Parallel()
	marks := strings.NewReplacer(" \\\n", "\n")
	words := func(text string) []string { return slices.Sorted(strings.FieldsSeq(marks.Replace(text))) }
	walk(NewRoot(), func(cmd *cobra.Command) {
		path := strings.Fields(cmd.CommandPath())[1:]
		for _, args := range [][]string{slices.Concat([]string{"help"}, path), slices.Concat(path, []string{"--help"})} {
			code, help, _ := typed(t, args...)
			if code != 0 || help == "" {
				t.Errorf("%q: exit code %d, and the help %q", args, code, help)
			}
			for line := range strings.SplitSeq(help, "\n") {
				if n := utf8.RuneCountInString(line); n > 80 || strings.Contains(line, "`docs/") {
					t.Errorf("%q: a line has %d characters, or names a file of the manual: %s", args, n, line)
				}
			}
		}
		text := pageName().ReplaceAllString(helpText(cmd)+asHelp(detailsOf(cmd)), "PAGE")
		if !slices.Equal(words(fit(text)), words(text)) {
			t.Errorf("%q: the help loses or gains words on the screen:\n%s", path, fit(text))
		}
	})
}

func TestHelpKeepsItsLayoutOnAScreen(t *testing.T) {
	t.Parallel()
	long := strings.TrimSpace(strings.Repeat("ninechars ", 7))
	for text, want := range map[string]string{
		"a short\nparagraph":                       "a short\nparagraph",
		long + " and some more\nwords":             long + " and some\nmore words",
		"- " + long + " and so forth\n  on\n- b":   "- " + long + " and so\n  forth on\n- b",
		"  -a   " + long + " or else\n  -b   c":    "  -a   " + long + " or\n       else\n  -b   c",
		"  tenure a " + long[10:] + " --b 'c d e'": "  tenure a " + long[10:] + " \\\n    --b 'c d e'",
	} {
		if got := fit(text); got != want {
			t.Errorf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}

func TestFirstHelpShowsAServiceAJobAndTheManual(t *testing.T) {
	t.Parallel()
	_, help, _ := typed(t, "--help")
	for _, want := range []string{"tenure run web", "tenure once backup", cli.PageURL("README.md")} {
		if !strings.Contains(help, want) {
			t.Errorf("the help lacks %q:\n%s", want, help)
		}
	}
}

func TestHelpNamesPagesThatExist(t *testing.T) {
	t.Parallel()
	walk(NewRoot(), func(cmd *cobra.Command) {
		for _, page := range pageName().FindAllStringSubmatch(helpText(cmd)+detailsOf(cmd), -1) {
			if _, err := os.Stat("../../../../docs/" + page[1]); err != nil {
				t.Errorf("%q: %v", cmd.CommandPath(), err)
			}
		}
	})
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
			if strings.Contains(line, " #") {
				t.Errorf("%q: interactive zsh takes the comment for arguments: %s", cmd.CommandPath(), line)
			}
			_, line, ok := strings.Cut(line, "tenure ")
			if !ok {
				t.Errorf("%q: an example without tenure", cmd.CommandPath())
				continue
			}
			line, _, _ = strings.Cut(line, " -- ") // the rest belongs to another command
			line = regexp.MustCompile(`'.*'`).ReplaceAllString(line, "VALUE")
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

func TestVersion(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		got := value[cli.VersionJSON](w.do("version --json").expect(0))
		if got.Version == "" || got.Go != runtime.Version() || got.System != runtime.GOOS+"/"+runtime.GOARCH {
			t.Errorf("got %+v", got)
		}
		want := strings.Join(strings.Fields(fmt.Sprintln("tenure", got.Version, got.Commit, got.Go, got.System)), " ") + "\n"
		w.do("version").expect(0).says(want)
		w.do("--version").expect(0).says(want)
		if flag := value[cli.VersionJSON](w.do("--version --json").expect(0)); flag != got {
			t.Errorf("--version says %+v, want %+v", flag, got)
		}
		w.expectNoStore()
	})
}
