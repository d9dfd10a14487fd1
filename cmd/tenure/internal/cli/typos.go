package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// UnknownCommand returns the error for a word that is not a subcommand of cmd. It suggests the command that the user may have meant.
func UnknownCommand(cmd *cobra.Command, word string) error {
	var names []string
	for _, c := range cmd.Commands() {
		if slices.Contains(c.SuggestFor, word) {
			return Usage(cmd, "unknown command %q: use %q", word, c.CommandPath())
		}
		if !c.Hidden {
			names = append(names, c.Name())
		}
	}
	if name := meant(word, names); name != "" {
		return Usage(cmd, "unknown command %q: did you mean %q?", word, cmd.CommandPath()+" "+name)
	}
	return Usage(cmd, "unknown command %q", word)
}

// Misplaced checks the arguments parsed so far for a mistyped subcommand, or a CMD without "--" before it. After either mistake, the
// remaining flags were not meant for cmd, so errors about them would mislead. It returns nil if it finds neither.
func Misplaced(cmd *cobra.Command) error {
	args := cmd.Flags().Args()
	switch {
	case len(args) > 0 && cmd.HasSubCommands() && !slices.ContainsFunc(cmd.Commands(), func(c *cobra.Command) bool { return c.Name() == args[0] }):
		return UnknownCommand(cmd, args[0])
	case len(args) > 1 && strings.Contains(cmd.Use, " -- ") && cmd.ArgsLenAtDash() < 0:
		return missingDashes(cmd, args[1])
	}
	return nil
}

// FlagError returns the error for a flag that the parser has rejected.
func FlagError(cmd *cobra.Command, err error) error {
	if earlier := Misplaced(cmd); earlier != nil {
		return earlier
	}
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		if err := unexpanded("--"+e.GetFlag().Name, e.GetValue()); err != nil {
			return Usage(cmd, "%w", err)
		}
		return Usage(cmd, "invalid argument %q for %q: %w", e.GetValue(), "--"+e.GetFlag().Name, e.Unwrap())
	}
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return Usage(cmd, "%w%s", err, flagHint(cmd, e))
	}
	return Usage(cmd, "%w", err)
}

// jobFlags maps flags of other commands to their counterparts in the commands that run jobs.
var jobFlags = map[string]string{"id": "host", "timeout": "max-runtime"}

// flagHint returns a hint to append to an unknown-flag error, or "".
func flagHint(cmd *cobra.Command, e *pflag.NotExistError) string {
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	letters, _, _ := strings.Cut(e.GetSpecifiedShortnames(), "=")
	switch forJobs := jobFlags[e.GetSpecifiedName()]; {
	case forJobs != "" && slices.Contains(names, "max-runtime"):
		return fmt.Sprintf(": did you mean --%s?", forJobs)
	case letters == "":
		if name := meant(e.GetSpecifiedName(), names); name != "" {
			return fmt.Sprintf(": did you mean --%s?", name)
		}
	case slices.Contains(names, letters):
		return fmt.Sprintf(": did you mean --%s?", letters)
	case strings.Contains(cmd.Use, " "):
		return `; an argument that begins with a dash goes after "--"`
	}
	return ""
}

// meant guesses which name the user meant by a mistyped word: the nearest name, or else the only name that begins with the word. It returns
// "" if there is neither.
func meant(word string, names []string) string {
	word = strings.ToLower(word)
	best, least := "", min(len(word)/3, 2)+1
	for _, name := range names {
		if n := EditDistance(word, name); n < least {
			best, least = name, n
		}
	}
	longer := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, word) })
	if best == "" && len(longer) == 1 {
		return longer[0]
	}
	return best
}

// EditDistance returns the number of insertions, deletions, substitutions and swaps of adjacent letters that turn a into b, capped at 3.
func EditDistance(a, b string) int {
	var count func(a, b string, most int) int
	count = func(a, b string, most int) int {
		for a != "" && b != "" && a[0] == b[0] {
			a, b = a[1:], b[1:]
		}
		if most == 0 || a == "" || b == "" {
			return min(len(a)+len(b), most)
		}
		rest := min(count(a[1:], b, most-1), count(a, b[1:], most-1), count(a[1:], b[1:], most-1))
		if len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0] {
			rest = min(rest, count(a[2:], b[2:], most-1))
		}
		return 1 + rest
	}
	return count(a, b, 3)
}
