package hosts

import "testing"

func TestALineThatSystemdIgnoresSplitsNoFleet(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		refused := func(unit, why string) {
			g.run("if systemctl start " + unit + "; then false; fi; systemctl stop " + unit)
			g.await("journalctl -u " + unit + " | grep '" + why + "'")
		}
		g.write("/etc/tenure/shop/env", "export TENURE_STORE=etcd://"+storeAddress)
		g.write("/etc/tenure/shop/crontab", "@daily true")
		g.write("/etc/tenure/shop/run", "#!/bin/sh\nexec sleep 3600")
		g.run("useradd -m shop; chmod 600 /etc/tenure/shop/env; chmod +x /etc/tenure/shop/run")
		for _, unit := range []string{"tenure@shop", "tenure-cron@shop"} {
			g.write("/etc/systemd/system/"+unit+".service.d/user.conf", "[Service]\nUser=shop")
			g.run("systemctl daemon-reload")
			refused(unit, "no store is named")
			g.await("journalctl -u " + unit + " | grep 'env, line 1: systemd ignores'")
		}
		g.step("the local store must be named", func() {
			g.run("su - shop -c 'tenure run shop --store local -- true'")
			refused("tenure@shop", "no store is named")
			g.write("/etc/tenure/shop/env", "TENURE_STORE=local")
			g.run("systemctl reset-failed; systemctl start tenure@shop tenure-cron@shop")
		})
		g.step("only a new server is refused", func() {
			g.write("/etc/tenure-serve/env", `FLAGS="--name a" # first`)
			refused("tenure-serve", "each comment on a line of its own")
			g.write("/etc/tenure-serve/env", "export FLAGS=--verbose")
			refused("tenure-serve", "env, line 1: systemd ignores")
			g.run("mv /etc/tenure-serve/env .; systemctl start tenure-serve; mv env /etc/tenure-serve; systemctl restart tenure-serve")
		})
		g.step("a server keeps its data in another folder", func() {
			g.write("/etc/systemd/system/tenure-serve.service.d/data.conf",
				"[Service]\nExecStart=\nExecStart=/usr/bin/tenure serve --data=/var/lib/moved $FLAGS\nStateDirectory=moved")
			g.run("systemctl stop tenure-serve; data=$(realpath /var/lib/tenure-serve); mv $data ${data%/*}/moved")
			g.run("systemctl daemon-reload; systemctl start tenure-serve")
		})
	})
}
