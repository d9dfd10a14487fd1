// Package overlay builds tests from changed source, and leaves the files as they are. Tests of mutants use it.
package overlay

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// Build returns the path of a test binary for the package in a folder. sources replaces or adds files, by their paths.
func Build(tb testing.TB, folder string, sources map[string]string) string {
	tb.Helper()
	dir := tb.TempDir()
	replace := map[string]string{}
	for path, source := range sources {
		file := filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		testenv.Check(tb, os.WriteFile(file, []byte(source), 0o600))
		replace[path] = file
	}
	list, binary := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "mutants.test")
	text, err := json.Marshal(map[string]any{"Replace": replace})
	testenv.Check(tb, err)
	testenv.Check(tb, os.WriteFile(list, text, 0o600))
	build := exec.CommandContext(tb.Context(), "go", "test", "-c", "-vet=off", "-ldflags=-w", "-overlay", list, "-o", binary, folder)
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return binary
}
