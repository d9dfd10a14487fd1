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

func TestOnlyAShutdownCutsAJobShort(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.step("a restart waits for the job", func() {
			g.write("/run/systemd/system/tenure-cron@.service.d/short.conf", "[Service]\nTimeoutStopSec=20s")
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
