//go:build unix

package languages

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
)

// commands returns the first block of shell commands below a heading of the guide.
func commands(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/guide/" + page + ".md")
	testenv.Check(t, err)
	m := regexp.MustCompile("(?s)\n###? " + regexp.QuoteMeta(heading) + "\n.*?```sh\n(.*?)```").FindSubmatch(text)
	if m == nil {
		t.Fatalf("%s.md has no commands below %q", page, heading)
	}
	return string(m[1])
}

func (w *world) shell(script string) string {
	w.t.Helper()
	return strings.TrimSpace(w.run("sh", "-ec", script))
}

// newProject installs a folder of testdata, whose files the guide quotes. It has only the packaged command.
func newProject(t *testing.T, folder string) *world {
	t.Helper()
	w := newWorld(t)
	testenv.Check(t, os.CopyFS(w.dir, os.DirFS(filepath.Join("testdata", folder))))
	w.env = append(w.env, "TENURE_BIN=", "TENURE_STORE=sqlite:"+w.dir+"/tenure.db", "TMPDIR="+w.dir, "NEXT_TELEMETRY_DISABLED=1",
		"PATH="+w.dir+"/bin:"+os.Getenv("PATH"))
	if _, err := os.Stat(filepath.Join(w.dir, "package.json")); err == nil {
		w.installNode()
	} else {
		w.run("python3", "-m", "pip", "install", "--no-index", "--disable-pip-version-check", "--target", ".", w.built(platformWheel))
		w.env = append(w.env, "PYTHONPATH="+w.dir)
	}
	return w
}

// This test is not parallel, because its builds would starve the jobs of other tests.
func TestRecipeForNext(t *testing.T) {
	round.Only(t, "days")
	project := newProject(t, "next")
	const next = "node_modules/next/dist/bin/next"
	node := project.shell("node -p process.execPath")
	for _, c := range []struct {
		name, build string
		standalone  bool
		complaint   string
	}{
		{"default", next + " build", false, ""},
		{"webpack", next + " build --webpack", false, ""},
		{"standalone", "cp standalone.js next.config.js; " + next + " build", true, ""},
		{"no command", "grep -v Includes standalone.js >next.config.js; " + next + " build", true, "name it in TENURE_BIN"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &world{t: t, dir: project.dir, env: project.env}
			w.shell("rm -rf .next next.config.js; " + c.build)
			line := []string{node, next, "start", "-H", "127.0.0.1"}
			if c.standalone { // away from the project's node_modules
				w, line = newWorld(t), []string{node, "server.js"}
				w.run("cp", "-R", project.dir+"/.next/standalone/.", ".")
			}
			address := testenv.Addresses(t, 1)[0]
			_, port, _ := strings.Cut(address, ":")
			w.env = append(slices.Clone(project.env), "PATH=/nowhere", "HOSTNAME=127.0.0.1", "PORT="+port)
			server := w.start(line...)
			if c.complaint != "" {
				server.await(c.complaint, 1)
				server.stop()
				w.run("cp", "-R", project.dir+"/node_modules/@tenure-client", "node_modules")
				w.start(line...)
			}
			testenv.Eventually(t, "the server leads", func() bool {
				answer, err := testenv.Request{Method: http.MethodGet, URL: "http://" + address + "/leader"}.Do(t.Context())
				return err == nil && answer.Body == `{"leads":true}`
			})
		})
	}
}

func TestRecipesForTests(t *testing.T) {
	round.Only(t, "days")
	for runner, c := range map[string]struct{ line, fault string }{
		"pytest": {"python3 -m pytest", `sed -i.old 's/send(term.at)/[send(1), send(2)]/; s/term.token/1/' app.py`},
		"vitest": {"node_modules/.bin/vitest run", `sed -i.old 's/"report"/"r" + Math.random()/; s/term.token/1/' app.js`},
	} {
		t.Run(runner, func(t *testing.T) {
			w := newProject(t, runner)
			// The tests must not use the store or the agent of the developer's shell.
			w.env = append(w.env, "TENURE_STORE=none:", "TENURE_AGENT="+w.dir+"/none")
			for range 2 { // the first run leaves no record behind
				if out := w.shell(c.line); !strings.Contains(out, "2 passed") {
					t.Errorf("want two passed tests:\n%s", out)
				}
			}
			if out := w.shell(c.fault + "; ! " + c.line); !strings.Contains(out, "2 failed") {
				t.Errorf("both tests must notice a broken program:\n%s", out)
			}
		})
	}
}
