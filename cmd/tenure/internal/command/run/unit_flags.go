package run

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/child/stopcmd"
	"github.com/tenure-go/tenure/cmd/tenure/internal/unit"
)

// The default times with --unit. The units are killed one stop timeout before the lease ends, and an outage can begin just before a
// heartbeat. With a fifth of the TTL for the stop and a twelfth for the heartbeat, they outlast an outage of more than 20 s.
const (
	unitTTL          = 40 * time.Second
	unitHeartbeats   = 12 // in one TTL
	unitMaxHeartbeat = 10 * time.Second
)

// notWithUnit lists the flags that --unit refuses, each with its reason.
var notWithUnit = [][2]string{
	{"stop-cmd", "tenure stops the units itself; put other steps into their ExecStopPost="},
	{"stop-signal", "set the unit's KillSignal="},
	{"shards", "a unit runs on one host"},
	{"shard-names", "a unit runs on one host"},
	{"slots", "a unit runs on one host"},
}

// useUnits returns the election of a run with --unit. It completes the flags that are not given.
func (f *runFlags) useUnits(cmd *cobra.Command, args []string) (election string, err error) {
	changed := cmd.Flags().Changed
	switch {
	case slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "#") }):
		return "", errors.New(`"#" is no flag: in the file with FLAGS=, put each comment on a line of its own`)
	case len(args) != 1:
		return "", errors.New("want NAME --unit UNIT, and no command; repeat --unit for several units, and quote a value that has spaces")
	}
	for _, refused := range notWithUnit {
		if changed(refused[0]) {
			return "", fmt.Errorf("--%s does not work with --unit: %s", refused[0], refused[1])
		}
	}
	var names []string
	for _, given := range f.units {
		name, err := unit.Name(given)
		if err != nil {
			return "", err
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if url, private, _ := f.WhichStore(); url == "" || private != "" {
		return "", errors.New("--unit needs a store that all hosts share: give --store, or put TENURE_STORE=URL into /etc/tenure/env for tenure-unit@, " +
			`without "export" or a byte order mark`)
	}
	election, f.units = args[0], names
	if !changed("id") {
		host, err := os.Hostname()
		if err != nil {
			return "", fmt.Errorf("this host has no name, so give --id: %w", err)
		}
		f.ID = host + "-" + election
	}
	if !changed("restart") {
		f.restart = restartAlways
	}
	if !changed("grace") {
		f.grace = maxGrace
	}
	f.stop.Line = unit.StopCommand(election)
	f.SetsWatchdog = true
	f.deriveUnitTimes(changed)
	return election, nil
}

// deriveUnitTimes fits the times that are not given to those that are.
func (f *runFlags) deriveUnitTimes(changed func(flag string) bool) {
	peers := f.Peers.Listen != ""
	if peers && !changed("peer-timeout") {
		f.Peers.Timeout = stopcmd.PeerFactor * cmp.Or(f.stop.Timeout, stopcmd.LeastDefault)
	}
	if !changed("ttl") {
		// A longer stop leaves the same time for an outage. A quarter more covers the drift of clocks, and the longer heartbeat.
		longerStop := max(f.stop.Timeout-unitTTL/5, 0)
		f.TTL = unitTTL + longerStop + longerStop/4
		if peers {
			f.TTL = max(f.TTL, f.Peers.Timeout+unitTTL/2)
		}
	}
	if !changed("heartbeat") {
		f.Heartbeat = min(f.TTL/unitHeartbeats, unitMaxHeartbeat)
	}
}
