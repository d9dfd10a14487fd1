package ordinary

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

// stopTimeout is the time from TERM to KILL. It is the default of Kubernetes, between those of Docker and systemd.
const stopTimeout = 30 * time.Second

const diskSize = 4 << 20

// A service is what each host of a fleet runs.
type service struct {
	files map[string]string // for the host's folder
	links map[string]string // the same, with their targets
	env   []string
	line  string // for the shell
	ready string // a pattern for its output

	smallDisk bool // the folder is a file system of diskSize, which also has the temporary files and survives no restart
}

// A host is a container with its own name, processes and folder. The folder survives a restart.
//
// Without the namespaces, members would see that a killed member's process is gone, and would replace it sooner than on real hosts.
type host struct {
	t    *testing.T
	name string
	dir  string
	service

	init *testenv.Process // its end kills all other processes
	out  testenv.Output   // of all starts
	seen int              // the length of out at the last start
}

// startHost does not wait until the service is ready.
func startHost(t *testing.T, name string, s service) *host {
	h := &host{t: t, name: name, dir: t.TempDir(), service: s}
	for file, text := range s.files {
		testenv.Check(t, os.WriteFile(filepath.Join(h.dir, file), []byte(text), 0o644))
	}
	for link, target := range s.links {
		testenv.Check(t, os.Symlink(target, filepath.Join(h.dir, link)))
	}
	log := filepath.Join(t.ArtifactDir(), name+".log")
	t.Cleanup(func() { testenv.Check(t, os.WriteFile(log, []byte(h.out.String()), 0o644)) })
	h.start()
	return h
}

func (h *host) start() {
	h.note("starts")
	h.seen = len(h.out.String())
	boot := `mount -t proc proc /proc; hostname "$0"; `
	if h.smallDisk {
		boot += fmt.Sprintf(`mount -t tmpfs -o size=%d,mode=700 disk "$HOME"; cp -a . "$HOME"; cd "$HOME"; export TMPDIR="$HOME"; `, diskSize)
	}
	// The shell stays as process 1, because the kernel gives that process no signal for which it has no handler.
	cmd := testenv.Command("sh", "-ec", boot+`sh -c "exec $1"; exit`, h.name, h.line)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS, Unshareflags: syscall.CLONE_NEWNS, Setsid: true}
	cmd.Dir, cmd.Stdout, cmd.Stderr = h.dir, h, h
	cmd.Env = slices.Concat([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + h.dir, "TZ=UTC"}, h.env)
	h.init = testenv.Run(h.t, cmd)
}

func (h *host) awaitReady() {
	ready := regexp.MustCompile(h.ready)
	err := testenv.Poll(h.t.Context(), func() (bool, error) {
		h.checkAlive()
		return ready.MatchString(h.out.String()[h.seen:]), nil
	})
	if err != nil {
		h.t.Fatalf("%s has not printed %q: %v\n%s", h.name, h.ready, err, h.out.String())
	}
}

// checkAlive fails if the service has ended. If Tenure has ended it because a job outlived its term, it restarts it, as a supervisor would.
func (h *host) checkAlive() {
	switch {
	case !h.init.HasEnded():
	case strings.Contains(h.out.String()[h.seen:], "tenure: the process exits"):
		h.start()
	default:
		h.t.Fatalf("%q has ended on %s:\n%s", h.line, h.name, h.out.String())
	}
}

// stop sends TERM to the service's main process, and kills the host after stopTimeout.
func (h *host) stop() {
	h.checkAlive()
	h.note("gets TERM")
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", h.init.Cmd.Process.Pid))
	testenv.Check(h.t, err)
	var oldest int
	_, err = fmt.Sscan(string(children), &oldest)
	testenv.Check(h.t, err)
	testenv.Check(h.t, syscall.Kill(oldest, syscall.SIGTERM))
	select {
	case <-h.init.Ended():
	case <-time.After(stopTimeout):
		h.kill()
	}
}

func (h *host) kill() {
	h.note("is killed")
	h.init.Kill()
}

func (h *host) fillDisk() {
	h.note("has a full disk")
	file := fmt.Sprintf("/proc/%d/cwd/filler", h.init.Cmd.Process.Pid)
	if err := os.WriteFile(file, make([]byte, diskSize), 0o600); !errors.Is(err, syscall.ENOSPC) {
		h.t.Errorf("the disk of %s is not full: %v", h.name, err)
	}
}

func (h *host) note(what string) { _, _ = fmt.Fprintln(h, "--- the host", what) } // Write never fails

// Write logs output with its time.
func (h *host) Write(text []byte) (int, error) {
	_, err := fmt.Fprintf(&h.out, "%s %s", time.Now().UTC().Format(clock), text)
	return len(text), err
}
