package hosts

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/nettest"
)

var (
	files  = flag.String("files", "", "absolute path of the folder that ./files has built")
	images = flag.String("images", "", "absolute path of the folder in which ./image has built the systems")
)

const (
	storeAddress = "10.78.0.1:2379"
	patience     = 3 * time.Minute
)

// system is a release of Debian.
type system struct{ release, systemd string }

var (
	debian12 = system{"bookworm", "252"}
	debian13 = system{"trixie", "257"}
	systems  = []system{debian12, debian13}
)

// lan has two networks, 10.78.0.0/24 with fd78::/64 and 10.79.0.0/24 with fd79::/64. The test has the first address of each, on the
// bridges lan0 and lan1. It runs the store and the member "other" there.
type lan struct {
	system
	dir     string
	network *nettest.Host
	store   *testenv.Process
	log     workLog
	guests  int
}

// guest is a host under systemd-nspawn. The first one of a lan has the addresses that end in 2, on eth0 and eth1.
type guest struct {
	*lan
	t             *testing.T // the test or subtest that runs
	name, address string
	machine       *testenv.Process

	member, id string // the unit and the ID of its member in the election "app"
}

// onEachSystem runs a parallel subtest for each version of systemd. Its guest runs, and has the package and a store.
func onEachSystem(t *testing.T, test func(*testing.T, *guest)) {
	t.Parallel()
	for _, s := range systems {
		t.Run(s.systemd, func(t *testing.T) { test(t, newGuest(t, s)) })
	}
}

// newGuest makes its test parallel.
func newGuest(t *testing.T, s system) *guest {
	t.Helper()
	t.Parallel()
	g := newLAN(t, s).add(t, "guest")
	g.startStore()
	return g
}

func newLAN(t *testing.T, s system) *lan {
	t.Helper()
	if *files == "" {
		t.Skip(`"make hosts" runs this test`)
	}
	network, err := nettest.New(t).Add("outside")
	testenv.Check(t, err)
	l := &lan{system: s, dir: t.TempDir(), network: network}
	out, err := l.outside("sh", "-ec", `for i in 0 1; do
		ip link add lan$i address 02:00:00:00:0$i:01 up type bridge mcast_snooping 0
		ip address add 10.$((78 + i)).0.1/24 dev lan$i; ip address add fd$((78 + i))::1/64 dev lan$i nodad; done`).CombinedOutput()
	if err != nil {
		t.Fatalf("no bridges: %v\n%s", err, out)
	}
	l.log.listen(t, filepath.Join(l.dir, "log"))
	t.Cleanup(func() {
		if l.store != nil {
			l.store.Kill()
		}
	})
	return l
}

// add switches a new host on, and gives it the package.
func (l *lan) add(t *testing.T, name string) *guest {
	t.Helper()
	l.guests++
	number := strconv.Itoa(l.guests + 1)
	g := &guest{lan: l, t: t, name: name, address: "10.78.0." + number, member: appUnit, id: name + "-app"}
	testenv.Check(t, os.Mkdir(g.path(), 0o755))
	testenv.Check(t, os.Symlink("../log", g.path("log")))
	g.must(g.script("new", number, name))
	t.Cleanup(g.close)
	boot(g)
	g.run("/mnt/prepare")
	return g
}

func (g *guest) path(names ...string) string {
	return filepath.Join(g.dir, g.name, filepath.Join(names...))
}

// script returns a command of ./host.
func (g *guest) script(args ...string) *exec.Cmd {
	script, err := filepath.Abs("host")
	testenv.Check(g.t, err)
	cmd := g.outside(append([]string{script}, args...)...)
	cmd.Dir = g.path()
	return cmd
}

func (g *guest) startStore() {
	g.t.Helper()
	var err error
	g.store, err = testenv.Start(g.tenure("serve", "--data=store", "--client="+storeAddress, "--insecure"))
	testenv.Check(g.t, err)
}

func (g *guest) close() {
	if g.machine == nil {
		return
	}
	if g.t.Failed() {
		journal, _ := g.try("journalctl -o short-precise --no-hostname | sed '1,/Started shell/d' | tail -n 100 | cut -c 8-400") // the host may be off
		g.t.Logf("the journal of %s:\n%s", g.name, journal)
	}
	g.powerOff()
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

// outside returns a command that runs beside the hosts.
func (l *lan) outside(line ...string) *exec.Cmd {
	cmd := testenv.Command(append(l.network.Before(), line...)...)
	cmd.Dir = l.dir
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

func boot(g *guest) {
	g.t.Helper()
	var console testenv.Output
	cmd := g.script("run", filepath.Join(*images, g.release), *files)
	cmd.Stdout, cmd.Stderr = &console, &console
	var err error
	g.machine, err = testenv.Start(cmd)
	testenv.Check(g.t, err)
	g.eventually(g.name+" has booted", func() bool {
		if g.machine.HasEnded() {
			g.t.Fatalf("%s has not booted: %v\n%s", g.name, g.machine.Wait(), &console)
		}
		_, err := g.try("true")
		return err == nil
	})
}

// powerOff lets no process act, and no packet leave. The disk keeps all writes.
func (g *guest) powerOff() {
	_ = g.machine.Signal(syscall.SIGTERM) // the host may be off
	<-g.machine.Ended()
}

// shutDown returns when the host has stopped all units, and is off.
func (g *guest) shutDown() {
	g.t.Helper()
	_, _ = g.try("systemctl poweroff") // the shell may end before it answers
	g.eventually("the host is off", g.machine.HasEnded)
}

// try runs a script as root in the host, up to its first error. It needs no network.
func (g *guest) try(script string) (output string, err error) {
	folder, err := os.Open(g.path("shared")) // the whole path may be too long for a socket
	if err != nil {
		return "", err
	}
	defer folder.Close()
	conn, err := net.DialTimeout("unix", fmt.Sprintf("/proc/self/fd/%d/shell", folder.Fd()), patience)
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

// eventually asks less often than testenv.Eventually, whose questions would leave the hosts no time to work.
func (g *guest) eventually(what string, ok func() bool) {
	g.t.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(500 * time.Millisecond) { // a host sends no events
		if time.Now().After(end) {
			g.t.Fatalf("not within %v: %s", patience, what)
		}
	}
}
