package hosts

import (
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const crontab = `# tenure: login
@every 5s echo "$HOME $USER $LOGNAME $PWD" >/run/login`

func TestTheShippedUnits(t *testing.T) { onEachSystem(t, theShippedUnits) }

func theShippedUnits(t *testing.T, g *guest) {
	g.step("a member", func() {
		g.write("your-program", "#!/bin/sh\n/mnt/work &\necho $! >/run/child\nwait")
		g.follow("member")
		g.awaitWork("guest")
	})
	g.step("nothing outlives tenure and its guard", func() {
		g.run("cp /run/child /run/old")
		g.killWithGuard("tenure@worker")
		g.await("! cmp /run/child /run/old")
		g.run("! kill -0 $(cat /run/old)")
	})
	g.step("jobs have the variables of cron", func() {
		g.write("your-crontab", crontab)
		g.follow("cron")
		g.await("grep -x '/root root root /root' /run/login")
		g.run("systemctl is-active tenure-stores.target; systemctl reload tenure-cron@shop")
	})
	g.step("the watchdog ends a frozen member", func() {
		g.signal("tenure@worker", "STOP")
		g.await("journalctl -u tenure@worker | grep 'SIGABRT: abort'")
		g.awaitWork("guest")
	})
	g.step("a timer", func() {
		for _, name := range []string{"backup.service", "backup.timer"} {
			g.write("/etc/systemd/system/"+name, fromManual(t, name))
		}
		g.write("/usr/local/bin/backup", "#!/bin/sh\necho $HOME >/run/backup")
		g.run("chmod +x /usr/local/bin/backup; systemctl enable --now backup.timer; systemctl start backup; grep -x /root /run/backup")
	})
	g.step("SQLite with ProcSubset", func() {
		g.run("systemd-run --wait --pipe -p ProcSubset=pid tenure run n --store sqlite:/run/n.db -- true")
	})
	g.step("a server with the data of the released unit", func() {
		g.write("/run/systemd/system/tenure-serve.service.d/released.conf", // until the reboot
			"[Service]\nExecStart=\nExecStart=tenure serve --name=%l --data=/var/lib/tenure-serve")
		g.follow("server")
		g.run("tenure run kept --id before --store etcd://127.0.0.1:2379 -- true")
	})
	g.step("a renamed host boots without its store", func() {
		g.run("echo renamed >/etc/hostname")
		g.shutDown()
		testenv.Check(g.t, g.store.Freeze(t.Context()))
		boot(g)
		g.await("systemctl is-active multi-user.target")
		g.awaitStatus("tenure@worker", "store")
		g.await("tenure history kept --store etcd://127.0.0.1:2379 | grep before")
		testenv.Check(g.t, g.store.Thaw())
		g.awaitWork("guest")
		g.await("[ -e /run/login ] && systemctl is-active backup.timer")
	})
	g.step("a server without its peers holds up no start", func() {
		g.run(`systemd-run -u lone -p Type=notify tenure serve --name a --data /run/lone --client 127.0.0.1:3379 \
			--peers a=127.0.0.1:3380,b=127.0.0.1:3381,c=127.0.0.1:3382; systemctl stop lone`)
	})
	g.step("removing the package stops all", func() {
		g.run("chmod +x your-program")
		g.follow("unit")
		g.await("systemctl is-active app")
		g.run("dpkg -r tenure; ! { pgrep -x tenure || ls /etc/systemd/system/*.wants/tenure* || ls /etc/systemd/system-generators/*; }")
		g.run("! systemctl is-active app")
	})
	g.step("without a package", func() {
		g.run("cp /mnt/tenure /mnt/examples/systemd/*.{service,target} .")
		g.follow("without package", "member", "cron", "server", "unit")
		g.run("systemctl is-active tenure-stores.target")
		g.awaitWork("guest")
		g.await("systemctl is-active app")
	})
}
