//go:build unix

package test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/tenure-go/tenure/cmd/tenure/internal/command"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/run"
	"github.com/tenure-go/tenure/cmd/tenure/internal/member"
	"github.com/tenure-go/tenure/internal/testenv"
)

const unitsDir = "../../../examples/systemd"

// service holds the settings in the Service section of a unit.
type service map[string]string

func readService(t *testing.T, name string) service {
	t.Helper()
	f, err := os.Open(filepath.Join(unitsDir, name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	options, err := unit.DeserializeOptions(f)
	if err != nil {
		t.Fatal(err)
	}
	s := service{}
	for _, o := range options {
		if o.Section == "Service" {
			s[o.Name] = o.Value
		}
	}
	return s
}

// duration returns a setting of time. Each setting in the units uses a single unit of time, which
// systemd and Go write in the same way.
func (s service) duration(t *testing.T, name string) time.Duration {
	t.Helper()
	d, err := time.ParseDuration(s[name])
	if err != nil {
		t.Fatalf("%s=%s: %v", name, s[name], err)
	}
	return d
}

// start runs the command line as systemd would.
func (s service) start(w *world, m *manager, replace ...string) *proc {
	w.t.Helper()
	host, err := os.Hostname()
	if err != nil {
		w.t.Fatal(err)
	}
	line := strings.NewReplacer(append(replace, "%i", "nightly", "%H", host)...).Replace(s["ExecStart"])
	args := strings.Fields(line)
	if args[0] != "/usr/local/bin/tenure" {
		w.t.Fatalf("ExecStart=%s", s["ExecStart"])
	}
	p := w.managed(m, args[1:]...)
	if s["WatchdogSec"] != "" {
		d, err := time.ParseDuration(s["WatchdogSec"])
		if err != nil {
			w.t.Fatal(err)
		}
		p.setenv(fmt.Sprint("WATCHDOG_USEC=", d.Microseconds()))
	}
	return p.begin()
}

func TestUnitOfAMember(t *testing.T) {
	t.Parallel()
	s := readService(t, "tenure@.service")
	w := newWorld(t)
	m := newManager(t)
	script := "#!/bin/sh\necho \"works $TENURE_ELECTION ${NOTIFY_SOCKET-}\"\nexec sleep 1000\n"
	if err := w.program("run", []byte(script)); err != nil {
		t.Fatal(err)
	}
	p := s.start(w, m, "/etc/tenure/%i/run", w.path("run"))
	m.await("READY=1")
	m.await("STATUS=leads nightly, token ")
	m.await("WATCHDOG=1")
	p.stdout.await(p, "works nightly \n")
	if s["Type"] != "notify" || s["KillMode"] != "process" {
		t.Errorf("Type=%s, KillMode=%s", s["Type"], s["KillMode"])
	}
	p.signal(syscall.SIGTERM) // only to the main process, as with KillMode=process
	m.await("STOPPING=1")
	code := p.wait()
	if !slices.Contains(strings.Fields(s["SuccessExitStatus"]), fmt.Sprint(code)) {
		t.Errorf("SuccessExitStatus=%s does not have %d", s["SuccessExitStatus"], code)
	}
	w.expectEmpty()
}

func TestUnitOfAMemberLeavesItTheTimeItNeeds(t *testing.T) {
	t.Parallel()
	s := readService(t, "tenure@.service")
	root := command.NewRoot()
	cmd, _, err := root.Find([]string{"run"})
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.ParseFlags(strings.Fields(s["ExecStart"])[2:]); err != nil {
		t.Fatal(err)
	}
	grace, err := cmd.Flags().GetDuration("grace")
	if err != nil {
		t.Fatal(err)
	}
	ttl, err := cmd.Flags().GetDuration("ttl")
	if err != nil {
		t.Fatal(err)
	}
	if stop := s.duration(t, "TimeoutStopSec"); stop <= grace+run.KillGrace {
		t.Errorf("TimeoutStopSec=%v is not longer than the grace of %v and %v more", stop, grace, run.KillGrace)
	}
	if watchdog := s.duration(t, "WatchdogSec"); watchdog < member.LeastWatchdog(ttl) {
		t.Errorf("WatchdogSec=%v is too short for a TTL of %v", watchdog, ttl)
	}
}

// A run that a deployment cuts short is not repeated. With --grace, a stop would not wait for a long run.
func TestUnitOfACrontabLetsItsJobsFinish(t *testing.T) {
	t.Parallel()
	s := readService(t, "tenure-cron@.service")
	if strings.Contains(s["ExecStart"], "--grace") || s["Type"] != "notify" || s["KillMode"] != "process" {
		t.Errorf("want no --grace, Type=notify to extend the stop, and KillMode=process to spare the jobs: %v", s)
	}
}

func TestUnitOfAServer(t *testing.T) {
	t.Parallel()
	s := readService(t, "tenure-serve.service")
	servers := newServing(t, "a")
	w, m := servers.w, newManager(t)
	// The port of the unit may be taken, so use another one.
	p := s.start(w, m, "--data=/var/lib/"+s["StateDirectory"], "--data="+w.path("data"), "$FLAGS", "--client="+servers.clients["a"])
	m.await("READY=1")
	w.do("run", "n", "--", "echo", "works").expect(0).says("works\n")
	p.signal(syscall.SIGTERM)
	m.await("STOPPING=1")
	p.expect(0)
}

func TestUnitsAreVerified(t *testing.T) {
	t.Parallel()
	verify := testenv.Program(t, "systemd-analyze", "systemd")
	dir := t.TempDir()
	for _, name := range []string{"tenure@.service", "tenure-unit@.service", "tenure-cron@.service", "tenure-serve.service", "tenure-stores.target"} {
		text, err := os.ReadFile(filepath.Join(unitsDir, name))
		if err != nil {
			t.Fatal(err)
		}
		// systemd-analyze checks that the program exists.
		text = []byte(strings.ReplaceAll(string(text), "/usr/local/bin/tenure", self(t)))
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := exec.Command(verify, "verify", "--man=no", filepath.Join(dir, "tenure@nightly.service"), filepath.Join(dir, "tenure-unit@app.service"),
		filepath.Join(dir, "tenure-cron@shop.service"), filepath.Join(dir, "tenure-serve.service"), filepath.Join(dir, "tenure-stores.target")).CombinedOutput()
	out = regexp.MustCompile(`(?m)^(/usr)?/lib/systemd/system/.*\n`).ReplaceAll(out, nil) // it also reads the units of other packages
	if err != nil || len(out) > 0 {
		t.Errorf("%v: %s", err, out)
	}
}
