package raftlead

import (
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/tenure-go/tenure/internal/election/late"
	"github.com/tenure-go/tenure/internal/election/warn"
)

// Options are the settings of an Elector. The zero value works.
type Options struct {
	// Lease is how long the leader may rely on heartbeats that a quorum has acknowledged, counted from just before they were sent. It must
	// be shorter than the shortest Config.HeartbeatTimeout of any server, by a margin that covers the difference in their clock rates. The
	// default is 90% of this server's HeartbeatTimeout.
	Lease time.Duration
	// TrustRaft allows New to be called without a Witness, in which case the Elector relies on raft's own state. The risk is that if raft
	// hangs, for example in a disk write, the server believes that it leads for as long as the hang lasts.
	TrustRaft bool
	// TransferTimeout limits the total time that a leader spends trying to transfer its leadership after giving up its term. The default is
	// ten times the Lease.
	TransferTimeout time.Duration
	// DrainTimeout is how long the function passed to Lead may keep running after its term has ended before a warning is logged. The default
	// is 10 seconds.
	DrainTimeout time.Duration
	// NeverExit lets the function passed to Lead keep running after its term, concurrently with the next leader's. Set it only if every write
	// of the work is fenced.
	//
	// By default, the process exits with code 1 if the function still runs 3.25 s after this server has lost the raft leadership. Raft can
	// elect another server sooner than that. After a clean end, the function has 15 minutes, or DrainTimeout if that is longer. A server with
	// a raft.InmemTransport never exits.
	NeverExit bool
	// Logger logs the start and end of each term, and retries at level Debug. The default is the same as in [tenure.Options].
	Logger *slog.Logger
}

func (o Options) withDefaults(r *raft.Raft) (Options, error) {
	for name, d := range map[string]time.Duration{"Lease": o.Lease, "TransferTimeout": o.TransferTimeout, "DrainTimeout": o.DrainTimeout} {
		if d < 0 {
			return o, invalid("%s is %v; use a positive duration, or 0 for the default", name, d)
		}
	}
	if heartbeat := r.ReloadableConfig().HeartbeatTimeout; o.Lease >= heartbeat {
		return o, invalid("Lease is %v, but must be shorter than raft's HeartbeatTimeout (%v), after which another server may be elected", o.Lease, heartbeat)
	}
	if o.DrainTimeout == 0 {
		o.DrainTimeout = 10 * time.Second
	}
	o.Logger = warn.Logger(o.Logger)
	return o, nil
}

// stopLimits returns the thresholds for a function whose term has ended.
func (e *Elector) stopLimits() late.Limits {
	inMemory := false
	if e.witness != nil {
		_, inMemory = e.witness.transport.(*raft.InmemTransport)
	}
	if e.opts.NeverExit || inMemory {
		return late.Limits{Drain: e.opts.DrainTimeout}
	}
	return late.Limits{
		Margin: late.LongMargin, Exit: late.StopTime(late.LongMargin),
		Drain: e.opts.DrainTimeout, Hung: max(e.opts.DrainTimeout, late.HungAfter), ExitIfHung: true,
	}
}

func (e *Elector) lease() time.Duration {
	heartbeat := e.r.ReloadableConfig().HeartbeatTimeout
	if 0 < e.opts.Lease && e.opts.Lease < heartbeat { // ReloadConfig may have lowered the timeout since New
		return e.opts.Lease
	}
	return heartbeat / 10 * 9
}

func (e *Elector) transferTimeout() time.Duration {
	if e.opts.TransferTimeout > 0 {
		return e.opts.TransferTimeout
	}
	return 10 * e.lease()
}
