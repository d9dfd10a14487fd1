// Package joblease has the default lease of the members that run jobs: those of package once, the commands and the agent.
//
// A run ends with its lease, so the TTL must outlast the restart of a database. It must not be much longer, because no run begins for
// one TTL after a failover, and a job that is due each minute would miss a time.
package joblease

import (
	"cmp"
	"time"

	"github.com/tenure-go/tenure"
)

// TTL is the default TTL. With the default heartbeat, a run outlasts an outage of 22 s.
const TTL = 30 * time.Second

// Heartbeat returns the default heartbeat of a member without a given TTL. It is that of an election, so the longer TTL costs the
// store nothing. peerTimeout is 0 without peers.
func Heartbeat(peerTimeout time.Duration) time.Duration {
	return min(cmp.Or(peerTimeout, TTL), tenure.DefaultTTL/3)
}

// Apply fills in the TTL and the heartbeat of options without a TTL. minTTL is the shortest one of the store.
func Apply(o tenure.Options, minTTL time.Duration) tenure.Options {
	if o.TTL != 0 {
		return o
	}
	o.TTL = max(TTL, minTTL)
	return WithHeartbeat(o)
}

// WithHeartbeat fills in the heartbeat of options whose TTL is the default.
func WithHeartbeat(o tenure.Options) tenure.Options {
	if b, err := o.Bounds(); err == nil && o.Heartbeat == 0 { // Join reports the error
		o.Heartbeat = Heartbeat(b.Round)
	}
	return o
}
