package cli

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// The flag parser drops or misreads values without a word. It keeps only the last of "--host a --host b" and only the first line of a list,
// takes "--wait=30s" for the value of "--reason $UNSET", and reads 010 as 8. So every command line, and every "# tenure:" comment, passes
// through CheckValues first. The rule is that each value is used as the user meant it, or refused.

// The unit tenure-serve and the Kustomize component preset some flags, and let the user's flags, which follow, replace them. lastPresets
// holds the last preset flag of each. Users have copies of these files, so the words must not change.
var lastPresets = []string{"--data=/var/lib/tenure-serve", "--lock-file=/opt/tenure-lock/lock"}

// emptyKey is the flag annotation that AllowEmpty sets.
const emptyKey = "empty"

// AllowEmpty lets these flags have the value "", because they give it a meaning.
func AllowEmpty(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		_ = flags.SetAnnotation(name, emptyKey, nil) // fails only if the flag is not defined
	}
}

// CheckValues returns args in a form in which flags.Parse loses nothing, or an error if that is impossible. It leaves unknown flags and
// malformed values to the parser.
func CheckValues(flags *pflag.FlagSet, args []string) ([]string, error) {
	args = slices.Clone(args)
	seen := map[*pflag.Flag]string{}
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		named, value, attached := flagsIn(flags, args[i])
		if len(named) == 0 && len(args[i]) > 1 && args[i][0] == '-' {
			break // an unknown flag, which may or may not take the next word
		}
		for n, f := range named {
			value, last := value, n == len(named)-1
			switch {
			case last && attached:
			case f.NoOptDefVal != "":
				if last && i+1 < len(args) && isAnswer(args[i+1]) {
					return nil, fmt.Errorf("--%s takes no separate value, but %q follows it: write --%[1]s=true or --%[1]s=false; "+
						"if %[2]q is an argument, put it before the flag", f.Name, args[i+1])
				}
				if last && i+1 < len(args) && f.Value.Type() == "int" && isNumber(args[i+1]) {
					return nil, fmt.Errorf("--%s takes no separate value, but %q follows it: write --%[1]s=%[2]s; "+
						"if %[2]q is an argument, put it before the flag", f.Name, args[i+1])
				}
				value = f.NoOptDefVal
			case i+1 == len(args):
				return args, nil
			default:
				i++
				value = args[i]
				if next, _, _ := flagsIn(flags, value); value == "--" || len(next) > 0 && isWholeFlag(value) {
					name, _, _ := strings.Cut(value, "=") // the rest may be a secret
					return nil, fmt.Errorf("--%s has no value before %s, perhaps because a variable is not set: give it one; "+
						"if that is the value, join the two with =", f.Name, name)
				}
			}
			clean, err := cleanValue(f, value)
			if err != nil {
				return nil, err
			}
			if f.NoOptDefVal == "" {
				args[i] = strings.TrimSuffix(args[i], value) + clean
			}
			_, isList := f.Value.(pflag.SliceValue)
			if before, ok := seen[f]; ok && before != clean && !isList {
				return nil, fmt.Errorf("--%s is given twice, with different values: it takes one, so remove the other or run the command for each", f.Name)
			}
			seen[f] = clean
		}
		if slices.Contains(lastPresets, args[i]) {
			clear(seen)
		}
	}
	return args, nil
}

// flagsIn returns the flags that a word names, and the value of the last one if the word includes it. A word such as -qn5 names several
// flags. It returns no flags if one of them is unknown.
func flagsIn(flags *pflag.FlagSet, word string) (named []*pflag.Flag, value string, attached bool) {
	if long, ok := strings.CutPrefix(word, "--"); ok {
		name, value, attached := strings.Cut(long, "=")
		if f := flags.Lookup(name); f != nil {
			return []*pflag.Flag{f}, value, attached
		}
		return nil, "", false
	}
	for rest, ok := strings.CutPrefix(word, "-"); ok && rest != ""; {
		f := flags.ShorthandLookup(rest[:1])
		if f == nil {
			return nil, "", false
		}
		named, rest = append(named, f), rest[1:]
		if len(rest) > 1 && rest[0] == '=' {
			return named, rest[1:], true
		}
		if rest != "" && f.NoOptDefVal == "" {
			return named, rest, true
		}
	}
	return named, "", false
}

// isWholeFlag tells a flag such as --wait=30s or -y from text that only begins like a short flag, such as "-new disk".
func isWholeFlag(word string) bool { return word[1] == '-' || len(word) == 2 || word[2] == '=' }

// isAnswer reports whether a word looks like the value of a switch.
func isAnswer(word string) bool {
	return slices.Contains([]string{"true", "false", "yes", "no", "on", "off"}, strings.ToLower(word))
}

// isNumber reports whether a word looks like the value of a flag whose number is optional.
func isNumber(word string) bool {
	return word != "" && strings.Trim(word, "0123456789_,.") == "" && word[0] != '.'
}

// cleanValue returns the text that makes f take value as it was meant.
func cleanValue(f *pflag.Flag, value string) (_ string, err error) {
	switch kind := f.Value.Type(); {
	case kind == "stringSlice":
		if value, err = joinLines(value); err != nil {
			return "", fmt.Errorf("invalid --%s: %w", f.Name, err)
		}
	case strings.HasPrefix(kind, "int"):
		value = leadingZeros().ReplaceAllString(value, "$1$2")
	}
	if _, allowed := f.Annotations[emptyKey]; strings.TrimSpace(value) == "" && !allowed {
		return "", fmt.Errorf("--%s is empty, perhaps because a variable is not set: give it a value, or leave it out", f.Name)
	}
	return value, nil
}

// leadingZeros matches a number that the parser would read as octal.
var leadingZeros = Pattern(`^([-+]?)0[0_]*(\d)`)

// joinLines turns a list with line breaks, as from "$(cat FILE)", into one line of comma-separated values.
func joinLines(list string) (string, error) {
	r := csv.NewReader(strings.NewReader(strings.TrimPrefix(list, "\ufeff")))
	r.FieldsPerRecord = -1
	lines, err := r.ReadAll()
	if err != nil {
		return "", fmt.Errorf("%w; separate the items with commas or line breaks", err)
	}
	var items []string
	for i, line := range lines {
		if i < len(lines)-1 && line[len(line)-1] == "" { // a comma and a line break are one separator
			line = line[:len(line)-1]
		}
		items = append(items, line...)
	}
	if i := slices.Index(items, ""); i >= 0 {
		return "", fmt.Errorf("item %d is empty, perhaps because a variable is not set: fill it in, or remove its comma", i+1)
	}
	var b strings.Builder
	err = csv.NewWriter(&b).WriteAll([][]string{items})
	return strings.TrimSuffix(b.String(), "\n"), err
}
