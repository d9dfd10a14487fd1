package ordinary

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/test/internal/recipe"
)

// A release is a command, with the clients and the manual of its source tree.
type release struct {
	command string
	tree    string
	modules string // node_modules, with the client and node-cron
}

func newRelease(t *testing.T, command, tree string) *release {
	project := t.TempDir()
	r := &release{command: command, tree: tree, modules: filepath.Join(project, "node_modules")}
	var tested struct{ Dependencies map[string]string }
	testenv.Check(t, json.Unmarshal([]byte(readFile(t, tree, "test/languages/testdata/package.json")), &tested))
	install := testenv.Command(testenv.Program(t, "npm", "npm"), "install", "--prefix", project, "--install-links", "--prefer-offline", "--no-audit",
		"--no-fund", "--ignore-scripts", "node-cron@"+tested.Dependencies["node-cron"], filepath.Join(tree, "clients/node"))
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", install, err, out)
	}
	return r
}

// env lets the programs of a host find the command and the client for Python.
func (r *release) env() []string {
	return []string{
		"PATH=" + filepath.Dir(r.command) + ":" + os.Getenv("PATH"),
		"PYTHONPATH=" + filepath.Join(r.tree, "clients/python/src"),
		"PYTHONDONTWRITEBYTECODE=1",
	}
}

// recipe returns the first block of code in a language that follows a text on a page of the guide.
func (r *release) recipe(t *testing.T, page, after, language string) string {
	found := regexp.MustCompile("(?s)" + regexp.QuoteMeta(after) + ".*?```" + language + "\n(.*?)```").
		FindStringSubmatch(readFile(t, r.tree, "docs/guide", page))
	if found == nil {
		t.Fatalf("%s has no block of %s after %q", page, language, after)
	}
	return found[1]
}

// forEachJob repeats the statement of a recipe that schedules the job "report" with a call. Each copy gets the name and the function of a
// job. The function replacements returns further pairs of the recipe's text and the job's.
func forEachJob(t *testing.T, program, call string, jobs []job, replacements func(job) []string) string {
	return recipe.ForEach(t, program, call, jobs, func(j job) []string { return append(replacements(j), "report", j.name) })
}

func readFile(t *testing.T, path ...string) string {
	text, err := os.ReadFile(filepath.Join(path...))
	testenv.Check(t, err)
	return string(text)
}
