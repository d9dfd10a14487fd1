package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A flag that has no effect gets a warning, because a command line that a release has accepted must keep working. A command marks such
// flags while it checks them. Then member.Start logs the warnings, or the command calls WarnIgnored.

// ignoredKey is the annotation that holds the warning about a flag.
const ignoredKey = "ignored"

// MarkIgnored records that these flags have no effect, if the user has given them. why completes the sentence "--FLAG has no effect",
// and ends with the remedy. A flag keeps its first mark. MarkIgnored panics if a flag is not defined.
func MarkIgnored(flags *pflag.FlagSet, why string, names ...string) {
	for _, name := range names {
		if f := flags.Lookup(name); f.Changed && f.Annotations[ignoredKey] == nil {
			_ = flags.SetAnnotation(name, ignoredKey, []string{"--" + name + " has no effect " + why}) // the flag exists
		}
	}
}

// MarkIgnoredZero is MarkIgnored for a flag whose value 0 stands for its absence, although a user could mean it literally. In a crontab,
// a 0 that overrides the command line has an effect.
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

// WarnIgnored prints the warnings of a command that is no member.
func WarnIgnored(cmd *cobra.Command) {
	for _, warning := range Ignored(cmd.Flags()) {
		cmd.PrintErrln("tenure: warning:", warning)
	}
}
