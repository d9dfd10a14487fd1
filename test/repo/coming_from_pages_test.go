package repo_test

import (
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// origin is a package or a command that a page of docs/coming-from has tables of: of these
// names, as of this version. The root module requires nothing, so no compiler can compare
// the two; test/interop does for those of Kubernetes and Consul, and raftlead for raft's.
type origin struct {
	page    string
	head    string // of the first column
	version string // the page names it, unless it is a commit
	names   []string
}

var origins = []origin{
	{"etcd-concurrency", "concurrency", concurrencyVersion, concurrencyNames},
	{"etcdctl", "etcdctl", concurrencyVersion, etcdctlNames},
	{"locks", "flock", flockVersion, flockNames},
	{"client-go", "leaderelection", clientGoVersion, leaderElectionNames},
	{"client-go", "resourcelock", clientGoVersion, resourceLockNames},
	{"controller-runtime", "controller-runtime", controllerRuntimeVersion, controllerRuntimeNames},
	{"consul", "consul lock", consulVersion, consulLockNames},
	{"consul", "consul/api", consulAPIVersion, consulAPINames},
	{"pd", "server/member", horaeMetaVersion, horaeMetaNames},
	{"pd", "pkg/election", pdVersion, pdNames},
	{"gigo-lib", "gigo-lib cluster", gigoVersion, gigoNames},
	{"doozer", "Doozer masterelection", doozerVersion, doozerNames},
	{"doozer", "elect-run-command", doozerVersion, electRunNames},
	{"hashicorp-raft", "hashicorp/raft", raftVersion, raftNames},
	{"hashicorp-raft", "raft-test election", raftTestVersion, raftTestNames},
}

// comingFrom returns the pages of docs/coming-from by name.
func comingFrom(t *testing.T) map[string]string {
	t.Helper()
	paths, err := filepath.Glob("docs/coming-from/*.md")
	if err != nil {
		t.Fatal(err)
	}
	pages := map[string]string{}
	for _, file := range paths {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		pages[strings.TrimSuffix(filepath.Base(file), ".md")] = string(text)
	}
	return pages
}

func TestComingFromPagesAreRight(t *testing.T) {
	t.Parallel()
	pages, repo := comingFrom(t), inRepository(t)
	for _, o := range origins {
		if pages[o.page] == "" {
			t.Errorf("there is no page %s.md for %s", o.page, o.head)
		}
	}
	for name, page := range pages {
		for _, wrong := range wrongInComingFrom(name, page, repo) {
			t.Errorf("%s.md: %s", name, wrong)
		}
	}
}

// Without this a page could be wrong by a slip in wrongInComingFrom, unseen.
func TestComingFromRefusesAPageThatIsWrong(t *testing.T) {
	t.Parallel()
	pages, repo := comingFrom(t), inRepository(t)
	for what, c := range map[string]struct{ page, old, to, says string }{
		"an Example that does not exist":  {"etcd-concurrency", "`Example_tryLock`", "`Example_tryLocks`", "no Example_tryLocks"},
		"an Example in the prose":         {"locks", "\n## ", "\nSee `Example_nothing`.\n\n## ", "no Example_nothing"},
		"an Example of another package":   {"gigo-lib", "`cluster.ExampleNode_stop`", "`ExampleNode_stop`", "no ExampleNode_stop"},
		"an Example of no package":        {"etcd-concurrency", "`Example_tryLock`", "`cluster.Example_tryLock`", "no cluster.Example_tryLock"},
		"an Example of raftlead":          {"hashicorp-raft", "`raftlead.ExampleWatch`", "`cluster.ExampleWatch`", "no cluster.ExampleWatch"},
		"a Test that does not exist":      {"doozer", "`TestAReceiverOfDoozerLearnsItsRoles`", "`TestNothing`", "no TestNothing"},
		"a name that is missing":          {"etcd-concurrency", "`Session.Orphan`", "`Session`", "no row of a table for Session.Orphan"},
		"a name that is not exported":     {"etcd-concurrency", "`Session.Orphan`", "`Session.Orphans`", "does not export Session.Orphans"},
		"a name of another package":       {"client-go", "`LeaderCallbacks`", "`Session`", "leaderelection v0.38.0 does not export Session"},
		"a row without an Example":        {"etcd-concurrency", "| `Example_tryLock` |", "| |", "neither an Example nor"},
		"a row with a cell too many":      {"etcd-concurrency", "| `Example_tryLock` |", "| | `Example_tryLock` |", "cells"},
		"an option that is missing":       {"locks", "`--conflict-exit-code`", "`-E`", "no row of a table for --conflict-exit-code of flock"},
		"an option that there is not":     {"doozer", "`-master-cmd`", "`-masters-cmd`", "02eb2cf does not export -masters-cmd"},
		"another version":                 {"etcd-concurrency", concurrencyVersion, "v3.6.0", "version"},
		"a counterpart that is missing":   {"pd", "`Member.ResetFlaps`", "`Member.ForgetFlaps`", "Tenure has no Member.ForgetFlaps"},
		"a flag of Tenure that is not":    {"consul", "`--wait-timeout`", "`--timeouts`", "Tenure has no --timeouts"},
		"a command of Tenure that is not": {"doozer", "`tenure depose NAME`", "`tenure dispose NAME`", "Tenure has no tenure dispose"},
		"a variable that is not":          {"etcdctl", "| `TENURE_TOKEN` |", "| `TENURE_TOKENS` |", "Tenure has no TENURE_TOKENS"},
		"code that no test compiles":      {"doozer", "compat.Doozer(m, receiver)", "compat.Doozer(ctx, m, receiver)", "no test compiles"},
		"code that stops inside a block":  {"consul", "\treturn work(ctx.Done())\n}, ", "", "not whole"},
		"a flag in a command line":        {"doozer", "--on-elected ./master", "--on-master ./master", "Tenure has no --on-master"},
		"a page that does not exist":      {"controller-runtime", "(client-go.md#", "(client.md#", "client.md"},
		"a heading that does not exist":   {"client-go", "(#switching-over)", "(#switching)", "#switching"},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			broken := strings.ReplaceAll(pages[c.page], c.old, c.to)
			if broken == pages[c.page] {
				t.Fatalf("the page has no %q", c.old)
			}
			found := wrongInComingFrom(c.page, broken, repo)
			if !slices.ContainsFunc(found, func(w string) bool { return strings.Contains(w, c.says) }) {
				t.Errorf("found %q, want %q", found, c.says)
			}
		})
	}
}

func TestComingFromLeadsToEachPage(t *testing.T) {
	t.Parallel()
	index, err := os.ReadFile("docs/coming-from.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, wrong := range wrongCode(string(index), inRepository(t)) {
		t.Error(wrong)
	}
	for name := range comingFrom(t) {
		if !strings.Contains(string(index), "](coming-from/"+name+".md)") {
			t.Errorf("there is no link to %s.md", name)
		}
	}
}

var (
	bareCommit  = regexp.MustCompile(`^[0-9a-f]{7}$`)
	codeSpan    = regexp.MustCompile("`([^`]+)`")
	exampleName = regexp.MustCompile(`\b(\w+\.)?(Example|Test)[A-Z_]\w+`)
	codeBlock   = regexp.MustCompile("(?ms)^(<!-- not compiled: [^\n]+ -->\n)?```(go|sh)\n(.*?)^```$")
)

// wrongInComingFrom says what is wrong with a page. Each row of a table headed by an origin
// has names, and what does it in Tenure. If the table has a third column, that has an Example or a Test,
// unless the second begins with "none".
func wrongInComingFrom(name, page string, repo *contents) (wrong []string) {
	complain := func(format string, args ...any) { wrong = append(wrong, fmt.Sprintf(format, args...)) }
	rows := map[string]map[string]bool{} // by origin
	for _, o := range origins {
		if o.page != name {
			continue
		}
		if !bareCommit.MatchString(o.version) && !strings.Contains(page, o.version) {
			complain("the page does not name the version %s of %s", o.version, o.head)
		}
		rows[o.head] = map[string]bool{}
	}
	var within map[string]bool // the rows of this table; nil: of none
	columns := 0
	for line := range strings.Lines(page) {
		for _, name := range exampleName.FindAllString(line, -1) {
			if !repo.examples[name] {
				complain("there is no %s: no Example with an output in its package, no Test anywhere", name)
			}
		}
		row := strings.TrimSpace(line)
		if !strings.HasPrefix(row, "|") {
			within = nil
			continue
		}
		cells := strings.Split(strings.Trim(row, "|"), "|")
		if names, begins := rows[strings.TrimSpace(cells[0])]; begins {
			within, columns = names, len(cells)
			continue
		}
		if within == nil || strings.HasPrefix(row, "|---") {
			continue
		}
		if len(cells) != columns {
			complain("%d cells, want %d: %s", len(cells), columns, row)
			continue
		}
		for _, m := range codeSpan.FindAllStringSubmatch(cells[0], -1) {
			within[m[1]] = true
		}
		for _, m := range codeSpan.FindAllStringSubmatch(cells[1], -1) {
			for _, missing := range repo.lacks(m[1]) {
				complain("Tenure has no %s: %s", missing, row)
			}
		}
		if columns == 3 && !strings.HasPrefix(strings.TrimSpace(cells[1]), "none") && !exampleName.MatchString(cells[2]) {
			complain("neither an Example nor \"none\": %s", row)
		}
	}
	for _, o := range origins {
		if o.page != name {
			continue
		}
		names := rows[o.head]
		for _, name := range o.names {
			if !names[name] {
				complain("there is no row of a table for %s of %s", name, o.head)
			}
			delete(names, name)
		}
		for _, name := range slices.Sorted(maps.Keys(names)) {
			complain("%s %s does not export %s", o.head, o.version, name)
		}
	}
	return slices.Concat(wrong, wrongCode(page, repo), wrongLinks("docs/coming-from", page))
}

// wrongCode says which Go code of a page is in no test, so that no compiler has seen it, or is
// not whole, and what Tenure lacks of the command lines.
func wrongCode(page string, repo *contents) (wrong []string) {
	for _, m := range codeBlock.FindAllStringSubmatch(page, -1) {
		exempt, language, code := m[1] != "", m[2], m[3]
		if language == "go" && !exempt && !strings.Contains(repo.tests, trimmed(code)) {
			wrong = append(wrong, "no test compiles this code:\n"+code)
		}
		if language == "go" {
			if !whole(code) {
				wrong = append(wrong, "this code is not whole:\n"+code)
			}
			continue
		}
		for line := range strings.Lines(code) {
			line, _, _ = strings.Cut(line, " #")
			line, _, _ = strings.Cut(line, " -- ")
			for _, missing := range repo.lacks(line) {
				wrong = append(wrong, fmt.Sprintf("Tenure has no %s: %s", missing, line))
			}
		}
	}
	return wrong
}

// whole reports whether code is a sequence of statements or of functions, or a program. A part of a test can stop
// anywhere, also inside a block.
func whole(code string) bool {
	code, program := strings.CutPrefix(code, "package main\n")
	if !program && !strings.HasPrefix(code, "func ") {
		code = "func _() {\n" + code + "}"
	}
	_, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+code, 0)
	return err == nil
}

// trimmed is code without its indentation.
func trimmed(code string) string {
	var b strings.Builder
	for line := range strings.Lines(code) {
		b.WriteString(strings.TrimSpace(line) + "\n")
	}
	return b.String()
}

// contents is what pages may name or show.
type contents struct {
	examples map[string]bool // see shown
	offered  map[string]bool // names, commands, flags and variables of package api
	packages map[string]bool // of Tenure
	tests    string          // the trimmed code of all tests
}

func inRepository(t *testing.T) *contents {
	t.Helper()
	c := &contents{examples: shown(t), offered: map[string]bool{}, packages: map[string]bool{}}
	_, files := repository(t)
	var tests strings.Builder
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			tests.WriteString(trimmed(string(text)))
		}
	}
	c.tests = tests.String()
	lists, err := filepath.Glob("test/api/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, list := range lists {
		text, err := os.ReadFile(list)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			c.add(strings.TrimSpace(line))
		}
	}
	return c
}

var (
	exported = regexp.MustCompile(`^(tenure[\w/]*), (?:(?:func|const|var|type) (\w+)|method \(\*?(\w+)\) (\w+))`)
	field    = regexp.MustCompile(`^tenure[\w/]*, type (\w+) (?:struct|interface), (\w+)`)
	command  = regexp.MustCompile(`^(tenure[\w -]*), (?:command$|flag (?:-\w )?(--[\w-]+))`)
	variable = regexp.MustCompile(`^environment, (\w+),`)
)

// add notes what a line of a list in folder api offers.
func (c *contents) add(line string) {
	note := func(pkg string, name ...string) {
		c.offered[strings.Join(name, ".")] = true
		c.offered[pkg+"."+strings.Join(name, ".")] = true
		c.packages[pkg] = true
	}
	if m := variable.FindStringSubmatch(line); m != nil {
		c.offered[m[1]] = true
	} else if m := command.FindStringSubmatch(line); m != nil {
		c.offered[strings.TrimSpace(m[1]+" "+m[2])] = true
		c.offered[m[2]] = true
	} else if m := exported.FindStringSubmatch(line); m != nil {
		pkg := path.Base(m[1])
		if m[2] == "" {
			note(pkg, m[3], m[4])
			return
		}
		note(pkg, m[2])
		if f := field.FindStringSubmatch(line); f != nil {
			note(pkg, f[1], f[2])
		}
	}
}

var (
	goName      = regexp.MustCompile(`^(?:([a-z]\w*)\.)?[A-Z]\w*(?:\.[A-Z]\w*)?$`)
	commandLine = regexp.MustCompile(`^tenure( state)? [a-z]+`)
	longFlag    = regexp.MustCompile(`(?:^| )(--[a-z][\w-]*)`)
)

// lacks returns what Tenure does not offer of the code: a name of Go, a variable, flags, or a
// command line.
func (c *contents) lacks(code string) (missing []string) {
	switch m := goName.FindStringSubmatch(code); {
	case strings.HasPrefix(code, "TENURE_"), m != nil && (m[1] == "" || c.packages[m[1]]):
		if name, _, _ := strings.Cut(code, "="); !c.offered[name] {
			missing = append(missing, name)
		}
	case strings.HasPrefix(code, "tenure "), strings.HasPrefix(code, "--"):
		of := commandLine.FindString(code)
		if of != "" && !c.offered[of] {
			missing = append(missing, of)
		}
		for _, m := range longFlag.FindAllStringSubmatch(code, -1) {
			flag := m[1]
			if flag != "--help" && !c.offered[strings.TrimSpace(of+" "+flag)] && !c.offered["tenure "+flag] {
				missing = append(missing, flag)
			}
		}
	}
	return missing
}

// shown returns the names by which the page can show something: of Examples of the
// root package, of those of other packages, which have the package's name in front, and of
// Tests of all modules.
func shown(t *testing.T) map[string]bool {
	t.Helper()
	found := testsWritten(t)
	for _, dir := range []string{".", "docs"} {
		maps.Copy(found, examplesThatRun(t, dir, ""))
	}
	for _, dir := range []string{"cluster", "raftlead", "raftlead/raftleadtest"} {
		maps.Copy(found, examplesThatRun(t, dir, path.Base(dir)+"."))
	}
	return found
}

// testsWritten returns the names of all Tests of the repository.
func testsWritten(t *testing.T) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	_, files := repository(t)
	for _, f := range parsed(t, files) {
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && strings.HasPrefix(fn.Name.Name, "Test") {
				found[fn.Name.Name] = true
			}
		}
	}
	return found
}

// parsed returns those of the files that are tests.
func parsed(t *testing.T, paths []string) []*ast.File {
	t.Helper()
	var files []*ast.File
	fset := token.NewFileSet()
	for _, path := range paths {
		if !strings.HasSuffix(path, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(fset, path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// examplesThatRun returns the Examples of a package that have an output to be
// compared: those without one are compiled only.
func examplesThatRun(t *testing.T, dir, qualifier string) map[string]bool {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]bool{}
	for _, e := range doc.Examples(parsed(t, paths)...) {
		if e.Output != "" || e.EmptyOutput {
			found[qualifier+"Example"+e.Name] = true
		}
	}
	return found
}
