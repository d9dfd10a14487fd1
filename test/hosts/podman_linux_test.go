package hosts

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

// The containers of these tests ignore TERM.
const (
	stubborn = "-v /srv/app:/data your-image report one stubborn"
	appFile  = "/etc/systemd/system/app.service"
)

var suggestion = regexp.MustCompile(`such as --stop-cmd '([^']+)'`)

func TestEachSuggestedStopCommandEndsTheWork(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"docker": "docker run --name app " + stubborn, "podman": "podman run --name app " + stubborn, "compose": "docker compose up",
	} {
		t.Run(name, func(t *testing.T) {
			onEachSystem(t, func(t *testing.T, g *guest) {
				engine, _, _ := strings.Cut(line, " ")
				g.run("/mnt/your-image " + engine)
				g.write("/srv/app/compose.yaml", `services: {app: {image: your-image, command: report one stubborn, volumes: ["/srv/app:/data"]}}`)
				refusal, _ := g.try("tenure run try --store sqlite:try.db -- " + line + " 2>&1")
				found := suggestion.FindStringSubmatch(refusal)
				if found == nil {
					t.Fatalf("no suggestion in %s", refusal)
				}
				g.member, g.id = "tenure@app", "guest"
				g.write("/etc/tenure/app/env", "TENURE_STORE=etcd://"+storeAddress)
				g.write("/etc/systemd/system/tenure@app.service.d/work.conf", `[Service]
WorkingDirectory=/srv/app
WatchdogSec=100s
ExecStart=
ExecStart=tenure run app --id guest --grace 1s --ttl 40s --heartbeat 3s --stop-timeout 8s --stop-cmd '`+
					strings.ReplaceAll(found[1], "NAME", "app")+"' -- "+line)
				g.run("systemctl start " + g.member)
				g.surviveAll(transfer, kill)
			})
		})
	}
}

func TestPodmanRunNeedsNoOtherLine(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.run("/mnt/your-image podman")
		g.write(appFile, "[Service]\nTimeoutStopSec=2s\nExecStart=podman run --name app "+stubborn)
		g.follow("unit")
		g.surviveAll(transfer, kill, killBoth)
		if g.system == debian12 {
			g.run(`journalctl -u tenure-unit@app | grep 'needs Podman 4.9 or newer; add "-e TENURE_TOKEN"'`)
		} else {
			g.run("podman exec app env | grep TENURE_TOKEN=")
		}
	})
}

func TestTheUsersOwnOverrideStays(t *testing.T) {
	g := newGuest(t, debian13)
	g.run("/mnt/your-image podman; rm " + appFile)
	g.write("/etc/own.conf", "[containers]\nenv = [\"OWN=yes\", {append=true}]")
	const quadlet = "/etc/containers/systemd/app.container"
	g.write(quadlet, "[Service]\nEnvironment=CONTAINERS_CONF_OVERRIDE=/etc/own.conf\n[Container]\nImage=your-image\nVolume=/srv/app:/data")
	g.follow("unit")
	g.awaitWork("guest")
	g.run(`journalctl -u tenure-unit@app | grep -o 'PodmanArgs=[^"]*' >>` + quadlet + "; systemctl daemon-reload; systemctl restart app")
	g.run("podman exec systemd-app env >env; grep OWN=yes env; grep TENURE_TOKEN= env")
}

func TestAPrunedNetworkIsCreatedAgain(t *testing.T) {
	g := newGuest(t, debian13)
	g.run("/mnt/your-image podman; rm " + appFile)
	g.write("/etc/containers/systemd/app.network", "[Network]\nDisableDNS=true")
	g.write("/etc/containers/systemd/app.container", "[Container]\nImage=your-image\nVolume=/srv/app:/data\nNetwork=app.network")
	g.run("systemctl daemon-reload; systemctl start app-network; podman network prune -f")
	g.follow("unit")
	g.awaitWork("guest")
}

func TestAPodFailsAsOne(t *testing.T) {
	g := newGuest(t, debian13)
	g.run("/mnt/your-image podman; rm " + appFile)
	const container = "[Container]\nImage=your-image\nPod=app.pod\nVolume=/srv/app:/data\nStopTimeout=1\nExec="
	g.write("/etc/containers/systemd/app.pod", "[Pod]\nServiceName=app")
	for name, line := range map[string]string{"one": "report one stubborn", "two": "sleep 1000", "prepare": "sleep 3"} {
		g.write("/etc/containers/systemd/"+name+".container", container+line)
	}
	g.follow("unit")
	g.addOther()
	g.step("bound units may end by design", func() {
		g.run("systemd-run -u passing -p BindsTo=app.service -p After=app.service sleep 1000")
		g.await("! systemctl is-active prepare")
		g.awaitWork("guest")
		g.awaitWork("guest")
		g.run("! journalctl -u tenure-unit@app | grep -E 'has stopped|passing'")
	})
	g.step("a container dies", func() {
		g.survive(fault{"", runs("podman kill systemd-two"), nothing})
		g.awaitSaying("two.service has failed", "history", "app")
	})
}

// The unit is bound, as the container of a pod is. systemd then refuses to start it alone.
func TestAFailedStopIsTriedAgain(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.run("/mnt/your-image podman; touch /srv/app/jammed")
		g.write(appFile, "[Unit]\nWants=web.service\n[Service]\nExecStart=sleep infinity")
		g.write("/etc/systemd/system/web.service", `[Unit]
BindsTo=app.service
After=app.service
[Service]
Restart=always
TimeoutStopSec=2s
WorkingDirectory=/srv/app
ExecStartPre=sh -c 'echo >>starts'
ExecStart=podman run --name app `+stubborn+`
# The first try times out, and then exits with 0, as Podman 4.3 does.
ExecStopPost=sh -c 'trap "exit 0" TERM; if mkdir slow; then sleep infinity & wait; fi; \
	echo >>tries; [ ! -e jammed ] && podman rm -f -t 0 -i app'`)
		g.follow("unit")
		g.addOther()
		g.survive(fault{"", func(g *guest) {
			g.run("systemctl stop app")
			g.awaitSaying("tenure repeats its ExecStopPost=", "status", "app")
			g.await("[ $(wc -l </srv/app/tries) -ge 3 ]")
			g.awaitSaying(g.id, "leader", "app")
			g.run("systemctl daemon-reload; systemctl start web || :; [ $(wc -l </srv/app/starts) = 1 ]; rm /srv/app/jammed")
		}, nothing})
		g.run("systemctl show -p BindsTo web | grep app.service")
	})
}

func TestRootlessPodman(t *testing.T) {
	onEachSystem(t, func(_ *testing.T, g *guest) {
		g.write("/etc/skel/.config/containers/storage.conf", "[storage]\ndriver = \"vfs\"") // the host's disk is an overlay already
		g.run(`/mnt/your-image podman; useradd -m someone; loginctl enable-linger someone; systemctl start user@$(id -u someone)
			tar -C /image -c . | systemd-run -qP --wait --uid someone podman import - your-image`)
		g.write("/home/someone/.config/systemd/user/mine.service", "[Service]\nExecStart=podman run --name mine "+stubborn)
		g.refuses("tenure run mine --store etcd://"+storeAddress+" --unit mine", "write a system unit with User=")
		g.write(appFile, "[Service]\nUser=someone\nTimeoutStopSec=2s\nExecStart=podman run --name app --network none "+stubborn)
		g.follow("unit")
		g.surviveAll(transfer, kill, cut)
		if g.system == debian13 {
			g.step("the kill does not need the removal", func() {
				g.run("echo ExecStopPost=podman container cleanup --rm --all >>" + appFile + "; sed -i 's/ run / run --replace /' " + appFile + "; systemctl daemon-reload")
				g.survive(kill)
			})
		}
	})
}

func TestAForcedShutdownHoldsNoTerm(t *testing.T) {
	forced := fault{"", func(g *guest) {
		began := time.Now()
		_, _ = g.try("systemctl poweroff --force") // the shell may end before it answers
		g.eventually("the host is off", g.machine.HasEnded)
		if took := time.Since(began); took >= 90*time.Second {
			g.t.Errorf("the shutdown took %v, so systemd has had to kill a process", took)
		}
	}, boot}
	t.Parallel()
	for name, lines := range map[string]string{"plain": "", "work outside": "ExecStopPost=true"} {
		t.Run(name, func(t *testing.T) {
			onEachSystem(t, func(t *testing.T, g *guest) {
				g.write(appFile+".d/more.conf", "[Service]\n"+lines)
				g.follow("unit")
				g.addOther()
				// No stop has run, so work outside the unit must wait for the lease. That ends after 36 s at the earliest.
				if _, began := g.survive(forced); (began > 35*time.Second) != (lines != "") {
					t.Errorf("the other host has begun after %v", began)
				}
			})
		})
	}
}
