// Package api_test keeps the files of this folder, which list what users may rely on.
// README.md says what they are for.
package api_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"go/importer"
	"go/token"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/ledger"
	"github.com/tenure-go/tenure/internal/testenv"
)

var updateFlag = flag.Bool("update", false, "rewrite the lists in this directory")

// modules are those that users import, by the file that lists what each exports.
var modules = map[string]string{
	"tenure.txt":      ".",
	"embedded.txt":    "embedded",
	"etcdstore.txt":   "store/etcdstore",
	"fencegrpc.txt":   "fence/fencegrpc",
	"promtrace.txt":   "promtrace",
	"raftlead.txt":    "raftlead",
	"kubestore.txt":   "store/kubestore",
	"managerlead.txt": "managerlead",
	"consulstore.txt": "store/consulstore",
	"mysqlstore.txt":  "store/mysqlstore",
	"natsstore.txt":   "store/natsstore",
	"pgstore.txt":     "store/pgstore",
	"redisstore.txt":  "store/redisstore",
	"routegrpc.txt":   "route/routegrpc",
	"s3store.txt":     "store/s3store",
	"sqlitestore.txt": "store/sqlitestore",
}

// No export disappears, or changes its type or value, by accident.
func TestExportedFeaturesStay(t *testing.T) {
	t.Parallel()
	for file, module := range modules {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			if module != "." {
				testenv.Slow(t) // compiles the clients of all stores
			}
			packages := exporting(t, module)
			from := importer.ForCompiler(token.NewFileSet(), "gc", func(imported string) (io.ReadCloser, error) {
				if packages[imported].Export == "" {
					return nil, errors.New("go list has not named its export data")
				}
				return os.Open(packages[imported].Export)
			})
			var now []string
			for name, p := range packages {
				if p.offers() {
					pkg, err := from.Import(name)
					if err != nil {
						t.Fatal(err)
					}
					now = append(now, features(pkg)...)
				}
			}
			ledger.Check(t, filepath.Join("..", "api", file), now, *updateFlag)
		})
	}
}

// forUsersToRun holds what nobody imports.
var forUsersToRun = regexp.MustCompile(`^(cmd|examples|test)(/|$)`)

func TestEveryModuleThatUsersImportIsListed(t *testing.T) {
	t.Parallel()
	work, err := os.ReadFile("../../go.work")
	if err != nil {
		t.Fatal(err)
	}
	known := slices.Collect(maps.Values(modules))
	for _, use := range regexp.MustCompile(`(?m)^\s(\.\S*)$`).FindAllSubmatch(work, -1) {
		module := path.Clean(string(use[1]))
		if !forUsersToRun.MatchString(module) && !slices.Contains(known, module) {
			t.Errorf("module %s is in go.work and has no file in test/api; name one in modules", module)
		}
		known = slices.DeleteFunc(known, func(m string) bool { return m == module })
	}
	if len(known) > 0 {
		t.Errorf("%q are not in go.work", known)
	}
}

// listed is a package as go list shows it.
type listed struct {
	ImportPath, Name, Dir, Export string

	GoFiles []string // none: it has tests alone
	DepOnly bool     // it is not of the module
}

// offers reports whether users import the package.
func (p listed) offers() bool {
	return !p.DepOnly && len(p.GoFiles) > 0 && p.Name != "main" && !strings.Contains(p.ImportPath+"/", "/internal/")
}

// exporting returns a module's packages, and all that they stand on, compiled.
func exporting(t *testing.T, module string) map[string]listed {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-export", "-deps", "-json=ImportPath,Name,Dir,Export,GoFiles,DepOnly", "./...")
	list.Dir = filepath.Join("../..", filepath.FromSlash(module))
	// One system's files, so that the lists are the same everywhere; and this repository's
	// modules together.
	list.Env = append(os.Environ(), "GOOS=linux", "GOWORK=")
	var out, trouble bytes.Buffer
	list.Stdout, list.Stderr = &out, &trouble
	if err := list.Run(); err != nil {
		t.Fatalf("%v: %v\n%s", list, err, &trouble)
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]listed{}
	for dec := json.NewDecoder(&out); ; {
		var p listed
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			return found
		} else if err != nil {
			t.Fatal(err)
		}
		found[p.ImportPath] = p
		if strings.HasPrefix(p.Dir, root) {
			// go test takes a result from its cache unless a file that the test itself has read
			// has changed.
			if _, err := os.ReadDir(p.Dir); err != nil {
				t.Fatal(err)
			}
		}
	}
}
