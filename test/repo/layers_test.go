package repo_test

import (
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// onceLayers has the layer of each group of files in package once. The comment in once/once.go maps them.
var onceLayers = map[string]int{"record": 1, "status": 2, "call": 3, "do": 4, "scheduler": 4}

// onceGroup returns the group of a file, which is the first word of its name.
func onceGroup(file string) string {
	if file == "doc.go" || file == "once.go" || file == "schedule.go" {
		return "record"
	}
	group, _, _ := strings.Cut(strings.TrimSuffix(file, ".go"), "_")
	return group
}

func TestEachGroupOfOnceUsesOnlyEarlierGroups(t *testing.T) {
	t.Parallel()
	positions := token.NewFileSet()
	pkg, uses := checkTypes(t, positions, "once")
	for file := range positions.Iterate {
		if name := file.Name(); filepath.Dir(name) == "once" && onceLayers[onceGroup(filepath.Base(name))] == 0 {
			t.Errorf("%s is in no group; begin its name with one from once/once.go", name)
		}
	}
	for name, object := range uses {
		if object.Pkg() != pkg {
			continue
		}
		use, home := positions.Position(name.Pos()), filepath.Base(positions.Position(object.Pos()).Filename)
		from, to := onceGroup(filepath.Base(use.Filename)), onceGroup(home)
		if from != to && onceLayers[from] <= onceLayers[to] {
			t.Errorf("%s uses %s of %s, which is not in an earlier group; move one of the two declarations", use, name.Name, home)
		}
	}
}

// checkTypes returns the package of a folder, without its tests, and the declaration of each name that it uses.
func checkTypes(t *testing.T, positions *token.FileSet, folder string) (*types.Package, map[*ast.Ident]types.Object) {
	source, err := build.ImportDir(folder, 0)
	testenv.Check(t, err)
	var files []*ast.File
	for _, name := range source.GoFiles {
		file, err := parser.ParseFile(positions, filepath.Join(folder, name), nil, parser.SkipObjectResolution)
		testenv.Check(t, err)
		files = append(files, file)
	}
	list, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, source.Imports...)...).Output()
	testenv.Check(t, err)
	compiled := map[string]string{}
	for line := range strings.Lines(string(list)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}
	config := types.Config{Importer: importer.ForCompiler(positions, "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })}
	info := types.Info{Uses: map[*ast.Ident]types.Object{}}
	pkg, err := config.Check(folder, positions, files, &info)
	testenv.Check(t, err)
	return pkg, info.Uses
}
