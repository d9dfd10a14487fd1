package hosts

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// block names the code block of a page that contains a text. The text may include the block's fences.
type block struct{ page, has string }

const (
	recipesPage   = "docs/guide/units-and-containers.md"
	systemdPage   = "examples/systemd/README.md"
	containerPage = "examples/container/README.md"
	nightlyPage   = "docs/guide/nightly-job.md"
	servePage     = "docs/stores/serve.md"
	hostsPage     = "docs/guide/three-hosts.md"
)

var manual = map[string]block{
	"unit":            {recipesPage, "tenure-unit@app"},
	"container":       {recipesPage, "ExecStart=docker run"},
	"compose":         {recipesPage, "docker compose up"},
	"exec script":     {recipesPage, "Usage: stop-job"},
	"exec job":        {recipesPage, "# tenure: report"},
	"without package": {systemdPage, "/usr/local/bin/"},
	"member":          {systemdPage, "tenure@worker"},
	"cron":            {systemdPage, "--now tenure-cron@shop"},
	"upgrade":         {systemdPage, "tenure drain"},
	"server":          {systemdPage, "tenure-serve"},
	"example up":      {containerPage, "compose up"},
	"example kill":    {containerPage, "docker kill"},
	"backup.service":  {nightlyPage, "Type=oneshot"},
	"backup.timer":    {nightlyPage, "[Timer]"},
	"cron image":      {"docs/guide/cron.md", "ENTRYPOINT"},

	"certificates": {hostsPage, "openssl req"},
	"copy":         {hostsPage, "scp "},
	"set up":       {hostsPage, "useradd"},
	"start":        {hostsPage, "--now tenure-serve"},
	"members' key": {hostsPage, "-t /etc/tenure "},
	"crontab":      {hostsPage, "--now tenure-cron@shop"},
	"check":        {hostsPage, "tenure servers"},

	"join":          {servePage, "tenure verify"},
	"variables":     {servePage, "set -a"},
	"list":          {servePage, "```sh\ntenure servers\n"},
	"renew":         {servePage, "a.pem a-key.pem"},
	"back up":       {servePage, "/var/backups/tenure.db"},
	"rebuild":       {servePage, "```sh\nsed -i 's/^FLAGS"},
	"new address":   {servePage, "10.0.0.4"},
	"move":          {servePage, "c.pem c-key.pem"},
	"open to peers": {servePage, "--listen-plain"},
	"add a server":  {servePage, "--join 10.0.0.1"},
	"remove":        {servePage, "servers remove"},
	"last backup":   {servePage, "/var/backups/last.db"},
	"move away":     {servePage, "/member.$("},
	"restore":       {servePage, "--restore"},
}

var codeBlock = regexp.MustCompile("(?ms)^```\\w*\n(.*?)^```$")

// fromManual returns a block of the manual, unchanged.
func fromManual(t *testing.T, name string) string {
	t.Helper()
	b := manual[name]
	var found []string
	for _, m := range codeBlock.FindAllStringSubmatch(readFile(t, "../..", b.page), -1) {
		if strings.Contains(m[0], b.has) {
			found = append(found, m[1])
		}
	}
	if len(found) != 1 {
		t.Fatalf("%s has %d blocks with %q, want 1", b.page, len(found), b.has)
	}
	return found[0]
}

// follow runs blocks of the manual in the host.
func (g *guest) follow(names ...string) {
	g.t.Helper()
	for _, name := range names {
		g.run(fromManual(g.t, name))
	}
}

// task returns a block of servePage, after the line that each of its tasks begins with.
func task(t *testing.T, name string) string {
	t.Helper()
	return fromManual(t, "variables") + fromManual(t, name)
}

// onOwnMachine runs a script in the folder of the operator's certificates.
func onOwnMachine(t *testing.T, dir, script string) {
	t.Helper()
	cmd := testenv.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s\n%v\n%s", script, err, out)
	}
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	testenv.Check(t, err)
	return string(text)
}

// This test needs no host, so a changed page fails before the night.
func TestTheManualHasTheBlocks(t *testing.T) {
	for name := range manual {
		fromManual(t, name)
	}
}
