//go:build unix

package test

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// failsWith fails unless the process ends with code, and has printed each text on standard error.
func (p *proc) failsWith(code int, texts ...string) {
	p.t.Helper()
	log := p.expect(code).stderr.String()
	for _, text := range texts {
		if !strings.Contains(log, text) {
			p.t.Errorf("%q does not say %q:\n%s", p.cmd.Args[1:], text, log)
		}
	}
}

func socketPath(t *testing.T) string {
	dir, err := os.MkdirTemp("", "agent") //nolint:usetesting // t.TempDir can be too long for a socket
	testenv.Check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return filepath.Join(dir, "sock")
}

func TestProbePassesOnlyWhileAnAgentAnswers(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	w, path := newWorld(t), socketPath(t)
	probe := func() *proc { return w.do("agent", "--socket", path, "--probe") }
	passes := func() { testenv.Eventually(t, "the probe passes", func() bool { return probe().wait() == 0 }) }
	probe().failsWith(1, "no agent answers", "no such file")

	agent := w.start("agent", "--socket", path)
	agent.stderr.await(agent, "uses the store")
	for range 10 {
		passes()
	}
	agent.signal(syscall.SIGSTOP)
	testenv.Eventually(t, "the probe of a frozen agent fails", func() bool { return strings.Contains(probe().stderr.String(), "frozen") })
	agent.signal(syscall.SIGCONT)
	passes()
	agent.signal(syscall.SIGTERM)
	if log := agent.expect(0).stderr.String(); strings.Count(log, "\n") != 3 { // listens, uses the store, stops
		t.Errorf("probes have left lines in the log:\n%s", log)
	}

	agent = w.start("agent", "--socket", path, "--max-clients", "1")
	agent.stderr.await(agent, "listens on")
	client, _ := dialAgent(t, agent, path)
	client.join("only")
	passes()
	agent.signal(syscall.SIGKILL)
	agent.wait()
	probe().failsWith(1, "no agent answers", "refused") // the file is still there
}

func TestProbeFailsForAnotherProgram(t *testing.T) {
	t.Parallel()
	w, path := newWorld(t), socketPath(t)
	l, err := net.Listen("unix", path)
	testenv.Check(t, err)
	defer l.Close()
	for _, greeting := range []string{"", "220 ready\n", "{}\n"} {
		p := w.start("agent", "--socket", path, "--probe")
		conn, err := l.Accept()
		testenv.Check(t, err)
		_, _ = io.WriteString(conn, greeting) // a late probe has gone
		testenv.Check(t, conn.Close())
		p.failsWith(1, "another program has the socket")
	}
	w.refuse("agent", "--probe").failsWith(2, "--probe needs --socket")
	w.refuse("agent", "--probe", "--socket", path, "--ttl", "5s").failsWith(2, "--ttl does not go with --probe")
	w.refuse("agent", "--probe", "--socket", strings.Repeat("x", 200)).failsWith(1, "choose a shorter one")
}
