package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func sampleFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolP("yes", "y", false, "")
	flags.IntP("lines", "n", 0, "")
	flags.String("reason", "", "")
	flags.String("prefix", "", "")
	flags.StringSlice("names", nil, "")
	AllowEmpty(flags, "prefix")
	return flags
}

func TestCheckValues(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, want string }{ // | separates the arguments
		{"--lines|010", "lines=10"},
		{"-yn-010", "lines=-10 yes=true"},
		{"-n=08|--lines=8", "lines=8"},
		{"-n|00", "lines=0"},
		{"--reason|010", "reason=010"},
		{"--names|a\nb\n\nc", "names=[a,b,c]"},
		{"--names=\ufeffa,\r\nb\r|--names|c", "names=[a,b,c]"},
		{"--names|\"a,b\"\nc", `names=["a,b",c]`},
		{"--names|a,,b", "item 2 is empty"},
		{"--names|a,", "item 2 is empty"},
		{"--names|\n", "--names is empty"},
		{"--names|a\n\"b", "line 2"},
		{"--prefix|", "prefix="},
		{"--reason=--yes", "reason=--yes"},
		{"--reason|--other", "reason=--other"},
		{"--reason|-new disk", "reason=-new disk"},
		{"--reason|-y", "--reason has no value before -y"},
		{"-yn|--yes", "--lines has no value before --yes"},
		{"-y|OFF", "--yes takes no separate value"},
		{"-y|--|true|--reason|", "yes=true"},
		{"-n1|--lines|2", "--lines is given twice"},
	} {
		flags := sampleFlags()
		args, err := CheckValues(flags, strings.Split(c.args, "|"))
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q: got %v, want %q", c.args, err, c.want)
			}
			continue
		}
		var set []string
		err = flags.Parse(args)
		flags.Visit(func(f *pflag.Flag) { set = append(set, fmt.Sprintf("%s=%s", f.Name, f.Value)) })
		if got := strings.Join(set, " "); err != nil || got != c.want {
			t.Errorf("%q: got %q, %v, want %q", c.args, got, err, c.want)
		}
	}
}

// FuzzCheckValues checks that CheckValues splits a command line as the parser does: whatever it accepts has no empty or overwritten value.
func FuzzCheckValues(f *testing.F) {
	for _, line := range []string{"a|-yn|010|--|-n", "--names=a\nb|--reason|-|x", "-n=|-y=false", "--reason|a|--reason=a", "-|--prefix||-y"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		typed, flags := strings.Split(line, "|"), sampleFlags()
		args, err := CheckValues(flags, typed)
		if err != nil || strings.Contains(line, "test.") { // the parser skips the flags of "go test"
			return
		}
		values := map[string][]string{}
		if flags.ParseAll(args, func(f *pflag.Flag, value string) error {
			values[f.Name] = append(values[f.Name], value)
			return flags.Set(f.Name, value)
		}) != nil {
			return
		}
		for name, all := range values {
			if name != "prefix" && slices.Contains(all, "") || name != "names" && len(slices.Compact(all)) > 1 {
				t.Errorf("%q gives --%s the values %q", typed, name, all)
			}
		}
		if plain := sampleFlags(); plain.Parse(typed) == nil && !slices.Equal(plain.Args(), flags.Args()) {
			t.Errorf("%q has the arguments %q, want %q", typed, flags.Args(), plain.Args())
		}
	})
}
