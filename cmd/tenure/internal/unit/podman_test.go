//go:build unix

package unit

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

func starts(line string) string { return "|ExecStart=" + command(line, "no", notRun) }

func stopsPost(line, result string) string { return "|ExecStopPost=" + command(line, "no", result) }

func TestBoundUnitsJoinTheSetUnlessTheyWouldBeRefused(t *testing.T) {
	s := setOf(t, "pod.service", "pod.service|BoundBy=web.service run-1.service docker.service member.service|RequiredBy=shared.service",
		"web.service|BoundBy=side.service", "side.service", "run-1.service|UnitFileState=transient", "member.service",
		"docker.service"+starts("docker run app"))
	if got := listed(s.units); got != "pod.service, web.service, side.service" {
		t.Errorf("the set is %s", got)
	}
	if err := s.check(""); err != nil || len(s.leftOut) != 1 || !strings.Contains(s.leftOut[0], "ExecStopPost=docker rm -f NAME") {
		t.Errorf("got %v, and the warnings %q", err, s.leftOut)
	}
}

func TestTheNetworkOfAQuadletMayBeAPart(t *testing.T) {
	s := setOf(t, "app.service", "app.service|ConsistsOf=app-network.service", "app-network.service"+starts("/usr/bin/podman network create --ignore systemd-app"))
	testenv.Check(t, s.check(""))
}

func TestABoundUnitEndsTheTermOnlyIfItWasStartedAndFails(t *testing.T) {
	const pod, failed = "pod.service|ActiveState=active|BoundBy=web.service", "|ActiveState=failed|Result=exit-code"
	for _, c := range []struct {
		pod, web string
		ends     bool
	}{
		{"|Wants=web.service", failed, true},
		{"", "|UnitFileState=enabled" + failed, true},
		{"|Wants=web.service", "|ActiveState=active|NRestarts=1" + starts("podman run --name web app"), true},
		{"|Wants=web.service", "|ActiveState=active|NRestarts=1", false},
		{"|Wants=web.service", "|ActiveState=inactive", false},
		{"|ConsistsOf=web.service", "|ActiveState=inactive", true},
		{"", failed, false},
	} {
		var w watcher
		testenv.Check(t, w.ending(setOf(t, "pod.service", pod+c.pod, "web.service|ActiveState=active")))
		if err := w.ending(setOf(t, "pod.service", pod+c.pod, "web.service"+c.web)); (err != nil) != c.ends {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAContainerFailsTheTargetOfItsPod(t *testing.T) {
	s := setOf(t, "app.target", "app.target|ConsistsOf=pod.service", "pod.service|BoundBy=web.service|Wants=web.service", "web.service|ActiveState=failed")
	if err := new(watcher).ending(s); err == nil {
		t.Error("the term goes on")
	}
}

func TestAGeneratedPartStartsIfTheBootWouldStartIt(t *testing.T) {
	for target, want := range map[string]int{"ActiveState=active": 2, "Job=7": 2, "ActiveState=inactive": 1} {
		s := setOf(t, "app.service", "app.service|ConsistsOf=part.service idle.service", "boot.target|"+target,
			"part.service|UnitFileState=generated|WantedBy=boot.target", "idle.service|UnitFileState=generated")
		if got := slices.Concat(s.startOrder(0)...); len(got) != want {
			t.Errorf("with %s, it starts %s", target, listed(got))
		}
	}
}

func TestTheGateRemovesAContainerWithACertainName(t *testing.T) {
	const removal = "podman" + removalFlags + "web"
	for description, want := range map[string]string{
		starts("podman run --rm -p 80:80 --name web app --name other"):    removal,
		starts("/bin/podman run --name=web app"):                          "/bin/" + removal,
		starts("podman run --name web app") + stopsPost(removal, notRun):  removal,
		starts("podman run --name web app") + stopsPost("./stop", notRun): "",
		starts("podman run --init app --name web"):                        "",
		starts("podman run --name ${NAME} app"):                           "",
		starts("podman run --name a'b app"):                               "",
		starts("podman --root /srv run --name web app"):                   "",
		starts("docker run --name web app"):                               "",
	} {
		s, f, out := setOf(t, "app.service", "app.service"+description), folder{root: t.TempDir(), key: "app"}, t.TempDir()
		testenv.Check(t, os.MkdirAll(f.path(memberFile), 0o700))
		testenv.Check(t, exec.CommandContext(t.Context(), "sh", "-ec", f.script("", s.units), "-", out).Run())
		gate, err := os.ReadFile(filepath.Join(out, "app.service.d", f.dropIn()))
		if _, got, _ := strings.Cut(string(gate), "\nExecStopPost="); err != nil || strings.TrimSpace(got) != want {
			t.Errorf("%s: got %q, %v", description, gate, err)
		}
		if err := s.check(""); (err == nil) != (want != "" || strings.Contains(description, "./stop")) {
			t.Errorf("%s: got %v", description, err)
		}
	}
}

func TestOnlyANewPodmanGetsTheOverride(t *testing.T) {
	for version, want := range map[string]bool{"4.3.1": false, "4.7.2": false, "4.9.3": true, "4.10.0": true, "5.0.0-dev": true, "": false} {
		if got := appends("podman version " + version + "\n"); got != want {
			t.Errorf("%q: got %v", version, got)
		}
	}
}

func TestAFailedStopCountsUntilItsCommandsHaveSucceeded(t *testing.T) {
	f := folder{root: t.TempDir(), key: "app"}
	after := func(result string) unit {
		return setOf(t, "a.service", "a.service|ActiveState=failed"+starts("podman run app")+stopsPost("podman rm app", result)).units[0]
	}
	failed, reloaded, repeated := after("code=exited ; status=125"), after(notRun), after("code=exited ; status=0")
	testenv.Check(t, os.MkdirAll(f.path(""), 0o700))
	testenv.Check(t, f.markStuck(failed))
	if !f.stuck(failed) || !f.stuck(reloaded) || f.stuck(repeated) {
		t.Errorf("stuck after a failure: %v, a reload: %v, a success: %v", f.stuck(failed), f.stuck(reloaded), f.stuck(repeated))
	}
	first := time.Now().Truncate(time.Second)
	testenv.Check(t, os.Chtimes(f.path(failed.mark()), first, first))
	if !f.retryDue(failed, first) {
		t.Error("the first try waits")
	}
	testenv.Check(t, os.MkdirAll(f.retryFile(failed), 0o700))
	for age, pause := range map[time.Duration]time.Duration{0: minRetryPause, 8 * time.Second: 8 * time.Second, time.Hour: maxRetryPause} {
		last := first.Add(age)
		testenv.Check(t, os.Chtimes(f.retryFile(failed), last, last))
		if f.retryDue(failed, last.Add(pause-1)) || !f.retryDue(failed, last.Add(pause)) {
			t.Errorf("after %v, the pause is not %v", age, pause)
		}
	}
}

func TestAShutdownTrustsEmptyGroupsOnlyForWorkInsideThem(t *testing.T) {
	for description, want := range map[string]bool{
		"a.service": true, "a.socket": true, "a.mount": false, "a.service|Type=oneshot": false, "a.service|PAMName=login": false,
		"a.service" + stopsPost("ip address flush", notRun):                              false,
		"a.service" + starts("docker run app"):                                           false,
		"a.service" + starts("podman run --cgroups=split app") + stopsPost("rm", notRun): true,
	} {
		if name, _, _ := strings.Cut(description, "|"); setOf(t, name, description).contained() != want {
			t.Errorf("%s: want %v", description, want)
		}
	}
	r := (&term{Own: "tenure-unit@a.service", Known: []string{"a.service"}}).classify(map[int]string{
		2: "0::/system.slice/a.service/runtime\n", 3: "0::/system.slice/tenure-unit@a.service\n", 4: "0::/system.slice/tenure-unit@b.service\n",
		5: "0::/machine.slice/libpod-1.scope\n", 6: "0::/user.slice/user@1000.service/a.service\n",
	})
	if slices.Sort(r.others); !slices.Equal(r.work, []int{2}) || !slices.Equal(r.member, []int{3}) || !slices.Equal(r.others, []int{5, 6}) {
		t.Errorf("got %+v", r)
	}
}
