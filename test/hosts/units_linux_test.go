package hosts

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// says returns the output of a command of Tenure that runs outside the host.
func (g *guest) says(args ...string) string {
	out, _ := g.tenure(args...).CombinedOutput() // the callers judge the text
	return string(out)
}

func (g *guest) awaitSaying(text string, args ...string) {
	g.t.Helper()
	g.eventually(strings.Join(args, " ")+" says "+text, func() bool { return strings.Contains(g.says(args...), text) })
}

// refuses runs a script that must fail, and say a text.
func (g *guest) refuses(script, text string) {
	g.t.Helper()
	if out, err := g.try(script); err == nil || !strings.Contains(out, text) {
		g.t.Errorf("%s: %v: got %q, want a failure with %q", script, err, out, text)
	}
}

// keepsTerm checks that the leader is the same after an event, and that no other host has worked.
func (g *guest) keepsTerm(event func()) {
	g.t.Helper()
	g.run("cp /run/tenure/app/env /run/before")
	from := len(g.log.lines())
	event()
	for range 3 { // longer than the member takes to notice the end of a unit
		g.awaitWork("guest")
	}
	g.run("cmp /run/before /run/tenure/app/env")
	if turns := g.log.turns(from); !slices.Equal(turns, []string{"guest"}) {
		g.t.Errorf("the work has moved: %v", turns)
	}
}

// by returns a fault that runs a script in the host.
func by(script string) fault { return fault{script, runs(script), nothing} }

func TestUnsafeUnitsAreRefused(t *testing.T) { onEachSystem(t, unsafeUnitsAreRefused) }

func unsafeUnitsAreRefused(_ *testing.T, g *guest) {
	g.run("/mnt/unsafe-units")
	const run = "tenure run x --store etcd://" + storeAddress + " --unit "
	for name, text := range map[string]string{
		"missing":          "does not exist",
		"masked":           "systemctl unmask",
		"empty.target":     "PartOf=empty.target",
		"brief":            "ends by itself",
		"client":           "ExecStopPost=docker rm -f",
		"stubborn":         "RefuseManualStop=",
		"forking.socket":   "Accept=no",
		"systemd-networkd": "the member itself needs it",
	} {
		g.refuses(run+name, text)
	}
	g.refuses("setpriv --reuid nobody "+run+"app", "needs root")
	g.step("the template has no store", func() {
		g.refuses("systemctl enable --now tenure-unit@app", "failed")
		g.await("journalctl -u tenure-unit@app | grep 'no store is named'")
		g.run("systemctl disable --now tenure-unit@app")
	})
	g.step("the template would lose flags", func() {
		g.write("/etc/tenure/app/env", "TENURE_STORE=etcd://etcd-1\nexport FLAGS=--unit=nginx")
		g.refuses("systemctl start tenure-unit@app", "failed")
		g.await("journalctl -u tenure-unit@app | grep '/etc/tenure/app/env, line 2'")
		g.run("systemctl stop tenure-unit@app; rm /etc/tenure/app/env")
	})
	g.step("the unit is the store", func() {
		g.run("systemctl start tenure-serve")
		g.refuses("tenure run x --store etcd://127.0.0.1 --unit tenure-serve", "serves this member's store")
		g.run("systemctl is-active tenure-serve; systemctl stop tenure-serve")
	})
	g.run("! ls /etc/systemd/system-generators/*")
	g.step("a wrong store leaves a running unit alone", func() {
		g.run("systemctl start app; echo TENURE_STORE=etcd://127.0.0.1:1 >/etc/tenure/env; systemctl enable --now tenure-unit@app")
		g.awaitWork("guest")
		g.run("systemctl restart app; systemctl is-active app; systemctl disable --now tenure-unit@app; systemctl is-active app")
	})
	g.step("a unit has one member", func() {
		g.follow("unit")
		g.awaitStatus(appUnit, "^leads")
		g.refuses(run+"app", "the election app manages it already")
		g.refuses(strings.Replace(run, " x ", " app ", 1)+"app", "another tenure on this host")
		g.awaitWork("guest")
	})
}

func TestAUnitWithParts(t *testing.T) { onEachSystem(t, aUnitWithParts) }

func aUnitWithParts(_ *testing.T, g *guest) {
	const all = "app part app.socket chore.timer chore"
	g.step("a running unit stops in order, and starts with the token", func() {
		g.run("/mnt/group; systemctl start app.socket app")
		g.awaitWork("guest")
		g.follow("unit")
		g.await("[ $(cat /run/token) -gt 0 ] && [ -e /run/chore ] && systemctl is-active app.socket")
		g.run("! journalctl -u part | grep status=9/KILL")
	})
	g.addOther()
	g.step("a reload, a restart and a failed chore keep the term", func() {
		g.keepsTerm(func() {
			g.run("systemctl reload app; systemctl restart app; systemctl restart part; systemctl daemon-reexec")
			g.await("systemctl is-failed chore")
		})
	})
	g.step("a pause keeps the term through a stop by hand", func() {
		g.keepsTerm(func() {
			g.must(g.tenure("pause", "app", "--yes"))
			g.run("systemctl stop app.socket app")
			g.await("journalctl -u " + appUnit + " | grep 'keeps the term'")
			g.run("systemctl start app.socket app chore.timer; sleep 5")
			g.must(g.tenure("unpause", "app", "--yes"))
		})
	})
	g.step("a stop takes longer than the TTL", func() {
		g.run("touch /run/slow")
		g.survive(fault{"", func(g *guest) {
			g.run("cp /run/left /run/old")
			g.transfer("other")
			g.run("rm /run/saved; ! kill -0 $(cat /run/old)")
		}, nothing})
	})
	g.step("it takes longer than the member's own TimeoutStopSec", func() {
		g.write("/run/systemd/system/"+appUnit+".service.d/short.conf", "[Service]\nTimeoutStopSec=20s")
		g.survive(by("systemctl daemon-reload; touch /run/slow; systemctl restart " + appUnit + "; rm /run/saved"))
	})
	g.step("a cut during a slow stop kills", func() {
		g.survive(fault{"", func(g *guest) {
			g.run("rm /run/saving; touch /run/slow; systemctl restart --no-block " + appUnit)
			g.await("[ -e /run/saving ]")
			cut.strike(g)
		}, cut.mend})
		g.run("[ ! -e /run/saved ]; journalctl -u " + appUnit + " | grep 'killed app.service'")
	})
	g.step("a part fails", func() {
		g.survive(by("systemctl kill --kill-who=main -s KILL part"))
		g.awaitSaying("part.service has failed with the result signal", "history", "app")
	})
	g.step("a unit with Restart= fails", func() {
		g.survive(by("systemctl kill -s KILL app"))
		g.awaitSaying("app.service has ended", "history", "app")
	})
	g.step("nothing starts it on a standby", func() {
		const idle = "! systemctl is-active " + all
		g.run("systemctl stop app.socket app")
		g.awaitWork("other")
		from := len(g.log.lines())
		g.run("systemctl start " + all + "; systemctl restart " + all + "; " + idle)
		g.run("systemctl stop " + appUnit + "; systemctl start " + all + "; " + idle)
		g.shutDown()
		boot(g)
		g.await("systemctl is-active multi-user.target")
		g.run(idle)
		if turns := g.log.turns(from); !slices.Equal(turns, []string{"other"}) {
			g.t.Errorf("the standby has worked: %v", turns)
		}
	})
	g.step("a new part is stopped on a standby", func() {
		g.write("/etc/systemd/system/late.service", "[Unit]\nPartOf=app.service\n[Service]\nExecStart=sleep infinity")
		g.run("systemctl start late; systemctl is-active late")
		g.await("systemctl start late; ! systemctl is-active late") // a sweep that is under way may stop it, and leave the gate to the next
	})
	g.step("a reboot of the leader stops its socket", func() {
		g.transfer(g.id)
		g.awaitWork("guest")
		g.survive(reboot)
	})
	g.step("disabling gives it back", func() {
		g.run("systemctl disable --now " + appUnit + "; ! systemctl cat " + all + " | grep -i tenure/")
		g.run("systemctl start app; systemctl is-active part; systemctl is-enabled app; ! ls /etc/systemd/system-generators/*")
	})
}

func TestWorkThatSystemdDoesNotWatch(t *testing.T) { onEachSystem(t, workThatSystemdDoesNotWatch) }

func workThatSystemdDoesNotWatch(_ *testing.T, g *guest) {
	g.run("/mnt/unwatched")
	g.follow("unit")
	g.addOther()
	g.step("the daemon of a SysV script dies", func() {
		g.survive(by("systemctl kill -s KILL app"))
		g.awaitSaying("all processes of app.service have ended", "history", "app")
	})
	g.step("a shell keeps a mount busy", func() {
		g.run(`systemd-run -u sitter sh -c 'cd /srv/data; trap "" TERM; sleep infinity'`)
		g.survive(fault{"", func(g *guest) {
			g.transfer("other")
			g.run("! mountpoint /srv/data && ! systemctl is-active sitter")
		}, nothing})
	})
	g.step("a cut runs the stop of a oneshot", func() {
		g.survive(fault{"", cut.strike, func(g *guest) {
			cut.mend(g)
			g.run("[ ! -e /run/lever ] && ! mountpoint /srv/data")
		}})
	})
	g.step("a failed stop is no success", func() {
		g.survive(fault{"", func(g *guest) {
			g.run("touch /run/jammed; systemctl stop app")
			g.awaitSaying("systemctl reset-failed lever.service", "status", "app")
			g.run("systemctl daemon-reload; sleep 10")
			g.awaitSaying(g.id, "leader", "app")
			g.run("rm /run/jammed /run/lever; systemctl reset-failed lever")
		}, nothing})
	})
	g.step("the remedy works during a repeat of the stop", func() {
		g.write("/etc/systemd/system/lever.service.d/post.conf", "[Service]\nExecStopPost=sh -c '[ ! -e /run/slow ] || ! sleep 4'")
		g.survive(fault{"", func(g *guest) {
			g.run("touch /run/slow; systemctl daemon-reload; systemctl stop app")
			var remedy []string
			g.eventually("status has a remedy", func() bool {
				remedy = regexp.MustCompile(`then run "(.*?)"`).FindStringSubmatch(g.says("status", "app"))
				return remedy != nil
			})
			g.await("systemctl is-active lever | grep deactivating")
			g.run(remedy[1])
		}, func(g *guest) { g.run("rm /run/slow") }})
	})
}

func TestFlagsNeedNoOtherChange(t *testing.T) { onEachSystem(t, flagsNeedNoOtherChange) }

func flagsNeedNoOtherChange(t *testing.T, g *guest) {
	g.follow("unit")
	g.addOther()
	outage := func(d time.Duration) {
		g.keepsTerm(func() {
			testenv.Check(g.t, g.store.Freeze(t.Context()))
			time.Sleep(d) // the length of the outage
			testenv.Check(g.t, g.store.Thaw())
		})
	}
	g.step("no flag outlasts 20 s", func() { outage(20 * time.Second) })
	g.step("a longer TTL and peers", func() {
		g.write("/etc/tenure/app/env", "FLAGS=--ttl 2m --peer-listen 10.78.0.2")
		g.survive(restart)
		g.run("systemctl show -p WatchdogUSec " + appUnit + " | grep -x 'WatchdogUSec=4min 15s'")
		outage(20 * time.Second)
	})
}

func TestAFloatingAddress(t *testing.T) { onEachSystem(t, aFloatingAddress) }

func aFloatingAddress(t *testing.T, g *guest) {
	const has = "ip address show dev eth0 | grep 192.0.2.10"
	g.must(g.outside("ip", "address", "add", "192.0.2.1/24", "dev", "lan0"))
	g.run("printf '[Route]\\nDestination=192.0.2.0/24\\n' >>/etc/systemd/network/eth0.network; ip route add 192.0.2.0/24 dev eth0")
	answers := func() bool { return g.outside("curl", "-fsm2", "--noproxy", "*", "http://192.0.2.10/").Run() == nil }
	g.follow("unit")
	g.run("/mnt/pasted-address") // the second service of this host
	g.eventually("nginx answers at the address", answers)
	g.awaitWork("guest")
	// The other host refuses to work while the address still answers.
	other := g.startOther("nginx", "--", "sh", "-c", "! curl -fsm2 http://192.0.2.10/ >/dev/null || echo overlap; sleep 1d")
	moveTo := func(id string) {
		g.eventually("a transfer to "+id, func() bool { return g.tenure("transfer", "nginx", "--to", id, "--yes").Run() == nil })
	}
	comesBack := func() {
		g.awaitSaying("other", "leader", "nginx")
		g.run("! " + has)
		moveTo("guest-nginx")
		g.eventually("nginx answers at the address", answers)
		g.await("journalctl -n 2 -u tenure-unit@nginx | grep ': started '")
	}
	g.step("a transfer", func() {
		moveTo("other")
		comesBack()
	})
	g.step("a killed member", func() {
		g.signal("tenure-unit@nginx", "KILL")
		comesBack()
	})
	g.step("the address outlasts a restart of the network", func() {
		g.run("cp /run/tenure/nginx/env /run/before; systemctl restart systemd-networkd; sleep 3; ip address flush to 192.0.2.10/32")
		g.eventually("nginx answers at the address", answers)
		g.run("cmp /run/before /run/tenure/nginx/env")
	})
	g.step("a failed check hands over", func() {
		g.write("/etc/tenure/nginx/env", "FLAGS=--unit address --health-grace 5s --check-cmd 'curl -fsS -o /dev/null localhost'")
		g.run("systemctl restart tenure-unit@nginx")
		comesBack()
		g.await("journalctl -n 2 -u tenure-unit@nginx | grep 'check-cmd has succeeded'")
		g.run("mv /var/www/html /var/www/away")
		g.awaitSaying("404", "history", "nginx")
		g.run("mv /var/www/away /var/www/html")
		comesBack()
	})
	g.step("one drain for the host", func() {
		g.must(g.tenure("drain", "--host", "guest", "--yes", "--wait", "2m"))
		g.run("! systemctl is-active app nginx address")
	})
	if strings.Contains(other.String(), "overlap\n") {
		t.Error("the address has answered while the other host led")
	}
}
