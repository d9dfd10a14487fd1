package hosts

import (
	"slices"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const appUnit = "tenure@app"

// fault ends the guest's term. Mend lets the guest campaign again.
type fault struct {
	name         string
	strike, mend func(*guest)
}

var (
	transfer = fault{"transfer", func(g *guest) { g.transfer("other") }, nothing}
	term     = fault{"TERM", send("TERM"), nothing}
	kill     = fault{"kill -9", send("KILL"), nothing}
	killBoth = fault{"kill -9 with the guard", func(g *guest) { g.killWithGuard(appUnit) }, nothing}
	freeze   = fault{"frozen tenure", send("STOP"), send("CONT")}
	cut      = fault{"network cut", link("down"), link("up")}
	powerOff = fault{"power-off", func(g *guest) { g.run("sync"); g.machine.Kill() }, boot}
	reboot   = fault{"reboot", (*guest).shutDown, func(g *guest) {
		boot(g)
		g.run("journalctl -b -1 -n 5 -u " + appUnit + " | grep 'Deactivated successfully'")
	}}
)

func nothing(*guest) {}

func boot(g *guest) { g.powerOn("boot") }

func send(signal string) func(*guest) { return func(g *guest) { g.signal(appUnit, signal) } }

func link(state string) func(*guest) {
	return func(g *guest) { g.must(g.outside("ip", "link", "set", "tap0", state)) }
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
func (g *guest) addOther() {
	g.awaitWork("guest")
	cmd := g.tenure("run", "app", "--id=other", "--ttl=30s", "--", "sh", "-c", "while echo works; do sleep 0.25; done")
	cmd.Stdout = g.log.writer("other")
	testenv.Run(g.t, cmd)
	g.awaitWork("guest")
}

// survive moves the work away with a fault, and back with a transfer.
func (g *guest) survive(f fault) {
	from := len(g.log.lines()) - 1
	f.strike(g)
	g.awaitWork("other")
	f.mend(g)
	g.awaitStatus(appUnit, "waits to lead|no longer leads")
	g.awaitWork("other")
	g.transfer("guest")
	g.awaitWork("guest")
	if turns := g.log.turns(from); !slices.Equal(turns, []string{"guest", "other", "guest"}) {
		g.t.Errorf("the work has overlapped: %v", turns)
	}
}

// overlapWithoutStopCommand shows that the log would reveal an overlap.
func (g *guest) overlapWithoutStopCommand() {
	g.run(`sed -i -E "s/--stop-(cmd='[^']*'|timeout=[^ ]*)//" /etc/systemd/system/tenure@app.service.d/work.conf
		systemctl daemon-reload; systemctl restart ` + appUnit)
	g.transfer("guest")
	g.awaitWork("guest")
	from := len(g.log.lines())
	kill.strike(g)
	g.eventually("both hosts work", func() bool { return len(g.log.turns(from)) > 20 })
}

func TestTheWorkRunsOnOneHost(t *testing.T) {
	all := []fault{transfer, term, kill, killBoth, freeze, cut, powerOff, reboot}
	for _, c := range []struct {
		recipe string
		faults []fault
	}{{"unit", all}, {"container", all}, {"compose", []fault{transfer, kill, cut}}} {
		t.Run(c.recipe, func(t *testing.T) {
			g := newGuest(t)
			if c.recipe == "unit" {
				g.run("systemctl enable --no-reload app") // the recipe must undo this
			}
			g.follow("prepare", c.recipe)
			g.addOther()
			for _, f := range c.faults {
				g.step(f.name, func() { g.survive(f) })
			}
			g.step("control overlaps without the stop command", g.overlapWithoutStopCommand)
		})
	}
}

func TestAKilledCampaignRunsOnLost(t *testing.T) {
	g := newGuest(t)
	g.follow("prepare")
	g.write("/etc/systemd/system/tenure@app.service.d/work.conf", `[Service]
ExecStart=
ExecStart=tenure campaign app --id=%H --ttl=30s --on-elected 'systemctl start app' --on-lost 'systemctl stop app'`)
	g.run("systemctl start " + appUnit)
	g.addOther()
	g.survive(kill)
}
