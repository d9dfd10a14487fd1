package member

import (
	"fmt"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
)

// LeastWatchdog returns the shortest watchdog time that a healthy member can satisfy.
func LeastWatchdog(ttl time.Duration) time.Duration { return stopcmd.LeastWatchdog(ttl) }

// watchdog returns the WatchdogSec= that the times must fit, or 0.
func (f *Flags) watchdog() (time.Duration, error) {
	if f.SetsWatchdog || f.unwatched {
		return 0, nil
	}
	return systemd.Watchdog()
}

// checkWatchdog returns an error if the service manager's watchdog is invalid or too short.
func (f *Flags) checkWatchdog() error {
	if _, err := f.watchdog(); err != nil {
		return fmt.Errorf("the service manager's watchdog: %w", err)
	}
	return f.Lease().CheckWatchdog()
}

// fitWatchdog shortens a default TTL until the watchdog allows it, but not below that of an election. checkWatchdog reports errors.
func (f *Flags) fitWatchdog(ttl time.Duration) time.Duration {
	watchdog, _ := f.watchdog()
	for watchdog != 0 && watchdog < LeastWatchdog(ttl) && ttl > tenure.DefaultTTL {
		ttl -= time.Second
	}
	return ttl
}
