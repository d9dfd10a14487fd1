//go:build unix

package languages

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestTheProgramsOfTheReadmesEndInOrder(t *testing.T) {
	t.Parallel()
	for language, page := range map[string]string{"python": pythonPage, "js": nodePage} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			line := []string{"python3", "-u", "main.py"}
			if language == "js" {
				line = []string{"node", "main.mjs"}
				w.write("package.json", []byte("{}"))
				w.installNode()
			} else {
				w.installPython()
			}
			w.env = append(w.env, "TENURE_STORE=sqlite:tenure.db")
			w.write(line[len(line)-1], []byte(firstCode(t, page, language)))
			for _, sig := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
				p := w.start(line...)
				p.await("leading", 1)
				testenv.Check(t, p.Signal(sig)) // the agent has a session of its own, so Ctrl-C reaches only the program
				if err := p.Wait(); err != nil {
					t.Errorf("%s, %v: %v", page, sig, err)
				}
				if status := w.run(os.Getenv("TENURE_BIN"), "status"); strings.Contains(status, "outage") {
					t.Errorf("%s, %v:\n%s", page, sig, status)
				}
			}
		})
	}
}

func TestAProgramPrintsEachWarningOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.write("package.json", []byte("{}"))
	w.installNode()
	w.installPython()
	env := slices.Concat(w.env, []string{"HOME=" + w.dir, "XDG_STATE_HOME=" + w.dir})
	for _, line := range [][]string{
		{"python3", "-c", "import tenure\nfor name in 'ab':\n  with tenure.lead(name): pass"},
		{"node", "--input-type=module", "-e", `import { lead } from "tenure-client"; for (const name of "ab") await lead(name, () => {});`},
	} {
		w.env = env
		if out := w.run(line...); strings.Count(out, "no store is named") != 1 {
			t.Errorf("%s without a store:\n%s", line[0], out)
		}
		w.env = append(w.env, "TENURE_STORE=redis://127.0.0.1:1")
		p := w.start(line...)
		p.await("waiting for it", 1)
		p.stop()
		if out := p.out.String(); strings.Count(out, "waiting for it") != 1 || strings.Contains(out, "tenure: agent:") {
			t.Errorf("%s with a store that is away:\n%s", line[0], out)
		}
	}
}
