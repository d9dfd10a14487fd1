// Package joblease defines the default lease for members that run jobs, whether in package once, the tenure command or the agent.
//
// A run is stopped when its lease expires, so the TTL must be long enough to survive a database restart. It must not be much longer,
// because no run can start for one TTL after a failover, and a job scheduled every minute would miss a run.
package joblease

import (
	"time"

	"github.com/tenure-go/tenure"
)

const (
	// TTL is the default TTL of the tenure command. It lets a run survive a store outage of 22 s.
	TTL = 30 * time.Second
	// ProgramTTL is the default TTL in Go, Python and Node. It survives the same outage, although these have a longer margin.
	ProgramTTL = 33 * time.Second
	// Heartbeat is the default heartbeat interval for that TTL, unless peers need a shorter one.
	Heartbeat = 10 * time.Second / 3
)

// DefaultHeartbeat returns the heartbeat interval for a member with the default lease. That is Heartbeat, or less if the member's peer
// settings require it. It ignores member.Heartbeat, and returns 0 if the other options are invalid.
func DefaultHeartbeat(member tenure.Options) time.Duration {
	member.Heartbeat = 0
	b, err := member.Bounds()
	if err != nil {
		return 0
	}
	return min(b.Round, Heartbeat)
}
