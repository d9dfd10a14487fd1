package run

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/testenv"
)

// parseUnits returns the flags of "tenure run app --unit app" with more arguments.
func parseUnits(t *testing.T, more string) (runFlags, error) {
	t.Helper()
	f := runFlags{Flags: member.Flags{Flags: &cli.Flags{}}, restart: restartNo}
	cmd := &cobra.Command{Use: "run"}
	f.add(cmd)
	testenv.Check(t, cmd.ParseFlags(strings.Fields("app --unit app "+more)))
	election, _, err := f.split(cmd, cmd.Flags().Args())
	if err != nil {
		return f, err
	}
	return f, f.check(cmd, election)
}

func TestUnitsOutlastAnOutageWithAnyOneFlag(t *testing.T) {
	t.Setenv("TENURE_STORE", "etcd://store")
	t.Setenv("WATCHDOG_USEC", "100000000") // as in the packaged unit
	for _, more := range []string{
		"", "--ttl 41s", "--ttl 2m", "--ttl 1h", "--stop-timeout 1s", "--stop-timeout 9s", "--stop-timeout 100s", "--stop-timeout 10m",
		"--peer-listen 10.0.0.1", "--peer-listen 10.0.0.1 --ttl 2m", "--peer-listen 10.0.0.1 --peer-timeout 1m",
		"--peer-listen 10.0.0.1 --stop-timeout 10s", "--peer-listen 10.0.0.1 --stop-timeout 10m",
	} {
		f, err := parseUnits(t, more)
		if err != nil {
			t.Errorf("%q: %v", more, err)
			continue
		}
		bounds, err := f.Options(f.ID).Bounds()
		testenv.Check(t, err)
		if outage := bounds.Outage - f.stop.Time(f.Lease()); outage < 20*time.Second {
			t.Errorf("%q: %+v outlasts only %v", more, f.Lease(), outage)
		}
	}
}

func TestUnitsHaveTheirOwnDefaults(t *testing.T) {
	t.Setenv("TENURE_STORE", "etcd://store")
	host, err := os.Hostname()
	testenv.Check(t, err)
	f, err := parseUnits(t, "--unit web.target --unit app.service")
	if err != nil || f.ID != host+"-app" || f.restart != restartAlways || f.grace != maxGrace || !slices.Equal(f.units, []string{"app.service", "web.target"}) {
		t.Errorf("%v: %+v", err, f)
	}
	f, err = parseUnits(t, "--id a --restart no --grace 1m --ttl 10s --heartbeat 1s")
	if err != nil || f.ID != "a" || f.restart != restartNo || f.grace != time.Minute || f.TTL != 10*time.Second || f.Heartbeat != time.Second {
		t.Errorf("%v: %+v", err, f)
	}
}

func TestUnitsRefuseFlagsWithTheRemedy(t *testing.T) {
	t.Setenv("TENURE_STORE", "etcd://store")
	for more, want := range map[string]string{
		"-- ./server":     "no command",
		"# preferred":     "line of its own",
		"--stop-cmd true": "ExecStopPost=",
		"--shards 2":      "runs on one host",
		"--slots 2":       "runs on one host",
		"--unit a,b":      "repeat --unit",
		"--unit=":         "the name of one unit",
		"--unit web*":     "the name of one unit",
		"--unit getty@":   "template",
	} {
		if _, err := parseUnits(t, more); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", more, err, want)
		}
	}
}
