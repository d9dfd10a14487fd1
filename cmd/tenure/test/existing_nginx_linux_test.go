package test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
)

const existingPrograms = "docs/guide/existing-programs.md"

// nginxRecipe returns the page's command line for nginx that ends with suffix.
func nginxRecipe(t *testing.T, suffix string) string {
	t.Helper()
	return testenv.Recipes(t, existingPrograms, `(?m)^(tenure run web .*`+suffix+`)$`)[0]
}

// nginxFaults are the ways in which a leader loses its term.
var nginxFaults = []struct {
	name   string
	strike func(c *nginxCluster)
}{
	{"a transfer", func(c *nginxCluster) { c.do("transfer", "web", "--to", c.standby.id, "--yes").expect(0) }},
	{"TERM", func(c *nginxCluster) { c.leader.signal(syscall.SIGTERM) }},
	{"a depose", func(c *nginxCluster) { c.do("depose", "web", "--yes").expect(0) }},
	{"a freeze", func(c *nginxCluster) { c.leader.signal(syscall.SIGSTOP) }},
	{"a cut network", func(c *nginxCluster) { c.leader.link.Cut() }},
	{"KILL of tenure", func(c *nginxCluster) { c.leader.signal(syscall.SIGKILL) }},
	{"KILL of the guard", func(c *nginxCluster) {
		guards := c.leader.children()
		if len(guards) == 0 {
			c.t.Fatal("the leader has no guard")
		}
		for _, pid := range guards {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the child may have been a finished check
		}
	}},
}

// TestTheGuidesNginxNeverRunsTwice runs each of the page's recipes on two hosts, through every fault.
func TestTheGuidesNginxNeverRunsTwice(t *testing.T) {
	round.Also(t, "faults/leaders")
	t.Parallel()
	for name, suffix := range map[string]string{"foreground": `'daemon off;'`, "daemon": ` -- nginx`, "start script": `error\.log'`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newNginxCluster(t, nginxRecipe(t, suffix))
			for range round.Size(1, 4) {
				for _, fault := range nginxFaults {
					t.Log(fault.name)
					if c.overlapsAfter(fault.strike) {
						t.Fatalf("after %s, nginx started while the old leader's nginx was running", fault.name)
					}
				}
			}
		})
	}
}

// TestNginxRunsTwiceWithStopCmdNone is the control: it shows that the test above can see an overlap.
func TestNginxRunsTwiceWithStopCmdNone(t *testing.T) {
	t.Parallel()
	c := newNginxCluster(t, strings.Replace(nginxRecipe(t, `error\.log'`), " -- ", " --stop-cmd none -- ", 1))
	if !c.overlapsAfter(func(c *nginxCluster) { c.leader.signal(syscall.SIGKILL) }) {
		t.Error("the daemon did not outlive its term")
	}
}

// nginxWrapper starts the real nginx with the files of one host. The master and its workers inherit a lock that all hosts share, and the
// kernel releases it when the last of them has ended. So even the shortest overlap is seen.
const nginxWrapper = `#!/bin/sh
exec 9>>running
flock -n 9 || touch "$HOST_DIR/overlap"
exec "$REAL_NGINX" -p "$HOST_DIR" -c nginx.conf -e error.log "$@"
`

const nginxConf = `pid nginx.pid;
worker_processes 2;
events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	server { listen %s; return 200 %s; }
}
`

// nginxCluster has a leader that serves, and a standby during a fault.
type nginxCluster struct {
	*world
	recipe          string
	shared          *storeenv.Store
	hosts           int
	leader, standby *nginxHost
}

type nginxHost struct {
	*proc
	id, address string
	link        *storeenv.Link
}

func newNginxCluster(t *testing.T, recipe string) *nginxCluster {
	t.Helper()
	nginx := testenv.Program(t, "nginx", "nginx")
	testenv.Program(t, "flock", "util-linux")
	shared := storeenv.Shared(t, storeenv.Postgres)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testenv.Check(t, err)
	t.Cleanup(func() { killDaemonsIn(dir) })
	c := &nginxCluster{world: newWorldOver(t, dir, shared.URL), recipe: recipe, shared: shared}
	testenv.Check(t, c.program("nginx", []byte(nginxWrapper)))
	c.env = append(c.env, "REAL_NGINX="+nginx, "PATH="+dir+":"+os.Getenv("PATH"))
	c.leader = c.addHost()
	c.leader.awaitServing()
	return c
}

// killDaemonsIn kills the process groups whose leaders work in dir. The world cannot find nginx, which overwrites its environment.
func killDaemonsIn(dir string) {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd") // the pattern is valid
	for _, link := range links {
		if cwd, err := os.Readlink(link); err != nil || cwd != dir {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(link))); err == nil {
			_ = syscall.Kill(-pid, syscall.SIGKILL) // fails for a worker, which dies with its master's group
		}
	}
}

// addHost starts the recipe. The hosts share one machine, so each gets its own name, address and log. A short TTL saves time.
func (c *nginxCluster) addHost() *nginxHost {
	c.t.Helper()
	c.hosts++
	h := &nginxHost{id: fmt.Sprint("host-", c.hosts), address: testenv.Addresses(c.t, 1)[0], link: c.shared.Link()}
	testenv.Check(c.t, os.Mkdir(c.path(h.id), 0o700))
	c.write(h.id+"/nginx.conf", fmt.Sprintf(nginxConf, h.address, h.id))
	line := strings.NewReplacer(
		"tenure run", fmt.Sprintf(`exec "$TENURE" run --id %s --ttl %v`, h.id, lastingTTL),
		"127.0.0.1:8080", h.address,
		"/var/log/nginx", h.id,
	).Replace(c.recipe)
	h.proc = c.shell(line).setenv("HOST_DIR="+c.path(h.id), "TENURE_STORE="+h.link.URL)
	// If the shell that started the tests exits, the kernel sends SIGCONT to their process group. A frozen leader in that group would wake up
	// and keep its term, and the standby would wait forever.
	h.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	h.begin()
	return h
}

func (h *nginxHost) awaitServing() {
	h.t.Helper()
	h.stderr.await(h.proc, "elected, token")
	client := http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}
	testenv.Eventually(h.t, "an answer from nginx on "+h.id, func() bool {
		request, err := http.NewRequestWithContext(h.t.Context(), http.MethodGet, "http://"+h.address, nil)
		testenv.Check(h.t, err)
		response, err := client.Do(request)
		if err != nil {
			return false
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return err == nil && string(body) == h.id
	})
}

// overlapsAfter adds a standby, strikes the leader, and waits until the standby serves. It reports whether the two have overlapped.
func (c *nginxCluster) overlapsAfter(strike func(*nginxCluster)) bool {
	c.t.Helper()
	c.standby = c.addHost()
	c.awaitCandidate(c.standby.id)
	strike(c)
	c.standby.awaitServing()
	_, err := os.Stat(c.path(c.standby.id + "/overlap"))

	old := c.leader
	old.link.Heal()
	old.signal(syscall.SIGCONT)
	old.signal(syscall.SIGTERM)
	old.wait()
	c.leader, c.standby = c.standby, nil
	return err == nil
}
