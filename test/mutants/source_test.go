package mutants

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// This file finds the guards, and puts a switch around each.

const repository = "../.."

var (
	heldName     = regexp.MustCompile(`^(Held|alive|Ahead)$`)
	tokenName    = regexp.MustCompile(`(?i)token|\.term\.ended`)
	deadlineName = regexp.MustCompile(`(?i)deadline|until|expiry|takeableAt|trust|\.Wall`)
)

// mutant is one way to remove one guard.
type mutant struct {
	number     int
	file       string // below the repository
	line       int
	start, end int    // of the guard in the file
	value      string // "true", "false" or ignored
	name       string // as in redundant.txt; it has no line, so it outlasts most edits
}

const ignored = "ignored"

// findMutants returns those of all targets.
func findMutants(t *testing.T) []mutant {
	var all []mutant
	seen := map[string]int{}
	for _, target := range targets {
		positions := token.NewFileSet()
		functions := parseFunctions(t, positions, target.folder)
		makesCond := condMakers(functions)
		for _, function := range functions {
			for node := range ast.Preorder(function) {
				for _, value := range mutations(node, makesCond) {
					start, end := positions.Position(node.Pos()), positions.Position(node.End())
					name := fmt.Sprintf("%s %s: %s is %s", start.Filename, function.Name, types.ExprString(node.(ast.Expr)), value)
					seen[name]++
					if seen[name] > 1 {
						name += fmt.Sprintf(" (%d)", seen[name])
					}
					all = append(all, mutant{len(all), start.Filename, start.Line, start.Offset, end.Offset, value, name})
				}
			}
		}
	}
	return all
}

func parseFunctions(t *testing.T, positions *token.FileSet, folder string) []*ast.FuncDecl {
	pkg, err := build.ImportDir(path.Join(repository, folder), 0)
	testenv.Check(t, err)
	var functions []*ast.FuncDecl
	for _, name := range pkg.GoFiles {
		name = path.Join(folder, name)
		file, err := parser.ParseFile(positions, name, read(t, name), parser.SkipObjectResolution)
		testenv.Check(t, err)
		for _, declaration := range file.Decls {
			if function, ok := declaration.(*ast.FuncDecl); ok {
				functions = append(functions, function)
			}
		}
	}
	return functions
}

// condMakers returns the names of the functions that return one condition.
func condMakers(functions []*ast.FuncDecl) map[string]bool {
	names := map[string]bool{"Absent": true, "Exists": true, "ModifiedAt": true, "Unchanged": true}
	for _, f := range functions {
		if results := f.Type.Results; results.NumFields() == 1 && types.ExprString(results.List[0].Type) == "store.Cond" {
			names[f.Name.Name] = true
		}
	}
	return names
}

// mutations returns the value of each mutant of a node, or nothing if it is no guard.
func mutations(node ast.Node, makesCond map[string]bool) []string {
	switch node := node.(type) {
	case *ast.CallExpr:
		function := types.ExprString(node.Fun)
		name := function[strings.LastIndexByte(function, '.')+1:]
		comparesTimes := (name == "Before" || name == "After") && function != "time.After"
		switch {
		case makesCond[name]:
			return []string{ignored}
		case heldName.MatchString(name):
			return []string{"true"}
		case comparesTimes && deadlineName.MatchString(types.ExprString(node)):
			return []string{"true", "false"}
		}
	case *ast.BinaryExpr:
		text, right := types.ExprString(node), types.ExprString(node.Y)
		ofTokens := tokenName.MatchString(text) && right != "0" && right != "nil" // those ask whether there is a token
		byOrder := slices.Contains([]token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ}, node.Op)
		switch {
		case ofTokens && node.Op == token.EQL:
			return []string{"true"}
		case ofTokens && node.Op == token.NEQ:
			return []string{"false"}
		case byOrder && (ofTokens || deadlineName.MatchString(text)):
			return []string{"true", "false"}
		}
	}
	return nil
}

// withSwitches returns the changed files. They contain all mutants, so each package compiles once. Every line keeps its number.
func withSwitches(t *testing.T, mutants []mutant) map[string]string {
	insertions := map[string]map[int]string{} // by file and offset
	for _, m := range mutants {
		if insertions[m.file] == nil {
			insertions[m.file] = map[int]string{}
		}
		call := fmt.Sprintf(`mutantstore.MutantCheck("%d", %s, `, m.number, m.value)
		if m.value == ignored {
			call = fmt.Sprintf(`mutantstore.MutantCond("%d", `, m.number)
		}
		insertions[m.file][m.start] += call
		insertions[m.file][m.end] += ")"
	}
	markedConds := strings.NewReplacer("type Cond struct {", "type Cond struct { mutants string", "func (c Cond) Holds(", "func (c Cond) reallyHolds(")
	sources := map[string]string{
		repository + "/store/store.go":  markedConds.Replace(read(t, "store/store.go")),
		repository + "/store/switch.go": read(t, "test/mutants/testdata/switch.go"),
	}
	clause := regexp.MustCompile(`(?m)^package \w+`)
	for file, texts := range insertions {
		source := read(t, file)
		for _, offset := range slices.Backward(slices.Sorted(maps.Keys(texts))) {
			source = source[:offset] + texts[offset] + source[offset:]
		}
		sources[path.Join(repository, file)] = clause.ReplaceAllString(source, `$0; import mutantstore "github.com/tenure-go/tenure/store"`)
	}
	return sources
}

func read(t *testing.T, file string) string {
	text, err := os.ReadFile(path.Join(repository, file))
	testenv.Check(t, err)
	return string(text)
}
