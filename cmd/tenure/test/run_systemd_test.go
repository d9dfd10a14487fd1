//go:build unix

package test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

// manager is a service manager that records the notifications it receives.
type manager struct {
	t      *testing.T
	socket string
	conn   *net.UnixConn
	read   chan struct{} // closed when reading has ended

	mu   sync.Mutex
	told []string // assignments, in order
}

func newManager(t *testing.T) *manager {
	t.Helper()
	dir, err := os.MkdirTemp("", "") //nolint:usetesting // the name of the test is in t.TempDir, and a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	m := &manager{t: t, socket: filepath.Join(dir, "notify"), read: make(chan struct{})}
	m.conn, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: m.socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = m.conn.Close()
		<-m.read
		_ = os.RemoveAll(dir)
	})
	go m.serve()
	return m
}

func (m *manager) serve() {
	defer close(m.read)
	buf := make([]byte, 64<<10)
	for {
		n, err := m.conn.Read(buf)
		if err != nil {
			return
		}
		m.mu.Lock()
		m.told = append(m.told, strings.Split(string(buf[:n]), "\n")...)
		m.mu.Unlock()
	}
}

// has reports whether any notification contains text.
func (m *manager) has(text string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.told, func(s string) bool { return strings.Contains(s, text) })
}

func (m *manager) await(text string) {
	m.t.Helper()
	testenv.Eventually(m.t, fmt.Sprintf("%q told to the manager", text), func() bool { return m.has(text) })
}

// forget drops the recorded notifications, so that await waits for new ones.
func (m *manager) forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.told = nil
}

// forgetAll is like forget, but it first reads all notifications that were already sent.
func (m *manager) forgetAll() {
	m.t.Helper()
	conn, err := net.Dial("unixgram", m.socket)
	if err != nil {
		m.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }() // everything is sent
	if _, err := conn.Write([]byte("X_READ=1")); err != nil {
		m.t.Fatal(err)
	}
	m.await("X_READ=1")
	m.forget()
}

func (w *world) managed(m *manager, args ...string) *proc {
	w.t.Helper()
	return w.command(args...).setenv("NOTIFY_SOCKET=" + m.socket)
}

func TestManagerIsToldWhatAMemberDoes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	leader := w.lead("leader", append([]string{"n"}, forever...)...)
	m := newManager(t)
	p := w.managed(m, append([]string{"run", "n", "--id", "a", "-q", "--ttl", "1s"}, forever...)...).begin()
	m.await("READY=1") // although it only waits to lead
	m.await("STATUS=waits to lead n")
	leader.signal(syscall.SIGTERM)
	m.await("STATUS=leads n, token ")
	token := w.token("n")
	if !m.has(fmt.Sprintf("STATUS=leads n, token %d", token)) {
		t.Errorf("told %q, token %d", m.told, token)
	}
	m.forget()
	w.do("depose", "n", "--yes").expect(0)
	m.await(fmt.Sprintf("STATUS=no longer leads n, token %d: deposed", token))
	m.await("STATUS=leads n, token ")
	if m.has("STOPPING=1") {
		t.Error("it is said to stop")
	}
	p.signal(syscall.SIGTERM)
	m.await("STOPPING=1")
	p.expect(128 + 15)
}

// TestManagerIsToldOfTheEndBeforeTheGrace checks that STOPPING is sent first, because the rest may
// take as long as the grace.
func TestManagerIsToldOfTheEndBeforeTheGrace(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newManager(t)
	p := w.managed(m, "run", "n", "--", "sh", "-c", `trap 'echo no' TERM; echo works; while :; do sleep 0.01; done`).begin()
	p.stdout.await(p, "works")
	p.signal(syscall.SIGTERM)
	m.await("STOPPING=1")
	p.stdout.await(p, "no") // a second signal before CMD got the first would end only the run
	select {
	case <-p.process.Ended():
		t.Error("it has ended before")
	default:
	}
	p.signalAgain(syscall.SIGTERM)
	p.expect(128 + 9)
}

// TestWatchdogFollowsTheRenewals checks that the renewal loop itself reports that it is alive. It
// must do so even while the store is away for longer than a session lasts, but not when the process
// hangs.
func TestWatchdogFollowsTheRenewals(t *testing.T) {
	t.Parallel()
	w, proxy := newWorldBehindProxy(t)
	m := newManager(t)
	p := w.managed(m, append([]string{"run", "n", "--ttl", "1s"}, forever...)...).setenv("WATCHDOG_USEC=17000000").begin()
	p.stdout.await(p, "works")
	for range 3 {
		m.forget()
		m.await("WATCHDOG=1")
	}
	proxy.Cut()
	m.await("STATUS=no longer leads n, token")
	m.await("; the store is not available: ")
	for range 2 {
		m.forget()
		m.await("WATCHDOG=1")
	}
	proxy.Heal()
	p.stdout.awaitTimes(p, "works", 2)
	m.await("STATUS=leads n, token")
	p.signal(syscall.SIGSTOP)
	testenv.Eventually(t, "the process is stopped", func() bool {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
		return err != nil || strings.Contains(string(status), "\nState:\tT") // where the system shows it
	})
	m.forgetAll()
	time.Sleep(2 * time.Second) // time for several renewals; no event marks their absence
	if m.has("WATCHDOG=1") {
		t.Error("a process that is stopped says that it is alive")
	}
	p.signal(syscall.SIGCONT)
	m.await("WATCHDOG=1")
}

func TestTheWatchdogsSignalEndsAMember(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const work = `trap 'exit 7' ABRT; echo works; while :; do sleep 0.05; done`
	abort := func(election string, env ...string) *proc {
		p := w.command("run", election, "--ttl", keptTTL, "--", "sh", "-c", work).setenv(env...).begin()
		p.stdout.await(p, "works")
		p.signal(syscall.SIGABRT)
		return p
	}
	abort("watched", "WATCHDOG_USEC=40000000000").expect(2).expectSays("SIGABRT", "goroutine ")
	abort("unwatched").expect(7)
}

// TestWatchdogThatIsTooShortIsRefused checks a watchdog that would kill a healthy member.
func TestWatchdogThatIsTooShortIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newManager(t)
	p := w.managed(m, "run", "n", "--ttl", "10s", "--", "true").setenv("WATCHDOG_USEC=15000000").begin()
	p.expect(cli.ExitRunFailed).expectSays("is 15s", "a TTL of 10s", "every 35s while its store is unreachable")
	w.managed(m, "run", "n", "--ttl", "10s", "--", "true").setenv("WATCHDOG_USEC=15000000", "WATCHDOG_PID=1").begin().expect(0)
	w.managed(m, "run", "n", "--ttl", "10s", "--", "true").setenv("WATCHDOG_USEC=soon").begin().
		expect(cli.ExitRunFailed).expectSays("the service manager's watchdog", "WATCHDOG_USEC")
}

// TestChildrenAreNotGivenTheManagersSocket checks that CMD does not get the variables that the
// service manager sets for "tenure run". Otherwise systemd would take CMD's notifications for those
// of the service, or refuse them.
func TestChildrenAreNotGivenTheManagersSocket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	m := newManager(t)
	const show = `echo "$0: ${NOTIFY_SOCKET-none} ${WATCHDOG_USEC-none} ${WATCHDOG_PID-none}"`
	p := w.managed(m, "run", "n", "--ttl", keptTTL, "--health-cmd", strings.ReplaceAll(show, "$0", "health")+" >>health",
		"--pre-stop", strings.ReplaceAll(show, "$0", "pre-stop"), "--", "sh", "-c", show+"; echo works; exec sleep 1000", "cmd").
		setenv("WATCHDOG_USEC=40000000000").begin()
	p.stdout.await(p, "works")
	p.signal(syscall.SIGTERM)
	p.expect(128 + 15).says("cmd: none none none\nworks\n").expectSays("pre-stop: none none none")
	if got, _, _ := strings.Cut(w.read("health"), "\n"); got != "health: none none none" {
		t.Errorf("got %q", got)
	}
}

// TestCommandIsToldOnce checks that CMD gets each variable once, because most programs use the
// first of two variables with the same name.
func TestCommandIsToldOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "n", "--id", "a", "--endpoint", "10.0.0.1:80", "--", "env")
	p.setenv("TENURE_ELECTION=outer", "TENURE_MEMBER=outer", "TENURE_TOKEN=1", "TENURE_ENDPOINT=outer", "TENURE_STORE=sqlite:here.db")
	p.begin().expect(0)
	var told []string
	for l := range strings.Lines(p.stdout.String()) {
		if name, value, _ := strings.Cut(strings.TrimSpace(l), "="); slices.Contains(toldOf, name) {
			told = append(told, name+"="+value)
		}
	}
	want := []string{"TENURE_ELECTION=n", "TENURE_MEMBER=a", "TENURE_STORE=sqlite:" + w.path("here.db"), "TENURE_ENDPOINT=10.0.0.1:80"}
	if len(told) != 5 || !slices.Equal(told[:4], want) || !strings.HasPrefix(told[4], "TENURE_TOKEN=") {
		t.Errorf("told %q", told)
	}
	inner := w.command("run", "m", "--", "sh", "-c", `echo "${TENURE_ENDPOINT-none}"`)
	inner.setenv("TENURE_ENDPOINT=outer").begin().expect(0).says("none\n")
}

var toldOf = []string{"TENURE_ELECTION", "TENURE_MEMBER", "TENURE_TOKEN", "TENURE_ENDPOINT", "TENURE_STORE"}

func TestManagerIsToldWhenAServerServes(t *testing.T) {
	t.Parallel()
	s := newServing(t, "a")
	w, m := s.w, newManager(t)
	p := w.managed(m, "serve", "--name", "a", "--data", w.path("data"), "--client", s.clients["a"]).begin()
	m.await("READY=1")
	if !strings.Contains(p.stdout.String(), "serves; use --store") {
		testenv.Eventually(t, "its word", func() bool { return strings.Contains(p.stdout.String(), "serves; use --store") })
	}
	p.signal(syscall.SIGTERM)
	m.await("STOPPING=1")
	p.expect(0)
}

// TestManagerThatIsGone checks that a member works although the manager's socket is gone.
func TestManagerThatIsGone(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.command("run", "n", "--", "echo", "works").setenv("NOTIFY_SOCKET=" + w.path("gone")).begin()
	p.expect(0).says("works\n")
	if got := count(p, "tell the service manager"); got != 1 {
		t.Errorf("told %d times:\n%s", got, p.stderr.String())
	}
	if _, err := os.Stat(w.path("gone")); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
}
