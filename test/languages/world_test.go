//go:build unix

package languages

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
)

var packages = flag.String("packages", "", "run the tests, with the packages that tools/packages/clients has built into this `folder`")

// The patterns of the packages without the command, and of those with it.
const (
	plainWheel    = "*-any.whl"
	plainNpm      = "tenure-client-[0-9]*.tgz"
	platformWheel = "*-none-*_*.whl"
	platformNpm   = "tenure-client-[a-z]*.tgz"
)

func TestMain(m *testing.M) {
	if flag.Parse(); *packages != "" {
		os.Exit(testenv.Main(m, 3))
	}
}

// world is a user's folder, and the variables of the programs that run there.
type world struct {
	t   *testing.T
	dir string
	env []string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	dir, err := os.MkdirTemp("", "tenure-languages-") //nolint:usetesting // the path of a socket must be short
	testenv.Check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	w := &world{t: t, dir: dir}
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "TENURE_") || strings.HasPrefix(v, "TENURE_BIN=") {
			w.env = append(w.env, v)
		}
	}
	return w
}

func (w *world) command(line ...string) *exec.Cmd {
	cmd := testenv.Command(line...)
	cmd.Dir, cmd.Env = w.dir, w.env
	return cmd
}

// run runs a program to its end, and returns its output.
func (w *world) run(line ...string) string {
	w.t.Helper()
	p := w.start(line...)
	select {
	case <-p.Ended():
	case <-time.After(10 * time.Minute): // an installer may have to download
		w.t.Fatalf("%s does not end", line)
	}
	if err := p.Wait(); err != nil {
		w.t.Fatalf("%s: %v", line, err)
	}
	return p.out.String()
}

// built returns the one package that matches the pattern.
func (w *world) built(pattern string) string {
	w.t.Helper()
	files, err := filepath.Glob(filepath.Join(*packages, pattern))
	if err != nil || len(files) != 1 {
		w.t.Fatalf("%s has the packages %q, want one %s: %v", *packages, files, pattern, err)
	}
	return files[0]
}

// installNode installs the client, and the packages that the folder's package.json names.
func (w *world) installNode() {
	w.t.Helper()
	w.run("npm", "install", "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts", w.built(plainNpm), w.built(platformNpm))
}

// installPython puts the client beside the program, where Python finds it.
func (w *world) installPython() {
	w.t.Helper()
	w.run("python3", "-m", "pip", "install", "--no-index", "--disable-pip-version-check", "--target", ".", w.built(plainWheel))
}

// program is a process with its output.
type program struct {
	*testenv.Process
	t   *testing.T
	out testenv.Output
}

// start starts a program. At the end of the test it gets SIGTERM, so that it can end its children.
func (w *world) start(line ...string) *program {
	w.t.Helper()
	p, cmd := &program{t: w.t}, w.command(line...)
	cmd.Stdout, cmd.Stderr = &p.out, &p.out
	p.Process = testenv.Run(w.t, cmd)
	w.t.Cleanup(func() {
		if w.t.Failed() {
			w.t.Logf("%s:\n%s", line, p.out.String())
		}
		p.stop()
	})
	return p
}

func (p *program) await(text string, n int) {
	p.t.Helper()
	p.out.Await(p.t, p.Process, text, n)
}

func (p *program) stop() {
	p.t.Helper()
	_ = p.Signal(syscall.SIGTERM) // it may have ended
	testenv.Eventually(p.t, "the program ends after SIGTERM", p.HasEnded)
}
