package jobopt

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// MarkIgnored marks the flags that have no effect on any of the jobs. A crontab-wide default only needs to affect one of them.
func MarkIgnored(flags *pflag.FlagSet, jobs ...Options) {
	if len(jobs) == 0 {
		return
	}
	some := func(uses func(Options) bool) bool { return slices.ContainsFunc(jobs, uses) }
	switch {
	case some(func(o Options) bool { return o.Retry != RetryNever && o.Retries > 0 }):
		cli.MarkIgnoredZero(flags, "retry-delay", "the delay rises from 1s to 1m; use 1ms to retry immediately")
	case !some(func(o Options) bool { return o.RetryDelay > 0 }):
	case !some(func(o Options) bool { return o.Retry == RetryLost }):
		cli.MarkIgnored(flags, "without a retry; add --retries, or leave it out", "retry-delay")
	}
	if !some(func(o Options) bool { return o.OnFailure != "" || o.OnSuccess != "" || o.OnMissed != "" }) {
		cli.MarkIgnored(flags, "without --on-failure, --on-success or --on-missed; to limit the job, use --max-runtime", "hook-timeout")
	}
	if !some(func(o Options) bool { return o.Stop.Given() }) {
		jobs[0].Stop.MarkIgnored(flags)
	}
	cli.MarkIgnoredZero(flags, "wait-timeout", "the job waits as usual; use 1s to give up quickly")
}
