package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A flag that has no effect causes a warning rather than an error, because the command line still does what it says.
// A command marks such flags while validating them. Then either member.Start logs the warnings, or the command calls WarnIgnored.

// ignoredKey is the annotation that holds the warning about a flag.
const ignoredKey = "ignored"

// MarkIgnored records that the named flags have no effect, if the user set them. The parameter why completes the sentence "--FLAG has no
// effect", and should end with how to fix the problem. Only the first mark on a flag is kept. MarkIgnored panics if a flag is not defined.
func MarkIgnored(flags *pflag.FlagSet, why string, names ...string) {
	for _, name := range names {
		if f := flags.Lookup(name); f.Changed && f.Annotations[ignoredKey] == nil {
			_ = flags.SetAnnotation(name, ignoredKey, []string{"--" + name + " has no effect " + why}) // the flag exists
		}
	}
}

// MarkIgnoredZero marks a flag that was explicitly set to 0 when 0 means "not set", since the user may have meant it literally. It doesn't
// mark a 0 that overrides a nonzero default, as a crontab comment can.
func MarkIgnoredZero(flags *pflag.FlagSet, name, consequence string) {
	f := flags.Lookup(name)
	if value := f.Value.String(); value == f.DefValue && (value == "0" || value == "0s") {
		MarkIgnored(flags, "with the value 0, so "+consequence, name)
	}
}

// Ignored returns one warning for each marked flag.
func Ignored(flags *pflag.FlagSet) (warnings []string) {
	flags.Visit(func(f *pflag.Flag) { warnings = append(warnings, f.Annotations[ignoredKey]...) })
	return warnings
}

// WarnIgnored prints the warnings, for commands that don't call member.Start.
func WarnIgnored(cmd *cobra.Command) {
	for _, warning := range Ignored(cmd.Flags()) {
		cmd.PrintErrln("tenure: warning:", warning)
	}
}
