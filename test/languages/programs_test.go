//go:build unix

package languages

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

const pythonPage, nodePage = "clients/python/README.md", "clients/node/README.md"

// A manualProgram is a complete program of a README, the guide or examples.
type manualProgram struct {
	name    string
	sources []string // keys of manualSources
	install func(*service)
	line    string
	work    func(*service, *replica) int // a number that rises while the replica works
	end     string                       // how TERM ends it, unless with exit code 0
	trouble trouble
}

// notRestarted says why no manualProgram has these sources.
var notRestarted = map[string]string{
	"examples/raftkv":         "its store is its own Raft log",
	"examples/scheduler":      "it embeds its store",
	"examples/kubernetes":     "manifests, which test/pods runs",
	"examples/kustomize":      "manifests, which test/pods runs",
	"examples/systemd":        "units, which test/hosts runs",
	"attempt.py":              "it tries once, and is meant to end with its term",
	"pm2/ecosystem.config.js": "settings for cron.mjs",
	"web/app.py":              "it leads only under a server for development",
	"next/standalone.js":      "settings of a build",
	"pytest/app.py":           "a unit test over SQLite",
	"pytest/conftest.py":      "a unit test over SQLite",
	"pytest/test_app.py":      "a unit test over SQLite",
	"vitest/app.js":           "a unit test over SQLite",
	"vitest/app.test.js":      "a unit test over SQLite",
	servicePage + " go 2":     "a unit test over memstore",
	outboxPage + " go 1":      "functions without a main, which TestOutboxAppliesEachEventOnce runs",
}

// manualSources returns the folders of examples and the blocks that can be programs. The key of a block is the file
// of testdata that it quotes, or else its page, its language and its number.
func manualSources(t *testing.T) map[string]string {
	t.Helper()
	block := regexp.MustCompile("(?ms)^(?:<!-- from test/languages/testdata/(\\S+) -->\n)? *```(\\w*)\n(.*?)^ *```$")
	member := regexp.MustCompile(`(?m)^tenure (run|cron) `)
	sources := map[string]string{}
	pages, err := filepath.Glob("../../docs/guide/*.md")
	testenv.Check(t, err)
	for _, page := range append(pages, "README.md", pythonPage, nodePage) {
		page = strings.TrimPrefix(page, "../../")
		counts := map[string]int{}
		for _, m := range block.FindAllStringSubmatch(testenv.ReadRepository(t, page), -1) {
			file, language, code := m[1], m[2], m[3]
			script := slices.Contains([]string{"python", "py", "js", "javascript", "ts", "typescript"}, language)
			if script || strings.Contains(code, "package main\n") || page == "README.md" && member.MatchString(code) {
				counts[language]++
				sources[cmp.Or(file, fmt.Sprint(page, " ", language, " ", counts[language]))] = code
			}
		}
	}
	examples, err := os.ReadDir("../../examples")
	testenv.Check(t, err)
	for _, e := range examples {
		if e.IsDir() {
			sources["examples/"+e.Name()] = ""
		}
	}
	return sources
}

func TestEveryProgramOfTheManualMeetsARestart(t *testing.T) {
	t.Parallel()
	known := slices.Collect(maps.Keys(notRestarted))
	for _, p := range slices.Concat(readmePrograms(t), otherPrograms(), projectPrograms(t)) {
		known = append(known, p.sources...)
	}
	sources := manualSources(t)
	for source := range sources {
		if !slices.Contains(known, source) {
			t.Errorf("%s is new: add a manualProgram for it, or a reason to notRestarted", source)
		}
	}
	for _, source := range known {
		if _, ok := sources[source]; !ok {
			t.Errorf("the manual no longer has %s", source)
		}
	}
}

// readmePrograms are the programs that newcomers copy first: those of the READMEs, and the guide's complete service.
func readmePrograms(t *testing.T) []manualProgram {
	code := manualSources(t)
	const inGo, inPython, inNode, run, cron = "README.md go 1", pythonPage + " python 1", nodePage + " js 1", "README.md sh 1", "README.md sh 2"
	shared := strings.NewReplacer(" --store local", "") // so that they use the test's database
	crontab, cronArgs, _ := strings.Cut(shared.Replace(code[cron]), "tenure cron ")
	return []manualProgram{
		goProgram,
		goService,
		goServiceFromPool,
		{name: "README, Go, fenced", line: "./main", work: prints("written"), install: func(s *service) {
			write := testenv.Recipes(t, "docs/guide/fencing.md", "(?s)```go\n(return st.Tx.*?)```")[0]
			work := strings.Replace(testenv.ReadRepository(t, "test/languages/testdata/fenced.go.txt"), "FROM_THE_GUIDE", write, 1)
			s.build(s.write("main.go", []byte(strings.Replace(code[inGo], ", work)", ", fenced(st))", 1))), s.write("fenced.go", []byte(work)))
			s.sql("CREATE TABLE accounts AS SELECT 7 AS id, 0 AS balance")
		}},
		{name: "README, Python", sources: []string{inPython}, line: "python3 -u main.py", work: prints("leading"), install: func(s *service) {
			s.write("main.py", []byte(code[inPython]))
			s.installPython()
		}},
		{name: "README, Node", sources: []string{inNode}, line: "node main.mjs", work: prints("leading"), install: func(s *service) {
			s.write("main.mjs", []byte(code[inNode]))
			s.write("package.json", []byte("{}"))
			s.installNode()
		}},
		{name: "README, tenure run", sources: []string{run}, line: shared.Replace(code[run]), work: prints(" leads, token"), end: "exit status 143", install: func(*service) {}},
		{name: "README, tenure cron", sources: []string{cron}, line: "tenure cron " + cronArgs, work: prints("| the run for"), install: func(s *service) {
			s.shell(crontab)
		}},
	}
}

const gunicornLine = "python3 -m gunicorn --bind $ADDRESS "

func otherPrograms() []manualProgram {
	application := func(s *service) { s.world = newApplication(s.t, s.line) }
	compiled := func(s *service) { s.build("../../" + s.name) }
	example := func(name, line string, work func(*service, *replica) int, trouble trouble, install func(*service)) manualProgram {
		return manualProgram{name: name, sources: []string{name}, line: line, work: work, trouble: trouble, install: install}
	}
	copied := func(client func(*world)) func(*service) {
		return func(s *service) {
			s.sql(s.copyExample(filepath.Base(s.name)))
			client(s.world)
		}
	}
	return []manualProgram{
		{
			name: "APScheduler", sources: []string{"wsgi.py", "shutdown.py", "scheduler.py"}, line: "python3 scheduler.py", work: finishedRuns,
			trouble: inJob, install: application,
		},
		{name: "gunicorn", sources: []string{"gunicorn.conf.py"}, line: gunicornLine + "wsgi:app", work: finishedRuns, trouble: inJob, install: application},
		{name: "Election", sources: []string{"handle.py"}, line: "python3 handle.py", work: answers("/", "here"), install: application},
		{name: "node-cron", sources: []string{"cron.mjs"}, line: "node cron.mjs", work: finishedRuns, trouble: inJob, install: application},
		{
			name: "NestJS", sources: []string{"nest-shutdown.ts"}, line: "node nest-shutdown.js", work: finishedRuns,
			trouble: inJob, install: application, end: "signal: terminated",
		},
		{name: "jobs in Go", line: "./main", work: prints("running shop/report"), install: goService.install},
		example("examples/gunicorn", gunicornLine+"app:app", ticks, inTicks, copied((*world).installPython)),
		example("examples/node-timer", "node server.js", ticks, inTicks, copied((*world).installNode)),
		example("examples/service", "./main", entries, inTable("ledger"), compiled),
		example("examples/shards", "env WORKER=$PORT ./main", bookings, inTable("bookings"), compiled),
		example("examples/container", "tenure run nightly --ttl=5s --restart=always -- sh work", prints(" works, token"), trouble{}, func(s *service) {
			s.copyExample("container")
		}),
	}
}

// projectPrograms need frameworks that CI does not install.
func projectPrograms(t *testing.T) []manualProgram {
	const next = "node node_modules/next/dist/bin/next "
	var worker *program
	return []manualProgram{
		{
			name: "Django", sources: []string{"django/wsgi.py"}, work: finishedRuns,
			line:    gunicornLine + "--config '" + here(t, "testdata/gunicorn.conf.py") + "' wsgi",
			install: func(s *service) { s.world = newProject(s.t, "django") },
		},
		{
			name: "FastAPI", sources: []string{"web/main.py"}, work: finishedRuns, trouble: inJob,
			line:    commands(t, "frameworks", fastAPI),
			install: func(s *service) { s.world = newWebProject(s.t) },
		},
		{
			name: "Next.js", sources: []string{"next/instrumentation.js", "next/app/leader/route.js"},
			line: next + "start -H 127.0.0.1", work: answers("/leader", `"leads":true`), end: "exit status 143",
			install: func(s *service) { s.world = newProject(s.t, "next"); s.shell(next + "build") },
		},
		{
			name: "Celery beat", line: commands(t, "frameworks", "Celery beat"),
			work:    func(_ *service, r *replica) int { return tasksSent(r, worker) },
			install: func(s *service) { s.world, worker = newCelery(s.t) },
		},
	}
}

// build compiles a Go program in the checkout's workspace.
func (w *world) build(sources ...string) {
	w.t.Helper()
	w.run(append([]string{"go", "build", "-C", here(w.t, "."), "-ldflags=-s -w", "-o", filepath.Join(w.dir, "main")}, sources...)...)
}

// buildPage compiles the first Go block of a page.
func (w *world) buildPage(page string) {
	w.t.Helper()
	w.build(w.write("main.go", []byte(firstCode(w.t, page, "go"))))
}

func prints(text string) func(*service, *replica) int {
	return func(_ *service, r *replica) int { return strings.Count(r.out.String(), text) }
}

func answers(path, text string) func(*service, *replica) int {
	return func(_ *service, r *replica) int { return r.count(r.answers(http.MethodGet, path, text)) }
}

func entries(_ *service, r *replica) int {
	return r.count(r.answers(http.MethodGet, "/tenure/leader/ledger", `"leads":true`) && r.answers(http.MethodPut, "/entries/first", ""))
}

var printedToken = regexp.MustCompile(`token[ =](\d+)`)

// holdsPrintedTerm is for a program that prints only once in a term.
func holdsPrintedTerm(s *service, r *replica) int {
	terms := printedToken.FindAllStringSubmatch(r.out.String(), -1)
	if len(terms) == 0 {
		return 0
	}
	if _, since, _ := strings.Cut(r.out.String(), "leading, "+terms[len(terms)-1][0]); strings.Contains(since, "lost") {
		return r.count(false)
	}
	return r.count(regexp.MustCompile(`"token": ?"?` + terms[len(terms)-1][1] + `\b`).MatchString(s.status("worker", "--json")))
}

func tasksSent(beat *replica, worker *program) (n int) {
	tokens := map[string]bool{}
	for _, m := range printedToken.FindAllStringSubmatch(beat.out.String(), -1) {
		tokens[m[1]] = true
	}
	for token := range tokens {
		n += strings.Count(worker.out.String(), "sent with token "+token+".")
	}
	return n
}

func finishedRuns(s *service, r *replica) int {
	pids := r.pids()
	return len(slices.DeleteFunc(s.runs(), func(r *run) bool { return !r.ended || r.lost || !slices.Contains(pids, r.pid) }))
}

func ticks(s *service, r *replica) int {
	return s.rows("ticks WHERE pid = ANY (ARRAY" + strings.ReplaceAll(fmt.Sprint(r.pids()), " ", ",") + ")")
}

func bookings(s *service, r *replica) int {
	if s.rows("pg_tables WHERE tablename = 'bookings'") == 0 {
		return 0
	}
	s.sql("INSERT INTO payments (account, amount) VALUES (0, 1)")
	return s.rows(fmt.Sprintf("bookings WHERE worker = '%d'", r.port))
}

func (s *service) rows(from string) int {
	s.t.Helper()
	words := strings.Fields(s.sql("SELECT count(*) FROM " + from))
	n, err := strconv.Atoi(words[len(words)-1])
	testenv.Check(s.t, err)
	return n
}
