package hosts

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

var files = flag.String("files", "", "absolute path of the folder that ./files has built")

const (
	storeAddress = "10.78.0.1:2379"
	shellAddress = "10.78.0.2:23"
	patience     = 5 * time.Minute
)

// guest is a machine with the package, and the store outside it.
type guest struct {
	t       *testing.T // the test or subtest that runs
	dir, vm string
	network *nettest.Host
	store   *testenv.Process
	machine *testenv.Process
	log     workLog

	member, id string // the unit and the ID of its member in the election "app"
}

func newGuest(t *testing.T) *guest {
	t.Helper()
	t.Parallel()
	g := newMachine(t)
	g.startStore()
	g.install("guest")
	return g
}

// newMachine returns a guest that is switched off, and has no store.
func newMachine(t *testing.T) *guest {
	t.Helper()
	if *files == "" {
		t.Skip("make hosts")
	}
	vm, err := filepath.Abs("vm")
	testenv.Check(t, err)
	network, err := nettest.New(t).Add("outside")
	testenv.Check(t, err)
	g := &guest{t: t, dir: t.TempDir(), vm: vm, network: network, member: appUnit, id: "guest-app"}
	g.must(g.outside(vm, "new", *files))
	t.Cleanup(g.close)
	return g
}

func (g *guest) startStore() {
	g.t.Helper()
	var err error
	g.store, err = testenv.Start(g.tenure("serve", "--data=store", "--client="+storeAddress, "--insecure"))
	testenv.Check(g.t, err)
}

// install switches the machine on, and gives it its name and the package.
func (g *guest) install(name string) {
	g.t.Helper()
	g.powerOn("resume")
	g.run(fmt.Sprintf("date -s @%d; hostname %s; hostname >/etc/hostname; mount -r /dev/vdb /mnt; /mnt/prepare", time.Now().Unix(), name))
}

func (g *guest) close() {
	if g.store != nil {
		defer g.store.Kill()
	}
	if g.machine == nil {
		return
	}
	if g.t.Failed() {
		journal, _ := g.try("journalctl -n 80 -o short-precise -u 'tenure*' -u app -u part -u lever -u address -u nginx -u 'postgresql*' -u backup") // the machine may be off
		g.t.Log(journal)
	}
	g.machine.Kill()
}

// step runs a subtest. Steps build on each other, so a failure ends the test.
func (g *guest) step(name string, f func()) {
	parent := g.t
	ok := parent.Run(name, func(t *testing.T) {
		g.t = t
		f()
	})
	if g.t = parent; !ok {
		parent.FailNow()
	}
}

// outside returns a command that runs beside the machine.
func (g *guest) outside(line ...string) *exec.Cmd {
	cmd := testenv.Command(append(g.network.Before(), line...)...)
	cmd.Dir = g.dir
	return cmd
}

func (g *guest) tenure(args ...string) *exec.Cmd {
	cmd := g.outside(append([]string{filepath.Join(*files, "tenure")}, args...)...)
	cmd.Env = []string{"PATH=/usr/bin:/bin", "TENURE_STORE=etcd://" + storeAddress}
	return cmd
}

func (g *guest) must(cmd *exec.Cmd) {
	g.t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		g.t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

func (g *guest) powerOn(how string) {
	g.t.Helper()
	cmd := g.outside(g.vm, how)
	cmd.Stdout = g.log.writer("guest")
	var err error
	g.machine, err = testenv.Start(cmd)
	testenv.Check(g.t, err)
	g.await("true")
}

// shutDown returns when the machine has stopped all units, and is off.
func (g *guest) shutDown() {
	g.t.Helper()
	_, _ = g.try("systemctl poweroff") // the shell may end before it answers
	g.eventually("the machine is off", g.machine.HasEnded)
}

// try runs a script as root in the machine, up to its first error.
func (g *guest) try(script string) (output string, err error) {
	var conn net.Conn
	g.network.Do(func() { conn, err = net.DialTimeout("tcp", shellAddress, 2*time.Second) })
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience)) // the connection is open
	quoted := strings.ReplaceAll(script, "'", `'\''`)
	if _, err := fmt.Fprintf(conn, "cd /root; HOME=/root bash -ec '%s' </dev/null; echo exit-code=$?; exit\n", quoted); err != nil {
		return "", err
	}
	answer, err := io.ReadAll(conn)
	output, code, _ := strings.Cut(string(answer), "exit-code=")
	if err == nil && code != "0\n" {
		err = fmt.Errorf("exit code %q", strings.TrimSpace(code))
	}
	return output, err
}

func (g *guest) run(script string) {
	g.t.Helper()
	if out, err := g.try(script); err != nil {
		g.t.Fatalf("%s\n%v\n%s", script, err, out)
	}
}

func (g *guest) write(path, text string) {
	g.t.Helper()
	g.run(fmt.Sprintf("install -D -m 644 /dev/stdin %s <<'END-OF-FILE'\n%s\nEND-OF-FILE", path, text))
}

// signal sends a signal to the main process of a unit.
func (g *guest) signal(unit, signal string) {
	g.t.Helper()
	g.run("systemctl kill --kill-who=main -s " + signal + " " + unit)
}

// await repeats a script until it succeeds.
func (g *guest) await(script string) {
	g.t.Helper()
	g.eventually(script, func() bool {
		_, err := g.try(script)
		return err == nil
	})
}

func (g *guest) awaitStatus(unit, pattern string) {
	g.t.Helper()
	g.await("systemctl show --value -p StatusText " + unit + " | grep -E '" + pattern + "'")
}

// eventually asks less often than testenv.Eventually, whose questions would leave the machine no time to work.
func (g *guest) eventually(what string, ok func() bool) {
	g.t.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(time.Second) { // the machine sends no events
		if time.Now().After(end) {
			g.t.Fatalf("not within %v: %s", patience, what)
		}
	}
}
