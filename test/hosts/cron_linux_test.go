package hosts

import "testing"

// The first job outlasts both the grace of a shutdown and the unit's time limit. The others never finish.
const longJobs = `# tenure: finishes
@every 2s [ -e /root/finished ] || { echo >>/root/began; sleep 50; touch /root/finished; }
# tenure: endless
@every 2s [ ! -e /root/finished ] || /root/endless plain
# tenure: overlaps --overlap
@every 2s [ ! -e /root/finished ] || /root/endless overlapping`

const endless = `#!/bin/sh
mkdir /root/$1 || exit 0
trap "touch /root/$1/term; exit 1" TERM
sleep 3600 & wait`

// Users have copies of a released unit that has no --grace.
func TestWithoutAGraceOnlyAShutdownCutsAJobShort(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.step("a restart waits for the job", func() {
			g.write("/run/systemd/system/tenure-cron@.service.d/short.conf", "[Service]\nTimeoutStopSec=20s")
			g.run("systemctl cat tenure-cron@ | sed 's/ --grace=20s//' >copy; mv copy /etc/systemd/system/tenure-cron@.service")
			g.write("endless", endless)
			g.write("your-crontab", longJobs)
			g.run("chmod +x endless; systemctl daemon-reload")
			g.follow("cron")
			g.await("[ -e began ]")
			g.run("systemctl restart tenure-cron@shop; [ -e finished ]; [ $(wc -l <began) = 1 ]")
		})
		g.step("a shutdown stops the jobs in order", func() {
			g.await("[ -e plain ] && [ -e overlapping ]")
			g.shutDown()
			boot(g)
			g.run("ls plain/term overlapping/term")
		})
	})
}

// The first run of each long job ignores TERM. The daily job falls due 20 s after the file is written.
const stubbornJobs = `cat >your-crontab <<END
# tenure: plain
@every 2s mkdir plain || exec touch plain/again; trap '' TERM; sleep 3600
# tenure: patient --grace 1h
@every 2s mkdir patient || exec touch patient/again; trap '' TERM; sleep 3600
# tenure: daily
$(date -d '+20 seconds' '+%-S %-M %-H * * * *') touch daily
END`

func TestARestartLosesNoTimeThatFallsDue(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.run(stubbornJobs)
		g.follow("cron")
		g.await("ls plain patient")
		g.run("systemctl restart tenure-cron@shop")
		g.await("ls daily plain/again patient/again")
	})
}

func TestTheRecipesForAnUpgradeHarmNoJob(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.write("your-crontab", "# tenure: long\n@every 5s if rm wanted; then sleep 35; touch finished; fi") // longer than the grace
		g.follow("cron")
		for _, recipe := range []string{"upgrade", "upgrade alone"} {
			g.run("touch wanted")
			g.await("[ ! -e wanted ]")
			g.run("export $(cat /etc/tenure/shop/env)\n" + fromManual(g.t, recipe) + "rm finished")
		}
	})
}
