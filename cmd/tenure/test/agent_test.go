//go:build unix

package test

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// agentClient is the client's end of a connection to an agent.
type agentClient struct {
	agent *proc
	to    io.WriteCloser
	heard *output
}

func (c agentClient) say(line string) {
	c.agent.t.Helper()
	_, err := fmt.Fprintln(c.to, line)
	testenv.Check(c.agent.t, err)
}

func (c agentClient) await(text string) { c.heard.await(c.agent, text) }

func (c agentClient) join(id string) {
	c.say(`{"op":"lead","v":1,"election":"e","id":"` + id + `"}`)
	c.await(`"ev":"joined"`)
}

// lead waits for a term, and gets a promise that outlasts the test.
func (c agentClient) lead() {
	c.await(`"ev":"elected"`)
	c.say(`{"op":"ask"}`)
	c.await(`"left_ms":3`)
}

func (w *world) stdioAgent(args ...string) agentClient {
	p := w.command(append([]string{"agent", "--stdio", "--ttl", keptTTL}, args...)...)
	r, to, err := os.Pipe()
	testenv.Check(w.t, err)
	w.t.Cleanup(func() { _ = to.Close() })
	defer r.Close()
	p.cmd.Stdin = r
	return agentClient{p.begin(), to, &p.stdout}
}

func dialAgent(t *testing.T, agent *proc, path string) (agentClient, *net.UnixConn) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Net: "unix", Name: path})
	testenv.Check(t, err)
	c, copied := agentClient{agent, conn, &output{}}, make(chan struct{})
	go func() {
		defer close(copied)
		_, _ = io.Copy(c.heard, conn)
	}()
	t.Cleanup(func() {
		_ = conn.Close()
		<-copied
	})
	return c, conn
}

func TestAgentHandsOverWhenItsClientHasClosed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	path := socketPath(t)
	server := w.start("agent", "--socket", path, "--ttl", keptTTL)
	server.stderr.await(server, "listens on")
	if file, err := os.Stat(path); err != nil || file.Mode().Perm() != 0o600 {
		t.Errorf("the socket: %v, %v", file, err)
	}
	first, conn := dialAgent(t, server, path)
	first.join("first")
	first.lead()
	second := w.stdioAgent()
	second.join("second")
	w.awaitCandidate("second")
	third, _ := dialAgent(t, server, path)
	third.join("third")
	w.awaitCandidate("third")

	testenv.Check(t, conn.CloseWrite())
	first.await("only its sending half")
	if leader := w.do("leader", "e").expect(0).stdout.String(); !strings.Contains(leader, "first") {
		t.Errorf("after a half-close the leader is %s", leader)
	}
	testenv.Check(t, conn.Close())
	second.lead()
	testenv.Check(t, second.to.Close())
	second.agent.expect(0)
	third.lead()

	server.signal(syscall.SIGTERM)
	third.await(`"cause":"shutdown"`)
	third.say(`{"op":"ask"}`)
	third.heard.awaitTimes(server, `"left_ms":3`, 2)
	testenv.Check(t, third.to.Close())
	server.expect(0)
	if _, err := os.Stat(path); err == nil {
		t.Error("the socket is left behind")
	}
	w.expectEmpty()
}

// The client may still work, so neither the exit nor a new start with the same ID may end the lease.
func TestTheEndOfAnAgentEndsNoLease(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old := w.stdioAgent()
	old.join("a")
	old.lead()
	old.agent.signal(syscall.SIGTERM)
	old.await(`"cause":"shutdown"`)
	old.agent.signalAgain(syscall.SIGTERM)
	old.agent.expect(128 + int(syscall.SIGTERM))

	again := w.stdioAgent()
	again.say(`{"op":"lead","v":1,"election":"e","id":"a"}`)
	again.agent.stderr.await(again.agent, "has another session")
	w.expire("a")
	again.lead()
}

func TestAgentReportsAStoreThatCannotBeOpened(t *testing.T) {
	t.Parallel()
	c := newWorld(t).stdioAgent("--store", "nosuch://x")
	c.await(`{"ev":"hello","v":1,`)
	c.say(`{"op":"lead","v":1,"election":"e"}`)
	c.await(`{"ev":"error","code":"store"`)
	testenv.Check(t, c.to.Close())
	c.agent.expect(1)
}

// share returns the socket of a shared agent.
func (c agentClient) share() string {
	c.say(`{"op":"share","v":1}`)
	c.await(`.sock"}`)
	_, line, _ := strings.Cut(c.heard.String(), "\n")
	var shared struct{ Socket string }
	testenv.Check(c.agent.t, json.Unmarshal([]byte(line), &shared))
	return shared.Socket
}

func TestASharedAgentLastsAsLongAsItsTerms(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	owner := w.stdioAgent()
	path := owner.share()
	if folder, err := os.Stat(filepath.Dir(path)); err != nil || folder.Mode().Perm() != 0o700 {
		t.Errorf("the folder: %v, %v", folder, err)
	}
	first, _ := dialAgent(t, owner.agent, path)
	first.join("first")
	first.lead()
	second, _ := dialAgent(t, owner.agent, path)
	second.say(`{"op":"lead","v":1,"election":"e","try":true}`)
	second.await(`{"ev":"taken","member":"first"`)

	testenv.Check(t, owner.to.Close())
	first.await(`"cause":"shutdown"`)
	first.say(`{"op":"ask"}`)
	first.heard.awaitTimes(owner.agent, `"left_ms":3`, 2)
	testenv.Check(t, first.to.Close())
	owner.agent.expect(0)
	if _, err := os.Stat(filepath.Dir(path)); err == nil {
		t.Error("the folder is left behind")
	}
}

func TestASharedAgentOpensItsStoreAgain(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "store.db")
	testenv.Check(t, os.WriteFile(file, []byte(strings.Repeat("no database ", 100)), 0o600))
	owner := newWorld(t).stdioAgent("--store", "sqlite:"+file)
	path := owner.share()
	first, _ := dialAgent(t, owner.agent, path)
	first.say(`{"op":"lead","v":1,"election":"e"}`)
	first.await(`{"ev":"error","code":"store"`)
	testenv.Check(t, os.Remove(file))
	second, _ := dialAgent(t, owner.agent, path)
	second.join("second")
	testenv.Check(t, second.to.Close())
	testenv.Check(t, owner.to.Close())
	owner.agent.expect(0)
}

func TestAgentRefusesWrongFlags(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for args, want := range map[string]string{
		"":                             "give --socket PATH or --stdio",
		"--stdio --socket s":           "does not go with --stdio",
		"--socket s --socket-mode rw":  "want octal permissions",
		"--socket s --socket-mode 400": "want octal permissions",
		"--socket s --max-clients 0":   "invalid --max-clients",
		"--stdio --ttl 1ms":            "invalid --ttl",
	} {
		if p := w.refuse(append([]string{"agent"}, strings.Fields(args)...)...).expect(2); count(p, want) == 0 {
			t.Errorf("%s: %s", args, p.stderr.String())
		}
	}
}

func TestTheAgentWarnsOfACampaignInsideItsOwnElection(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.env = append(w.env, "TENURE_ELECTION=e", "TENURE_TOKEN=3") // as "tenure run" sets them
	c := w.stdioAgent()
	c.join("a")
	c.await("tenure run e")
}
