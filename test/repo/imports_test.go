package repo_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The tests of this file read the imports of every file of the repository: of
// all modules, and for all systems. "go list" would see those of one system, and
// its results would be cached although the files have changed.

const rootPath = "github.com/tenure-go/tenure"

// A unit is a package with all that lies below it: "." is the root package,
// without what lies below; "store" is the contract, "store/*" a driver.
func unit(dir string) string {
	first, rest, below := strings.Cut(dir, "/")
	switch first {
	case "cmd", "examples", "internal", "store", "tools":
		if below {
			second, rest, below := strings.Cut(rest, "/")
			parent := first + "/" + second
			if first != "internal" || !below || slices.Contains(testHelpers, parent) {
				return parent
			}
			third, _, _ := strings.Cut(rest, "/") // the other directories of internal only group packages
			return parent + "/" + third
		}
	}
	return first
}

// directions says what a unit may import of this repository besides itself. The
// first entry that matches holds.
var directions = []struct {
	unit  string
	may   []string
	tests []string // and what its tests may import as well
	why   string
}{
	{unit: "internal/concurrency/retry",
		why: "the contract and the drivers pause with it, so it imports only the standard library"},
	{unit: "internal/kube/clientgotiming",
		why: "a driver and managerlead share this arithmetic"},
	{unit: "internal/secrets/redact",
		why: "drivers and the command hide secrets with it, so it imports only the standard library"},
	{unit: "internal/concurrency/batch", may: []string{"internal/concurrency/retry"},
		why: "a driver and package once form batches with it, so it imports only the standard library and retry"},
	{unit: "internal/concurrency/panics",
		why: "the root and the packages above it catch panics with it, so it imports only the standard library"},
	{unit: "internal/storectx/hiddenkeys",
		why: "the contract's Follow carries it to the handle, so it imports only the standard library"},
	{unit: "internal/storectx/renewal",
		why: "a heartbeat carries it to its driver, so it imports only the standard library"},
	{unit: "internal/storectx/lazywatch",
		why: "a member carries it to its driver, so it imports only the standard library"},
	{unit: "store", may: []string{"internal/concurrency/retry", "internal/concurrency/coldstart", "internal/storectx/hiddenkeys"}, tests: []string{"store/memstore", "store/storetest", "store/faultstore"},
		why: "the contract stands on nothing but the pauses and the memory of Await and Follow, so that everything can stand on it"},
	{unit: "store/internal", may: []string{"store", "internal/storectx/flight", "internal/concurrency/retry", "internal/election/errclass", "internal/secrets/credentials", "internal/host/smallfile", "internal/storectx/handlestate", "internal/election/failover", "internal/storectx/hiddenkeys", "internal/format/keyspace", "internal/storectx/staleleases", "internal/secrets/redact"}, tests: []string{"store/memstore", "store/storetest", "store/faultstore", "store/regstore", ".", "shard", "internal/format/keyspace", "internal/suites"},
		why: "what drivers share knows no driver"},
	{unit: "store/kubestore", may: []string{"store", "store/internal", "store/regstore", "store/storeurl", "internal/format/keyspace", "internal/kube/clientgotiming", "internal/kube/podlabel", "internal/secrets/credentials", "internal/host/smallfile", "internal/concurrency/retry", "internal/concurrency/coldstart"},
		tests: []string{"store/storetest", "internal/election/errclass", "internal/suites", "."},
		why:   "like other drivers, and it reads seats, because kubectl shows the leaders"},
	{unit: "store/mysqlstore", may: []string{"store", "store/internal", "store/regstore", "store/storeurl", "internal/format/keyspace", "internal/secrets/credentials", "internal/election/errclass", "internal/host/smallfile", "internal/concurrency/retry"},
		tests: []string{"store/storetest", "store/faultstore", "internal/election/failover", "internal/storectx/handlestate", "internal/suites", ".", "cluster", "fence", "once", "tenuretest"},
		why:   "like other drivers, and it polls faster while it has a watch of the seats"},
	{unit: "store/etcdstore", may: []string{"store", "store/internal", "store/storeurl", "internal/secrets/credentials", "internal/election/errclass", "internal/host/smallfile", "internal/secrets/redact", "internal/storectx/lazywatch", "internal/storectx/renewal", "internal/concurrency/retry", "internal/concurrency/batch", "internal/concurrency/coldstart"},
		tests: []string{"store/memstore", "store/storetest", "store/faultstore", "internal/storectx/handlestate", "internal/format/keyspace", "internal/suites", ".", "cluster", "fence", "once", "shard", "tenuretest"},
		why:   "like other drivers: drivers import store, store/regstore and store/storeurl only; and a heartbeat's read confirms its renewals"},
	{unit: "store/regstore", may: []string{"store", "store/internal", "internal/concurrency/retry", "internal/storectx/flight", "internal/storectx/lazywatch", "internal/format/capacity"},
		tests: []string{"store/memstore", "store/storetest", "store/faultstore", "internal/suites", ".", "cluster", "fence", "once", "tenuretest"},
		why:   "regstore stands above its drivers, and asks internal/format/capacity what stays in a full book"},
	{unit: "internal/format/capacity", may: []string{"store", "internal/format/history", "internal/format/keyspace"},
		tests: []string{".", "move", "once", "store/regstore", "internal/status/electionhealth"},
		why:   "regstore -> capacity: the rules read keys alone (its tests hold elections and run jobs)"},
	{unit: "store/pgstore", may: []string{"internal/format/cut", "internal/secrets/redact", "internal/election/warn", ".", "store", "store/internal", "store/storeurl", "internal/concurrency/batch", "internal/secrets/credentials", "internal/election/errclass", "internal/host/smallfile", "internal/storectx/leasetime", "internal/storectx/flight", "internal/format/keyspace", "internal/concurrency/retry"},
		tests: []string{"store/storetest", "store/faultstore", "internal/election/failover", "internal/storectx/handlestate", "internal/suites", "cluster", "fence", "shard", "tenuretest"},
		why:   "like other drivers, and Store.Tx fences a transaction by a term, which a deputy may end"},
	{unit: "store/*", may: []string{"store", "store/internal", "store/regstore", "store/storeurl", "internal/storectx/flight", "internal/host/kernel", "internal/secrets/credentials", "internal/election/errclass", "internal/host/smallfile", "internal/secrets/redact", "internal/storectx/lazywatch", "internal/concurrency/retry", "internal/concurrency/batch", "internal/concurrency/coldstart"},
		tests: []string{"store/memstore", "store/storetest", "store/faultstore", "internal/election/failover", "internal/storectx/handlestate", "internal/format/keyspace", "internal/suites", ".", "cluster", "fence", "once", "tenuretest"},
		why:   "drivers import store, store/regstore and store/storeurl only: they translate, and know neither elections nor each other (their tests hold elections)"},
	{unit: "internal/election/errclass", may: []string{"store", "internal/election/failover"},
		why: "the protocol and all above it ask which errors last"},
	{unit: "internal/format/keyspace", may: []string{"store", "internal/format/name"},
		why: "drivers and everything above them read the stored format, so it imports only the contract and the rules for names"},
	{unit: "internal/election/protocol", may: []string{"store", "internal/election/errclass", "internal/format/keyspace"}, tests: []string{"internal/election/failover", "store/memstore", "store/faultstore", "tenuretest"},
		why: "the protocol is sans I/O: events in, actions out"},
	{unit: "internal/suites", may: []string{".", "cluster", "store", "store/*", "tenuretest", "internal/election/failover", "internal/format/keyspace", "internal/concurrency/retry", "internal/storectx/flight", "internal/storectx/handlestate"},
		why: "the suites that several stores share use the library as programs do, and a driver as a member does"},
	{unit: "internal/testenv", may: []string{"internal/host/process"},
		why: "servers and processes for tests know nothing of the library, so every test can import them"},
	{unit: "internal/status/electionhealth", may: []string{"store", "internal/*/*"}, tests: []string{".", "move", "once", "store/memstore"},
		why: "the page, the metrics and the command -> outage -> store: the rule reads keys alone (its tests hold elections)"},
	{unit: "internal/status/shardhealth", may: []string{".", "shard", "store", "internal/*/*"}, tests: []string{"store/memstore", "store/faultstore"},
		why: "the page, the metrics and the command -> groups -> shard: they judge a group by one rule"},
	{unit: "internal/status/snapshot", may: []string{".", "once", "store", "internal/election/failover", "internal/status/shardhealth", "internal/election/jobapi", "internal/format/name", "internal/status/electionhealth", "internal/format/keyspace", "internal/status/prefetch", "internal/format/readiness", "internal/format/unstopped"}, tests: []string{"shard", "store/memstore", "store/faultstore"},
		why: "the page, the metrics and the command -> snapshot -> groups, outage and once: it knows none of its renderers"},
	{unit: "internal/election/joblease", may: []string{"."},
		why: "once and the command -> joblease -> tenure: it derives the heartbeat from the bounds of a member"},
	{unit: "internal/format/history", may: []string{"internal/format/cut", "store", "internal/format/keyspace"}, tests: []string{".", "once", "store/memstore"},
		why: "tenure -> history -> keyspace: it is a format (its tests compare the stored texts with their writers)"},
	{unit: "internal/status/web", may: []string{".", "cluster", "once", "store", "internal/*/*"}, tests: []string{"shard", "store/memstore"},
		why: "service and the command -> web -> tenure: the pages show elections and clusters over any store"},
	{unit: "internal/format/unstopped", may: []string{"internal/format/cut", "store", "internal/format/name", "internal/format/keyspace", "internal/format/leasedkey"}, tests: []string{"store/memstore"},
		why: "members and the snapshot -> unstopped -> store: the writer and the readers share one format"},
	{unit: "internal/election/failover", may: []string{"store", "internal/format/keyspace", "internal/storectx/handlestate"},
		why: "members and drivers share it, so it may import neither"},
	{unit: "internal/election/warn", may: []string{"store", "internal/election/errclass", "internal/election/failover", "internal/format/keyspace", "internal/format/name", "internal/election/protocol"},
		why: "tenure, shard, once and the command -> warn: every kind of member gives the same warnings"},
	{unit: "internal/*/*", may: []string{"store", "internal/*/*"},
		why: "tenure -> internal -> store"},
	{unit: ".", may: []string{"store", "internal/*/*"},
		tests: []string{"store/memstore", "store/regstore", "store/storetest", "store/faultstore", "tenuretest", "internal/suites"},
		why:   "tenure -> store: the core knows no driver and nothing that is built on it"},
	{unit: "promtrace", may: []string{".", "once", "service", "store", "internal/election/failover", "internal/format/keyspace", "internal/status/snapshot", "internal/format/unstopped"}, tests: []string{"shard", "store/memstore", "store/faultstore"},
		why: "promtrace -> tenure: metrics of any store are the same"},
	{unit: "examples/*", may: []string{".", "cluster", "embedded", "promtrace", "raftlead", "route", "service", "shard", "store", "store/*", "tenuretest"},
		why: "examples are copied: they import what their readers can"},
	{unit: "service", may: []string{".", "once", "shard", "store", "store/storeurl", "internal/concurrency/retry", "internal/format/keyspace", "internal/election/jobapi", "internal/election/memberapi", "internal/election/warn", "internal/status/web"}, tests: []string{"route", "store/memstore", "store/faultstore", "internal/status/snapshot"},
		why: "service -> tenure: a service runs over any store, and its program chooses routing and metrics"},
	{unit: "route", may: []string{".", "store", "internal/concurrency/httpabort", "internal/election/errclass", "internal/format/name", "internal/concurrency/retry", "internal/election/termctx", "internal/election/warn"}, tests: []string{"store/memstore"},
		why: "route -> tenure: requests reach the leader over any store"},
	{unit: "*", may: []string{".", "*", "*/*", "internal/*/*"}},   // cluster and its like
	{unit: "*/*", may: []string{".", "*", "*/*", "internal/*/*"}}, // commands
}

// testHelpers are the packages that only tests and other helpers may import.
var testHelpers = []string{"internal/suites", "internal/testenv"}

// impure is what lets I/O, clocks, goroutines and chance into a package; it
// includes what lies below each.
var impure = []string{"context", "crypto", "io", "log", "math/rand", "net", "os", "runtime", "sync", "syscall", "unsafe"}

// imports is one import of one file.
type imports struct {
	dir     string // of the importing package, "." for the root
	test    bool   // the importing file is a test
	foreign bool   // the importing package is not of the root module
	path    string
}

// refusal says why the import is against the rules; it is "" if it is not.
func (i imports) refusal() string {
	from := unit(i.dir)
	if under(i.path, "testing") && !i.test && from != "test" && from != "internal/testenv" {
		return "what is no test does not import testing: it would end up in users' programs"
	}
	if from == "internal/election/protocol" && !i.test && slices.ContainsFunc(impure, func(p string) bool { return under(i.path, p) }) {
		return "the protocol is sans I/O: no goroutine, clock, store or randomness inside it"
	}
	if !under(i.path, rootPath) {
		if host, _, _ := strings.Cut(i.path, "/"); strings.Contains(host, ".") && !i.foreign {
			return "the root module requires nothing outside the standard library"
		}
		return ""
	}
	dir := strings.TrimPrefix(strings.TrimPrefix(i.path, rootPath), "/")
	if under(dir, commands) && under(i.dir, path.Dir(commands)) && i.dir != commands && commandOf(dir) != commandOf(i.dir) {
		return "no command imports another, and no part imports a command: move shared code to member, child, job or cli"
	}
	to := unit(dir)
	if to == "" {
		to = "."
	}
	switch {
	case from == to:
		return ""
	case to == "test":
		return "nothing imports test/: it is made of what users must not get"
	case strings.HasPrefix(to, "examples/"):
		return "nothing imports examples/: they are for reading"
	case to == "cmd" || strings.HasPrefix(to, "cmd/"):
		return "nothing imports cmd/: it is the top of the house"
	case slices.Contains(testHelpers, to) && !i.test && from != "test" && !slices.Contains(testHelpers, from):
		return "only tests import " + to
	case to == "internal/testenv":
		return ""
	}
	matches := func(pattern string) bool { ok, _ := path.Match(pattern, to); return ok }
	for _, d := range directions {
		if ok, _ := path.Match(d.unit, from); !ok {
			continue
		}
		if slices.ContainsFunc(d.may, matches) || i.test && slices.ContainsFunc(d.tests, matches) {
			return ""
		}
		return d.why
	}
	return "no rule for " + from
}

// commands is the package that lists all commands. Each folder below it has commands.
const commands = "cmd/tenure/internal/command"

// commandOf returns the folder directly below commands that holds dir. For any other dir it returns dir.
func commandOf(dir string) string {
	for under(path.Dir(dir), commands) && path.Dir(dir) != commands {
		dir = path.Dir(dir)
	}
	return dir
}

// under reports whether p is the package or lies below it.
func under(p, pkg string) bool { return p == pkg || strings.HasPrefix(p, pkg+"/") }

func TestImportDirections(t *testing.T) {
	modules, files := repository(t)
	fset, seen := token.NewFileSet(), map[string]int{}
	for _, file := range files {
		f, err := parser.ParseFile(fset, file, nil, parser.ImportsOnly)
		if err != nil {
			t.Error(err)
			continue
		}
		module := moduleOf(modules, path.Dir(file))
		seen[module]++
		for _, spec := range f.Imports {
			p, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				t.Fatal(err)
			}
			i := imports{dir: path.Dir(file), test: strings.HasSuffix(file, "_test.go"), foreign: module != ".", path: p}
			if why := i.refusal(); why != "" {
				t.Errorf("%s imports %s: %s", fset.Position(spec.Pos()), p, why)
			}
		}
	}
	t.Logf("files of each module: %v", seen)
}

// Without this the rules could be broken by a slip in refusal, unseen.
func TestImportDirectionsRefuse(t *testing.T) {
	for _, c := range []struct {
		imports
		why string // "" if it is allowed
	}{
		{imports{dir: ".", path: "golang.org/x/sync/errgroup"}, "root module requires nothing"},
		{imports{dir: "store/memstore", test: true, path: "github.com/google/go-cmp/cmp"}, "root module requires nothing"},
		{imports{dir: "store/sqlitestore", foreign: true, path: "modernc.org/sqlite"}, ""},
		{imports{dir: "store/storetest", path: "testing"}, "does not import testing"},
		{imports{dir: "cmd/tenure", foreign: true, path: "testing/fstest"}, "does not import testing"},
		{imports{dir: "store/storetest", test: true, path: "testing"}, ""},
		{imports{dir: "test/faults", foreign: true, path: "testing"}, ""},
		{imports{dir: "internal/election/protocol", path: "sync/atomic"}, "sans I/O"},
		{imports{dir: "internal/election/protocol", path: rootPath}, "sans I/O"},
		{imports{dir: "internal/election/protocol", path: rootPath + "/store/memstore"}, "sans I/O"},
		{imports{dir: "internal/election/protocol", path: "time"}, ""},
		{imports{dir: "internal/election/protocol", test: true, path: "math/rand/v2"}, ""},
		{imports{dir: "internal/election/protocol", test: true, path: rootPath + "/store/memstore"}, ""},
		{imports{dir: "internal/election/protocol", path: rootPath + "/internal/concurrency/retry"}, "sans I/O"},
		{imports{dir: "internal/concurrency/retry", path: rootPath + "/store"}, "only the standard library"},
		{imports{dir: "store", path: rootPath}, "stands on nothing"},
		{imports{dir: "store/internal/beat", path: rootPath + "/store/memstore"}, "knows no driver"},
		{imports{dir: "store/sqlitestore", foreign: true, path: rootPath}, "drivers import store, store/regstore and store/storeurl only"},
		{imports{dir: "store/sqlitestore", foreign: true, test: true, path: rootPath}, ""},
		{imports{dir: "store/sqlitestore", foreign: true, test: true, path: rootPath + "/store/etcdstore"}, "drivers import store, store/regstore and store/storeurl only"},
		{imports{dir: "store/sqlitestore", foreign: true, path: rootPath + "/store/etcdstore"}, "drivers import store, store/regstore and store/storeurl only"},
		{imports{dir: "store/dynamostore", foreign: true, path: rootPath + "/store/regstore"}, ""},
		{imports{dir: "store/dynamostore", foreign: true, test: true, path: rootPath + "/store/regstore/registertest"}, ""},
		{imports{dir: "store/sqlitestore", foreign: true, path: rootPath + "/internal/testenv"}, "only tests"},
		{imports{dir: "store/sqlitestore", foreign: true, test: true, path: rootPath + "/internal/testenv"}, ""},
		{imports{dir: "store/etcdstore", foreign: true, path: rootPath + "/internal/testenv/etcdtest"}, "only tests"},
		{imports{dir: "store/etcdstore", foreign: true, test: true, path: rootPath + "/internal/testenv/etcdtest"}, ""},
		{imports{dir: "store/sqlitestore/internal/x", foreign: true, path: rootPath + "/store/sqlitestore"}, ""},
		{imports{dir: ".", path: rootPath + "/store/memstore"}, "tenure -> store"},
		{imports{dir: ".", path: rootPath + "/cluster"}, "tenure -> store"},
		{imports{dir: ".", test: true, path: rootPath + "/store/memstore"}, ""},
		{imports{dir: ".", path: rootPath + "/internal/election/protocol"}, ""},
		{imports{dir: "cluster", path: rootPath}, ""},
		{imports{dir: "cluster", path: rootPath + "/cmd/tenure"}, "nothing imports cmd/"},
		{imports{dir: "cmd/tenure", foreign: true, path: rootPath + "/test/faults"}, "nothing imports test/"},
		{imports{dir: "cluster", test: true, path: rootPath + "/test"}, "nothing imports test/"},
		{imports{dir: "cluster", test: true, path: rootPath + "/examples/scheduler"}, "nothing imports examples/"},
		{imports{dir: "examples/scheduler", foreign: true, path: rootPath + "/internal/concurrency/inbox"}, "examples are copied"},
		{imports{dir: "examples/scheduler", foreign: true, test: true, path: rootPath + "/internal/concurrency/inbox"}, "examples are copied"},
		{imports{dir: "examples/scheduler", foreign: true, path: rootPath + "/store/etcdstore"}, ""},
		{imports{dir: "examples/raftkv", foreign: true, path: rootPath + "/raftlead"}, ""},
		{imports{dir: "examples/raftkv", foreign: true, test: true, path: rootPath + "/examples/scheduler"}, "nothing imports examples/"},
		{imports{dir: "promtrace", foreign: true, path: "github.com/prometheus/client_golang/prometheus"}, ""},
		{imports{dir: "promtrace", foreign: true, path: rootPath}, ""},
		{imports{dir: "promtrace", foreign: true, path: rootPath + "/store"}, ""},
		{imports{dir: "promtrace", foreign: true, path: rootPath + "/store/etcdstore"}, "promtrace -> tenure"},
		{imports{dir: "store/etcdstore", foreign: true, path: rootPath + "/promtrace"}, "drivers import store, store/regstore and store/storeurl only"},
		{imports{dir: "cmd/tenure", foreign: true, path: rootPath + "/promtrace"}, ""},
		{imports{dir: "cmd/tenure", foreign: true, path: rootPath + "/store/sqlitestore"}, ""},
		{imports{dir: "cmd/tenure", foreign: true, path: rootPath + "/cmd/tenure/internal/child/guard"}, ""},
		{imports{dir: commands, foreign: true, path: rootPath + "/" + commands + "/run"}, ""},
		{imports{dir: commands + "/cron", foreign: true, path: rootPath + "/" + commands + "/run"}, "no command imports another"},
		{imports{dir: commands + "/cron", foreign: true, path: rootPath + "/" + commands + "/cron/part"}, ""},
		{imports{dir: commands + "/cron", foreign: true, path: rootPath + "/cmd/tenure/internal/member"}, ""},
		{imports{dir: "cmd/tenure/internal/member", foreign: true, path: rootPath + "/" + commands + "/run"}, "no part imports a command"},
	} {
		if got := c.refusal(); (got == "") != (c.why == "") || !strings.Contains(got, c.why) {
			t.Errorf("%+v: got %q, want %q", c.imports, got, c.why)
		}
	}
}

func TestRootModuleRequiresNothing(t *testing.T) {
	for word := range words(t, "go.mod") {
		switch word {
		case "require", "replace", "tool":
			t.Errorf("go.mod has %q: whoever imports the root module must get nothing else", word)
		}
	}
}

// "go test work" leaves a module out, without a word, that is not in go.work.
// Modules below tools build programs of others; in go.work they would choose the
// versions of what the other modules require. The benchmark
// has no tests either, and would make "go test work" build all of its peers. Those
// of test/interop run by "make round ONLY=versions": they compile a good part of Kubernetes.
func TestEveryModuleIsInTheWorkspace(t *testing.T) {
	modules, _ := repository(t)
	used := words(t, "go.work")
	for _, m := range modules {
		if m != "." && !under(m, "tools") && m != "test/bench" && m != "test/interop" && !used["./"+m] {
			t.Errorf("module %s is not in go.work, so its tests do not run", m)
		}
	}
}

// repository returns the directories of all modules and all Go files.
func repository(t *testing.T) (modules, files []string) {
	err := fs.WalkDir(os.DirFS("."), ".", func(file string, d fs.DirEntry, err error) error {
		name := d.Name()
		switch {
		case err != nil:
			return err
		case d.IsDir() && file != "." && (name == "testdata" || name == "bin" || strings.ContainsAny(name[:1], "._")):
			return fs.SkipDir
		case name == "go.mod":
			modules = append(modules, path.Dir(file))
		case strings.HasSuffix(name, ".go"):
			files = append(files, file)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return modules, files
}

// moduleOf returns the innermost module that holds the directory.
func moduleOf(modules []string, dir string) string {
	for ; dir != "."; dir = path.Dir(dir) {
		if slices.Contains(modules, dir) {
			return dir
		}
	}
	return "."
}

// words returns the words of a go.mod or go.work file, without its comments.
func words(t *testing.T, file string) map[string]bool {
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]bool{}
	for line := range strings.Lines(string(b)) {
		code, _, _ := strings.Cut(line, "//")
		for w := range strings.FieldsSeq(code) {
			found[w] = true
		}
	}
	return found
}
