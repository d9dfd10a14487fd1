//go:build unix

package languages

import (
	"slices"
	"strings"
	"testing"
)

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
		w.env = slices.Concat(env, []string{"TENURE_STORE=local"})
		if out := w.run(line...); out != "" {
			t.Errorf("%s with the local store:\n%s", line[0], out)
		}
		w.env = append(w.env, "TENURE_STORE=redis://127.0.0.1:1/?name=app")
		p := w.start(line...)
		p.await("waiting for it", 1)
		p.stop()
		if out := p.out.String(); strings.Count(out, "waiting for it") != 1 || strings.Contains(out, "tenure: agent:") {
			t.Errorf("%s with a store that is away:\n%s", line[0], out)
		}
	}
}
