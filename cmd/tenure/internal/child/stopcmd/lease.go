package stopcmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/tenure-go/tenure"
)

// Lease has the times of a member that set its deadlines. All but the TTL may be 0. Each must be valid on its own.
type Lease struct {
	TTL, Heartbeat, PeerTimeout time.Duration
	Watchdog                    time.Duration // WatchdogSec= of the service manager
}

const (
	// PeerFactor is the shortest peer timeout, in stop times. A member needs about 0.6 peer timeouts to dismiss a dead deputy, and its
	// deadline lies at 0.89.
	PeerFactor = 4
	// advisedHeartbeat costs the store about as much as the default. A shorter one would save little of the TTL.
	advisedHeartbeat = 3 * time.Second
	// heartbeatStep is the precision of an advised heartbeat. It is also the shortest valid one.
	heartbeatStep = 10 * time.Millisecond
)

// LeastWatchdog returns the shortest watchdog time that a healthy member can satisfy. A member
// without a session reports least often: each attempt to join again takes up to two TTLs, and ends
// with a request and a pause.
func LeastWatchdog(ttl time.Duration) time.Duration { return 2*ttl + 15*time.Second }

// Fits refuses a lease whose times contradict each other, or with which one lost heartbeat or a dead deputy would start the stop
// command. The error advises times that also fit the watchdog, and the member's other stop commands.
func (o Options) Fits(l Lease, others ...Options) error {
	if why := l.conflict(o); why != "" {
		return l.refuse(why, append([]Options{o}, others...))
	}
	return nil
}

// Check is Fits for the lease alone. The stop commands affect only the advice.
func (l Lease) Check(stops ...Options) error { return Options{}.Fits(l, stops...) }

// CheckWatchdog refuses a watchdog that would treat a member as dead while only its store is unreachable.
func (l Lease) CheckWatchdog() error {
	if least := LeastWatchdog(l.TTL); l.Watchdog != 0 && l.Watchdog < least {
		return l.refuse(fmt.Sprintf("WatchdogSec= of the service manager is %v, but with a TTL of %v a member reports only every %v while its store is unreachable",
			l.Watchdog, l.TTL, least), nil)
	}
	return nil
}

// conflict says why the times do not fit each other or a stop command, or returns "".
func (l Lease) conflict(o Options) string {
	switch {
	case l.Heartbeat > l.TTL/3:
		return fmt.Sprintf("invalid --heartbeat %v: want %v to a third of the --ttl of %v", l.Heartbeat, heartbeatStep, l.TTL)
	case l.PeerTimeout >= l.TTL:
		return fmt.Sprintf("invalid --peer-timeout %v: want less than the --ttl of %v", l.PeerTimeout, l.TTL)
	case o.Given() && (l.PeerTimeout < o.leastPeerTimeout(l) || l.room() < o.Time(l)):
		return fmt.Sprintf("the stop command begins %v before the lease ends, which leaves too little time to renew it", o.Time(l))
	}
	return ""
}

// leastPeerTimeout returns 0 without peers or without a stop command.
func (o Options) leastPeerTimeout(l Lease) time.Duration {
	if l.PeerTimeout == 0 || !o.Given() {
		return 0
	}
	return PeerFactor * o.Time(l)
}

// room returns the time that is left of the lease after one unanswered heartbeat.
func (l Lease) room() time.Duration {
	opts := tenure.Options{ID: "any", TTL: l.TTL, Heartbeat: l.Heartbeat, PeerTimeout: l.PeerTimeout}
	if l.PeerTimeout != 0 {
		opts.PeerListen = "127.0.0.1" // any valid address
	}
	b, err := opts.Bounds()
	if err != nil {
		return 0 // a time is invalid on its own
	}
	return b.Trust - 2*b.Round - l.PeerTimeout/10
}

// refuse returns the error with the advice. The advice lists all times, because giving one flag can change another's default.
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

// advice returns the nearest times that fit all stop commands. It keeps the stop timeouts, and never lowers the TTL or the peer timeout:
// they say which outages and pauses the work must outlast. It shortens the heartbeat before it raises the TTL.
func (l Lease) advice(stops []Options) Lease {
	stops = decisive(stops)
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

// decisive returns the two stop commands that may need the most time: one with the longest timeout, and one with the default. It
// returns the zero value for a missing one.
func decisive(stops []Options) []Options {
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
