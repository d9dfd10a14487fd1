package member

import (
	"fmt"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member/systemd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

// LeastWatchdog returns the shortest watchdog timeout that a healthy member with this TTL can meet.
func LeastWatchdog(ttl time.Duration) time.Duration { return stopcmd.LeastWatchdog(ttl) }

// watchdog returns the WatchdogSec= to validate the TTL against, or 0 if there is none to check.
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

// fitWatchdog lowers a default TTL until it is compatible with the watchdog timeout, but not below times.TTL. If the TTL is still
// too long, checkWatchdog reports the error.
func (f *Flags) fitWatchdog(ttl time.Duration) time.Duration {
	watchdog, _ := f.watchdog()
	for watchdog != 0 && watchdog < LeastWatchdog(ttl) && ttl > times.TTL {
		ttl -= time.Second
	}
	return ttl
}
