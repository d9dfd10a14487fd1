package drill

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// outOfMemory is a text by which work gets its host killed.
const outOfMemory = "out of memory"

// A host is a container with its own name and processes. Its death leaves no guard behind, and no other host can see that its
// processes are gone.
type host struct {
	site     *site
	name     string
	line     string // for the shell; Prometheus scrapes the host if the line has $LISTEN
	address  string // the value of $LISTEN
	restarts bool   // after it has ended, as under a supervisor

	init *testenv.Process // its end kills all other processes
	log  io.Writer
	out  testenv.Output // of all starts
	seen int            // the length of out at the last start
}

func (s *site) start(line string) *host {
	h := &host{site: s, name: fmt.Sprint("host-", len(s.hosts)+1), line: line, address: testenv.Addresses(s.t, 1)[0]}
	file, err := os.Create(filepath.Join(s.t.ArtifactDir(), h.name+".log"))
	testenv.Check(s.t, err)
	testenv.CloseAtEnd(s.t, file)
	h.log = io.MultiWriter(&h.out, file)
	s.t.Cleanup(func() {
		if out := h.out.String(); s.t.Failed() {
			s.t.Logf("%s: %s\n%s", h.name, h.line, out[max(0, len(out)-1500):])
		}
	})
	s.hosts = append(s.hosts, h)
	h.start()
	return h
}

func (h *host) start() {
	h.seen = len(h.out.String())
	// The shell stays as process 1, because the kernel gives that process no signal for which it has no handler.
	cmd := testenv.Command("sh", "-ec", `mount -t proc proc /proc; hostname "$0"; sh -c "exec $1"; exit`, h.name, h.line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS, Unshareflags: syscall.CLONE_NEWNS, Setsid: true}
	cmd.Dir, cmd.Stdout, cmd.Stderr = h.site.dir, h.log, h.log
	cmd.Env = h.site.environment("LISTEN=" + h.address)
	h.init = testenv.Run(h.site.t, cmd)
}

// output is that of the last start.
func (h *host) output() string { return h.out.String()[h.seen:] }

func (h *host) supervise() {
	if strings.Contains(h.output(), outOfMemory) {
		h.kill()
	}
	if h.restarts && h.init.HasEnded() {
		h.start()
	}
}

func (h *host) kill() { h.init.Kill() }

// stop sends TERM to the main process, and waits for the end of a host that does not restart.
func (h *host) stop() {
	t := h.site.t
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", h.init.Cmd.Process.Pid))
	testenv.Check(t, err)
	var oldest int
	_, err = fmt.Sscan(string(children), &oldest)
	testenv.Check(t, err)
	testenv.Check(t, syscall.Kill(oldest, syscall.SIGTERM))
	h.site.await(h.name+" ends", testenv.Patience, h.init.HasEnded)
}

// replace restarts some hosts together. They are away for long enough to miss a scrape.
func (s *site) replace(hosts ...*host) {
	for _, h := range hosts {
		h.stop()
	}
	s.pass(20 * time.Second)
	startAll(hosts...)
	s.pass(20 * time.Second)
}

func killAll(hosts ...*host) {
	for _, h := range hosts {
		h.kill()
	}
}

func startAll(hosts ...*host) {
	for _, h := range hosts {
		h.start()
	}
}
