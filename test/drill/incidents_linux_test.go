package drill

import (
	"fmt"
	"strings"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Lines for hosts. The TTL is the one that the guide recommends for these stores.
const (
	run     = "tenure run work --ttl 30s --listen $LISTEN "
	service = run + "-- work"
	group   = "tenure run orders --ttl 30s --listen $LISTEN --shards 2 -- work"
	cron    = "tenure cron crontab --name shop --listen $LISTEN"
)

func alerts(names ...string) []string { return names }

var (
	failing = alerts("ElectionFailing")
	vacant  = alerts("NobodyLeads", "ElectionHasNoMembers") // while all members wait to restart their work
)

var incidents = []scenario{
	{name: "all hosts of a service die", raises: alerts("ElectionHasNoMembers", "MemberNotScraped"), play: allDie(service)},
	{name: "all hosts of a group die", raises: alerts("ShardsWithoutHolder"), play: allDie(group)},
	{
		name:   "all hosts of a crontab die during a run",
		raises: alerts("JobFailed", "JobHasNotRun", "JobHasNoReplica", "JobMissedATime"), mayRaise: alerts("MemberNotScraped"), play: allDieDuringARun,
	},
	{
		name: "all members lose the right to write", ownServer: true,
		raises: alerts("ElectionHasNoMembers"), mayRaise: alerts("SessionLost", "NobodyLeads"), play: rightToWriteIsLost,
	},
	{name: "all members are unhealthy", raises: alerts("NobodyLeads", "ElectionFailing"), play: breaks(run + `--health-cmd 'test ! -e "$BROKEN"' -- work`)},
	{name: "the last Go member fails and exits", raises: alerts("ElectionHasNoMembers"), play: lastGoMemberFails},

	{name: "a command fails after 1 s", raises: failing, mayRaise: vacant, play: breaks(run + "--restart always -- work 1")},
	{name: "a command fails after 30 s", raises: failing, play: breaks(run + "-- work 30")},
	{name: "a command fails after 2 min", raises: failing, play: badRelease(run + "--restart always -- work 120")},
	{
		name: "a check fails on all hosts", raises: failing,
		play: breaks(run + `--restart always --check-start 40s --check-cmd 'test ! -e "$BROKEN"' -- work`),
	},
	{name: "a container is killed 30 s into each term", raises: failing, play: breaks(run + "-- sh -c 'work 30; echo " + outOfMemory + "; sleep 3600'")},
	{name: "a Go function fails in each term", raises: failing, play: breaks("member")},
	{name: "a Python function fails in each term", raises: failing, play: breaks(`python3 "$TESTDATA/member.py"`)},
	{name: "a Node function fails in each term", raises: failing, play: breaks(`node "$TESTDATA/member.cjs"`)},
	{name: "a shard fails after 1 s", raises: alerts("ShardFailing"), play: breaks(run + "--shards 1 -- work 1")},
	{name: "a shard fails after 2 min", raises: alerts("ShardFailing"), play: badRelease(run + "--shards 1 -- work 120")},
	{
		name: "a shard kills each container in turn", raises: failing, mayRaise: alerts("ShardsWithoutHolder"),
		play: breaks(run + "--shards 1 -- sh -c 'work 30; echo " + outOfMemory + "; sleep 3600'"),
	},
	{name: "a slot's command fails, and its member exits", raises: failing, play: breaks(run + "--slots 1 -- work 30")},
	{name: "a job fails in each try", raises: alerts("JobFailed"), play: jobFails},

	{name: "a Python shard with never_exit works on after depose", raises: alerts("ShardStuck"), play: shardWorksOn},
	{name: "a stop command fails", raises: alerts("WorkNotStopped"), play: stopCommandFails},
	{name: "a Go leader with NeverExit hangs", raises: alerts("WorkNotStopped"), play: goLeaderHangs},
	{name: "a crontab gets a bad line", raises: alerts("CrontabRefused"), play: crontabIsBad},
	{name: "the last standby dies", raises: alerts("MemberNotScraped", "ElectionHasNoStandby"), play: standbyDies},
	{name: "a pause is forgotten", raises: alerts("PauseForgotten"), play: pauseIsForgotten},
	{name: "the peers cannot reach each other", raises: alerts("LeaderWithoutDeputy"), play: peersAreApart},
	{name: "the leader is cut off from the store", raises: alerts("LeaderWithoutStore"), play: leaderIsCutOff},
	{name: "the store dies", ownServer: true, raises: alerts("SessionLost", "StoreUnreadable"), play: storeDies},
	{name: "tenure ui dies", raises: alerts("MemberNotScraped", "JobsUnknown"), play: uiDies},
}

func allDie(line string) func(*site) {
	return func(s *site) {
		a, b := s.pair(line)
		s.monitor()
		killAll(a, b)
		s.awaitAlerts()
		startAll(a, b)
	}
}

func allDieDuringARun(s *site) {
	s.write("crontab", `@every 30s test ! -e "$BROKEN" || work`)
	a, b := s.start(cron), s.start(cron)
	s.monitor()
	s.breakWork()
	s.awaitPrinted(workBegins, 1)
	killAll(a, b)
	s.awaitAlerts()
	s.mendWork()
	startAll(a, b)
}

func rightToWriteIsLost(s *site) {
	account := s.newAccount()
	a, b := s.pair(run + "--store '" + account.url + "' -- work")
	s.monitor()
	account.revoke()
	s.awaitAlerts()
	account.grant()
	a.restarts, b.restarts = true, true
}

func lastGoMemberFails(s *site) {
	a, b := s.pair("member")
	s.monitor()
	s.breakWork()
	s.awaitAlerts()
	s.mendWork()
	startAll(a, b)
}

// breaks is an incident whose cause comes and goes, while a supervisor restarts each member that ends.
func breaks(line string) func(*site) {
	return func(s *site) {
		a, b := s.pair(line)
		a.restarts, b.restarts = true, true
		s.monitor()
		s.breakWork()
		s.awaitAlerts()
		s.mendWork()
	}
}

// badRelease is an incident that a rollout repairs.
func badRelease(line string) func(*site) {
	return func(s *site) {
		a, b := s.pair(line)
		s.monitor()
		s.breakWork()
		s.awaitAlerts()
		s.mendWork()
		s.replace(a)
		s.replace(b)
	}
}

// The retries of each run last longer than the time between two scrapes.
func jobFails(s *site) {
	s.write("crontab", "# tenure: sync --retries 2 --retry-delay 15s", `* * * * * test ! -e "$BROKEN"`)
	s.start(cron)
	s.monitor()
	s.breakWork()
	s.awaitAlerts()
	s.mendWork()
}

func shardWorksOn(s *site) {
	s.pair(`python3 "$TESTDATA/shard.py"`)
	s.monitor()
	s.breakWork()
	s.tenure("depose", "work/0", "--yes")
	s.awaitAlerts()
	s.mendWork()
}

func stopCommandFails(s *site) {
	s.pair(run + `--restart always --stop-cmd 'test ! -e "$BROKEN"' -- work 5`)
	s.monitor()
	s.breakWork()
	s.awaitAlerts()
	s.mendWork()
}

func goLeaderHangs(s *site) {
	s.pair("member hang")
	s.monitor()
	s.breakWork()
	s.awaitAlerts()
	s.mendWork()
}

func crontabIsBad(s *site) {
	s.write("crontab", "* * * * * true")
	s.start(cron)
	s.monitor()
	s.write("crontab", "61 * * * * true")
	s.awaitAlerts()
	s.write("crontab", "* * * * * true")
}

func standbyDies(s *site) {
	_, standby := s.pair(service)
	s.monitor()
	standby.kill()
	s.awaitAlerts()
	standby.start()
}

func pauseIsForgotten(s *site) {
	s.pair(service)
	s.monitor()
	s.tenure("pause", "work", "--yes")
	s.awaitAlerts()
	s.tenure("unpause", "work")
}

// Each member advertises a port of the test, on which nothing answers.
func peersAreApart(s *site) {
	var members []*host
	for _, wrong := range testenv.Addresses(s.t, 2) {
		members = append(members, s.start(fmt.Sprintf("%s--peer-timeout 15s --peer-listen $LISTEN --peer-advertise %s -- work", run, wrong)))
	}
	s.monitor()
	s.awaitAlerts()
	for _, h := range members {
		line, _, _ := strings.Cut(h.line, "--peer-advertise")
		h.line = line + "-- work"
		s.replace(h)
	}
}

// The TTL lasts until the repair.
func leaderIsCutOff(s *site) {
	link := s.store.Link()
	s.awaitWork(s.start("tenure run work --listen $LISTEN --ttl 5m --heartbeat 3s --store '" + link.URL + "' -- work"))
	s.start(service)
	s.monitor()
	link.Cut()
	s.awaitAlerts()
	link.Heal()
}

func storeDies(s *site) {
	s.pair(service)
	s.monitor()
	s.store.Stop()
	s.awaitAlerts()
	s.store.Restart()
}

func uiDies(s *site) {
	s.pair(service)
	s.monitor()
	s.ui.kill()
	s.awaitAlerts()
	s.ui.start()
}
