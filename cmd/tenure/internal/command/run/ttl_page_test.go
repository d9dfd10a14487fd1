package run

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/testenv"
)

// These tests check the table of docs/guide/ttl.md without a process. cmd/tenure/test starts the recipes that need no systemd.

// parseRun returns the checked flags of "tenure run" with these arguments.
func parseRun(t *testing.T, args ...[]string) runFlags {
	t.Helper()
	f := runFlags{Flags: member.Flags{Flags: &cli.Flags{}}, restart: restartNo}
	cmd := &cobra.Command{Use: "run"}
	f.add(cmd)
	testenv.Check(t, cmd.ParseFlags(slices.Concat(args...)))
	election, _, err := f.split(cmd, cmd.Flags().Args())
	if err == nil {
		err = f.check(cmd, election)
	}
	if err == nil {
		err = f.Lease().CheckWatchdog()
	}
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return f
}

// expectBounds fails unless the figures of a row hold for a member whose stop command takes the time stop.
func expectBounds(t *testing.T, row testenv.TTLRow, f member.Flags, stop time.Duration) {
	t.Helper()
	b, err := f.Options("any").Bounds()
	testenv.Check(t, err)
	outage, takeover := b.Outage-stop-f.Peers.Timeout/10, b.Crash
	if peer := f.Peers.Timeout; peer != 0 {
		takeover = peer + peer/100 + b.Round
	}
	if outage < row.Outage || takeover.Round(100*time.Millisecond) > row.Takeover {
		t.Errorf("%q outlasts %v and is replaced within %v, but the page says %v and %v", row.Flags, outage, takeover, row.Outage, row.Takeover)
	}
}

func TestTheFiguresOfTheTTLPageAreBounds(t *testing.T) {
	t.Setenv("TENURE_STORE", "etcd://store")
	for work, line := range map[testenv.Work]string{
		testenv.PlainWork: "app -- true", testenv.StoppedWork: "app --stop-cmd true -- true", testenv.UnitWork: "app --unit app",
	} {
		for _, row := range testenv.TTLRows(t, work) {
			f := parseRun(t, row.Flags, testenv.Words(line))
			var stop time.Duration
			if f.stop.Given() {
				stop = f.stop.Time(f.Lease())
			}
			expectBounds(t, row, f.Flags, stop)
		}
	}
	for _, row := range testenv.TTLRows(t, testenv.LibraryWork) {
		var opts tenure.Options
		if row.Flags != nil {
			f := parseRun(t, row.Flags, testenv.Words("app -- true"))
			opts.TTL, opts.Heartbeat = f.TTL, f.Heartbeat
		}
		if b, err := opts.Bounds(); err != nil || b.Outage < row.Outage || b.Crash > row.Takeover {
			t.Errorf("a library with %q has %+v, but the page says %v and %v; error: %v", row.Flags, b, row.Outage, row.Takeover, err)
		}
	}
	for _, row := range testenv.TTLRows(t, testenv.JobWork) {
		f, cmd := member.Flags{}, &cobra.Command{}
		f.Add(cmd, member.FlagSet{Jobs: true})
		testenv.Check(t, cmd.ParseFlags(row.Flags))
		testenv.Check(t, f.Check(cmd))
		expectBounds(t, row, f, 0)
	}
}

func TestThePackagedUnitTakesEachTTLWithEachRecipe(t *testing.T) {
	const unit = "examples/systemd/tenure-unit@.service"
	watchdog, err := time.ParseDuration(testenv.Recipes(t, unit, `(?m)^WatchdogSec=(.+)`)[0])
	testenv.Check(t, err)
	t.Setenv("WATCHDOG_USEC", fmt.Sprint(watchdog.Microseconds()))
	t.Setenv("TENURE_STORE", "etcd://store")
	testenv.Recipes(t, unit, `(?m)^ExecStart=\S+ (run %i \$FLAGS --unit=%i)$`)
	recipes := testenv.Recipes(t, "docs/guide/units-and-containers.md", "(?m)^`(--unit [^`\n]+)`")
	for _, row := range testenv.TTLRows(t, testenv.UnitWork) {
		for _, recipe := range recipes {
			parseRun(t, []string{"app"}, testenv.Words(recipe), row.Flags, []string{"--unit=app"})
		}
	}
}
