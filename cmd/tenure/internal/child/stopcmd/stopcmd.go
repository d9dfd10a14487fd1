// Package stopcmd defines and validates the flags --stop-cmd and --stop-timeout, which "tenure run", "tenure once" and the jobs of "tenure
// cron" share.
//
// Killing a client such as "docker run" does not stop its work, so the user gives a stop command that does. Package guard runs it. It must
// finish before the lease ends, so this package also checks that the TTL, heartbeat and peer timeout leave time for it, and suggests values
// that do.
package stopcmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

// The constant none is the --stop-cmd value for "no stop command is needed", even though the command looks like a client such as docker.
const none = "none"

// Limits of --stop-timeout. The maximum still fits within the longest TTL.
const minTimeout, maxTimeout = 100 * time.Millisecond, 10 * time.Minute

// LeastDefault is the lower bound for the default --stop-timeout, which otherwise scales with the TTL or the peer timeout.
const LeastDefault = 2 * time.Second

// Options holds the flags.
type Options struct {
	Line    string
	Timeout time.Duration // 0 means the default; see Time
}

// Add defines the flags, with the values of o as their defaults.
func (o *Options) Add(flags *pflag.FlagSet) {
	flags.StringVar(&o.Line, "stop-cmd", o.Line, "shell `command` to stop CMD's container or unit when CMD ends, or \"none\"")
	flags.DurationVar(&o.Timeout, "stop-timeout", o.Timeout, "limit for --stop-cmd (default 1/5 of --ttl, or with peers of --peer-timeout; at least 2s)")
}

// Given reports whether there is a stop command.
func (o Options) Given() bool {
	return o.Line != "" && !strings.EqualFold(strings.TrimSpace(o.Line), none)
}

// Check reports invalid values of the flags that Add has defined.
func (o Options) Check(flags *pflag.FlagSet) error {
	if flags.Changed("stop-timeout") && (o.Timeout < minTimeout || o.Timeout > maxTimeout) {
		return fmt.Errorf("invalid --stop-timeout %v: want %v to %v", o.Timeout, minTimeout, maxTimeout)
	}
	return nil
}

// CheckAlone combines Check and Fits for a process that runs a single command. It also rejects --stop-timeout without --stop-cmd, which is
// valid only for a crontab, where it sets a default for the jobs.
func (o Options) CheckAlone(flags *pflag.FlagSet, l Lease) error {
	if flags.Changed("stop-timeout") && o.Line == "" {
		return errors.New("--stop-timeout needs --stop-cmd")
	}
	if err := o.Check(flags); err != nil {
		return err
	}
	return o.Fits(l)
}

// MarkIgnored records that --stop-timeout has no effect if there is no stop command.
func (o Options) MarkIgnored(flags *pflag.FlagSet) {
	if !o.Given() {
		cli.MarkIgnored(flags, "without a stop command; to give CMD time to end, use --grace", "stop-timeout")
	}
}

// Time returns the timeout for one attempt of the stop command.
func (o Options) Time(l Lease) time.Duration {
	switch {
	case o.Timeout != 0:
		return o.Timeout
	case l.PeerTimeout != 0:
		return max(l.PeerTimeout/5, LeastDefault)
	}
	return max(l.TTL/5, LeastDefault)
}
