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

// Default timings for --unit. The units are killed one stop timeout before the lease expires, and a store outage may begin just before a
// heartbeat is due. With a stop timeout of TTL/5 and a heartbeat of TTL/12, the units survive an outage of more than 20 s.
const (
	unitTTL          = 40 * time.Second
	unitHeartbeats   = 12 // heartbeats per TTL
	unitMaxHeartbeat = 10 * time.Second
)

// notWithUnit lists the flags that cannot be combined with --unit, each with an explanation for the user.
var notWithUnit = [][2]string{
	{"stop-cmd", "tenure stops the units itself; put other steps into their ExecStopPost="},
	{"stop-signal", "set the unit's KillSignal="},
	{"shards", "a unit runs on one host"},
	{"shard-names", "a unit runs on one host"},
	{"slots", "a unit runs on one host"},
}

// useUnits validates a command line with --unit, fills in the defaults that --unit implies, and returns the election name.
func (f *runFlags) useUnits(cmd *cobra.Command, args []string) (election string, err error) {
	changed := cmd.Flags().Changed
	switch {
	case slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "#") }):
		return "", errors.New(`"#" is not a flag: in the file with FLAGS=, put each comment on a line of its own`)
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
	election, f.units = args[0], names
	if !changed("id") {
		host, err := os.Hostname()
		if err != nil {
			return "", fmt.Errorf("cannot get the host name, so set --id: %w", err)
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

// deriveUnitTimes computes whichever of --peer-timeout, --ttl and --heartbeat the user has not set, so that they fit the other timings.
func (f *runFlags) deriveUnitTimes(changed func(flag string) bool) {
	peers := f.Peers.Listen != ""
	if peers && !changed("peer-timeout") {
		f.Peers.Timeout = stopcmd.PeerFactor * cmp.Or(f.stop.Timeout, stopcmd.LeastDefault)
	}
	if !changed("ttl") {
		// If the stop timeout exceeds its default, add the excess to the TTL, so that the units survive an equally long outage. Add another
		// quarter for clock drift and for the longer heartbeat interval.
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
