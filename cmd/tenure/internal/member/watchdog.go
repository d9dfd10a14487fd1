package member

import (
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
)

// LeastWatchdog returns the shortest watchdog time that a healthy member can satisfy. A member
// without a session reports least often: each attempt to join again waits for two answers, and ends
// with a request and a pause.
func LeastWatchdog(ttl time.Duration) time.Duration { return 2*ttl + 15*time.Second }

// watchdog returns the WatchdogSec= that the times must fit, or 0.
func (f *Flags) watchdog() (time.Duration, error) {
	if f.SetsWatchdog {
		return 0, nil
	}
	return systemd.Watchdog()
}

// checkWatchdog returns an error if the service manager's watchdog is too short: it would treat a
// member as dead while only its store is unreachable.
func (f *Flags) checkWatchdog() error {
	ttl := f.TTL
	watchdog, err := f.watchdog()
	if err != nil {
		return fmt.Errorf("the service manager's watchdog: %w", err)
	}
	if least := LeastWatchdog(ttl); watchdog != 0 && watchdog < least {
		return fmt.Errorf("WatchdogSec= of the service manager is %v, but with a TTL of %v a member reports only every %v while its store is unreachable: raise WatchdogSec=", watchdog, ttl, least)
	}
	return nil
}

// fitWatchdog shortens a default TTL until the watchdog allows it, but not below that of an election. checkWatchdog reports errors.
func (f *Flags) fitWatchdog(ttl time.Duration) time.Duration {
	watchdog, _ := f.watchdog()
	for watchdog != 0 && watchdog < LeastWatchdog(ttl) && ttl > tenure.DefaultTTL {
		ttl -= time.Second
	}
	return ttl
}
