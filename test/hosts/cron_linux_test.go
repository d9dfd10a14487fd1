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

// redisStandIn has the name of a unit in tenure-stores.target. It logs its starts, and whether the endless job had got TERM before its stop.
const redisStandIn = `[Service]
ExecStart=/bin/sh -c 'echo >>/root/redis-starts; exec sleep 3600'
ExecStop=-/bin/cp /root/plain/term /root/redis-stopped-last
Restart=always`

func (g *guest) startRedisStandIn() {
	g.t.Helper()
	g.write("/etc/systemd/system/redis-server.service", redisStandIn)
	g.run("systemctl daemon-reload; systemctl start redis-server")
	g.await("[ -s redis-starts ]")
}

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
		g.step("a shutdown stops the jobs in order, and then the database", func() {
			g.startRedisStandIn()
			g.await("[ -e plain ] && [ -e overlapping ]")
			g.shutDown()
			boot(g)
			g.run("ls plain/term overlapping/term redis-stopped-last")
		})
	})
}

// The long job runs until the test releases it. The daily job falls due 60 s after the file is written, so a busy host can start first.
const heldJobs = `cat >your-crontab <<END
# tenure: long
@every 2s [ ! -e finished ] || exec touch idle; echo >>began; until [ -e released ]; do sleep 1; done; echo >>finished
# tenure: daily
$(date -d '+60 seconds' '+%-S %-M %-H * * * *') echo >>daily
END`

func TestARestartWaitsForAJobAndDelaysNothingElse(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		const waits = "systemctl show -p ActiveState tenure-cron@shop | grep -x ActiveState=deactivating"
		g.startRedisStandIn()
		g.run(heldJobs)
		g.follow("cron")
		g.await("[ -e began ]")
		g.run("systemctl restart --no-block tenure-cron@shop")
		g.await(waits)
		g.run("[ ! -e daily ]")
		g.step("a crashed database is restarted", func() {
			g.signal("redis-server", "KILL")
			g.await("[ $(wc -l <redis-starts) = 2 ]")
			g.run(waits)
		})
		g.step("a job that falls due runs", func() {
			g.await("[ -e daily ]")
			g.run(waits)
		})
		g.step("each job has run once", func() {
			g.run("touch released")
			for range 2 { // the second run shows that the new process has had time for a repeat
				g.await("systemctl is-active tenure-cron@shop && rm idle")
			}
			g.run("wc -l began finished daily; for file in began finished daily; do [ $(wc -l <$file) = 1 ]; done")
		})
	})
}

func TestTheRecipeForAnUpgradeHarmsNoJob(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.write("your-crontab", "# tenure: long\n@every 5s if rm wanted; then sleep 35; touch finished; fi") // longer than the grace of a shutdown
		g.follow("cron")
		g.run("touch wanted")
		g.await("[ ! -e wanted ]")
		g.run("export $(cat /etc/tenure/shop/env)\n" + fromManual(g.t, "upgrade") + "rm finished")
	})
}
