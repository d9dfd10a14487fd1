package hosts

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// block names the code block of a page that contains a text.
type block struct{ page, has string }

const (
	recipesPage   = "docs/guide/units-and-containers.md"
	systemdPage   = "examples/systemd/README.md"
	containerPage = "examples/container/README.md"
	nightlyPage   = "docs/guide/nightly-job.md"
)

var manual = map[string]block{
	"unit":            {recipesPage, "tenure-unit@app"},
	"address":         {recipesPage, "arping"},
	"container":       {recipesPage, "ExecStart=docker run"},
	"compose":         {recipesPage, "docker compose up"},
	"exec script":     {recipesPage, "Usage: stop-job"},
	"exec job":        {recipesPage, "# tenure: report"},
	"without package": {systemdPage, "/usr/local/bin/"},
	"member":          {systemdPage, "tenure@nightly"},
	"cron":            {systemdPage, "tenure-cron@shop"},
	"server":          {systemdPage, "tenure-serve"},
	"example up":      {containerPage, "compose up"},
	"example kill":    {containerPage, "docker kill"},
	"backup.service":  {nightlyPage, "Type=oneshot"},
	"backup.timer":    {nightlyPage, "[Timer]"},
	"cron image":      {"docs/guide/cron.md", "ENTRYPOINT"},
}

var codeBlock = regexp.MustCompile("(?ms)^```\\w*\n(.*?)^```$")

// fromManual returns a block of the manual, unchanged.
func fromManual(t *testing.T, name string) string {
	t.Helper()
	b := manual[name]
	page, err := os.ReadFile("../../" + b.page)
	testenv.Check(t, err)
	var found []string
	for _, m := range codeBlock.FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(m[1], b.has) {
			found = append(found, m[1])
		}
	}
	if len(found) != 1 {
		t.Fatalf("%s has %d blocks with %q, want 1", b.page, len(found), b.has)
	}
	return found[0]
}

// follow runs blocks of the manual in the machine.
func (g *guest) follow(names ...string) {
	g.t.Helper()
	for _, name := range names {
		g.run(fromManual(g.t, name))
	}
}

// This test needs no machine, so a changed page fails before the night.
func TestTheManualHasTheBlocks(t *testing.T) {
	for name := range manual {
		fromManual(t, name)
	}
}
