package hosts

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

var command = flag.String("tenure", "", "absolute path of the command, for the hosts that are namespaces")

// A site is a network of hosts that need no emulation. Real systemd cannot run on them, so they have testdata/systemctl.
type site struct {
	t       *testing.T
	network *nettest.Network
	shared  string // /usr/local of each host
}

// A host has its own network, processes, /etc, /var, /run and /root.
type host struct {
	*nettest.Host
	*site
	disk string
	init *testenv.Process // its end kills all other processes
}

// newSite returns a site for a long test, which runs only with the flag -tenure.
func newSite(t *testing.T) *site {
	if *command == "" {
		t.Skip(`"make round ONLY=failovers" runs this test`)
	}
	return buildSite(t)
}

// buildSite returns a site whose hosts have the command and the units. It builds the command unless -tenure names one.
func buildSite(t *testing.T) *site {
	s := &site{t: t, network: nettest.New(t), shared: t.TempDir()}
	install := fmt.Sprintf(`install %q "$to/bin/tenure"`, *command)
	if *command == "" {
		install = `go build -C ../../cmd/tenure -buildvcs=false -ldflags='-s -w' -o "$to/bin/tenure"`
	}
	onOwnMachine(t, ".", fmt.Sprintf(`to=%q; install -D -t "$to/bin" testdata/systemctl; %s
		cp ../../examples/systemd/*.service "$to"; touch "$to/journal"; chmod -R a+rX "$to"`, s.shared, install))
	return s
}

func (s *site) add(name string) *host {
	network, err := s.network.Add(name)
	testenv.Check(s.t, err)
	h := &host{Host: network, site: s}
	h.newDisk()
	h.powerOn()
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Logf("the log of %s:\n%s", name, h.log())
		}
	})
	return h
}

func (h *host) newDisk() {
	h.disk = h.t.TempDir()
	onOwnMachine(h.t, h.disk, `umask 022; mkdir -p etc root run var/lib var/log var/backups
		echo root:x:0:0::/root:/bin/sh >etc/passwd; echo root:x:0: >etc/group; touch var/log/messages`)
}

func (h *host) powerOn() {
	// The shell stays as process 1, and reaps the orphans.
	cmd := testenv.Command(append(h.Before(), "sh", "-ec", `mount -n -t proc proc /proc; mount -n --bind "$0" /usr/local
		for d in etc run root var; do mount -nc --bind $d /$d; done
		echo up; while :; do sleep 3600; done`, h.shared)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS, Setsid: true}
	var out testenv.Output
	cmd.Dir, cmd.Stdout, cmd.Stderr = h.disk, &out, &out
	h.init = testenv.Run(h.t, cmd)
	out.Await(h.t, h.init, "up\n", 1)
}

func (h *host) powerOff() { h.init.Kill() }

// lose kills all processes, and leaves a new host with the same name and address.
func (h *host) lose() {
	h.powerOff()
	h.newDisk()
	h.powerOn()
}

// try runs a script as root, up to its first error.
func (h *host) try(script string) (output string, code int) {
	h.t.Helper()
	cmd := testenv.Command("nsenter", "--target", strconv.Itoa(h.init.Cmd.Process.Pid), "--net", "--uts", "--mount", "--pid", "sh", "-ec", "cd\n"+script)
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root"}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		h.t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// expect runs a script, and checks its exit code and some texts of its output.
func (h *host) expect(script string, code int, texts ...string) string {
	h.t.Helper()
	out, got := h.try(script)
	if got != code {
		h.t.Fatalf("on %s:\n%s\nexit code %d, want %d:\n%s", h.Name, script, got, code, out)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			h.t.Errorf("on %s:\n%s\nhas not printed %q:\n%s", h.Name, script, text, out)
		}
	}
	return out
}

func (h *host) run(script string) string {
	h.t.Helper()
	return h.expect(script, 0)
}

// awaitOutput repeats a script until it succeeds and prints a text.
func (h *host) awaitOutput(script, text string) {
	h.t.Helper()
	for end := time.Now().Add(testenv.Patience); ; time.Sleep(500 * time.Millisecond) { // each try starts a process
		out, code := h.try(script)
		if code == 0 && strings.Contains(out, text) {
			return
		}
		if time.Now().After(end) {
			h.t.Fatalf("on %s:\n%s\nhas not succeeded with %q within %v; exit code %d:\n%s", h.Name, script, text, testenv.Patience, code, out)
		}
	}
}

// background starts a script that runs until the host is off. Its output goes to the log.
func (h *host) background(script string) {
	h.t.Helper()
	h.run("(" + script + ") >>/var/log/messages 2>&1 &")
}

func (h *host) log() string { return readFile(h.t, h.disk, "var/log/messages") }

// put writes a file into the home of root.
func (h *host) put(name, text string) {
	h.t.Helper()
	testenv.Check(h.t, os.WriteFile(filepath.Join(h.disk, "root", name), []byte(text), 0o700))
}
