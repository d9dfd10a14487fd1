package drill

import (
	"fmt"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

var ordinaryEvents = []scenario{
	{name: "a rollout and its rollback", play: rollouts},
	{name: "a single crash of a host", play: hostCrashes},
	{name: "a single crash of a command and a shard", play: commandsCrash},
	{name: "a command exits with 0", play: commandsSucceed},
	{name: "a retry succeeds", play: retriesSucceed},
	{name: "a planned pause", play: plannedPause},
	{name: "the store restarts for 15 s, with a TTL of 30 s", ownServer: true, play: storeRestarts(15*time.Second, "--ttl 30s --heartbeat 2s")},
	{name: "the store restarts for 100 s, with a TTL of 120 s", ownServer: true, play: storeRestarts(100*time.Second, "--ttl 120s --heartbeat 3s")},
}

// fleet starts two hosts each for a service, a group and a crontab. The first ones have the work.
func (s *site) fleet(crontab ...string) (first, second []*host) {
	s.write("crontab", crontab...)
	for _, line := range []string{service, group} {
		a, b := s.pair(line)
		first, second = append(first, a), append(second, b)
	}
	return append(first, s.start(cron)), append(second, s.start(cron))
}

func rollouts(s *site) {
	first, second := s.fleet("* * * * * true")
	s.monitor()
	for range 2 {
		s.replace(first...)
		s.replace(second...)
	}
	s.replace(s.ui)
}

// hourly returns a schedule whose next time is up to a minute sooner than d from now.
func hourly(d time.Duration) string {
	return fmt.Sprintf("%d * * * * ", time.Now().UTC().Add(d).Minute())
}

// The host dies during a run, and is back after two minutes.
func hostCrashes(s *site) {
	first, second := s.fleet("# tenure: repeatable --retry lost", hourly(2*time.Minute)+"echo the run begins; sleep 40")
	s.monitor()
	s.awaitPrinted("the run begins", 1)
	if last := len(second) - 1; strings.Contains(second[last].output(), "the run begins") {
		first[last] = second[last]
	}
	killAll(first...)
	s.pass(2 * time.Minute)
	s.awaitWork(second[0])
	s.awaitPrinted("the run begins", 2)
	startAll(first...)
}

func commandsCrash(s *site) {
	const failsOnce = ` -- sh -c 'mkdir crashed$TENURE_SHARD && exec work 60; exec work'`
	s.pair(run + "--restart always" + failsOnce)
	s.pair("tenure run orders --ttl 30s --listen $LISTEN --shards 1" + failsOnce)
	s.monitor()
	s.breakWork()
	s.awaitPrinted(workBegins, 4)
}

// One command ends for good, and another one in each term.
func commandsSucceed(s *site) {
	s.pair(run + "--restart always -- sh -c 'echo " + workBegins + "; sleep 40'")
	s.monitor()
	s.tenure("run", "migrate", "--ttl", "30s", "--", "sleep", "20")
	s.awaitPrinted(workBegins, 5)
}

// The first try of each run fails.
func retriesSucceed(s *site) {
	s.write("crontab", "# tenure: sync --retries 1 --retry-delay 50s", "*/2 * * * * if mkdir tried; then exit 1; fi; rmdir tried; sleep 20; echo synced")
	s.start(cron)
	s.start(cron)
	s.monitor()
	s.awaitPrinted("synced", 1)
}

// The members restart in the pause, so that nobody leads. Both jobs miss times, and one does not run again soon.
func plannedPause(s *site) {
	first, second := s.fleet("# tenure: often", "* * * * * true", "# tenure: seldom", hourly(3*time.Minute)+"true")
	s.monitor()
	names := []string{"work", "orders", "shop/often", "shop/seldom"}
	for _, name := range names {
		s.tenure("pause", name, "--yes")
	}
	s.replace(first...)
	s.replace(second...)
	s.pass(3 * time.Minute)
	for _, name := range names {
		s.tenure("unpause", name)
	}
}

func storeRestarts(outage time.Duration, flags string) func(*site) {
	return func(s *site) {
		s.write("crontab", "*/3 * * * * true")
		s.pair("tenure run work --listen $LISTEN " + flags + " -- work")
		s.start("tenure run orders --listen $LISTEN --shards 1 " + flags + " -- work")
		s.start(cron + " " + flags)
		s.monitor()
		s.restartStore(outage)
		s.pass(time.Minute)
		if s.printed(workBegins) > 2 {
			testenv.SkipPart(s.t, "the TTL covers the restart", "the restart has ended a term")
		}
	}
}
