package stopcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

// Lease holds the settings that determine a member's deadlines. All but the TTL may be 0. The caller must have validated each one on its
// own, because this package checks only how they combine.
type Lease struct {
	TTL, Heartbeat, PeerTimeout time.Duration
	Watchdog                    time.Duration // WatchdogSec= of the service manager
}

const (
	// PeerFactor is the minimum ratio of the peer timeout to the stop command's timeout. If a member's deputy (the peer that watches it)
	// dies, the member needs about 0.6 peer timeouts to dismiss it. The member's deadline is at 0.89 peer timeouts, so the stop command
	// must fit in between.
	PeerFactor = 4
	// advisedHeartbeat is the longest heartbeat interval to suggest when the settings don't fit. It loads the store about as much as the
	// default, and a shorter one would barely lower the required TTL.
	advisedHeartbeat = 3 * time.Second
	// heartbeatStep is the precision of a suggested heartbeat interval. It is also the shortest valid interval.
	heartbeatStep = 10 * time.Millisecond
)

// LeastWatchdog returns the shortest watchdog interval that a healthy member can satisfy. The worst case is a member without a session:
// each attempt to rejoin takes up to two TTLs, plus one request and a backoff.
func LeastWatchdog(ttl time.Duration) time.Duration { return 2*ttl + 15*time.Second }

// Fits returns an error if the settings in l contradict each other. It also fails if one lost heartbeat, or the death of the peer that
// watches this member, would be enough to trigger the stop command. The error suggests settings that also suit the watchdog and the
// member's other stop commands, which are passed in others.
func (o Options) Fits(l Lease, others ...Options) error {
	if why := l.conflict(o); why != "" {
		return l.refuse(why, append([]Options{o}, others...))
	}
	return nil
}

// Check is like Fits, but checks only the settings in l against each other. The stop commands affect only the suggestion in the error.
func (l Lease) Check(stops ...Options) error { return Options{}.Fits(l, stops...) }

// CheckWatchdog returns an error if the watchdog would kill a healthy member whose store is unreachable.
func (l Lease) CheckWatchdog() error {
	if least := LeastWatchdog(l.TTL); l.Watchdog != 0 && l.Watchdog < least {
		return l.refuse(fmt.Sprintf("the service manager's WatchdogSec= is %v, but with a TTL of %v a member reports only every %v while its store is unreachable",
			l.Watchdog, l.TTL, least), nil)
	}
	return nil
}

// conflict explains why the settings in l contradict each other or leave too little time for the stop command. It returns "" if they fit.
func (l Lease) conflict(o Options) string {
	switch {
	case l.Heartbeat > l.TTL/3:
		return fmt.Sprintf("invalid --heartbeat %v: want %v to a third of the --ttl of %v", l.Heartbeat, heartbeatStep, l.TTL)
	case l.PeerTimeout >= l.TTL:
		return fmt.Sprintf("invalid --peer-timeout %v: want less than the --ttl of %v", l.PeerTimeout, l.TTL)
	case o.Given() && (l.PeerTimeout < o.leastPeerTimeout(l) || l.room() < o.Time(l)):
		return fmt.Sprintf("the stop command begins %v before the lease ends, which leaves too little time to renew the lease", o.Time(l))
	}
	return ""
}

// leastPeerTimeout returns the shortest peer timeout that leaves time for the stop command, or 0 without peers or without a stop command.
func (o Options) leastPeerTimeout(l Lease) time.Duration {
	if l.PeerTimeout == 0 || !o.Given() {
		return 0
	}
	return PeerFactor * o.Time(l)
}

// room returns how much of the lease is left after one unanswered heartbeat.
func (l Lease) room() time.Duration {
	opts := tenure.Options{ID: "any", TTL: l.TTL, Heartbeat: l.Heartbeat, PeerTimeout: l.PeerTimeout}
	if l.PeerTimeout != 0 {
		opts.PeerListen = "127.0.0.1" // any valid address
	}
	b, err := times.Of(opts).Bounds()
	if err != nil {
		return 0 // one of the settings is invalid on its own
	}
	return b.Trust - 2*b.Round - l.PeerTimeout/10
}

// refuse returns an error that contains the text why, and suggests settings that work. It lists all the settings, because setting one flag
// can change another's default.
func (l Lease) refuse(why string, stops []Options) error {
	fit := l.advice(stops)
	text := fmt.Sprintf("%s; start tenure with --ttl %v", why, fit.TTL)
	if fit.Heartbeat != 0 {
		text += fmt.Sprintf(" --heartbeat %v", fit.Heartbeat)
	}
	if fit.PeerTimeout != 0 {
		text += fmt.Sprintf(" --peer-timeout %v", fit.PeerTimeout)
	}
	if least := LeastWatchdog(fit.TTL); l.Watchdog != 0 && l.Watchdog < least {
		text += fmt.Sprintf(", and set WatchdogSec=%ds", (least+time.Second-1)/time.Second)
	}
	return errors.New(text)
}

// advice returns the settings closest to l that fit all stop commands. It keeps the stop timeouts. It never lowers the TTL or the peer
// timeout, because they say which outages and pauses the work must survive. It prefers shortening the heartbeat interval to raising the
// TTL.
func (l Lease) advice(stops []Options) Lease {
	stops = slowest(stops)
	fits := func() bool { return !slices.ContainsFunc(stops, func(o Options) bool { return l.conflict(o) != "" }) }
	for _, o := range stops {
		l.PeerTimeout = max(l.PeerTimeout, o.leastPeerTimeout(l))
	}
	if !fits() {
		l.Heartbeat = min(cmp.Or(l.Heartbeat, l.PeerTimeout, l.TTL), l.TTL/3, advisedHeartbeat)
	}
	l.Heartbeat = l.Heartbeat.Truncate(heartbeatStep)
	for !fits() && l.TTL < tenure.MaxTTL {
		l.TTL = l.TTL.Truncate(time.Second) + time.Second
	}
	return l
}

// slowest returns the two stop commands that may need the most time: the one with the longest explicit timeout, and one with the default
// timeout, which grows with the TTL. If there is no such command, the zero value takes its place.
func slowest(stops []Options) []Options {
	var longest, usual Options
	for _, o := range stops {
		switch {
		case !o.Given():
		case o.Timeout == 0:
			usual = o
		case o.Timeout > longest.Timeout:
			longest = o
		}
	}
	return []Options{longest, usual}
}
