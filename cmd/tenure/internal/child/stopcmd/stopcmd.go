// Package stopcmd has the flags of the stop command, which "tenure run", "tenure once" and the jobs of "tenure cron" share. Package
// guard runs the command.
package stopcmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure"
)

// none is the --stop-cmd of a command that needs none, although it looks like a client.
const none = "none"

// Limits of --stop-timeout, and its lowest default. The longest one fits the longest TTL.
const (
	minTimeout, maxTimeout = 100 * time.Millisecond, 10 * time.Minute
	leastDefault           = 2 * time.Second
)

// Options holds the flags.
type Options struct {
	Line    string
	Timeout time.Duration // 0: the default
}

// Add defines the flags, with the values of o as their defaults.
func (o *Options) Add(flags *pflag.FlagSet) {
	flags.StringVar(&o.Line, "stop-cmd", o.Line, "shell `command` that stops CMD's container or unit at every end, or \"none\"")
	flags.DurationVar(&o.Timeout, "stop-timeout", o.Timeout, "time for --stop-cmd (default a fifth of --ttl, at least 2s)")
}

// Given reports whether there is a stop command.
func (o Options) Given() bool {
	return o.Line != "" && !strings.EqualFold(strings.TrimSpace(o.Line), none)
}

// Check reports invalid values of the flags that Add has defined.
func (o Options) Check(flags *pflag.FlagSet) error {
	switch {
	case flags.Changed("stop-cmd") && strings.TrimSpace(o.Line) == "":
		return errors.New("--stop-cmd is empty: give a shell command, or none")
	case flags.Changed("stop-timeout") && (o.Timeout < minTimeout || o.Timeout > maxTimeout):
		return fmt.Errorf("invalid --stop-timeout %v: want %v to %v", o.Timeout, minTimeout, maxTimeout)
	}
	return nil
}

// CheckAlone is Check and Fits for a process with one command. In a crontab, --stop-timeout alone is a default for the jobs.
func (o Options) CheckAlone(flags *pflag.FlagSet, l Lease) error {
	if flags.Changed("stop-timeout") && o.Line == "" {
		return errors.New("--stop-timeout needs --stop-cmd")
	}
	if err := o.Check(flags); err != nil {
		return err
	}
	return o.Fits(l)
}

// Lease has the times of a member that set its deadlines. Heartbeat and PeerTimeout may be 0.
type Lease struct{ TTL, Heartbeat, PeerTimeout time.Duration }

// Time returns the time of one attempt.
func (o Options) Time(l Lease) time.Duration {
	switch {
	case o.Timeout != 0:
		return o.Timeout
	case l.PeerTimeout != 0:
		return max(l.PeerTimeout/5, leastDefault)
	}
	return max(l.TTL/5, leastDefault)
}

// peerFactor is the shortest peer timeout, in stop times. A member needs about 0.6 peer timeouts to dismiss a dead deputy, and its
// deadline lies at 0.89.
const peerFactor = 4

// Fits refuses a lease with which one lost heartbeat or a dead deputy would start the stop command.
func (o Options) Fits(l Lease) error {
	if !o.Given() {
		return nil
	}
	need, remedies := l, []string{}
	if l.PeerTimeout != 0 && l.PeerTimeout < peerFactor*o.Time(l) {
		need.PeerTimeout = peerFactor * o.Time(l)
		remedies = append(remedies, fmt.Sprintf("--peer-timeout %v", need.PeerTimeout))
	}
	for need.room() < o.Time(need) && need.TTL < tenure.MaxTTL {
		need.TTL = max(need.TTL, 0).Truncate(time.Second) + time.Second
	}
	if need.TTL != l.TTL {
		remedies = append(remedies, fmt.Sprintf("--ttl %v", need.TTL))
		if l.Heartbeat != 0 { // jobs have a default one, which a given TTL would replace
			remedies = append(remedies, fmt.Sprintf("--heartbeat %v", l.Heartbeat.Truncate(10*time.Millisecond)))
		}
	}
	if len(remedies) == 0 {
		return nil
	}
	return fmt.Errorf("the stop command begins %v before the lease ends, which leaves too little time to renew it: give at least %s, or a shorter --stop-timeout",
		o.Time(l), strings.Join(remedies, " and "))
}

// room returns the time that is left of the lease after one unanswered heartbeat.
func (l Lease) room() time.Duration {
	opts := tenure.Options{ID: "any", TTL: l.TTL, Heartbeat: l.Heartbeat, PeerTimeout: l.PeerTimeout}
	if l.PeerTimeout != 0 {
		opts.PeerListen = "127.0.0.1" // any valid address
	}
	b, err := opts.Bounds()
	if err != nil {
		return 0 // the TTL is not above the peer timeout yet
	}
	return b.Trust - 2*b.Round - l.PeerTimeout/10
}
