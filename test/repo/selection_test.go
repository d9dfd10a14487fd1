package repo_test

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// runElsewhere has the tests whose needs no line of a script meets.
var runElsewhere = map[string]string{
	"cmd/tenure/test.TestWriteReleased":                 "a tool: it writes the data set of a release",
	"test/browser.TestPictures":                         "a tool: it takes the pictures of the manual",
	"test/clients.TestProbe":                            "a tool for the authors of other clients",
	"test/clients.TestReleasesPassTheTestsOfTheClients": "the group versions sets the breadth for all of tools/clients",
}

const (
	longForm = "TENURE_SCALE="
	allCases = "TENURE_BREADTH=full"
)

// needOfCall says what a script must set, so that a test with this call runs in full.
var needOfCall = map[string]string{
	"round.Only": longForm, "round.Size": longForm, "round.On": longForm,
	"seeds.Each": longForm, "seeds.Count": longForm, "seeds.First": longForm,
	"testenv.Representative": allCases, "testenv.FullBreadth": allCases, "clustertest.Sample": allCases,
}

// CI runs every package of go.work, without flags. Any other test needs a line of a script: a test of another module, one with a long
// form or more cases, and one that skips without a flag or a variable.
func TestEveryTestIsRun(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	modules, files := repository(t)
	workspace, runs, unused := words(t, "go.work"), scriptRuns(t), maps.Clone(runElsewhere)
	for dir, source := range testSources(t, files) {
		module := moduleOf(modules, dir)
		for _, test := range source.tests {
			name := dir + "." + test.Name.Name
			own := slices.DeleteFunc(slices.Clone(runs), func(r scriptRun) bool { return r.dir != dir || !r.tests.MatchString(test.Name.Name) })
			if len(own) == 0 && module != "." && !workspace["./"+module] {
				t.Errorf("%s is outside go.work, and no script runs it", name)
			}
			for _, step := range namedSteps(test) {
				if !slices.ContainsFunc(own, func(r scriptRun) bool { return r.step == step }) {
					t.Errorf("%s names %q, but no such step runs it; name a step of .ci/round in the test's first line", name, step)
				}
			}
			for _, need := range source.needs(test.Name.Name) {
				switch {
				case slices.ContainsFunc(own, func(r scriptRun) bool { return strings.Contains(r.line, need) }):
				case runElsewhere[name] != "":
					delete(unused, name)
				default:
					t.Errorf("no script runs %s with %q; name a step that does, with round.Only or round.Also", name, need)
				}
			}
		}
	}
	for name := range unused {
		t.Errorf("%s needs no entry in runElsewhere", name)
	}
}

// scriptRun is a line of a script that runs tests of one package.
type scriptRun struct {
	line, step, dir string
	tests           *regexp.Regexp
}

func scriptRuns(t *testing.T) (runs []scriptRun) {
	for _, script := range []string{".ci/run", ".ci/round", ".ci/packages", "tools/test", "tools/clients", "tools/long.mk"} {
		for line := range strings.Lines(fileText(t, script)) {
			line, _, _ = strings.Cut(line, "# ")
			find := func(pattern string) string {
				if m := regexp.MustCompile(pattern).FindStringSubmatch(line); m != nil {
					return m[1]
				}
				return ""
			}
			if step := find(`\bmarked ([a-z/-]+) `); step != "" {
				if step == "simulations" || find(` (long)\b`) != "" {
					line += longForm
				}
				runs = append(runs, markedRuns(t, line, step)...)
			} else if find(`(gotest| usual )`) != "" {
				dir := path.Join(find(`\b(?:cd|outside) ([a-z/]+) `), find(` \./([a-z0-9/]+)`))
				runs = append(runs, scriptRun{line: line, dir: dir, tests: regexp.MustCompile(find(`-run '(\^.*?)'`))})
			}
		}
	}
	return runs
}

func markedRuns(t *testing.T, line, step string) (runs []scriptRun) {
	out, err := exec.Command("tools/marked", step).CombinedOutput()
	if err != nil {
		t.Fatalf("tools/marked: %v: %s", err, out)
	}
	for row := range strings.Lines(string(out)) {
		dir, tests, _ := strings.Cut(strings.TrimSpace(row), " -run=")
		runs = append(runs, scriptRun{line, step, path.Clean(dir), regexp.MustCompile(tests)})
	}
	return runs
}

// testSource has the functions, methods and variables of a folder's test files.
type testSource struct {
	tests    []*ast.FuncDecl
	declared map[string][]ast.Node // the name of a method begins with a dot
}

func testSources(t *testing.T, files []string) map[string]testSource {
	sources := map[string]testSource{}
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		testenv.Check(t, err)
		s := sources[path.Dir(file)]
		if s.declared == nil {
			s.declared = map[string][]ast.Node{}
		}
		before := len(s.tests)
		ast.Inspect(f, s.add)
		sources[path.Dir(file)] = s

		ci := build.Default
		ci.GOOS, ci.GOARCH = "linux", "amd64"
		if built, _ := ci.MatchFile(path.Split(file)); !built && len(s.tests) > before {
			t.Errorf("%s has tests, but CI does not build it", file)
		}
	}
	return sources
}

func (s *testSource) add(n ast.Node) (descend bool) {
	switch n := n.(type) {
	case *ast.FuncDecl:
		name := n.Name.Name
		if n.Recv != nil {
			name = "." + name
		}
		s.declared[name] = append(s.declared[name], n.Body)
		if strings.HasPrefix(name, "Test") && name != "TestMain" || strings.HasPrefix(name, "Fuzz") {
			s.tests = append(s.tests, n)
		}
	case *ast.ValueSpec:
		for i, value := range n.Values {
			s.declared[n.Names[i].Name] = append(s.declared[n.Names[i].Name], value)
		}
	default:
		return true
	}
	return false
}

// reach visits a node and all declarations that it leads to. It goes by names alone, so it may visit too much.
func (s *testSource) reach(from ast.Node, visit func(ast.Node) (descend bool)) {
	seen := map[string]bool{}
	var walk func(ast.Node) bool
	follow := func(name string) {
		if !seen[name] {
			seen[name] = true
			for _, d := range s.declared[name] {
				ast.Inspect(d, walk)
			}
		}
	}
	walk = func(n ast.Node) bool {
		if !visit(n) {
			return false
		}
		switch n := n.(type) {
		case *ast.Ident:
			follow(n.Name)
		case *ast.SelectorExpr:
			follow("." + n.Sel.Name)
			ast.Inspect(n.X, walk)
			return false
		}
		return true
	}
	ast.Inspect(from, walk)
}

// needs returns the flags and variables without which a test skips, or leaves something out.
func (s *testSource) needs(test string) []string {
	needs := map[string]bool{}
	addSetting := func(n ast.Node) bool {
		switch name, args := callOf(n); {
		case strings.HasPrefix(name, "flag.") && len(args) == 3:
			needs["-"+literal(args[0])+" "] = true
		case name == "os.Getenv":
			needs[literal(args[0])+"="] = true
		default:
			return true
		}
		return false
	}
	s.reach(ast.NewIdent(test), func(n ast.Node) bool {
		if name, _ := callOf(n); needOfCall[name] != "" {
			needs[needOfCall[name]] = true
		}
		if branch, ok := n.(*ast.IfStmt); ok && slices.ContainsFunc(branch.Body.List, isSkip) {
			s.reach(branch.Cond, addSetting)
		}
		return true
	})
	return slices.Sorted(maps.Keys(needs))
}

func namedSteps(test *ast.FuncDecl) (steps []string) {
	for n := range ast.Preorder(test) {
		if name, args := callOf(n); name == "round.Only" || name == "round.Also" {
			steps = append(steps, literal(args[1]))
		}
	}
	return steps
}

// callOf returns the name and arguments of a call such as a.b(c). Packages with a "round" of their own import ours as testround.
func callOf(n ast.Node) (name string, args []ast.Expr) {
	if call, ok := n.(*ast.CallExpr); ok {
		return strings.Replace(types.ExprString(call.Fun), "testround.", "round.", 1), call.Args
	}
	return "", nil
}

func isSkip(s ast.Stmt) bool {
	e, ok := s.(*ast.ExprStmt)
	return ok && strings.Contains(types.ExprString(e.X), ".Skip")
}

func literal(e ast.Expr) string { return strings.Trim(types.ExprString(e), `"`) }
