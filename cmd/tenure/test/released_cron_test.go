//go:build unix

package test

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

// The jobs of a crontab that two releases share. The releases may disagree on the replica that should run a job after a failure.
var upgradedJobs = []struct {
	name, command string
	retries       int
}{
	{"healthy", "true", 2},
	{"broken", "false", 0},
	{"broken-retried", "false", 2},
	{"sick", "[ $REPLICA = b ]", 0},
	{"sick-retried", "[ $REPLICA = c ]", 2},
	{"flaky", "! mkdir flaky$TENURE_SCHEDULED", 2}, // the first try of each time fails
}

// TestARollingUpgradeOfCron replaces three replicas of the last release one by one, and then goes back.
func TestARollingUpgradeOfCron(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	testenv.Slow(t)
	for _, kind := range []storeenv.Kind{storeenv.Postgres, storeenv.MySQL} { // a full store and a small one
		t.Run(string(kind), func(t *testing.T) {
			testenv.Representative(t, false)
			t.Parallel()
			before := releasedCommand(t, lastRelease(t))
			testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
				u := newUpgrade(newWorldOver(t, t.TempDir(), storeenv.Shared(t, kind).URL), before)
				period := scale.Of(5 * time.Second)
				first, last := u.rollsCron(period)
				return u.expectEachTimeOnce(first, last, period)
			}))
		})
	}
}

// rollsCron returns the first and the last scheduled time that the replicas had to finish.
func (u *upgrade) rollsCron(period time.Duration) (first, last time.Time) {
	var lines []string
	for _, j := range upgradedJobs {
		note := "echo $TENURE_SCHEDULED >>" + j.name
		options := fmt.Sprintf("--on-failure '%s.hooks' --on-success '%[1]s.hooks'", note)
		if j.retries > 0 {
			options += fmt.Sprintf(" --retries %d --retry-delay 100ms", j.retries)
		}
		lines = append(lines, "# tenure: "+j.name+" "+options, fmt.Sprintf("@every %v %s.tries; %s && %[2]s.successes", period, note, j.command))
	}
	u.crontab(lines...)
	start := func(release, host string) *proc {
		p := u.as(release).command("cron", "crontab", "--name", "shop", "--host", host, "--ttl", keptTTL, "--grace", "1h").setenv("REPLICA=" + host).begin()
		p.stderr.await(p, "waits for scheduled times")
		return p
	}
	stop := func(p *proc) { p.signal(syscall.SIGTERM); p.expect(0) }
	nextTime := func() time.Time {
		now, times := time.Now(), []time.Time(nil)
		testenv.Eventually(u.t, "the next time begins", func() bool {
			times = u.timesIn("broken-retried.tries")
			return slices.ContainsFunc(times, now.Before)
		})
		return times[len(times)-1]
	}

	hosts, replicas := []string{"a", "b", "c"}, map[string]*proc{}
	for _, host := range hosts {
		replicas[host] = start("old", host)
	}
	first = nextTime()
	for _, release := range []string{"new", "old"} {
		for _, host := range hosts {
			stop(replicas[host])
			replicas[host] = start(release, host)
			last = nextTime() // this mix of releases has one time undisturbed
			nextTime()        // the next stop meets runs and retries
		}
	}
	for _, p := range replicas {
		stop(p)
	}
	return first, last
}

// expectEachTimeOnce fails the test for a try or a hook too many, and for a false success.
// It returns an error for a missing try or hook, which a stall can cause.
func (u *upgrade) expectEachTimeOnce(first, last time.Time, period time.Duration) error {
	var missing []string
	for _, j := range upgradedJobs {
		u.expectNoFalseSuccess(func(job string) bool { return path.Base(job) == j.name }, j.name+".successes")
		var story []string
		for at := first; !at.After(last); at = at.Add(period) {
			noted := func(file string) int {
				return len(slices.DeleteFunc(u.timesIn(j.name+file), func(other time.Time) bool { return !other.Equal(at) }))
			}
			tries, successes, hooks := noted(".tries"), noted(".successes"), noted(".hooks")
			story = append(story, fmt.Sprintf("%d/%d", successes, tries))
			report := fmt.Sprintf("%s for %s: %d tries, %d successes, %d hooks", j.name, at.Format(time.TimeOnly), tries, successes, hooks)
			switch {
			case tries > 1+j.retries || successes > 1 || hooks > 1:
				u.t.Error(report)
			case successes == 0 && tries <= j.retries || hooks == 0:
				missing = append(missing, report)
			}
		}
		u.t.Logf("%-14s successes/tries of each time: %s", j.name, story)
	}
	if len(missing) > 0 {
		return testenv.Latef("%s", strings.Join(missing, "; "))
	}
	return nil
}
