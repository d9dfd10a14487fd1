package jobopt

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/once"
)

// Package once repeats a run whose record the store may have lost only if it gets a Retry function, so the default must not pass one.
func TestOnlyAGivenRetryPolicyIsPassedOn(t *testing.T) {
	t.Parallel()
	parse := func(o Options, args string) Options {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		o.Add(flags)
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		if err := o.Check(flags); err != nil {
			t.Fatal(err)
		}
		return o
	}
	if o := parse(Options{}, ""); o.Retry.Func(o.RetryGiven) != nil {
		t.Error("the default policy is passed on")
	}
	for args, want := range map[string]bool{"--retry lost": true, "--retries 1": true, "--retry never": false, "--retries 0": false} {
		o := parse(parse(Options{}, args), "") // a crontab's job inherits the command's options
		if retry := o.Retry.Func(o.RetryGiven); retry == nil || retry(once.Record{State: once.Lost}) != want {
			t.Errorf("with %s, want a function that returns %v for a lost run", args, want)
		}
	}
}
