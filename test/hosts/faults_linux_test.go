package hosts

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

const appUnit = "tenure-unit@app"

// fault ends the guest's term. Mend lets the guest campaign again.
type fault struct {
	name         string
	strike, mend func(*guest)
}

var (
	transfer = fault{"transfer", func(g *guest) { g.transfer("other") }, nothing}
	term     = fault{"TERM", send("TERM"), nothing}
	restart  = fault{"restart of the member", func(g *guest) { g.run("systemctl restart " + g.member) }, nothing}
	kill     = fault{"kill -9", send("KILL"), nothing}
	killBoth = fault{"kill -9 with the guard", func(g *guest) { g.killWithGuard(g.member) }, nothing}
	freeze   = fault{"frozen tenure", send("STOP"), send("CONT")}
	cut      = fault{"network cut", link("nomaster"), link("master", "lan0")}
	noDocker = fault{"Docker stops", runs("systemctl stop docker.socket docker"), nothing}
	powerOff = fault{"power-off", (*guest).powerOff, boot}
	reboot   = fault{"reboot", (*guest).shutDown, func(g *guest) {
		boot(g)
		g.run("journalctl -b -1 -n 5 -u " + g.member + " | grep 'Deactivated successfully'")
	}}
)

func nothing(*guest) {}

func runs(script string) func(*guest) { return func(g *guest) { g.run(script) } }

func send(signal string) func(*guest) { return func(g *guest) { g.signal(g.member, signal) } }

// link changes the other end of eth0. With "nomaster" all packets are lost, and with "down" the carrier too.
func link(settings ...string) func(*guest) {
	return func(g *guest) {
		g.must(g.outside(append([]string{"ip", "link", "set", g.name + "-0"}, settings...)...))
	}
}

// killWithGuard stops both processes first, so that neither sees the other's end.
func (g *guest) killWithGuard(unit string) {
	g.run(`main=$(systemctl show --value -p MainPID ` + unit + `); guard=$(pgrep -P $main); kill -STOP $main $guard; kill -9 $guard $main`)
}

func (g *guest) transfer(to string) {
	g.t.Helper()
	g.eventually("a transfer to "+to, func() bool { return g.tenure("transfer", "app", "--to", to, "--yes").Run() == nil })
}

// addOther starts the standby, once the guest works.
func (g *guest) addOther(flags ...string) {
	g.awaitWork("guest")
	const work = "while echo works other work $TENURE_TOKEN; do sleep 0.25; done >log"
	g.startOther(slices.Concat([]string{"app"}, flags, []string{"--", "sh", "-c", work})...)
	g.awaitWork("guest")
}

// startOther returns when "tenure run" with these arguments is a candidate.
func (g *guest) startOther(args ...string) *testenv.Output {
	t, out := g.t, new(testenv.Output)
	if !slices.Contains(args, "--ttl") {
		args = append([]string{"--ttl=30s"}, args...)
	}
	cmd := g.tenure(append([]string{"run", "--id=other"}, args...)...)
	cmd.Stdout, cmd.Stderr = out, out
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log of other:\n%s", out)
		}
	})
	out.Await(t, testenv.Run(t, cmd), "waits to lead", 1)
	return out
}

var otherWaits = regexp.MustCompile(`(?m)^other +waiting`)

// survive moves the work away with a fault, and back with a transfer. It returns the times from the strike to the guest's last work, and
// to the other's first.
func (g *guest) survive(f fault) (ended, began time.Duration) {
	g.eventually("other is a candidate", func() bool { return otherWaits.MatchString(g.says("status", "app")) })
	from, struck := len(g.log.lines())-1, time.Now()
	f.strike(g)
	g.awaitWork("other")
	f.mend(g)
	g.awaitStatus(g.member, "waits to lead|no longer leads")
	g.awaitWork("other")
	g.transfer(g.id)
	g.awaitWork("guest")
	if turns := g.log.turns(from); !slices.Equal(turns, []string{"guest", "other", "guest"}) {
		g.t.Errorf("the work has overlapped: %d turns, which begin with %v", len(turns), turns[:min(len(turns), 6)])
		return 0, 0
	}
	beats := g.log.beats()[from:]
	first := slices.IndexFunc(beats, func(b beat) bool { return b.host == "other" })
	return max(0, beats[first-1].at.Sub(struck)), beats[first].at.Sub(struck)
}

// overlapWithoutStopCommand shows that the log would reveal an overlap.
func (g *guest) overlapWithoutStopCommand() {
	g.run(`sed -i -E "s/--stop-cmd='[^']*'/--stop-cmd=none/; s/--stop-timeout=[^ ]*//" /etc/systemd/system/tenure@app.service.d/work.conf
		systemctl daemon-reload; systemctl restart ` + g.member)
	g.transfer(g.id)
	g.awaitWork("guest")
	from := len(g.log.lines())
	kill.strike(g)
	g.eventually("both hosts work", func() bool { return len(g.log.turns(from)) > 20 })
}

func TestTheWorkRunsOnOneHost(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		recipe []string
		faults []fault
	}{
		{"unit", []string{"unit"}, []fault{transfer, term, kill, killBoth, freeze, cut, powerOff, reboot}},
		{"container", []string{"container", "unit"}, []fault{transfer, kill, noDocker, cut, powerOff, reboot}},
		{"compose", []string{"compose", "unit"}, []fault{transfer, kill, cut}},
	} {
		t.Run(c.name, func(t *testing.T) {
			onEachSystem(t, func(_ *testing.T, g *guest) {
				g.run("systemctl enable --no-reload app") // the boot must not start it on a standby
				if c.name != "unit" {
					g.run("/mnt/your-image docker")
				}
				g.follow(c.recipe...)
				g.surviveAll(c.faults...)
			})
		})
	}
	t.Run("stop command", func(t *testing.T) {
		onEachSystem(t, func(_ *testing.T, g *guest) {
			g.member, g.id = "tenure@app", "guest"
			g.run("/mnt/released-recipe")
			g.surviveAll(transfer, restart, kill, killBoth, freeze, cut, reboot)
			g.step("control overlaps without the stop command", g.overlapWithoutStopCommand)
		})
	})
}

func (g *guest) surviveAll(faults ...fault) {
	g.addOther()
	for _, f := range faults {
		g.step(f.name, func() { g.survive(f) })
	}
}

func TestAKilledCampaignRunsOnLost(t *testing.T) { onEachSystem(t, aKilledCampaignRunsOnLost) }

func aKilledCampaignRunsOnLost(_ *testing.T, g *guest) {
	g.member = "tenure@app"
	g.write("/etc/tenure/app/env", "TENURE_STORE=etcd://"+storeAddress)
	g.write("/etc/systemd/system/tenure@app.service.d/work.conf", `[Service]
WatchdogSec=100s
ExecStart=
ExecStart=tenure campaign app --id=%H-%i --ttl=30s --on-elected 'systemctl start app' --on-lost 'systemctl stop app'`)
	g.run("systemctl start " + g.member)
	g.surviveAll(kill)
}
