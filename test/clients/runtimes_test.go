//go:build unix

package clients

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// otherRuntimes also run the client for Node. Each name is that of an npm package, and of its command.
var otherRuntimes = []struct {
	name, version string
	args          []string
}{
	{"bun", "1.5.0", []string{"--no-install"}},
	{"deno", "2.9.6", []string{"run", "--allow-all"}},
}

func TestOtherRuntimes(t *testing.T) {
	round.Only(t, "versions/runtimes")
	needCommand(t)
	here, err := filepath.Abs(".")
	testenv.Check(t, err)
	for _, r := range otherRuntimes {
		t.Run(r.name, func(t *testing.T) {
			dir := t.TempDir()
			install := testenv.Command(testenv.Program(t, "npm", "npm"), "install", "--prefix", dir, "--prefer-offline", "--no-audit", r.name+"@"+r.version)
			if out, err := install.CombinedOutput(); err != nil {
				t.Fatalf("npm: %v: %s", err, out)
			}
			runtime := []string{"env", "DO_NOT_TRACK=1", "DENO_NO_UPDATE_CHECK=1", "DENO_DIR=" + dir + "/cache", dir + "/node_modules/.bin/" + r.name}
			line := slices.Concat(runtime, r.args, []string{here + "/testdata/ends.cjs", r.name})
			checkAll(t, slices.Concat(runtime, r.args, []string{todaysClients + "/node/probe.js"}))
			for _, e := range ends {
				if !strings.Contains(cmp.Or(e.runtimes, "node"), "node") {
					continue
				}
				t.Run(strings.Join([]string{e.kind, e.function, e.program, e.event}, ","), func(t *testing.T) {
					if r.name == "deno" && e.function == "blocks" {
						t.Skip("in Deno, held() cannot ask the agent after a blocked event loop")
					}
					t.Parallel()
					testenv.Check(t, testenv.Retry(t, func(scale testenv.Scale) error {
						return newScene(t, filepath.Join(here, todaysClients), "").play(e.byPolicy()[""], slices.Clip(line), scale)
					}))
				})
			}
		})
	}
}
