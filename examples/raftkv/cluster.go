package main

import (
	"context"
	crypto "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// cluster runs three servers as child processes on this host, and acts as their client.
type cluster struct {
	dir, token string
	peers      peers
	processes  map[raft.ServerID]*process
	command    func(id raft.ServerID, args ...string) *exec.Cmd
}

const (
	tokenFile = "token"
	auditFile = "audit"
)

// newCluster prepares servers a, b and c, which keep all their files in dir. It does not start them.
func newCluster(dir string) (*cluster, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &cluster{dir: dir, token: crypto.Text(), peers: peers{}, processes: map[raft.ServerID]*process{}}
	c.command = func(_ raft.ServerID, args ...string) *exec.Cmd { return exec.Command(self, args...) }
	for _, id := range []raft.ServerID{"a", "b", "c"} {
		raftAddress, err := freeAddress()
		if err != nil {
			return nil, err
		}
		httpAddress, err := freeAddress()
		if err != nil {
			return nil, err
		}
		c.peers[id] = peer{raft.ServerAddress(raftAddress), httpAddress}
	}
	return c, os.WriteFile(filepath.Join(dir, tokenFile), []byte(c.token), 0o600)
}

// process is a running server.
type process struct {
	cmd   *exec.Cmd
	stdin io.Closer // the server stops when this pipe closes, including when our own process exits
}

// waitTimeout is how long to wait for a server to stop or to reach an expected state.
const waitTimeout = 30 * time.Second

func (c *cluster) start(id raft.ServerID) error {
	cmd := c.command(id, "-attached", "-id", string(id), "-dir", filepath.Join(c.dir, string(id)), "-peers", c.peers.String(),
		"-token-file", filepath.Join(c.dir, tokenFile), "-audit", filepath.Join(c.dir, auditFile))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	c.processes[id] = &process{cmd, stdin}
	return nil
}

func (p *process) kill()      { _ = p.cmd.Process.Kill() } // fails only if the process has already exited
func (p *process) askToStop() { _ = p.stdin.Close() }

// stop ends a server's process by calling the given function, and waits for the process to exit.
func (c *cluster) stop(id raft.ServerID, how func(*process)) error {
	p := c.processes[id]
	delete(c.processes, id)
	how(p)
	defer time.AfterFunc(waitTimeout, p.kill).Stop()
	return p.cmd.Wait()
}

// killAll kills all servers. A clean stop would be slow, because the last leader has no server to hand over to.
func (c *cluster) killAll() {
	for id := range c.processes {
		_ = c.stop(id, (*process).kill) // the error only says that the process was killed
	}
}

// leader waits until a server other than the given one is the leader, and returns the leader's ID.
func (c *cluster) leader(ctx context.Context, not raft.ServerID) (leader raft.ServerID, err error) {
	err = c.await(ctx, func(st status) bool {
		leader = st.ID
		return st.Token != 0 && st.ID != not
	})
	return leader, err
}

// follows waits until the given server is a follower of another server.
func (c *cluster) follows(ctx context.Context, id raft.ServerID) error {
	return c.await(ctx, func(st status) bool { return st.ID == id && st.Leader != id && st.Leader != "" })
}

// await polls all servers until one of them reports a status that satisfies the predicate.
func (c *cluster) await(ctx context.Context, is func(status) bool) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for pause(ctx, 20*time.Millisecond) {
		for id := range c.processes {
			var st status
			text, err := c.ask(ctx, http.MethodGet, id, "/status", "")
			if err == nil && json.Unmarshal([]byte(text), &st) == nil && is(st) {
				return nil
			}
		}
	}
	return ctx.Err()
}

func (c *cluster) put(ctx context.Context, to raft.ServerID, key, value string) error {
	_, err := c.ask(ctx, http.MethodPut, to, "/kv/"+key, value)
	return err
}

func (c *cluster) get(ctx context.Context, from raft.ServerID, key string) (string, error) {
	return c.ask(ctx, http.MethodGet, from, "/kv/"+key, "")
}

// ask sends one HTTP request to a server, which may redirect it to the leader.
func (c *cluster) ask(ctx context.Context, method string, id raft.ServerID, path, body string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.peers[id].http+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", "Bearer "+c.token)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // the body has already been read
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s", resp.Status, strings.TrimSpace(string(text)))
	}
	return string(text), err
}

// port tracks the last port that freeAddress tried. The ports are below the ephemeral range, so the system does not give a server's port to
// another program while that server restarts.
var port atomic.Int32

// freeAddress returns a loopback address that is not in use.
func freeAddress() (string, error) {
	port.CompareAndSwap(0, 1+rand.Int32N(5000))
	for range 100 {
		address := fmt.Sprintf("127.0.0.1:%d", 5000+port.Add(1)%5000) // other packages' tests use ports from 10,000 up
		if l, err := net.Listen("tcp", address); err == nil {
			return address, l.Close()
		}
	}
	return "", errors.New("found no free port")
}
