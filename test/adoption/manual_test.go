//go:build unix

package adoption

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// test/languages runs these programs, but builds them in the workspace. A new module gets the oldest dependencies that Tenure allows, and
// fails if the page forgets to replace one of our modules.
func TestTheManualsProgramsBuildInANewModule(t *testing.T) {
	if *commit == "" {
		t.Skip(`"make round ONLY=versions" runs this test`)
	}
	clone, err := testenv.Repository()
	testenv.Check(t, err)
	for _, c := range []struct {
		page, binary string
		files        []string // in the order of the page's blocks
	}{
		{"README.md", "worker", []string{"main.go"}},
		{"docs/guide/programs.md", "shop", []string{"main.go", "main_test.go"}},
	} {
		t.Run(c.binary, func(t *testing.T) {
			dir := t.TempDir()
			blocks := testenv.Recipes(t, c.page, "(?s)```go\n(.*?)```")
			for i, file := range c.files {
				testenv.Check(t, os.WriteFile(filepath.Join(dir, file), []byte(blocks[i]), 0o600))
			}
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", testenv.Recipes(t, c.page, "(?s)```sh\n(go mod init .*?)```")[0])
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off", "CLONE="+clone)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			_, err := os.Stat(filepath.Join(dir, c.binary))
			testenv.Check(t, err)
		})
	}
}
