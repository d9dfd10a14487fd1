package hosts

import (
	"strings"
	"testing"
)

// TestTheTasksOfThreeServers has no systemd. This test has, but only one host, so it takes the other two out of --peers.
func TestTheUnitOfAServer(t *testing.T) {
	t.Parallel()
	for _, s := range systems {
		t.Run(s.systemd, func(t *testing.T) {
			t.Parallel()
			theUnitOfAServer(newLAN(t, s).add(t, "guest"))
		})
	}
}

func theUnitOfAServer(g *guest) {
	const wipe = "systemctl disable --now tenure-serve; rm -r /var/lib/tenure-serve /var/lib/private/tenure-serve"
	withStore := func(script string) string { return fromManual(g.t, "variables") + script }
	awaitPause := func() {
		g.await(task(g.t, "list"))
		g.run(withStore("tenure status held | grep 'before the backup'"))
		g.run("systemctl show -p NRestarts tenure-serve | grep -x NRestarts=0")
	}
	g.step("without its file", func() {
		g.follow("start")
		g.await("tenure servers --store etcd://127.0.0.1:2379/")
		g.run(wipe)
	})
	g.step("with certificates", func() {
		onOwnMachine(g.t, g.dir, fromManual(g.t, "certificates"))
		for _, name := range []string{"ca.pem", "a.pem", "a-key.pem"} {
			g.write(name, readFile(g.t, g.dir, name))
		}
		g.run("ip address add 10.0.0.1 dev lo")
		g.run(strings.Replace(fromManual(g.t, "set up"), ",b=10.0.0.2:2380,c=10.0.0.3:2380", "", 1))
		g.follow("start")
		g.await(task(g.t, "list"))
		g.run("pgrep -u $(grep ^tenure-serve: /etc/passwd | cut -d: -f3) -f 'serve .* --client-cert .* --peer-cert .* --listen 127.0.0.1:2381$'")
		g.run(withStore("tenure run held -- true; tenure pause held --yes --reason 'before the backup'"))
		g.run(task(g.t, "back up"))
	})
	g.step("a restore beside old data", func() {
		g.run(task(g.t, "last backup"))
		g.run(task(g.t, "move away") + "cp /var/backups/last.db .")
		g.run(task(g.t, "restore"))
		awaitPause()
	})
	g.step("a restore without a state directory", func() {
		g.run(wipe + "; cp /var/backups/tenure.db last.db")
		g.run(task(g.t, "restore"))
		awaitPause()
	})
}
