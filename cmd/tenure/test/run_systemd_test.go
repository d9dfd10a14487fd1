//go:build unix

package test

import (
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

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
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

// TestWatchdogFollowsTheRenewals checks that the renewal loop itself reports that it is alive. It
// must do so even while the store is away for longer than a session lasts, but not when the process
// hangs.
func TestWatchdogFollowsTheRenewals(t *testing.T) {
	t.Parallel()
	link := storeenv.Shared(t, storeenv.Etcd).Link()
	w := newWorldOver(t, t.TempDir(), link.URL)
	m := newManager(t)
	p := w.managed(m, append([]string{"run", "n", "--ttl", lastingTTL.String(), "--heartbeat", "500ms"}, forever...)...).setenv("WATCHDOG_USEC=60000000").begin()
	p.stdout.await(p, "works")
	for range 3 {
		m.forget()
		m.await("WATCHDOG=1")
	}
	link.Cut()
	p.stderr.await(p, "joining again")
	m.await("; the store is not available: ")
	for range 2 {
		m.forget()
		m.await("WATCHDOG=1")
	}
	link.Heal()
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
