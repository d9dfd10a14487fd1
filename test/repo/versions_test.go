package repo_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var workspaceFolder = regexp.MustCompile(`(?m)^\t\./(.+)$`)

// "go get" and "go work sync" raise versions without asking for a reason.
func TestLibrariesRequireTheVersionsOfTheTable(t *testing.T) {
	t.Parallel()
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	page := read("CONTRIBUTING.md")
	for _, m := range workspaceFolder.FindAllStringSubmatch(read("go.work"), -1) {
		folder := m[1]
		if top, _, _ := strings.Cut(folder, "/"); top == "cmd" || top == "examples" || top == "test" {
			continue
		}
		row := regexp.MustCompile("(?m)^\\| `" + folder + "` \\| `(\\S+ v\\S+)` \\|").FindStringSubmatch(page)
		if row == nil {
			t.Errorf("the table of versions in CONTRIBUTING.md lacks %s", folder)
		} else if !strings.Contains(read(folder+"/go.mod"), row[1]+"\n") {
			t.Errorf("%s/go.mod does not require %s: go back to it, or give the reason in CONTRIBUTING.md", folder, row[1])
		}
	}
}
