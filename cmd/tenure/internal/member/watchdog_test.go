package member

import (
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// A unit that was written for a TTL of 10 s must still start.
func TestTheLeaseOfJobs(t *testing.T) {
	const usual = 10 * time.Second / 3
	for name, c := range map[string]struct {
		watchdog       string
		args           []string
		ttl, heartbeat time.Duration
	}{
		"default":            {ttl: 30 * time.Second, heartbeat: usual},
		"long watchdog":      {watchdog: "75000000", ttl: 30 * time.Second, heartbeat: usual},
		"short watchdog":     {watchdog: "60000000", ttl: 22 * time.Second, heartbeat: usual},
		"too short watchdog": {watchdog: "15000000", ttl: 10 * time.Second, heartbeat: 2 * time.Second},
		"given TTL":          {watchdog: "60000000", args: []string{"--ttl=30s"}, ttl: 30 * time.Second},
		"given heartbeat":    {args: []string{"--heartbeat=1s"}, ttl: 30 * time.Second, heartbeat: time.Second},
		"peers":              {args: []string{"--peer-listen=127.0.0.1"}, ttl: 30 * time.Second, heartbeat: 3 * time.Second},
	} {
		t.Setenv("WATCHDOG_USEC", c.watchdog)
		t.Setenv("WATCHDOG_PID", "")
		var f Flags
		cmd := &cobra.Command{}
		f.Add(cmd, FlagSet{Jobs: true, Peers: true})
		if err := cmd.ParseFlags(c.args); err != nil {
			t.Fatal(err)
		}
		if err := f.Check(cmd); err != nil || f.TTL != c.ttl || f.Heartbeat != c.heartbeat {
			t.Errorf("%s: TTL %v, heartbeat %v, %v; want %v and %v", name, f.TTL, f.Heartbeat, err, c.ttl, c.heartbeat)
		}
	}
}
