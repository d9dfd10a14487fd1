package repo_test

import (
	"go/doc"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	notPublic   = regexp.MustCompile(`^(cmd|docs|test|tools)/|(^|/)(internal|examples|testdata)/`)
	needsServer = regexp.MustCompile(`^(managerlead|store/(consul|etcd|kube|mysql|nats|pg|redis|s3)store)$`)
)

// pkg.go.dev shows the function Example below the overview of its package.
func TestEachPublicPackageHasAnExample(t *testing.T) {
	t.Parallel()
	_, files := repository(t)
	public, tests := map[string]bool{}, map[string][]string{}
	for _, file := range files {
		if dir := path.Dir(file); strings.HasSuffix(file, "_test.go") {
			tests[dir] = append(tests[dir], file)
		} else if !notPublic.MatchString(file) {
			public[dir] = true
		}
	}
	for dir := range public {
		examples := doc.Examples(parsed(t, tests[dir])...)
		switch i := slices.IndexFunc(examples, func(e *doc.Example) bool { return e.Name == "" }); {
		case i < 0:
			t.Errorf("the package in %q has no func Example: add one that shows its main use", dir)
		case examples[i].Output == "" && !needsServer.MatchString(dir):
			t.Errorf("go test does not run the Example in %q: give it an Output comment", dir)
		}
	}
}
